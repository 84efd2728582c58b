package io.keplerfs.sim.whole;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs one seed: an operator changes the members of a cluster of one to five whole nodes, while clients write, buckets change and
 * nodes fail. Each node that is told to go is wiped. In the end, every acknowledged file must be read from the members of the newest
 * view alone.
 */
final class MembersSimulation {
    private static final List<Integer> SIZES = List.of(1, 2, 3, 3, 4, 4, 5);
    private static final int ORDERS = 3;
    /** An order that takes longer gets a cluster without new calls and faults, in which it must end. */
    private static final Duration BUSY_FOR = Duration.ofSeconds(30);

    private static final Duration LOOK_EVERY = Duration.ofMillis(100);

    final ClustersApart machines;
    final SimLoop loop;
    final SplittableRandom random;
    /** A process beside the cluster, which never fails and has the true time. */
    final SimProcess outside;

    final SimThreads threads = new SimThreads();
    final FileLedger ledger = new FileLedger();
    final MemberFaults faults;
    final MemberOutages outages;
    final RandomBuckets buckets;
    final LedgerClient client;
    /** How often each order, fault and outcome has occurred. */
    final Map<String, Long> counts = new TreeMap<>();
    /** The orders and faults with their times. */
    final List<String> story = new ArrayList<>();

    private final Map<WholeNode, TroubledStore> stores = new HashMap<>();
    private final Multimap<WholeNode, CompletableFuture<?>> openCalls = LinkedHashMultimap.create();
    private final List<String> violations = new ArrayList<>();
    private long busyUntilNanos;
    private boolean over;

    /** Ends the run at the first violation. */
    private static final class Violated extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    MembersSimulation(long seed) {
        machines = new ClustersApart(seed, List.of());
        loop = machines.loop;
        random = loop.fork();
        outside = new SimProcess(loop, 0);
        faults = new MemberFaults(this);
        outages = new MemberOutages(this);
        buckets = new RandomBuckets(this);
        client = new LedgerClient(this);
    }

    /** Returns the first violation, empty if there was none. */
    List<String> run() {
        return run(List.of(RandomOperator.Order.values()));
    }

    /** @param orders those from which the operator chooses */
    List<String> run(List<RandomOperator.Order> orders) {
        try (threads) {
            RandomOperator operator = new RandomOperator(this, orders);
            for (int left = anyOf(SIZES); left > 0; left--) {
                startNode(node -> {});
            }
            operator.awaitRest();
            buckets.create();
            for (int left = random.nextInt(3); left > 0; left--) {
                startNode(node -> node.ownsData = false);
            }
            client.start();
            buckets.start();
            for (int order = 0; order < ORDERS; order++) {
                busyUntilNanos = loop.nowNanos() + BUSY_FOR.toNanos();
                operator.giveOrder();
            }
            over = true;
            faults.awaitCalm();
            require(() -> openCalls.isEmpty() && buckets.isIdle(), Duration.ofMinutes(5), "a call is never answered");
            operator.awaitRest();
            running(node -> !node.ownsData).forEach(this::wipe);
            client.readEverything();
        } catch (Violated first) {
            // It is in the list.
        }
        return violations.stream().limit(1).toList();
    }

    WholeNode startNode(Consumer<WholeNode> setUp) {
        WholeNode node = machines.newNode(machines.nodes.isEmpty());
        node.hasKeys = true;
        node.storeWrapper = disk -> {
            TroubledStore store = new TroubledStore(node, disk);
            TroubledStore before = stores.put(node, store);
            if (before != null) {
                store.totalBytes = before.totalBytes;
            }
            return store;
        };
        setUp.accept(node);
        note(node.ownsData ? "start" : "start without data", node.name());
        node.start();
        return node;
    }

    TroubledStore storeOf(WholeNode node) {
        return Objects.requireNonNull(stores.get(node));
    }

    void crash(WholeNode node) {
        node.crash();
        List.copyOf(openCalls.get(node))
                .forEach(call ->
                        call.completeExceptionally(new IndeterminateException("the node died", VersionId.NONE)));
    }

    void wipe(WholeNode node) {
        note("wipe", node.name());
        node.destroyed = true;
        crash(node);
    }

