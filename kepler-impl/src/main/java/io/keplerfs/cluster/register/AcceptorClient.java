package io.keplerfs.cluster.register;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.register.RegisterAnswer.Behind;
import io.keplerfs.cluster.register.RegisterAnswer.Stale;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.rpc.PeerLatencies;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the owners of a register and collects their answers. It also passes on what the answers say about
 * stages, and computes pauses and timeouts. Confined to the loop.
 *
 * @param seemFull gets the owners that refuse a write for lack of space. Thread-safe
 */
record AcceptorClient(
        Loop loop,
        Rpc rpc,
        OwnerLookup ownerLookup,
        Duration roundTimeout,
        PeerLatencies latencies,
        Set<NodeId> seemFull) {
    /** First pause after losing a race, about one round trip on a local network. It doubles with each further one. */
    private static final Duration FIRST_PAUSE = Duration.ofMillis(4);

    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

    NodeId self() {
        return rpc.self();
    }

    OwnerSets ownersOf(RegisterKey key) {
        return ownerLookup.ownersOf(key);
    }

    /** Whether the values that this node writes in its present stage have ledgers. */
    boolean hasLedgers() {
        return ownerLookup.level().has(FormatLevel.SEVEN);
    }

    String nameOf(NodeId node) {
        return rpc.nameOf(node);
    }

    boolean reachable(NodeId node) {
        return rpc.reachable(node);
    }

    /** Returns why too few owners can be reached now, or null if enough can. */
    @Nullable
    String whyUnavailable(OwnerSets ownerSets, boolean needsAll) {
        if (ownerSets.equals(OwnerSets.UNKNOWN)) {
            return "this node has not joined a cluster yet. Its health tells why";
        } else if (ownerSets.sets().isEmpty()) {
            return "the view of this node does not tell its owners";
        } else if (!needsAll && ownerSets.isMajority(this::reachable)) {
            return null;
        }
        for (List<NodeId> owners : ownerSets.sets()) {
            List<NodeId> away =
                    owners.stream().filter(owner -> !reachable(owner)).toList();
            int needed = needsAll ? owners.size() : Ring.majority(owners.size());
            if (owners.size() - away.size() < needed) {
                return needed + " of " + owners.size() + " owners are needed, but these cannot be reached: "
                        + away.stream().map(this::nameOf).collect(Collectors.joining(", "));
            }
        }
        return null;
    }

    /** Call it if too few owners can be reached. They may have handed over and left before this node has heard of that. */
    void failUnlessViewIsOld(Runnable fail, Runnable again) {
        var unused = ownerLookup.catchUp().thenAccept(isOld -> (isOld ? again : fail).run());
    }

    /** Sends the same request to every owner. */
    void askAll(RegisterRequest request, long deadline, Round round) {
        Message message = request.encode();
        for (NodeId owner : round.ownerSets().owners()) {
            ask(owner, message, deadline, (answer, failure) -> round.add(owner, answer, failure));
        }
    }

    /** Sends a request to one owner. The action runs later on the loop. */
    void ask(
            NodeId owner,
            Message request,
            long deadline,
            BiConsumer<@Nullable RegisterAnswer, @Nullable Throwable> action) {
        await(owner, call(owner, request, deadline), action);
    }

    /** As {@link #ask}, for a request that was sent with {@link #call}. */
    void await(
            NodeId owner,
            CompletableFuture<RegisterAnswer> sent,
            BiConsumer<@Nullable RegisterAnswer, @Nullable Throwable> action) {
        loop.when(sent, (answer, failure) -> {
            if (answer instanceof Stale stale) {
                ownerLookup.peerIsAhead(owner, stale.stage());
            } else if (answer instanceof Behind behind) {
                ownerLookup.peerIsBehind(owner, behind.stage());
            } else if (answer instanceof RegisterAnswer.Full) {
                seemFull.add(owner);
            }
            action.accept(answer, failure);
        });
    }

    /** Sends a request to one owner, and passes on nothing about stages. Thread-safe. */
    CompletableFuture<RegisterAnswer> call(NodeId owner, Message request, long deadline) {
        Message own = new Message(request.head().duplicate(), request.body());
        return rpc.call(owner, Lane.CONTROL, own, timeout(deadline))
                .thenApply(message -> owner.equals(self())
                        ? RegisterAnswer.readFromSelf(message)
                        : RegisterAnswer.read(new WireReader(message.head())));
    }

    private Duration timeout(long deadline) {
        long left = Math.max(1, deadline - loop.nanoTime());
        return left < roundTimeout.toNanos() ? Duration.ofNanos(left) : roundTimeout;
    }

    long deadline(Duration timeout) {
        return loop.nanoTime() + timeout.toNanos();
    }

    boolean isOver(long deadline) {
        return deadline - loop.nanoTime() <= 0;
    }

    /**
     * Runs the task after a random pause that grows with the number of earlier ones, so that rivals come apart.
     *
     * @return false if the deadline would have passed by then. The task does not run in that case
     */
    boolean pause(int earlier, long deadline, Runnable task) {
        long longest = Math.min(LONGEST_PAUSE.toNanos(), FIRST_PAUSE.toNanos() << Math.min(earlier, 16));
        long pause = longest / 2 + loop.random().nextLong(longest);
        if (isOver(deadline - pause)) {
            return false;
        }
        loop.schedule(Duration.ofNanos(pause), task);
        return true;
    }
}
