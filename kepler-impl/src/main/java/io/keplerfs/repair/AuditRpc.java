package io.keplerfs.repair;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.common.collect.Tables;
import io.keplerfs.replication.ChunkRef;
import io.keplerfs.rpc.MessageKind;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Asks nodes which copies and references of one upload they lack, and answers the same question. Thread-safe.
 *
 * <pre>
 * request   u8 kind | uuid upload | list of chunk
 * answer    for each chunk u8: 0 complete, 1 incomplete, 2 no copy, 3 released
 * </pre>
 */
record AuditRpc(Rpc rpc, Store store) {
    /** Chunks in one request, which the receiver looks up in a few milliseconds. */
    static final int MOST_CHUNKS = 200;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** What one node has of one chunk. */
    enum Holding {
        /** A live copy and a live reference. */
        COMPLETE,
        /** A copy that lacks the reference, or is in the trash. */
        INCOMPLETE,
        /** No copy that can be read. */
        NO_COPY,
        /** The node has released the reference, and refuses to record it again. */
        RELEASED
    }

    private static final List<Holding> BY_CODE = List.of(Holding.values());

    void serve() {
        rpc.serve(MessageKind.AUDIT, this::answer);
    }

    /** Asks some nodes about each chunk. Nodes that do not answer are missing in the result. Never fails. */
    CompletableFuture<Table<ChunkRef, NodeId, Holding>> ask(
            VersionId upload, List<ChunkRef> chunks, Function<ChunkRef, List<NodeId>> nodes) {
        Map<NodeId, List<ChunkRef>> questions = new TreeMap<>();
        chunks.forEach(chunk -> nodes.apply(chunk).stream()
                .filter(rpc::reachable)
                .forEach(node -> questions
                        .computeIfAbsent(node, first -> new ArrayList<>())
                        .add(chunk)));
        Table<ChunkRef, NodeId, Holding> answers = Tables.synchronizedTable(HashBasedTable.create());
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        questions.forEach((node, asked) -> {
            WireWriter request = new WireWriter().u8(MessageKind.AUDIT.code()).version(upload);
            request.list(asked, (out, chunk) -> out.chunk(chunk.id()));
            calls.add(rpc.call(node, Lane.CONTROL, Message.of(request.toBuffer()), TIMEOUT)
                    .thenApply(answer -> new WireReader(answer.head()))
                    .thenAccept(codes -> asked.forEach(chunk -> answers.put(chunk, node, BY_CODE.get(codes.u8())))));
        });
        return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)).handle((all, silent) -> answers);
    }

    private void answer(NodeId from, WireReader head, ByteBuffer body, Transport.Responder responder) {
        VersionId upload = head.version();
        List<ChunkId> chunks = head.list(WireReader::chunk);
        if (chunks.size() > MOST_CHUNKS) {
            responder.fail("asked about " + chunks.size() + " chunks, the most is " + MOST_CHUNKS);
            return;
        }
        CompletableFuture<ByteBuffer> read = store.read(tables -> {
            WireWriter codes = new WireWriter();
            chunks.forEach(chunk -> codes.u8(BY_CODE.indexOf(holding(tables, chunk, upload))));
            return codes.toBuffer();
        });
        read.whenComplete((codes, failure) -> {
            if (failure != null) {
                responder.fail("cannot read what this node holds: " + failure.getMessage());
            } else {
                responder.respond(Message.of(codes));
            }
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
