package io.keplerfs.sim.plans;

import com.google.common.base.Throwables;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.TroubledStore;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.sim.workloads.FileWorkload;
import io.keplerfs.sim.workloads.PlannedPool;
import io.keplerfs.sim.workloads.RepeatedRecordsWorkload;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs one {@link Plan} in a {@link World}. Workloads, faults and orders overlap for the length of the plan. Then the faults stop, every
 * order must end, and the workloads check their data. The first violation ends the run.
 */
public final class Simulation {
    /** Every order ends within this time after the last fault. A task of the queue may wait for five minutes of it. */
    public static final Duration ENDS_WITHIN = Duration.ofMinutes(10);

    private static final Duration SAMPLE_EVERY = Duration.ofMillis(500);
    private static final long WORKLOAD_PAUSE_MILLIS = 4_000;

    public final Plan plan;
    public final World world;
    public final Overlaps overlaps = new Overlaps();
    public final Losses losses;
    public final Invariants invariants;
    public final FileWorkload files;
    public final PlannedPool pool;
    public final FaultInjector faults;
    public final Operator operator;

    /** Nodes on different sides cannot reach each other. Empty once they have met. */
    private final Map<WholeNode, Integer> sides = new LinkedHashMap<>();

    private final Map<WholeNode, TroubledStore> stores = new HashMap<>();
    private int openSteps;
    private boolean isOver;

    public Simulation(Plan plan) {
        this.plan = plan;
        world = new World(plan.seed, plan.bug);
        world.evictAfter = plan.limits.evictAfter();
        losses = new Losses(this);
        invariants = new Invariants(this);
        files = new FileWorkload(this);
        pool = new PlannedPool(this);
        faults = new FaultInjector(this);
        operator = new Operator(this);
    }

    /** Returns the first violation, or an empty list. */
    public List<String> run() {
        try {
            SeedRuns.quietly(this::play);
        } catch (AssertionError | RuntimeException failure) {
            if (world.violations.isEmpty()) {
                world.violation("the run has failed: " + Throwables.getStackTraceAsString(failure));
            }
        } finally {
            world.threads.close();
        }
        return world.violations.stream().limit(1).toList();
    }

    /** Fails with the plan and its story if the run has a violation. */
    public static Simulation check(Plan plan) {
        Simulation run = new Simulation(plan);
        List<String> violations = run.run();
        if (Seeds.isReplay()) {
            run.world.trace().tail().forEach(System.out::println);
        }
        if (!violations.isEmpty()) {
            throw new AssertionError(violations.get(0) + "\nplan: " + plan + "\n" + String.join("\n", run.world.story));
        }
        return run;
    }

    private void play() {
        bootstrap();
        Map<Feature, Workload> others = new LinkedHashMap<>();
        plan.features.forEach(feature -> feature.workload(this).ifPresent(made -> others.put(feature, made)));
        files.begin();
        others.values().forEach(Workload::begin);
        pool.files.begin();

        repeat(plan.callMillis, files::step);
        others.forEach((feature, workload) -> repeat(WORKLOAD_PAUSE_MILLIS, () -> during(feature, workload.step())));
        Optional<Workload> records =
                plan.repeatsOldWrites ? Optional.of(new RepeatedRecordsWorkload(this)) : Optional.empty();
        records.ifPresent(workload -> repeat(WORKLOAD_PAUSE_MILLIS, workload::step));
        plan.opening.accept(this);
        if (plan.aim == null) {
            plan.script().forEach(step -> world.loop.after(step.at(), () -> take(step.subject(), step.time())));
        } else {
            plan.aim.pursue(this);
        }
        world.loop.pageTime = plan.pageTime;
        world.loop.after(plan.length.plusSeconds(15), () -> world.loop.pageTime = Duration.ZERO);
        world.taskDelay = plan.taskDelay;
        operator.watch();
        sample();
        world.pass(plan.length);

        isOver = true;
        world.note("faults end", "");
        world.taskDelay = Duration.ZERO;
        faults.stop();
        operator.finish();
        world.require(
                () -> openSteps == 0 && files.isIdle() && pool.files.isIdle(), ENDS_WITHIN, "a call is never answered");
        invariants.everyOrderEnds();
        if (!owners().isEmpty()) {
            files.check();
            pool.check();
            records.ifPresent(Workload::check);
            others.values().forEach(Workload::check);
            pool.files.remove(plan.cleansUp || losses.any());
            invariants.everyRepairEnds();
            others.values().forEach(Workload::end);
        }
        world.pass(Duration.ZERO);
    }

    void bootstrap() {
        for (int side = 0; side < plan.clusters.size(); side++) {
            for (int number = 0; number < plan.clusters.get(side); number++) {
                WholeNode node = newNode(side, number == 0);
                node.release = plan.has(Feature.OLD_RELEASE) ? OldFormats.LAST_RELEASE : Release.THIS;
                node.start();
            }
        }
        world.require(
                () -> world.nodes.stream()
                        .allMatch(node -> node.ownership() != null
                                && node.ownership().next().isEmpty()
                                && node.ownership().current().members().size() == plan.clusters.get(sideOf(node))),
                Duration.ofMinutes(2),
                "no cluster is bootstrapped");
        for (int left = plan.has(Feature.NON_OWNERS) ? world.random.nextInt(1, 3) : 0; left > 0; left--) {
            startBeside(world.someNode(), node -> node.ownsData = false);
        }
    }

