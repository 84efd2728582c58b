package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.BUCKET;
import static io.keplerfs.files.VirtualCluster.DAY;
import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.WEEK;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.files.VersionModel.Write;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.sim.recorded.RecordedSeeds;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Puts, deletes, removes and annotates versions of one key through all nodes at once, and suspends versioning now and then. Meanwhile
 * messages get lost, and nodes crash, pause and are cut off. {@link VersionModel} checks the history after each round.
 */
@Tag("long")
@Tag("busy")
class VersionSeedsTest {

    private static final String KEY = "a";
    private static final int ROUNDS = 5;
    private static final long MOST_SEEDS = 50;

    private final VirtualCluster cluster = new VirtualCluster(3);
    private final VersionedBucket bucket = new VersionedBucket(cluster);
    private final VersionModel model = new VersionModel();
    private Random random;

    /** Counts the changes of versioning. It is even while versioning is certainly on. */
    private int period;

    private boolean sawPages;

    @Test
    @Tag("promise")
    @Tag("seeds")
    @Tag("recorded")
    void noVersionIsLostOrComesBackAndNoChunkIsLeft() {
        Set<String> longHistory = Set.of("a history with pages");
        RecordedSeeds.of(getClass(), "pages").each(Seeds.count(1), longHistory, MOST_SEEDS, seed -> {
            VersionSeedsTest story = new VersionSeedsTest();
            story.run(seed);
            return story.sawPages ? longHistory : Set.of();
        });
    }

    private void run(long seed) {
        random = new Random(seed);
        FileInfo unversioned = cluster.put(1, KEY, VirtualCluster.content(-1));
        model.acknowledge(model.begin(unversioned.version(), Optional.of(VirtualCluster.content(-1))), false);
        bucket.set(Versioning.ON);
        for (int round = 0; round < ROUNDS; round++) {
            disturbedRound();
            model.check(bucket.list(KEY));
            sawPages |= bucket.history(KEY).pages().findAny().isPresent();
            if (round == 1 && seed % 2 == 1) {
                cluster.join();
            }
        }

        cluster.pass(DAY.plus(HOUR.multipliedBy(4)));
        List<FileVersion> kept = bucket.list(KEY);
        model.check(kept);
        for (FileVersion version : kept) {
            VersionId id = version.file().version();
            model.get(id)
                    .content
                    .ifPresent(content -> assertThat(bucket.get(KEY, id)).isEqualTo(content));
        }

        kept.forEach(version -> bucket.remove(KEY, version.file().version()));
        assertThat(bucket.list(KEY)).isEmpty();
        // An owner that has missed a release finds its reference after two rounds of the audit.
        for (int days = 0; cluster.liveBytes() > 0 && days < 3 * WEEK.dividedBy(DAY); days++) {
            cluster.pass(days == 0 ? HOUR.multipliedBy(4) : DAY);
        }
        assertThat(cluster.liveBytes()).isZero();
    }

    private void disturbedRound() {
        cluster.network.weather(new Weather(0.01, 0.02, 10, 0));
        work(25);
        int victim = 1 + random.nextInt(cluster.nodes.size());
        switch (random.nextInt(3)) {
            case 0 -> cluster.node(victim).crash();
            case 1 -> cluster.node(victim).process.pause(Duration.ofMillis(random.nextInt(25_000)));
            default -> cluster.isolate(victim);
        }
        work(15);
        if (period % 2 == 1 || random.nextInt(3) == 0) {
            toggleVersioning(cluster.node(1 + victim % cluster.nodes.size()));
        }
        work(15);
        cluster.network.heal();
        if (!cluster.node(victim).isUp()) {
            EmbeddedCluster old = cluster.node(victim).cluster;
            cluster.node(victim).restart();
            cluster.until(() -> cluster.node(victim).cluster != old);
        }
        work(15);
        cluster.network.weather(Weather.FINE);
        cluster.pass(PutOptions.DEFAULT_TIMEOUT.multipliedBy(2));
    }

    /** Repeats the call until it returns, while the other calls go on. */
    private void toggleVersioning(VirtualCluster.Node node) {
        boolean suspends = period % 2 == 0;
        Versioning wanted = suspends ? Versioning.SUSPENDED : Versioning.ON;
        period += suspends ? 1 : 0;
        for (boolean done = false; !done; ) {
            done = cluster.await(node.cluster
                    .changeBucketAsync(BUCKET, settings -> settings.withVersioning(wanted))
                    .handle((changed, failure) -> failure == null));
            work(1);
        }
        period += suspends ? 0 : 1;
    }

    private Bucket anyBucket() {
        List<VirtualCluster.Node> up =
                cluster.nodes.stream().filter(VirtualCluster.Node::isUp).toList();
        return up.get(random.nextInt(up.size())).bucket();
    }

    private void work(int steps) {
        for (int step = 0; step < steps; step++) {
            int kind = random.nextInt(10);
            if (kind < 6) {
                write(
                        kind == 0
                                ? Optional.empty()
                                : Optional.of(
                                        Arrays.copyOf(VirtualCluster.content(random.nextInt()), kind < 3 ? 5 : 150)));
            } else if (kind < 8) {
                model.any(random).ifPresent(this::remove);
            } else {
                model.any(random).filter(write -> write.content.isPresent()).ifPresent(this::annotate);
            }
            cluster.pass(Duration.ofMillis(random.nextInt(150)));
        }
    }

    private void write(Optional<byte[]> content) {
        VersionId id = VersionId.notBefore(cluster.node(1).process.time().millis(), random.nextLong());
        send(model.begin(id, content), false, period);
    }

    private void send(Write write, boolean isRetry, int periodAtStart) {
        PutOptions put = random.nextInt(3) > 0 ? VersionedBucket.HEAVY : PutOptions.defaults();
        DeleteOptions delete = DeleteOptions.defaults();
        BooleanSupplier wasOn = () -> period == periodAtStart && period % 2 == 0;
        CompletableFuture<Boolean> versioned = write.content
                .map(bytes -> anyBucket()
                        .putAsync(KEY, bytes, isRetry ? put.retryOf(write.id) : put.withVersion(write.id))
                        .thenApply(file -> wasOn.getAsBoolean() || (file.versioned() && !isRetry)))
                .orElseGet(() -> anyBucket()
                        .deleteAsync(KEY, isRetry ? delete.retryOf(write.id) : delete.withVersion(write.id))
                        .thenApply(existed -> wasOn.getAsBoolean()));
        versioned.whenComplete((stays, failure) -> {
            if (failure == null) {
                model.acknowledge(write, stays);
            } else if (!isRetry && CompletionFailures.unwrap(failure) instanceof IndeterminateException) {
                send(write, true, periodAtStart);
            } else {
                write.mustBeGone |= !isRetry;
            }
        });
    }

    private void remove(Write write) {
        write.removalTried = true;
        write.mustStay = false;
        anyBucket()
                .versions()
                .deleteAsync(KEY, write.id, DeleteOptions.defaults())
                .thenRun(() -> write.mustBeGone = true);
    }

    private void annotate(Write write) {
        String name = "note " + random.nextLong();
        anyBucket()
                .annotateAsync(KEY, Optional.of(write.id), notes -> notes.with(name, ""))
                .thenRun(() -> write.notes.add(name));
    }
}
