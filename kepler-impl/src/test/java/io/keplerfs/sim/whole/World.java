package io.keplerfs.sim.whole;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds whole nodes with their disks and their network, in one thread of virtual time. Scripted tests and random runs share it. It
 * begins without a node, and nothing fails in it unless somebody asks for that. Its {@link MergeOperator} merges clusters that meet.
 */
public final class World {
    public static final String BUCKET = "files";
    public static final int REPLICATION = 3;

    /** An hour of a real node takes seconds here, and a day two minutes. */
    public static final RetentionTimes AGES = new RetentionTimes(
            Duration.ofSeconds(2),
            Duration.ofSeconds(10),
            Duration.ofSeconds(30),
            Duration.ofSeconds(10),
            // A node remembers dropped references for twice this time, which must exceed the five minutes that a task
            // may wait.
            Duration.ofMinutes(4),
            Duration.ofMinutes(8),
            Duration.ofSeconds(15),
            Duration.ofSeconds(1),
            Duration.ofMinutes(3));

    private static final Duration LOOK_EVERY = Duration.ofMillis(100);
    private static final Duration LONGEST_CALL = Duration.ofMinutes(5);

    public final SimLoop loop;
    public final SplittableRandom random;
    /** All nodes that were ever made, in that order. */
    public final List<WholeNode> nodes = new ArrayList<>();
    /** Runs blocking code. Whoever uses it closes it at the end. */
    public final SimThreads threads = new SimThreads();

    /** The time after which a dead member is evicted. A node reads it when it starts. */
    public Duration evictAfter = Duration.ofDays(100);
    /** A node reads it when it starts. */
    public Duration conflictsKept = Duration.ofDays(7);

    /** The longest time for which a queued task waits after its node has read it. Without a delay, it nearly always wins a race with a caller. */
    public Duration taskDelay = Duration.ZERO;

    public final MergeOperator mergeOperator = new MergeOperator(this);

    final PlantedNodeBug bug;
    /** How often each order, fault and outcome has occurred. */
    public final Map<String, Long> counts = new TreeMap<>();
    /** The orders, faults and violations with their times. */
    public final List<String> story = new ArrayList<>();

    public final List<String> violations = new ArrayList<>();
    /** Whether a misdirected read may destroy this replica. */
    public BiPredicate<NodeId, ChunkId> mayDamage = (node, chunk) -> false;

    private final EventTrace trace;
    private final FaultyNetwork network;
    private final SimMembership membership;
    private final Multimap<WholeNode, CompletableFuture<?>> openCalls = LinkedHashMultimap.create();
    private @Nullable SimProcess outside;

    public World(long seed) {
        this(seed, PlantedNodeBug.NONE);
    }

    public World(long seed, PlantedNodeBug bug) {
        this(new SimLoop(seed), bug);
    }

    private World(SimLoop loop, PlantedNodeBug bug) {
        this.bug = bug;
        this.loop = loop;
        trace = new EventTrace(loop);
        random = loop.fork();
        network = new FaultyNetwork(this);
        membership = new SimMembership(loop, network);
        mergeOperator.watch();
    }

    /** Makes a world that shares only the time with this one, so that no fault or order reaches its nodes. */
    public World elsewhere() {
        return new World(loop, PlantedNodeBug.NONE);
    }

    public FaultyNetwork network() {
        return network;
    }

    public SimMembership membership() {
        return membership;
    }

    public EventTrace trace() {
        return trace;
    }

    /** A process beside the cluster, which never fails and has the true time. */
    public SimProcess outside() {
        if (outside == null) {
            outside = new SimProcess(loop, 0);
        }
        return outside;
    }

    /** Makes a node with an empty disk, which the caller sets up and starts. */
    public WholeNode newNode(boolean founds) {
        WholeNode node = new WholeNode(this, nodes.size(), founds);
        nodes.add(node);
        return node;
    }

    /** The nodes that still have their disks. */
    public List<WholeNode> nodes(Predicate<WholeNode> which) {
        return nodes.stream()
                .filter(node -> !node.destroyed && which.test(node))
                .toList();
    }

    /** The nodes that take calls, even if they are paused or have left the view. */
    public List<WholeNode> running(Predicate<WholeNode> which) {
        return nodes(node -> node.ownership() != null && which.test(node));
    }

