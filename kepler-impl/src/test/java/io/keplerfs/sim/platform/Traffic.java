package io.keplerfs.sim.platform;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multimap;
import com.google.common.collect.Multiset;
import com.google.common.primitives.Ints;
import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.history.FileHistory;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.whole.ContentGenerator;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Plays the users behind the balancer, and the code that an instance runs before it gets requests. Most files are written once with bytes
 * of their own, so that no put mends the loss of another one. A few keys have many writers, and must be linearizable.
 */
final class Traffic {

    private static final int PAUSE_MILLIS = 2_500;
    /** The chunks of so large a fast put travel much longer than its manifest. */
    private static final int LARGE_BYTES = 16 * WholeNode.CHUNK;

    private static final int MOST_OPEN = 16;
    /** The cost of the check doubles with each write whose outcome is unknown. */
    private static final int CALLS_PER_SHARED_KEY = 16;

    /** An acknowledged put. It may be on one disk alone if it was fast, and its instance had been a member. */
    private record Stored(String key, byte[] content, boolean isFast, boolean mayBeLocal) {}

    private final PlatformRun run;
    private final World world;
    private final ContentGenerator contents = new ContentGenerator();
    private final List<Stored> stored = new ArrayList<>();
    private final Map<String, FileHistory<Integer>> shared = new TreeMap<>();
    /** The fast puts that each instance has begun. */
    private final Multimap<NodeId, Stored> fastPuts = ArrayListMultimap.create();

    /** When the put of each file began. */
    private final Map<String, Long> begunNanos = new TreeMap<>();

    private final Multiset<String> begunPuts = HashMultiset.create();
    private final Multiset<String> endedPuts = HashMultiset.create();
    /** The same without the reads, which may have seen a write that no backup has got. */
    private final Map<String, FileHistory<Integer>> sharedWrites = new TreeMap<>();

    private final ShortLives shortLives;

    private int puts;
    private int sharedCalls;
    private int open;
    private boolean flows;
    private boolean hasTornFastPut;

    Traffic(PlatformRun run) {
        this.run = run;
        world = run.world;
        shortLives = new ShortLives(run);
    }

    /** Stores the first files, and starts the users. It lets time pass. */
    void begin() {
        for (int left = world.random.nextInt(10, 25); left > 0; left--) {
            put(world.anyOf(run.platform.wanted()), false);
        }
        awaitCalls();
        flows = true;
        flow();
    }

    private void flow() {
        List<Instance> serving =
                run.platform.wanted().stream().filter(Instance::takesCalls).toList();
        if (flows && !serving.isEmpty() && open < MOST_OPEN) {
            Instance instance = world.anyOf(serving);
            beginShortLife(instance);
            switch (world.random.nextInt(8)) {
                case 0, 1 -> put(instance, world.oneIn(3));
                case 2, 3, 4 -> share(instance);
                default -> readAny(instance);
            }
        }
        world.loop.after(world.upTo(PAUSE_MILLIS), this::flow);
    }

    /** Makes calls at a delicate moment of this instance, and through the others in the moments after it. */
    void burst(Instance instance) {
        if (!flows || !instance.takesCalls() || !run.platform.instances.contains(instance)) {
            return;
        }
        beginShortLife(instance);
        put(instance, world.oneIn(2));
        readAny(instance);
        for (Instance other : run.platform.wanted()) {
            world.loop.after(world.upTo(20L << world.random.nextInt(8)), () -> {
                if (flows && other.takesCalls()) {
                    share(other);
                }
            });
        }
    }

    private void beginShortLife(Instance instance) {
        if (run.plan.restoresByItself() && world.oneIn(2)) {
            call(instance, "short life of a file", shortLives::begin, ended -> {});
        }
    }

    private void put(Instance instance, boolean isFast) {
        String key = "once-" + puts++;
        begunNanos.put(key, world.loop.nowNanos());
        byte[] content = isFast && world.oneIn(6) ? large() : contents.unique(world.random);
        if (isFast) {
            fastPuts.put(instance.id(), new Stored(key, content, true, true));
        }
        PutOptions options = PutOptions.defaults().withDurability(isFast ? Durability.FAST : Durability.QUORUM);
        call(instance, "put of " + key, bucket -> bucket.putAsync(key, content, options), receipt -> {
            boolean hasJoined = run.judge.hasJoined(instance);
            world.count((isFast ? "fast put" : "put") + (hasJoined ? "" : " before the join"));
            stored.add(new Stored(key, content, isFast, isFast && hasJoined));
        });
    }