    private WholeNode newNode(int side, boolean founds) {
        WholeNode node = world.newNode(founds);
        int number = world.nodes.size();
        node.limits = plan.limits;
        node.hasKeys = true;
        node.zone = plan.has(Feature.ZONES) ? "zone " + number % (2 + Math.floorMod(plan.seed, 2)) : "";
        node.compresses = plan.has(Feature.COMPRESSION) && number % 3 != 0;
        node.compressesChunks = plan.has(Feature.CHUNK_COMPRESSION);
        node.rebalanceBytesPerSecond = Bandwidth.LEAST;
        if (plan.has(Fault.SMALL_DISK) || plan.has(Fault.DAMAGED_ROW)) {
            node.storeWrapper = disk -> stores.compute(
                    node, (same, before) -> before == null ? new TroubledStore(node, disk) : before.reopen(disk));
        }
        placeOn(side, node);
        return node;
    }

    /** Starts a new node, which can reach the other one. */
    WholeNode startBeside(WholeNode other, Consumer<WholeNode> setUp) {
        WholeNode node = newNode(sideOf(other), false);
        setUp.accept(node);
        if (node.ownsData && !isOver && plan.has(Feature.OLD_RELEASE) && world.oneIn(2)) {
            node.release = OldFormats.LAST_RELEASE;
        }
        world.note(node.ownsData ? "start" : "start without data", node.name() + " as " + node.labelOf.name());
        node.start();
        return node;
    }

    void placeOn(int side, WholeNode node) {
        if (side >= 0) {
            sides.forEach((other, itsSide) -> {
                if (itsSide != side) {
                    world.network().cut(node.machine(), other.machine());
                    world.network().cut(other.machine(), node.machine());
                }
            });
            sides.put(node, side);
        }
    }

    /** Returns -1 once the clusters have met. */
    public int sideOf(WholeNode node) {
        return sides.getOrDefault(node, -1);
    }

    public boolean areApart() {
        return plan.clusters.size() > 1 && !sides.isEmpty();
    }

    void meet() {
        Map<WholeNode, Integer> before = new LinkedHashMap<>(sides);
        sides.clear();
        before.forEach((one, side) -> before.forEach((other, itsSide) -> {
            if (!side.equals(itsSide)) {
                world.network().mend(one.machine(), other.machine());
            }
        }));
    }

    /** Empty if the plan has no fault that needs such a store, or the node has never run. */
    Optional<TroubledStore> storeOf(WholeNode node) {
        return Optional.ofNullable(stores.get(node));
    }

    /** The nodes with data that still have their disks, whether they run or not. */
    public List<WholeNode> owners() {
        return world.nodes(node -> node.ownsData);
    }

    /** The latest stage of this node's cluster that any node knows, or knew when it stopped. */
    Optional<Ownership> newestAround(WholeNode node) {
        Optional<UUID> cluster = clusterOf(node);
        return world.nodes.stream()
                .filter(other -> cluster.isPresent() && clusterOf(other).equals(cluster))
                .flatMap(other -> other.lastOwnership().stream())
                .max(Comparator.comparing(Ownership::stage));
    }

    public static Optional<UUID> clusterOf(WholeNode node) {
        return node.lastOwnership().map(known -> known.current().clusterId());
    }

    public <T> CompletableFuture<T> during(Enum<?> subject, CompletableFuture<T> call) {
        overlaps.begin(subject, () -> !call.isDone());
        return call;
    }

    /** Whether the length of the plan has passed, so that no call, fault or order begins any more. */
    public boolean isOver() {
        return isOver;
    }

    public long now() {
        return world.loop.nowNanos();
    }

    private void repeat(long pauseMillis, Supplier<CompletableFuture<?>> step) {
        world.loop.after(world.upTo(pauseMillis), () -> {
            if (!isOver) {
                openSteps++;
                world.when(step.get(), (result, failure) -> {
                    openSteps--;
                    if (failure != null) {
                        world.violation("a step has failed: " + Throwables.getStackTraceAsString(failure));
                    }
                    repeat(pauseMillis, step);
                });
            }
        });
    }

    void take(Enum<?> subject, Duration time) {
        if (subject instanceof Fault fault) {
            faults.inject(fault, time);
        } else {
            operator.give((Order) subject, time);
        }
    }

    private void sample() {
        invariants.always();
        for (WholeNode node : world.running(any -> true)) {
            int lives = node.lives();
            BooleanSupplier runs = () -> node.isUp() && node.lives() == lives;
            BooleanSupplier isBehind = () -> node.onDisk(tables -> tables.queued())
                    >= plan.limits.thresholds().longBacklog();
            reach(Feature.NON_OWNERS, !node.ownsData, runs);
            reach(Feature.OLD_RELEASE, !node.release.equals(Release.THIS), runs);
            reach(Feature.ZONES, !node.zone.isEmpty(), runs);
            reach(Feature.CHUNK_COMPRESSION, !node.diskContent.compressed.isEmpty(), runs);
            reach(Feature.BACKLOG, isBehind.getAsBoolean(), isBehind);
        }
        if (!isOver) {
            world.loop.after(SAMPLE_EVERY, this::sample);
        }
    }

    private void reach(Feature feature, boolean isReached, BooleanSupplier lasts) {
        long until = now() + SAMPLE_EVERY.toNanos();
        if (isReached) {
            overlaps.begin(feature, () -> now() <= until && lasts.getAsBoolean());
        }
    }
}
