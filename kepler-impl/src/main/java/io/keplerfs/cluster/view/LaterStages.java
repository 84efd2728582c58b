package io.keplerfs.cluster.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** Finds out whether a read or write of chunks has failed only because it went by an outdated view. Thread-safe. */
public record LaterStages(Loop loop, Rpc rpc, Views views) {
    /** Members that are asked beside the owners, which may all be gone. */
    private static final int OTHER_MEMBERS = 3;

    /** Time for this node to store a stage that it was told, or to meet the nodes that have replaced all that it knew. */
    private static final Duration LEARNING = Duration.ofSeconds(3);

    /** The last stage that this node has stored, 0 without a view. It takes part in no comparison of a later one. */
    public long entered() {
        return views.known().map(Ownership::stage).orElse(0L);
    }

    /**
     * Compares views with other nodes. Completes on the loop with whether this node has left the stage of that ownership. Never
     * fails.
     *
     * @param owners the nodes that have not done what was asked
     * @param wait how long to wait even if no node tells a later stage now
     */
    public CompletableFuture<Boolean> follow(Ownership used, Collection<NodeId> owners, Duration wait) {
        CompletableFuture<Duration> learning =
                entered() == used.stage() ? ask(used, owners) : completedFuture(Duration.ZERO);
        return loop.onLoop(learning.thenCompose(
                        time -> views.await(now -> now.stage() != used.stage(), time.compareTo(wait) > 0 ? time : wait))
                .thenApply(later -> later.isPresent()));
    }

    /** Completes with the time for which a later stage is worth waiting for. */
    private CompletableFuture<Duration> ask(Ownership used, Collection<NodeId> owners) {
        Stream<NodeId> others = used.allMembers().stream()
                .filter(member -> !owners.contains(member) && canTell(member))
                .limit(OTHER_MEMBERS);
        List<NodeId> peers =
                Stream.concat(owners.stream().filter(this::canTell), others).toList();
        CompletableFuture<Duration> learning = new CompletableFuture<>();
        AtomicBoolean anyAnswer = new AtomicBoolean();
        CompletableFuture<?>[] answers = peers.stream()
                .map(peer -> views.gossip().learnFrom(peer).thenAccept(told -> {
                    anyAnswer.set(true);
                    if (told.stage() > used.stage()) {
                        learning.complete(LEARNING);
                    }
                }))
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(answers)
                .whenComplete((all, silence) ->
                        learning.complete(anyAnswer.get() || views.ownsData() ? Duration.ZERO : LEARNING));
        return learning;
    }

    private boolean canTell(NodeId node) {
        return !node.equals(rpc.self()) && rpc.reachable(node);
    }
}
