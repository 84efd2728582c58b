package io.keplerfs.sim.whole;

import static io.keplerfs.sim.whole.MembersSimulation.names;

import com.google.common.collect.Lists;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Gives the orders of a {@link MembersSimulation} as the manual describes them, and wipes a node as soon as the cluster lets it go.
 * Each order must end, or be refused. One that a small disk holds up must be possible to cancel.
 */
final class RandomOperator {
    enum Order {
        JOIN,
        DRAIN,
        SHRINK,
        /** Begins to shrink, and takes that back within seconds. */
        CANCEL,
        /** Starts new nodes, and removes all others. */
        REPLACE_ALL,
        /** Shrinks the cluster to a disk that is too small, or adds a node with one. */
        OVERFILL,
        /** Loses a node, and evicts it or starts another one with its label. */
        EVICT,
        /** Stops one node for a while, as for an update. */
        STOP,
        /** Starts some owners with older snapshots of their directories, and follows the advice of the nodes. */
        ROLL_BACK,
        /** Changes buckets often for a while, during which members without data have long outages. */
        CHANGE_BUCKETS
    }

    private static final int MOST_OWNERS = 6;
    private static final int ATTEMPTS = 6;
    private static final Duration ENDS_WITHIN = Duration.ofMinutes(3);
    /** After this time the operator gives up an order whose disk is too small. */
    private static final Duration STUCK_AFTER = Duration.ofSeconds(15);
    /** The failure detector declares a silent node dead within this time. */
    private static final Duration DEAD_AFTER = Duration.ofSeconds(10);

    private final MembersSimulation world;
    private final List<Order> orders;

    RandomOperator(MembersSimulation world, List<Order> orders) {
        this.world = world;
        this.orders = orders;
    }

    /** Returns when the order has ended, or soon after new nodes have started. */
    void giveOrder() {
        world.pass(world.upTo(2_000));
        world.require(() -> !world.owners().isEmpty(), ENDS_WITHIN, "no node runs");
        int owners = world.owners().size();
        List<Order> possible =
                orders.stream().filter(order -> isPossible(order, owners)).toList();
        switch (possible.isEmpty() ? Order.JOIN : world.anyOf(possible)) {
            case JOIN -> join();
            case DRAIN -> drain();
            case SHRINK -> finishOrCancel(shrink(someOf(world.owners())), 8);
            case CANCEL -> finishOrCancel(shrink(someOf(world.owners())), 1);
            case REPLACE_ALL -> replaceAll();
            case OVERFILL -> overfill();
            case EVICT -> evict();
            case STOP -> stop();
            case ROLL_BACK -> rollBack();
            case CHANGE_BUCKETS -> world.outages.begin();
        }
        world.faults.areSuspended = false;
    }

    private static boolean isPossible(Order order, int owners) {
        return switch (order) {
            case JOIN -> owners < MOST_OWNERS;
            case DRAIN -> owners == 2 || owners > WholeSimulation.REPLICATION;
            case SHRINK, CANCEL, ROLL_BACK -> owners > 1;
            case REPLACE_ALL, OVERFILL, CHANGE_BUCKETS -> true;
            case EVICT, STOP -> owners >= WholeSimulation.REPLICATION;
        };
    }

    /** At least one of the nodes and not all, in half of the cases just one. */
    private List<WholeNode> someOf(List<WholeNode> nodes) {
        List<WholeNode> some = new ArrayList<>(nodes);
        for (int size = world.oneIn(2) ? 1 : world.random.nextInt(1, nodes.size()); some.size() > size; ) {
            some.remove(world.anyOf(some));
        }
        return some;
    }

    private void join() {
        world.faults.flipBits(world.owners());
        world.faults.disturb();
        startNodes(world.random.nextInt(1, 3));
        if (world.oneIn(2)) {
            awaitRest();
        }
    }

    private List<WholeNode> startNodes(int count) {
        world.note("join", count);
        return IntStream.range(0, count)
                .mapToObj(number -> world.startNode(node -> {}))
                .toList();
    }

    private void drain() {
        WholeNode leaving = world.anyOf(world.owners());
        world.faults.flipBits(
                world.owners().stream().filter(node -> node != leaving).toList());
        world.faults.disturb();
        world.note("drain", leaving.name());
        finishOrCancel(insist(views -> views.drainAsync(leaving.id())), 4);
    }

    private Optional<Throwable> shrink(List<WholeNode> staying) {
        world.faults.flipBits(staying);
        world.faults.disturb();
        return keepOnly(staying);
    }

