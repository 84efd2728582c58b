package io.keplerfs.node.backup;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.files.context.CallGate;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets an owner whose stop ends the cluster bring the writes of all nodes to an end. A node that is stopping too first finishes the
 * requests of its application. Any other node refuses writes for as long as it is asked to. Thread-safe.
 *
 * <pre>
 * request  u8 kind | u8 {@link Request}
 * answer   bool this node is stopping | long number of its writes, or -1 if it may acknowledge another one
 * </pre>
 */
final class LastWrites {
    private static final Duration TIMEOUT = Duration.ofMillis(500);

    /** Each request renews it. It ends by itself, because a new owner may still save the cluster. */
    private static final Duration REFUSE_FOR = Duration.ofSeconds(3);

    private static final long BUSY = -1;

    /** What the owner wants. */
    enum Request {
        TELL(0),
        END_WRITES(1),
        /** The backup has all writes, so no other owner needs to wait for it. */
        SAVED(2);

        private final int code;

        Request(int code) {
            this.code = code;
        }
    }

    record Answer(boolean isStopping, long writes) {
        boolean isQuiet() {
            return writes != BUSY;
        }
    }

    private final Rpc rpc;
    private final Store store;
    private final CallGate gate;
    private volatile boolean isStopping;
    private volatile boolean hasApplicationEnded;
    private volatile boolean isSaved;

    /** Must be called before any message can arrive. */
    LastWrites(Rpc rpc, Store store, CallGate gate) {
        this.rpc = rpc;
        this.store = store;
        this.gate = gate;
        rpc.answer(
                MessageKind.LAST_WRITES,
                (from, head, body) -> answer(head.u8())
                        .thenApply(own -> new WireWriter()
                                .bool(own.isStopping)
                                .int64(own.writes)
                                .toMessage()));
    }

    void stopBegins() {
        isStopping = true;
    }

    void applicationHasEnded() {
        hasApplicationEnded = true;
    }

    boolean hasApplicationEnded() {
        return hasApplicationEnded;
    }

    /** Whether an owner has told this closing node that the backup has everything. */
    boolean isSaved() {
        return isSaved;
    }

    /** A fast write is acknowledged before the feed has it, so it counts as running until it is delivered. */
    private CompletableFuture<Answer> answer(int request) {
        if (request == Request.TELL.code || (isStopping && !hasApplicationEnded)) {
            return CompletableFuture.completedFuture(new Answer(isStopping, BUSY));
        } else if (request == Request.SAVED.code && hasApplicationEnded) {
            isSaved = true;
        }
        OptionalLong writes = gate.refuseWritesFor(REFUSE_FOR);
        return store.read(tables -> tables.pendingKeysAfter(null, 1).isEmpty())
                .thenApply(isDelivered -> new Answer(isStopping, isDelivered ? writes.orElse(BUSY) : BUSY));
    }

    /** Never fails. The result lacks the nodes that are silent, or have no backup in their settings. */
    CompletableFuture<Map<NodeId, Answer>> ask(List<NodeId> nodes, Request request) {
        Map<NodeId, Answer> answers = new ConcurrentHashMap<>();
        return Futures.all(
                        nodes,
                        node -> ask(node, request)
                                .thenAccept(answer -> answers.put(node, answer))
                                .exceptionally(silent -> null))
                .thenApply(asked -> answers);
    }

    private CompletableFuture<Answer> ask(NodeId node, Request request) {
        return node.equals(rpc.self())
                ? answer(request.code)
                : rpc.ask(
                        node,
                        MessageKind.LAST_WRITES.request().u8(request.code),
                        TIMEOUT,
                        in -> new Answer(in.bool(), in.int64()));
    }
}