    /** Stores about so many chunks. It lets time pass. */
    void fill(int chunks) {
        for (int left = chunks * WholeNode.CHUNK; left > 0; left -= LARGE_BYTES) {
            String key = "once-" + puts++;
            begunNanos.put(key, world.loop.nowNanos());
            byte[] content = large();
            call(
                    world.anyOf(run.platform.wanted()),
                    "put of " + key,
                    bucket -> bucket.putAsync(key, content, PutOptions.defaults()),
                    receipt -> stored.add(new Stored(key, content, false, false)));
            world.pass(Duration.ofMillis(100));
        }
        awaitCalls();
    }

    /** Gives up all files, and stores the first ones of a new cluster. It lets time pass. */
    void beginAgain() {
        stored.clear();
        shared.clear();
        sharedWrites.clear();
        shortLives.forget();
        fastPuts.clear();
        hasTornFastPut = false;
        fill(16);
        resume();
    }

    private byte[] large() {
        byte[] content = new byte[LARGE_BYTES];
        world.random.nextBytes(content);
        return content;
    }

    /** The read of startup code must wait for the other instances, so no outage excuses its failure. */
    void readAtStart(Instance instance) {
        Stored file = world.anyOf(stored.stream().filter(any -> !any.isFast()).toList());
        world.when(instance.serve(cluster -> cluster.bucket(World.BUCKET).getAsync(file.key())), (bytes, failure) -> {
            if (!Arrays.equals(bytes, file.content())) {
                run.judge.broken("the startup code of " + instance + " does not get " + file.key() + ": " + failure);
            }
        });
    }

    private void readAny(Instance instance) {
        List<Stored> visible = stored.stream().filter(file -> !file.isFast()).toList();
        if (!visible.isEmpty()) {
            read(instance, world.anyOf(visible));
        }
    }

    private void read(Instance instance, Stored file) {
        call(
                instance,
                "get of " + file.key() + (file.isFast() ? " (fast)" : ""),
                bucket -> bucket.getAsync(file.key()),
                bytes -> {
                    if (!Arrays.equals(bytes, file.content())) {
                        run.judge.broken("wrong bytes in " + file.key());
                    }
                });
    }

    private void share(Instance instance) {
        if (run.judge.isSplit()) {
            return;
        }
        String key = "shared-" + sharedCalls++ / CALLS_PER_SHARED_KEY;
        FileHistory<Integer> history =
                shared.computeIfAbsent(key, any -> new FileHistory<>(Optional.empty(), world.loop::nowNanos));
        if (world.oneIn(2)) {
            putShared(instance, key, history);
        } else {
            readShared(instance, key, history);
        }
    }

    /** The guarantees let writers that race for one file get an indeterminate result, even in a healthy cluster. */
    private void putShared(Instance instance, String key, FileHistory<Integer> history) {
        byte[] content = Ints.toByteArray(sharedCalls);
        FileHistory<Integer>.Call write = history.put(sharedCalls);
        FileHistory<Integer>.Call unread = sharedWrites
                .computeIfAbsent(key, any -> new FileHistory<>(Optional.empty(), world.loop::nowNanos))
                .put(sharedCalls);
        int endedBefore = endedPuts.count(key);
        begunPuts.add(key);
        CompletableFuture<Boolean> put = call(
                instance,
                "put of " + key,
                bucket -> bucket.putAsync(key, content, PutOptions.defaults())
                        .thenApply(receipt -> true)
                        .exceptionallyCompose(failure -> {
                            boolean hasRaced = begunPuts.count(key) - endedBefore > 1;
                            return hasRaced && CompletionFailures.unwrap(failure) instanceof IndeterminateException
                                    ? CompletableFuture.completedFuture(false)
                                    : CompletableFuture.failedFuture(failure);
                        }),
                isDone -> {
                    if (isDone) {
                        write.done();
                        unread.done();
                    } else {
                        world.count("indeterminate race");
                    }
                });
        put.whenComplete((isDone, failure) -> endedPuts.add(key));
    }

