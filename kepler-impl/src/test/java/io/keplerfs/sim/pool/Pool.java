package io.keplerfs.sim.pool;

import com.google.common.base.Throwables;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.ids.IdSlots;
import io.keplerfs.nio.Intercepted.Killed;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.ReservedKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds about twenty files, and lets callers meet on them. The callers of a meeting first read what their changes need, and then make
 * those changes within a few milliseconds. After the faults of the plan, some more meet in the healthy cluster, where each call must end in time.
 */
public final class Pool {
    /** The bucket that only the pool uses. */
    public static final String BUCKET = "pool-files";

    static final String DIRECTORY = Tenant.FOLDER + FilePair.DIRECTORY;

    private static final Duration ENDS_WITHIN = Duration.ofMinutes(10);
    private static final int PAIRS_IN_USE = 8;
    private static final int MOST_CALLERS = 8;
    private static final int HEALTHY_MEETINGS = 4;

    /** These mean "the current version", so they must end however often that changes. */
    private static final List<Kind> OF_CURRENT_VERSION = List.of(Kind.DELETE, Kind.MOVE, Kind.NOTES);

    /** The restless appender is this far from its node, or it would cost more than the rest of a run. */
    private static final Duration APPENDER_DISTANCE = Duration.ofMillis(150);
    /** An append fits between any two requests of a slow caller. */
    private static final Duration SLOW_DISTANCE = Duration.ofMillis(400);
    /** No caller waits longer for the others of its meeting. */
    private static final Duration LATEST_ARRIVAL = Duration.ofSeconds(3);

    final World world;
    final Surroundings plan;
    final Records records;
    final List<FilePair> pairs = new ArrayList<>();
    final RepeatingProxy proxy;
    /** The remote callers share them, like the threads of one client. */
    final IdSlots slots = new IdSlots();

    /** The buckets of each cluster that have the directory of the pool. */
    private final Map<UUID, List<String>> buckets = new LinkedHashMap<>();
    /** The pairs that take further calls, by their cluster and their place. The restless appender writes to place 0. */
    private final Map<List<Object>, FilePair> inUse = new HashMap<>();

    private @Nullable Watcher watcher;
    private int callers;
    private long token;
    private boolean isHealthy;

    /** Blocking work on a cluster. */
    interface Work<T> {
        T on(Connection connection) throws IOException;
    }

    public Pool(World world, Surroundings plan) {
        this.world = world;
        this.plan = plan;
        records = new Records(world);
        proxy = new RepeatingProxy(this);
    }

    /** Creates the directories, and starts the watcher and the restless appender. It lets time pass. */
    public void begin() {
        plan.clusters().forEach(this::prepare);
        if (buckets.size() == 1 && plan.choice("watches faults")) {
            watch(plan.clusters().get(0));
        }
        appendWithoutRest(() -> !plan.isOver());
        startSequences(plan.clusters().get(0));
    }

    /** Each sequence has a pair of its own, because another caller's put would hide a lost or repeated write. */
    private void startSequences(UUID home) {
        if (plan.hasLateTasks() && has(Kind.FAST_PUT)) {
            startCaller(() -> {
                new Sequences(this, newPair(home, BUCKET)).overtakeFastWrites();
                return true;
            });
        }
        if (plan.repeatsOldWrites()) {
            startCaller(() -> {
                new Sequences(this, newPair(home, BUCKET)).repeatOldWrites();
                return true;
            });
            startCaller(() -> {
                while (!plan.isOver()) {
                    world.threads.sleep(world.upTo(plan.newFilesMillis()));
                    startCaller(() -> {
                        new Sequences(this, newPair(home, BUCKET)).repeatFirstWrites();
                        return true;
                    });
                }
                return true;
            });
        }
    }

    private void prepare(UUID home) {
        buckets.put(
                home, insist("the pool has no directory", home, connection -> createDirectories(connection.cluster)));
    }