    /** A running node if there is one. */
    public WholeNode someNode() {
        List<WholeNode> running = running(node -> true);
        return anyOf(running.isEmpty() ? nodes : running);
    }

    /** Stops a node and destroys its disk. */
    public void wipe(WholeNode node) {
        note("wipe", node.name());
        node.destroyed = true;
        node.crash();
    }

    /** Calls a node when it is awake. The call is unavailable if the node is down, and indeterminate if the node dies during it. */
    public <T> CompletableFuture<T> call(WholeNode node, Function<KeplerCluster, CompletableFuture<T>> call) {
        if (!node.isServing()) {
            return failedFuture(new UnavailableException(node.name() + " is down"));
        }
        CompletableFuture<T> answer = new CompletableFuture<>();
        openCalls.put(node, answer);
        answer.whenComplete((result, failure) -> openCalls.remove(node, answer));
        node.life()
                .execute(() -> call.apply(node.cluster()).whenComplete((result, failure) -> {
                    if (failure == null) {
                        answer.complete(result);
                    } else {
                        answer.completeExceptionally(CompletionFailures.unwrap(failure));
                    }
                }));
        return answer;
    }

    /** Ends the calls of a node that has just crashed. */
    void died(WholeNode node) {
        List.copyOf(openCalls.get(node))
                .forEach(call ->
                        call.completeExceptionally(new IndeterminateException("the node died", VersionId.NONE)));
    }

    /** Runs the check as an event of its own, so that no future swallows what it throws. */
    public <T> void when(CompletableFuture<T> call, BiConsumer<T, @Nullable Throwable> check) {
        call.whenComplete(
                (result, failure) -> loop.after(0, () -> check.accept(result, CompletionFailures.unwrap(failure))));
    }

    /** Lets time pass until the call has ended, and returns its failure. */
    public Optional<Throwable> failureOf(CompletableFuture<?> call) {
        loop.runUntil(() -> call.isDone() || !violations.isEmpty(), LONGEST_CALL);
        require(call::isDone, Duration.ZERO, "a call is never answered");
        return call.handle((result, failure) -> Optional.ofNullable(CompletionFailures.unwrap(failure)))
                .join();
    }

    /** Lets time pass, and throws an {@link AssertionError} at the first violation. */
    public void pass(Duration time) {
        loop.runUntil(() -> !violations.isEmpty(), time);
        if (!violations.isEmpty()) {
            throw new AssertionError(violations.get(0));
        }
    }

    /** Lets time pass until the condition holds. It looks less often as time goes by, because a condition may read every disk. */
    public boolean becomesTrue(BooleanSupplier condition, Duration limit) {
        long began = loop.nowNanos();
        pass(Duration.ZERO);
        while (!condition.getAsBoolean()) {
            long waited = loop.nowNanos() - began;
            if (waited >= limit.toNanos()) {
                return false;
            }
            pass(LOOK_EVERY.plusNanos(waited / 20));
        }
        return true;
    }

    /** Lets time pass until the condition holds, and reports a violation if it does not within the limit. */
    public void require(BooleanSupplier condition, Duration limit, String otherwise) {
        if (!becomesTrue(condition, limit)) {
            violation(otherwise + ": " + ClusterDescription.of(nodes));
            pass(Duration.ZERO);
        }
    }

    public void violation(String what) {
        note("violation", what);
        violations.add(what);
    }

    /** Counts an event, and adds it to the story. */
    public void note(String event, Object details) {
        count(event);
        story.add("%.3f s  %s %s".formatted(loop.nowNanos() / 1e9, event, details));
        trace.note(event + " " + details);
    }

    /** Adds an event to the trace alone, which proves that a seed gives one run. */
    public void trace(String event) {
        trace.note(event);
    }

    public static List<String> names(List<WholeNode> some) {
        return some.stream().map(WholeNode::name).toList();
    }

    public void count(String event) {
        counts.merge(event, 1L, Long::sum);
    }

    public <T> T anyOf(List<T> some) {
        return some.get(random.nextInt(some.size()));
    }

    public boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    /** A random time below this one. */
    public Duration upTo(long millis) {
        return Duration.ofNanos(random.nextLong(millis * 1_000_000));
    }
}