    private Optional<Throwable> keepOnly(List<WholeNode> staying) {
        world.note("shrink", "to " + names(staying));
        return insist(views -> views.drainAllButAsync(Lists.transform(staying, WholeNode::id)));
    }

    private void replaceAll() {
        world.count("replace all");
        world.faults.flipBits(world.owners());
        if (world.oneIn(2)) {
            world.faults.pauseCoordinator();
        }
        List<WholeNode> fresh = startNodes(world.anyOf(List.of(1, 2, 3, 3)));
        world.require(() -> world.owners().containsAll(fresh), ENDS_WITHIN, "new nodes do not join");
        finishOrCancel(shrink(fresh), 8);
    }

    private void finishOrCancel(Optional<Throwable> refusal, int cancelsOneIn) {
        if (refusal.isEmpty() && world.oneIn(cancelsOneIn)) {
            world.pass(world.upTo(3_000));
            cancel();
        }
        awaitRest();
    }

    /** With up to three owners, each has everything already. Then the small disk is that of a new node. */
    private void overfill() {
        awaitCalmRest();
        if (world.owners().size() <= WholeSimulation.REPLICATION) {
            WholeNode fresh = startNodes(1).get(0);
            world.require(fresh::isServing, ENDS_WITHIN, "a node does not start");
            fillSoon(fresh);
            world.becomesTrue(this::isAtRest, STUCK_AFTER);
            world.require(
                    () -> world.ownership().orElseThrow().next().isEmpty(),
                    ENDS_WITHIN,
                    "an order neither ends nor is cancelled");
            world.client.requireRead();
        } else {
            List<WholeNode> staying = someOf(world.owners());
            if (world.oneIn(3)) {
                shrinkToSmallDisk(staying);
            } else {
                keepOnly(staying);
                world.faults.shrinkDisk(world.anyOf(staying));
            }
            world.faults.areSuspended = false;
            world.faults.disturb();
            if (!world.becomesTrue(this::isAtRest, STUCK_AFTER)) {
                world.count("stuck");
                world.faults.awaitCalm();
                world.client.requireRead();
                cancel();
            }
        }
        world.faults.enlargeDisks();
        awaitRest();
    }

    /** The disk is small when the cluster first asks, or only when the move has begun. */
    private void fillSoon(WholeNode fresh) {
        if (world.oneIn(2)) {
            world.loop.runUntil(() -> world.owners().contains(fresh), STUCK_AFTER);
        }
        world.faults.shrinkDisk(fresh);
    }

    private void shrinkToSmallDisk(List<WholeNode> staying) {
        WholeNode small = world.anyOf(staying);
        world.faults.shrinkDisk(small);
        long allReplicas = world.owners().stream()
                .mapToLong(node -> world.storeOf(node).usage().usedBytes())
                .sum();
        long share = allReplicas / Math.max(WholeSimulation.REPLICATION, staying.size());
        boolean isHopeless = share > world.storeOf(small).totalBytes * 1.2;
        if (keepOnly(staying).isEmpty() && isHopeless) {
            world.violation("an order that cannot fit is not refused: " + share + " bytes for " + small.name());
        }
    }

    /** Takes back all drains, also those that have ended. */
    private void cancel() {
        List<WholeNode> nodes = world.nodes(node -> node.ownsData);
        world.note("cancel", "");
        if (world.faults.hasSmallDisk()) {
            // One at a time, each drain that is taken back would be a move that needs the small disk.
            View view = world.ownership().orElseThrow().newest();
            keepOnly(world.nodes(node -> view.has(node.id())));
        }
        for (WholeNode node : nodes) {
            if (!world.owners().contains(node)) {
                insist(views -> views.cancelDrainAsync(node.id()))
                        .ifPresent(why -> world.violation("an order cannot be cancelled: " + why));
            }
        }
        world.require(() -> isAtRest() && world.owners().equals(nodes), ENDS_WITHIN, "an order cannot be cancelled");
    }

    private void evict() {
        Optional<WholeNode> lost = nodeThatMayStop();
        if (lost.isEmpty() || world.faults.hasDamage()) {
            return;
        }
        WholeNode node = lost.get();
        boolean isReplaced = world.owners().size() == WholeSimulation.REPLICATION;
        boolean returns = !isReplaced && world.oneIn(3);
        world.note(isReplaced ? "replace" : "evict", node.name());
        if (returns) {
            world.crash(node);
        } else {
            world.client.forgetUndelivered(node);
            world.wipe(node);
        }
        world.pass(DEAD_AFTER);
        world.faults.pauseCoordinator();
        if (isReplaced) {
            world.startNode(fresh -> fresh.labelOf = node.labelOf);
        } else {
            insist(views -> views.evictAsync(node.id())).ifPresent(why -> world.violation("no eviction: " + why));
            world.pass(world.upTo(3_000));
            node.start();
        }
        awaitRest();
    }