    private void readShared(Instance instance, String key, FileHistory<Integer> history) {
        call(
                instance,
                "get of " + key,
                bucket -> bucket.getAsync(key)
                        .thenApply(bytes -> Optional.of(Ints.fromByteArray(bytes)))
                        .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof NotFoundException
                                ? CompletableFuture.completedFuture(Optional.empty())
                                : CompletableFuture.failedFuture(failure)),
                history.read()::saw);
    }

    private <T> CompletableFuture<T> call(
            Instance instance, String what, Function<Bucket, CompletableFuture<T>> call, Consumer<T> done) {
        long beganNanos = world.loop.nowNanos();
        open++;
        CompletableFuture<T> answer = instance.serve(cluster -> call.apply(cluster.bucket(World.BUCKET)));
        world.when(answer, (result, failure) -> {
            open--;
            if (failure == null) {
                done.accept(result);
            } else if (instance.isUp()) {
                run.judge.callFailed("the " + what + " through " + instance, beganNanos, failure);
            }
        });
        return answer;
    }

    /** Gives up the fast writes that a killed member has not delivered, as their durability allows. */
    void excuseFastWritesOf(Instance killed) {
        Set<String> pending = Losses.pendingOf(killed).stream()
                .map(write -> write.key().key())
                .collect(Collectors.toCollection(HashSet::new));
        for (Stored file : fastPuts.get(killed.id())) {
            if (lacksChunks(file, run.platform.wanted())) {
                world.note("torn fast put", file.key());
                hasTornFastPut = true;
                pending.add(file.key());
            }
        }
        stored.removeIf(file -> file.mayBeLocal() && pending.contains(file.key()));
    }

    /** Gives up the writes that the backup may lack. With temporary disks, those are only the fast ones. It lets time pass. */
    void excuseWritesSince(long nanos) {
        pause();
        boolean writesWait = run.plan.restoresByItself();
        stored.removeIf(file -> (file.isFast() || !writesWait) && begunNanos.getOrDefault(file.key(), 0L) >= nanos);
        shared.clear();
        if (writesWait) {
            shared.putAll(sharedWrites);
        }
        sharedCalls += CALLS_PER_SHARED_KEY;
    }

    /** Stores one file, and returns its key. It lets time pass. */
    String putOne() {
        put(world.anyOf(run.platform.wanted()), false);
        awaitCalls();
        return stored.get(stored.size() - 1).key();
    }

    /** No longer expects this file. */
    void forget(String key) {
        stored.removeIf(file -> file.key().equals(key));
    }

    /** Lists the bucket through an instance that is not ready. It must refuse, or show the files of the backup. */
    void readUntilReady(Instance instance) {
        if (!instance.isUp() || instance.isReady()) {
            return;
        } else if (!instance.hasNode()) {
            world.loop.after(Duration.ofMillis(100), () -> readUntilReady(instance));
            return;
        }
        world.when(
                instance.serve(cluster -> cluster.bucket(World.BUCKET).listPageAsync(ListOptions.prefix("once-"))),
                (page, failure) -> {
                    if (failure instanceof NotFoundException) {
                        run.judge.broken(Law.RESTORE, instance + " answers before the restore: " + failure);
                    } else if (failure == null) {
                        long fetched = run.offsite().fetchedFiles();
                        world.loop.after(Duration.ofSeconds(1), () -> {
                            if (run.offsite().fetchedFiles() > fetched
                                    && page.files().size() < stored.size()) {
                                run.judge.broken(Law.RESTORE, instance + " shows a half-restored bucket");
                            }
                        });
                    }
                    world.loop.after(world.upTo(1_000), () -> readUntilReady(instance));
                });
    }

    /** Whether the manifest of a fast put may have arrived without its chunks. Health then reports that file until it is deleted. */
    boolean hasTornFastPut() {
        return hasTornFastPut;
    }

    /** Whether some chunk of an acknowledged file is on none of these disks. */
    boolean lacksChunks(List<Instance> holders) {
        return stored.stream().anyMatch(file -> lacksChunks(file, holders));
    }

    private static boolean lacksChunks(Stored file, List<Instance> holders) {
        return ContentGenerator.chunksOf(file.content()).stream()
                .anyMatch(chunk -> holders.stream().noneMatch(holder -> holder.diskContent.hasGood(chunk)));
    }

    /** Stops the users, and waits for their calls. */
    void pause() {
        flows = false;
        awaitCalls();
    }

    void resume() {
        flows = true;
    }

    /** Requires that every file is listed and readable, and that each shared key is linearizable. It lets time pass. */
    void check() {
        Instance instance = world.anyOf(run.platform.wanted());
        call(instance, "listing", bucket -> bucket.listPageAsync(ListOptions.prefix("once-")), page -> {
            Set<String> listed = page.files().stream().map(FileInfo::key).collect(Collectors.toSet());
            stored.stream()
                    .filter(file -> !listed.contains(file.key()))
                    .forEach(file -> run.judge.broken(
                            "a file is lost: the listing lacks " + file.key() + (file.isFast() ? " (fast)" : "")));
        });
        if (run.plan.restoresByItself()) {
            call(instance, "listing", shortLives::check, checked -> {});
        }
        shared.forEach((key, history) -> readShared(instance, key, history));
        stored.forEach(file -> read(world.anyOf(run.platform.wanted()), file));
        awaitCalls();
        shared.forEach((key, history) ->
                history.violation().ifPresent(calls -> run.judge.broken(key + " is not linearizable: " + calls)));
    }

    private void awaitCalls() {
        run.judge.require(() -> open == 0, Duration.ofMinutes(5), "a call is never answered");
    }
}
