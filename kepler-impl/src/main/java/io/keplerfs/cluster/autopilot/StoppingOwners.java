package io.keplerfs.cluster.autopilot;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets owners that stop together learn that of each other, so that one view drains them all. Otherwise each would need a view of its own,
 * and hand data to nodes that are about to go. Thread-safe.
 *
 * <pre>
 * request  u8 kind
 * answer   bool this node is stopping, and wants to be drained
 * </pre>
 */
final class StoppingOwners {
    private static final Duration TIMEOUT = Duration.ofMillis(500);

    private final Rpc rpc;
    private volatile boolean wantsDrain;

    /** Must be called before any message can arrive. */
    StoppingOwners(Rpc rpc) {
        this.rpc = rpc;
        rpc.answer(
                MessageKind.STOPPING,
                (from, head, body) -> CompletableFuture.completedFuture(
                        new WireWriter().bool(wantsDrain).toMessage()));
    }

    /** Sets the answer of this node. Its {@link DrainOfStop} must be stored before another node may drain it. */
    void wantDrain(boolean wanted) {
        wantsDrain = wanted;
    }

    /** The owners that do not answer now. The failure detector needs seconds to call them dead. Never fails. */
    CompletableFuture<Set<NodeId>> silentAmong(List<NodeId> owners) {
        Set<NodeId> silent = ConcurrentHashMap.newKeySet();
        // Every release answers this request.
        return Futures.all(
                        owners.stream()
                                .filter(owner -> !owner.equals(rpc.self()))
                                .toList(),
                        owner -> rpc.ask(owner, MessageKind.STATUS.request(), TIMEOUT, in -> true)
                                .exceptionally(failure -> silent.add(owner)))
                .thenApply(asked -> silent);
    }

    /** Never fails. An owner that is silent counts as one that stays. */
    CompletableFuture<List<NodeId>> among(List<NodeId> owners) {
        Set<NodeId> stopping = ConcurrentHashMap.newKeySet();
        return Futures.all(
                        owners.stream()
                                .filter(owner -> !owner.equals(rpc.self()) && rpc.reachable(owner))
                                .toList(),
                        owner -> rpc.ask(owner, MessageKind.STOPPING.request(), TIMEOUT, WireReader::bool)
                                .handle((stops, silent) -> Boolean.TRUE.equals(stops) && stopping.add(owner)))
                .thenApply(asked -> owners.stream().filter(stopping::contains).toList());
    }
}