    /** The nodes that are not wiped. */
    List<WholeNode> nodes(Predicate<WholeNode> which) {
        return machines.nodes.stream()
                .filter(node -> !node.destroyed)
                .filter(which)
                .toList();
    }

    /** The nodes that take calls, even if they are paused or have left the view. */
    List<WholeNode> running(Predicate<WholeNode> which) {
        return nodes(which.and(node -> node.isServing() && node.ownership() != null));
    }

    /** A running node if there is one. */
    WholeNode someNode() {
        List<WholeNode> running = running(node -> true);
        return anyOf(running.isEmpty() ? nodes(node -> true) : running);
    }

    /** The latest stage that any node knows. */
    Optional<Ownership> ownership() {
        return running(node -> true).stream().map(WholeNode::ownership).max(Comparator.comparing(Ownership::stage));
    }

    /** The owners in the newest view. */
    List<WholeNode> owners() {
        List<?> ids = ownership().map(Ownership::newest).map(View::owners).orElse(List.of());
        return nodes(node -> ids.contains(node.id()));
    }

    /** Whether a node that started with a wrong clock has moved the time of the cluster by hours. */
    boolean hasTimeJumped() {
        long trueMillis = outside.wallMillis();
        return machines.nodes.stream()
                .anyMatch(node -> node.life().time().millis() - trueMillis
                        > WholeSimulation.AGES.upload().toMillis());
    }

    /** Calls a node when it is awake. The outcome is unknown if the node dies first. */
    <T> CompletableFuture<T> call(WholeNode node, Function<KeplerCluster, CompletableFuture<T>> call) {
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

    /** Runs the check as an event of its own, so that no future swallows what it throws. */
    <T> void when(CompletableFuture<T> call, BiConsumer<T, @Nullable Throwable> check) {
        call.whenComplete(
                (result, failure) -> loop.after(0, () -> check.accept(result, CompletionFailures.unwrap(failure))));
    }

    /** Waits for a call, and returns its failure. */
    Optional<Throwable> await(CompletableFuture<?> call) {
        loop.runUntil(() -> call.isDone() || !violations.isEmpty(), Duration.ofMinutes(5));
        require(call::isDone, Duration.ZERO, "a call is never answered");
        return failureOf(call);
    }

    static Optional<Throwable> failureOf(CompletableFuture<?> ended) {
        return ended.handle((result, failure) -> Optional.ofNullable(CompletionFailures.unwrap(failure)))
                .join();
    }

    void pass(Duration time) {
        loop.runUntil(() -> !violations.isEmpty(), time);
        if (!violations.isEmpty()) {
            throw new Violated();
        }
    }

    boolean becomesTrue(BooleanSupplier condition, Duration limit) {
        long end = loop.nowNanos() + limit.toNanos();
        pass(Duration.ZERO);
        while (!condition.getAsBoolean()) {
            if (loop.nowNanos() >= end) {
                return false;
            }
            pass(LOOK_EVERY);
        }
        return true;
    }

    void require(BooleanSupplier condition, Duration limit, String otherwise) {
        if (!becomesTrue(condition, limit)) {
            violation(otherwise + ": " + ownership().orElse(null) + "; " + ClusterDescription.of(machines.nodes));
            throw new Violated();
        }
    }

    void violation(String what) {
        note("violation", what);
        violations.add(what);
    }

    /** Counts an event, and adds it to the story. */
    void note(String event, Object details) {
        count(event);
        story.add("%.3f s  %s %s".formatted(loop.nowNanos() / 1e9, event, details));
        machines.world.trace().note(event + " " + details);
    }

    void count(String event) {
        counts.merge(event, 1L, Long::sum);
    }

    /** Whether the operator has given the last order, so that nobody begins anything new. */
    boolean isOver() {
        return over;
    }

    boolean isBusy() {
        return !over && loop.nowNanos() < busyUntilNanos;
    }

    <T> T anyOf(List<T> some) {
        return some.get(random.nextInt(some.size()));
    }

    boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    Duration upTo(long millis) {
        return Duration.ofNanos(random.nextLong(millis * 1_000_000));
    }

    static List<String> names(List<WholeNode> nodes) {
        return nodes.stream().map(WholeNode::name).toList();
    }
}
