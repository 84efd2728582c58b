package io.keplerfs.cluster.repair.audit;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.Table;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.compare.DigestMessages;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Asks nodes which copies and references of one upload they lack, and answers the same question. Thread-safe.
 *
 * <pre>
 * request   u8 kind | uuid upload | list of chunk
 * answer    for each chunk u8: 0 complete, 1 incomplete, 2 no copy, 3 released
 * </pre>
 *
 * <p>A request names at most 200 chunks. A copy is incomplete if it lacks its reference or is in the trash.
 */
public record AuditRpc(RepairContext node) {
    /** Chunks in one request, which the receiver looks up in a few milliseconds. */
    public static final int MOST_CHUNKS = 200;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** What one node has of one chunk. */
    public enum Holding {
        /** A live copy and a live reference. */
        COMPLETE,
        /** A copy that lacks the reference, or is in the trash. */
        INCOMPLETE,
        /** No copy that can be read. */
        NO_COPY,
        /** The node has released the reference, and refuses to record it again. */
        RELEASED
    }

    void serve() {
        node.rpc().answer(MessageKind.AUDIT, (from, head, body) -> answer(head));
    }

    /** Asks some nodes about each chunk. Nodes that do not answer are missing in the result. Never fails. */
    public CompletableFuture<Table<ChunkRef, NodeId, Holding>> ask(
            VersionId upload, List<ChunkRef> chunks, Function<ChunkRef, List<NodeId>> nodes) {
        ListMultimap<NodeId, ChunkRef> shares = RepairContext.byNode(chunks, nodes);
        return node.askEach(shares.keySet(), peer -> ask(peer, upload, shares.get(peer)))
                .thenApply(answers -> {
                    Table<ChunkRef, NodeId, Holding> all = HashBasedTable.create();
                    answers.forEach((peer, held) -> all.column(peer).putAll(held));
                    return all;
                });
    }

    private CompletableFuture<Map<ChunkRef, Holding>> ask(NodeId peer, VersionId upload, List<ChunkRef> chunks) {
        WireWriter request = MessageKind.AUDIT.request().version(upload);
        List<ChunkRef> distinct = chunks.stream().distinct().toList();
        request.list(distinct, (out, chunk) -> out.chunk(chunk.id()));
        return node.rpc().ask(peer, request, TIMEOUT, in -> Maps.toMap(distinct, chunk -> in.constant(Holding.class)));
    }

    private CompletableFuture<Message> answer(WireReader head) {
        VersionId upload = head.version();
        List<ChunkId> chunks = DigestMessages.atMost(MOST_CHUNKS, head.list(WireReader::chunk));
        return node.store().read(tables -> {
            WireWriter codes = new WireWriter();
            chunks.forEach(chunk -> codes.constant(holding(tables, chunk, upload)));
            return codes.toMessage();
        });
    }

    private static Holding holding(Store.Snapshot tables, ChunkId chunk, VersionId upload) {
        Optional<Reference> reference = tables.reference(chunk, upload);
        if (reference.isPresent() && !reference.get().isLive()) {
            return Holding.RELEASED;
        }
        return tables.chunk(chunk)
                .map(row -> switch (row.state()) {
                    case LIVE -> reference.isPresent() ? Holding.COMPLETE : Holding.INCOMPLETE;
                    case TRASH -> Holding.INCOMPLETE;
                    case QUARANTINE -> Holding.NO_COPY;
                })
                .orElse(Holding.NO_COPY);
    }
}