    private List<String> createDirectories(KeplerCluster cluster) throws IOException {
        try {
            cluster.bucketInfo(BUCKET);
        } catch (NotFoundException missing) {
            cluster.createBucket(BUCKET, plan.settings());
        }
        List<String> names = new ArrayList<>();
        for (String name :
                Stream.concat(Stream.of(BUCKET), plan.sharedBuckets().stream()).toList()) {
            try {
                cluster.bucket(name).put(DIRECTORY, new byte[0]);
                names.add(name);
            } catch (NotFoundException missing) {
                // Only one cluster has it, or its format level is too low for it.
            }
        }
        return names;
    }

    private void watch(UUID home) {
        // The last one is the mirrored bucket, if the plan has one.
        List<String> names = Objects.requireNonNull(buckets.get(home));
        String bucket = plan.choice("watches a shared bucket") ? names.get(names.size() - 1) : BUCKET;
        Watcher started = new Watcher(this, bucket, home, plan.choice("wrapped watcher"));
        watcher = started;
        CompletableFuture<?> ended = start(() -> {
            started.run();
            return true;
        });
        world.require(() -> started.isWatching() || ended.isDone(), ENDS_WITHIN, "a watch does not begin");
    }

    /** Begins a meeting in the cluster of this node, unless many callers are waiting. It lets no time pass. */
    public void meet(WholeNode node) {
        plan.clusters().stream()
                .filter(home -> callers < MOST_CALLERS
                        && buckets.containsKey(home)
                        && plan.nodesOf(home).contains(node))
                .forEach(home -> {
                    if (has(Kind.APPEND) && world.oneIn(plan.meetingsPerCrowd())) {
                        crowd(pairAt(home, PAIRS_IN_USE));
                    } else {
                        meet(pairAt(home, world.random.nextInt(PAIRS_IN_USE)), node);
                    }
                });
    }

    /**
     * Many callers append through all nodes at once, so that their appends queue, share commits and lose races. Crowds have a log of their
     * own. If another change could replace their records before a read, the model would have to try all their orders.
     */
    private void crowd(FilePair pair) {
        for (int left = world.random.nextInt(3, 13); left > 0; left--) {
            Connection connection = connect(pair.home, world.anyOf(plan.nodesOf(pair.home)), world.upTo(60));
            Caller caller = Caller.of(this, pair, Way.BUCKET, connection);
            caller.hasTroubles = true;
            startCaller(() -> {
                if (world.oneIn(5)) {
                    caller.read(0);
                } else {
                    caller.change(Kind.APPEND, 0);
                }
                return true;
            });
        }
    }

    private void meet(FilePair pair, WholeNode node) {
        int file = world.oneIn(4) ? 1 : 0;
        List<CompletableFuture<?>> arrivals = Stream.<CompletableFuture<?>>generate(CompletableFuture::new)
                .limit(world.random.nextInt(2, 4))
                .toList();
        CompletableFuture<?> all = CompletableFuture.allOf(arrivals.toArray(CompletableFuture<?>[]::new));
        world.loop.after(LATEST_ARRIVAL, () -> all.complete(null));
        for (CompletableFuture<?> arrival : arrivals) {
            Kind kind = drawKind(pair, List.of(Way.values()));
            Way way = world.anyOf(
                    Stream.of(Way.values()).filter(any -> any.offers(kind)).toList());
            Connection connection = connect(
                    pair.home,
                    world.oneIn(2) ? node : world.anyOf(plan.nodesOf(pair.home)),
                    world.oneIn(8) ? SLOW_DISTANCE : Duration.ZERO);
            Caller caller = Caller.of(this, pair, way, connection);
            caller.hasTroubles = true;
            caller.beforeChange = () -> {
                arrival.complete(null);
                world.threads.await(all);
            };
            startCaller(() -> visit(caller, kind, file)).whenComplete((ended, failure) -> arrival.complete(null));
        }
    }

    private boolean visit(Caller caller, Kind kind, int file) throws IOException {
        caller.change(kind, file);
        if ((kind.isFast() || world.oneIn(3)) && !caller.connection.isDead()) {
            caller.change(drawKind(caller.pair, List.of(caller.way)), file);
        }
        if (caller instanceof BucketCaller lister && world.oneIn(8)) {
            lister.list(file);
        } else if (!caller.connection.isDead()) {
            caller.read(world.oneIn(4) ? 1 - file : file);
        }
        return true;
    }

