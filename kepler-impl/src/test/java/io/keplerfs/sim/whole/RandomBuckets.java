package io.keplerfs.sim.whole;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.base.async.Futures;
import io.keplerfs.files.expiry.RuleSource;
import io.keplerfs.sim.whole.FileLedger.Name;
import io.keplerfs.sim.whole.FileLedger.Write;
import io.keplerfs.text.ExpiryNote;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Changes the versioning, encryption and expiry of one bucket of a {@link MembersSimulation}, and re-creates another one. Right after
 * each change it calls every node, of which those without data may have missed the news.
 */
final class RandomBuckets {
    /** Changes its settings, and is never deleted. */
    static final String LASTING = "files";
    /** Is emptied, deleted and created again. Each of its keys is written once. */
    static final String PASSING = "scratch";

    /** No file gets so old, although each restart with a wrong clock moves the time of the cluster by six hours. */
    private static final Duration EXPIRES_AFTER = Duration.ofDays(30);
    /** An owner that was paused or cut off may follow the old settings for so long. A member without data may not. */
    private static final Duration OLD_SETTINGS_HOLD = Duration.ofSeconds(10);

    private static final long UNKNOWN = Long.MAX_VALUE;

    private final MembersSimulation world;
    private CompletableFuture<?> work = CompletableFuture.completedFuture(null);
    private BucketSettings settings = BucketSettings.DEFAULTS;
    private long changeBeganNanos;
    private long changedNanos;
    private long createdNanos;
    private int changes;

    RandomBuckets(MembersSimulation world) {
        this.world = world;
    }

    void create() {
        settings = world.oneIn(3) ? settings : expiring(settings);
        for (String name : List.of(LASTING, PASSING)) {
            world.await(world.call(world.someNode(), cluster -> cluster.createBucketAsync(name, settings)))
                    .ifPresent(why -> world.violation("no bucket: " + why));
        }
    }

    void start() {
        work = world.threads.start(world.outside, () -> {
            for (world.threads.sleep(world.upTo(3_000)); !world.isOver(); world.threads.sleep(untilNextChange())) {
                if (world.isBusy()) {
                    changeSomething();
                }
            }
            return null;
        });
    }

    private Duration untilNextChange() {
        return world.upTo(world.outages.areFrequent() ? 1_000 : 8_000);
    }

    private void changeSomething() {
        switch (world.random.nextInt(4)) {
            case 0 -> recreate();
            case 1 -> world.faults.jumpClock();
            default -> changeSettings();
        }
    }

    /** Throws what the work has thrown. */
    boolean isIdle() {
        work.getNow(null);
        return work.isDone();
    }

    /** Few writes race with the delete of the bucket, or it would never be empty. */
    boolean takesWrites() {
        return createdNanos != UNKNOWN || world.oneIn(3);
    }

    boolean existsSince(String bucket, long nanos) {
        return bucket.equals(LASTING) || createdNanos <= nanos;
    }

    private static BucketSettings expiring(BucketSettings before) {
        return before.withExpiryRules(Arrays.stream(ExpiryRule.Kind.values())
                .map(kind -> new ExpiryRule("", kind, EXPIRES_AFTER))
                .toList());
    }

    private void changeSettings() {
        // The note makes each change a write, which ends the doubt about earlier ones.
        String number = Integer.toString(++changes);
        int setting = world.random.nextInt(5);
        BucketSettings next = switch (setting) {
            case 0, 1 ->
                settings.withVersioning(settings.versioning() == Versioning.ON ? Versioning.SUSPENDED : Versioning.ON);
            case 2, 3 ->
                settings.encryptionKey().isPresent() ? settings.withoutEncryption() : settings.withEncryption();
            default -> settings.expiry().isEmpty() ? expiring(settings) : settings.withExpiryRules(List.of());
        };
        WholeNode node = nodeUnheardByOthers(LASTING);
        world.note(
                "change of " + List.of("versioning", "encryption", "expiry").get(setting / 2),
                "through " + node.name() + ": " + next.versioning() + " " + next.encryptionKey());
        settings = next;
        changedNanos = UNKNOWN;
        changeBeganNanos = world.loop.nowNanos();
        UnaryOperator<BucketSettings> change = present -> next.withNote("change", number);
        if (succeeds(node, cluster -> cluster.changeBucketAsync(LASTING, change))) {
            changedNanos = world.loop.nowNanos();
            world.running(other -> true).forEach(other -> world.client.put(other, world.client.overwrittenName()));
        }
    }

