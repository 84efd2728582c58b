package io.keplerfs.cluster.replication;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Asks nodes how much they store and whether their disks are full, and answers the same question. Thread-safe.
 *
 * <pre>
 * request  u8 kind
 * answer   long chunks | long bytes of chunks and registers | bool whether the disk is full
 * </pre>
 *
 * @param rpc calls to other nodes and to this one
 */
public record DiskUsageRpc(Rpc rpc) {
    /** Puts and health checks wait for it. */
    private static final Duration FULL_TIMEOUT = Duration.ofMillis(500);

    /**
     * The answer of one node.
     *
     * @param chunks number of live chunks, -1 if the node does not answer
     * @param bytes size of the live chunks and the registers, -1 if the node does not answer
     * @param full whether the node refuses new files
     */
    public record Usage(long chunks, long bytes, boolean full) {
        private static final Usage UNKNOWN = new Usage(-1, -1, false);
    }

    /** Starts to answer for this store. Called once. */
    public void serve(Store store) {
        rpc.serve(MessageKind.STATUS, (from, head, body, responder) -> {
            Store.Usage usage = store.usage();
            WireWriter out = new WireWriter().int64(usage.chunks()).int64(usage.usedBytes());
            responder.respond(out.bool(usage.isFull()).toMessage());
        });
    }

    /** Asks one node. Never fails. */
    public CompletableFuture<Usage> usage(NodeId node, Duration timeout) {
        if (!rpc.reachable(node)) {
            return CompletableFuture.completedFuture(Usage.UNKNOWN);
        }
        return rpc.call(node, Lane.CONTROL, MessageKind.STATUS.request().toMessage(), timeout)
                .thenApply(answer -> new WireReader(answer.head()))
                .thenApply(in -> new Usage(in.int64(), in.int64(), in.bool()))
                .exceptionally(silent -> Usage.UNKNOWN);
    }

    /** The nodes among these that answer that their disks are full. While one falls silent, this takes up to half a second. */
    public CompletableFuture<Set<NodeId>> full(Collection<NodeId> nodes) {
        Set<NodeId> full = ConcurrentHashMap.newKeySet();
        return Futures.all(nodes, node -> usage(node, FULL_TIMEOUT).thenApply(usage -> usage.full() && full.add(node)))
                .thenApply(all -> full);
    }
}