    /** A second node pauses for a moment. Two owners of each chunk still answer in time, so no put may fail. */
    private void stop() {
        nodeThatMayStop().ifPresent(stopped -> {
            world.note("stop", stopped.name());
            world.crash(stopped);
            WholeNode slow = world.anyOf(world.running(node -> node.ownsData));
            WholeNode through = world.anyOf(world.running(node -> node != slow));
            slow.life().pause(Duration.ofSeconds(1));
            List<CompletableFuture<?>> puts = new ArrayList<>();
            for (int put = 0; put < 6; put++) {
                puts.add(world.client.putChunks(through));
                world.pass(world.upTo(400));
            }
            puts.forEach(put -> world.await(put)
                    .ifPresent(why -> world.violation("a put fails although most owners can store it: " + why)));
            stopped.start();
            awaitRest();
        });
    }

    private void rollBack() {
        awaitCalmRest();
        if (!world.faults.hasDamage()) {
            new MemberRollback(world, someOf(world.owners())).run();
            awaitRest();
        }
    }

    /** Empty if the cluster does not soon say that any node may be stopped. */
    private Optional<WholeNode> nodeThatMayStop() {
        awaitCalmRest();
        for (int attempt = 0; attempt < 20; attempt++) {
            CompletableFuture<ViewStatus> status = ask(ClusterViews::statusAsync);
            if (world.await(status).isEmpty() && status.join().obstacle().isEmpty()) {
                return Optional.of(world.anyOf(world.owners()));
            }
            world.pass(Duration.ofMillis(500));
        }
        world.count("no node may stop");
        return Optional.empty();
    }

    private void awaitCalmRest() {
        world.faults.areSuspended = true;
        world.faults.awaitCalm();
        awaitRest();
    }

    private <T> CompletableFuture<T> ask(Function<ClusterViews, CompletableFuture<T>> order) {
        return world.call(
                world.someNode(),
                cluster -> order.apply(ClusterAdmin.of(cluster).views()));
    }

    /** Repeats an order until it is agreed or refused, and returns the refusal. */
    private Optional<Throwable> insist(Function<ClusterViews, CompletableFuture<?>> order) {
        for (int attempt = 1; ; attempt++) {
            Optional<Throwable> failure =
                    world.await(ask(views -> order.apply(views).thenApply(agreed -> true)));
            if (failure.isEmpty() || failure.get() instanceof PreconditionFailedException) {
                failure.ifPresent(why -> world.note("refused", why.getMessage()));
                return failure;
            }
            world.note("no agreement", failure.get());
            if (attempt == ATTEMPTS
                    || !(failure.get() instanceof UnavailableException
                            || failure.get() instanceof IndeterminateException)) {
                world.violation("an order is neither agreed nor refused: " + failure.get());
            }
            world.faults.awaitCalm();
        }
    }

    /** Waits until no node joins or drains, and wipes those that have left. */
    void awaitRest() {
        world.require(this::isAtRest, ENDS_WITHIN, "an order does not end");
        View view = world.ownership().orElseThrow().current();
        List<WholeNode> left = world.nodes(node -> node.ownsData && !view.has(node.id()));
        if (!left.isEmpty() && !world.oneIn(4)) {
            // They still answer when a paused coordinator goes on with the view that it knew.
            world.faults.awaitCalm();
            world.pass(world.upTo(500));
        }
        for (WholeNode node : left) {
            if (world.oneIn(3) && !node.isPaused()) {
                // A load balancer may still send it calls.
                world.await(world.client.putFast(node));
            }
            world.wipe(node);
        }
    }

    private boolean isAtRest() {
        return world.ownership()
                .filter(known -> known.next().isEmpty())
                .map(Ownership::current)
                .filter(view -> view.members().stream().noneMatch(ViewMember::draining))
                .filter(view -> view.members().size() == world.owners().size())
                .filter(view -> world.nodes(node -> node.ownsData).stream()
                        .allMatch(node -> view.has(node.id()) || view.departed().contains(node.id())))
                .isPresent();
    }
}