    /** The settings of a shared bucket belong to its own workload. */
    private Kind drawKind(FilePair pair, List<Way> ways) {
        return world.anyOf(plan.kinds().stream()
                .filter(kind -> ways.stream().anyMatch(way -> way.offers(kind)))
                .filter(kind -> pair.bucket.equals(BUCKET) || (kind != Kind.EXPIRY && kind != Kind.HOLD))
                .toList());
    }

    private FilePair pairAt(UUID home, int place) {
        return inUse.compute(List.of(home, place), (same, before) -> {
            if (before != null && !before.isFull() && !before.isDestroyed(plan)) {
                return before;
            }
            List<String> names = buckets.getOrDefault(home, List.of(BUCKET));
            return newPair(home, world.oneIn(4) ? BUCKET : world.anyOf(names));
        });
    }

    private FilePair newPair(UUID home, String bucket) {
        pairs.add(new FilePair(pairs.size(), bucket, home, world.oneIn(3) && plan.allowsWrappedPaths()));
        return pairs.get(pairs.size() - 1);
    }

    /** Any pair in use from which this one can copy, or itself. */
    FilePair neighbourOf(FilePair pair) {
        FilePair other = pairAt(pair.home, world.random.nextInt(PAIRS_IN_USE));
        return other.bucket.equals(pair.bucket) ? other : pair;
    }

    private void appendWithoutRest(BooleanSupplier goesOn) {
        if (!has(Kind.APPEND) || !plan.choice("restless")) {
            return;
        }
        Way way = world.anyOf(List.of(Way.values()));
        startCaller(() -> {
            Caller caller = null;
            while (goesOn.getAsBoolean()) {
                UUID home = plan.clusters().stream()
                        .filter(buckets::containsKey)
                        .findFirst()
                        .orElse(null);
                if (home == null || plan.nodesOf(home).isEmpty()) {
                    world.threads.sleep(Duration.ofMillis(500));
                    continue;
                } else if (caller == null || caller.connection.isDead() || caller.pair != pairAt(home, 0)) {
                    // An append through a Path is two requests.
                    Duration distance = APPENDER_DISTANCE.dividedBy(way == Way.PATH ? 2 : 1);
                    caller = Caller.of(this, pairAt(home, 0), way, connect(home, distance));
                }
                caller.appendLine(0);
            }
            return true;
        });
    }

    /** Whether the callers of the pool or their file systems write this key. */
    public static boolean owns(String key) {
        return key.startsWith(Tenant.FOLDER) || key.startsWith(ReservedKeys.DIRECTORY);
    }

    public static boolean isFile(String key) {
        return key.startsWith(DIRECTORY + FilePair.STEM);
    }

    public boolean isIdle() {
        return callers == 0;
    }

    /** Lets callers meet in the healthy cluster, and then judges all files. It lets time pass. */
    public void check() {
        UUID home = plan.clusters().get(0);
        isHealthy = true;
        inUse.clear();
        prepare(home);
        if (watcher == null || (!watcher.isWatching() && plan.isUnreadable(watcher.bucket, "/"))) {
            watch(home);
        }
        AtomicBoolean isMeeting = new AtomicBoolean(true);
        appendWithoutRest(() -> isMeeting.get() || callers > 1);
        int restless = callers;
        for (Way way : restless > 0 ? List.of(Way.PATH, Way.WRAPPER) : List.<Way>of()) {
            Connection slow = connect(home, world.anyOf(plan.nodesOf(home)), SLOW_DISTANCE);
            Kind kind = world.anyOf(OF_CURRENT_VERSION);
            startCaller(() -> visit(Caller.of(this, pairAt(home, 0), way, slow), kind, 0));
        }
        int others = callers;
        for (int meeting = 0; meeting < HEALTHY_MEETINGS; meeting++) {
            meet(pairAt(home, meeting % 2), world.anyOf(plan.nodesOf(home)));
            world.becomesTrue(() -> callers <= others, Duration.ofMillis(500));
        }
        isMeeting.set(false);
        world.require(this::isIdle, ENDS_WITHIN, "a call is never answered");
        startSequences(home);
        world.require(this::isIdle, ENDS_WITHIN, "a call is never answered");
        proxy.flush();
        new Inspection(this, home).judge(Objects.requireNonNull(watcher));
    }