    /** Lets all nodes cache the bucket, and often cuts those without data off the node that it returns. */
    private WholeNode nodeUnheardByOthers(String bucket) {
        world.running(node -> !node.ownsData).forEach(node -> world.client.list(node, bucket));
        world.threads.sleep(Duration.ofMillis(50));
        WholeNode chosen = world.someNode();
        if (!world.faults.areSuspended && chosen.ownsData && !world.oneIn(4)) {
            for (WholeNode member : world.running(node -> !node.ownsData)) {
                if (world.outages.areFrequent()) {
                    world.outages.takeOut(member, chosen);
                } else {
                    world.faults.cut(chosen, member, world.upTo(3_000));
                }
            }
        }
        return chosen;
    }

    /** Holds an acknowledged put against the settings that were in force from its beginning to its end. */
    void checkSettings(Write write, FileInfo receipt) {
        boolean inForce = write.name.bucket().equals(LASTING) && changedNanos <= write.beganNanos;
        write.isKept = receipt.versioned() || (inForce && settings.versioning() == Versioning.ON);
        boolean isKnown = inForce
                && (!write.through.ownsData
                        || world.faults.isCalmSince(changeBeganNanos)
                        || write.beganNanos - changedNanos > OLD_SETTINGS_HOLD.toNanos());
        if (isKnown && settings.encryptionKey().isPresent() && write.how.endsWith("put")) {
            world.count("put under encryption");
            ContentGenerator.chunksOf(Objects.requireNonNull(write.content)).stream()
                    .filter(id -> !world.nodes(node -> node.diskContent.files.containsKey(id))
                            .isEmpty())
                    .forEach(id -> world.violation("an encrypted bucket has plain text: " + write));
        }
    }

    private void recreate() {
        WholeNode node = nodeUnheardByOthers(PASSING);
        world.note("delete of a bucket", "through " + node.name());
        createdNanos = UNKNOWN;
        if (empty(node) && succeeds(node, cluster -> cluster.deleteBucketAsync(PASSING))) {
            world.count("re-created bucket");
        }
        BucketSettings fresh = settings;
        if (succeeds(node, cluster -> cluster.createBucketAsync(PASSING, fresh))) {
            createdNanos = world.loop.nowNanos();
            Name name = world.client.newName(PASSING);
            world.threads.await(world.client.put(node, name));
            world.threads.sleep(Duration.ofMillis(1));
            for (WholeNode other : world.running(any -> true)) {
                switch (world.random.nextInt(4)) {
                    case 0 -> world.client.list(other, PASSING);
                    case 1 -> world.client.put(other, world.client.newName(PASSING));
                    default -> world.client.get(other, name);
                }
            }
        }
    }

    private boolean empty(WholeNode node) {
        CompletableFuture<VersionPage> listing = world.call(
                node,
                cluster -> cluster.bucket(PASSING).versions().listPageAsync(ListOptions.prefix(""), Optional.empty()));
        return succeeds(listing)
                && succeeds(Futures.all(
                        listing.join().versions(),
                        version -> remove(node, version).thenApply(any -> true)));
    }

    private CompletableFuture<?> remove(WholeNode node, FileVersion version) {
        FileInfo file = version.file();
        return world.client.record(
                world.client.begin(new Name(PASSING, file.key()), node, "removal", null),
                world.call(
                        node,
                        cluster -> cluster.bucket(PASSING)
                                .versions()
                                .deleteAsync(file.key(), file.version(), DeleteOptions.defaults())));
    }

    private <T> boolean succeeds(WholeNode node, Function<KeplerCluster, CompletableFuture<T>> call) {
        return succeeds(world.call(node, call));
    }

    private boolean succeeds(CompletableFuture<?> call) {
        world.threads.await(call);
        return !call.isCompletedExceptionally();
    }

    /** Makes a round of the expiry rules due, and runs it on this node. */
    void expire(WholeNode node) {
        CompletableFuture<?> due = world.call(
                node, cluster -> cluster.changeBucketAsync(LASTING, present -> present.withoutNote(ExpiryNote.ROUND)));
        world.when(due, (changed, failure) -> {
            if (failure == null && node.isServing() && !settings.expiry().isEmpty()) {
                SimExpiry.round(world.threads, node, LASTING, new RuleSource.OfBucket())
                        .thenRun(() -> world.count("expiry round"));
            }
        });
    }
}