    /**
     * Deletes the pool's own bucket. It lets time pass.
     *
     * @param everywhere whether to delete the files in the shared buckets too
     */
    public void remove(boolean everywhere) {
        UUID home = plan.clusters().get(0);
        Inspection inspection = new Inspection(this, home);
        for (String bucket : buckets.getOrDefault(home, List.of())) {
            if (bucket.equals(BUCKET)) {
                inspection.deleteBucket();
            } else if (everywhere) {
                inspection.empty(bucket);
            }
        }
    }

    /** The kinds of change that have hit one file while the other one was running or pending. A kind that met itself is a set of one. */
    public Set<Set<Kind>> meetings() {
        Set<Set<Kind>> met = new HashSet<>();
        for (FilePair pair : pairs) {
            List<Call> changes = pair.calls(call -> call.kind != Kind.READ && call.hasWritten)
                    .filter(call -> !call.kind.isFast() || call.mayHaveChanged())
                    .toList();
            for (Call one : changes) {
                changes.stream()
                        .filter(one::meets)
                        .forEach(other -> met.add(Collections.unmodifiableSet(EnumSet.of(one.kind, other.kind))));
            }
        }
        return met;
    }

    boolean has(Kind kind) {
        return plan.kinds().contains(kind);
    }

    /** Whether the faults and orders have ended, and all nodes are one cluster at rest. */
    boolean isHealthy() {
        return isHealthy;
    }

    /** Some writers have an old token, as if they had paused after they got it. */
    long nextToken() {
        return Math.max(1, ++token - (world.oneIn(3) ? world.random.nextInt(8) : 0));
    }

    Connection connect(UUID home, Duration distance) throws UnavailableException {
        List<WholeNode> nodes = plan.nodesOf(home);
        if (nodes.isEmpty()) {
            throw new UnavailableException("no node runs");
        }
        return connect(home, world.anyOf(nodes), distance);
    }

    private Connection connect(UUID home, WholeNode node, Duration distance) {
        return new Connection(world, node, () -> plan.nodesOf(home), this::isHealthy, distance);
    }

    CompletableFuture<?> startCaller(SimThreads.Work<?> work) {
        callers++;
        return start(work).whenComplete((ended, failure) -> callers--);
    }

    /** A caller that cannot read what its change needs gives up. */
    private CompletableFuture<?> start(SimThreads.Work<?> work) {
        CompletableFuture<?> result = world.threads.start(world.outside(), work);
        world.when(result, (ended, failure) -> {
            if (failure != null
                    && !(failure instanceof IOException
                            || failure instanceof Killed
                            || failure instanceof SimThreads.Over)) {
                world.violation("a caller has failed: " + Throwables.getStackTraceAsString(failure));
            }
        });
        return result;
    }

    /** Lets time pass, and repeats the work until it succeeds. A call may be unavailable while a replica is being repaired, but not for minutes. */
    <T> T insist(String otherwise, UUID home, Work<T> work) {
        for (int seconds = 1; ; seconds *= 2) {
            CompletableFuture<T> result =
                    world.threads.start(world.outside(), () -> work.on(connect(home, Duration.ZERO)));
            Throwable failure = world.failureOf(result).orElse(null);
            if (failure == null) {
                return result.join();
            } else if (seconds > (isBehindMove(failure) ? 256 : 64)
                    || !(failure instanceof IOException || failure instanceof Killed)) {
                world.violation(otherwise + ": " + Throwables.getStackTraceAsString(failure));
            }
            world.pass(Duration.ofSeconds(seconds));
        }
    }

    /** No node can complete the move of a wrapper, so it is cancelled after five minutes. See docs/java/nio.md#copies-and-moves. */
    public static boolean isBehindMove(Throwable failure) {
        return failure instanceof UnavailableException && failure.getMessage().contains("is part of a move");
    }

    /** A bucket that has begun to encrypt refuses the plain uploads that are still open. */
    public static boolean isFromBeforeEncryption(Throwable failure) {
        return failure instanceof InvalidRequestException
                && failure.getMessage().contains("takes only encrypted files");
    }
}
