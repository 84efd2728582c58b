package io.keplerfs.replication;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.keplerfs.loop.CompletionFailures;
import io.keplerfs.rpc.MessageKind;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.Transport.Responder;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import io.keplerfs.wire.BufferPool;
import io.keplerfs.wire.LentBuffer;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Answers requests about chunks from this node's store. It answers only after the effect is durable. Thread-safe. */
public final class ChunkServer {

    private final NodeId self;
    private final Store store;
    private final UploadRetention retention;

    /** @param retention tells which references stay here even if other nodes want them released */
    public ChunkServer(Rpc rpc, Store store, UploadRetention retention) {
        this.self = rpc.self();
        this.store = store;
        this.retention = retention;

        rpc.serve(MessageKind.PIN, this::pin);
        rpc.serve(MessageKind.PIN_STORED, this::pinStored);
        rpc.serve(MessageKind.CHUNK_PUT, this::put);
        rpc.serve(MessageKind.CHUNK_GET, this::get);
        rpc.serve(MessageKind.UNPIN, this::unpin);
        rpc.serve(MessageKind.CONFIRM, this::confirm);
        rpc.serve(MessageKind.UPLOAD_STATE, this::states);
    }

    private void pin(NodeId from, WireReader head, ByteBuffer body, Responder responder) {
        ChunkId chunk = head.chunk();
        int size = head.uint();
        boolean newBytes = head.bool();
        Pin pin = ChunkMessages.readPin(head);
        // The put of a new chunk brings the pin again. So its bytes need not wait for an fsync here.
        CompletableFuture<Boolean> leftToPut = newBytes
                ? store.read(tables -> tables.chunk(chunk).isEmpty() && !isReleased(tables, pin))
                        .thenApply(isNew -> isNew && room(size, true) == ChunkMessages.NEEDED)
                : completedFuture(false);
        answer(
                responder,
                leftToPut.thenCompose(
                        left -> left ? completedFuture(ChunkMessages.NEEDED) : pinNow(chunk, pin, size, newBytes)),
                ChunkMessages::code);
    }

    private CompletableFuture<Integer> pinNow(ChunkId chunk, Pin pin, int size, boolean newBytes) {
        return store.write(tables -> (int) recordPins(tables, List.of(chunk), pin)[0])
                .thenCompose(code -> code == ChunkMessages.RELEASED
                        ? completedFuture(code)
                        : isWhole(chunk, code == ChunkMessages.HAVE)
                                .thenApply(whole -> whole ? ChunkMessages.HAVE : room(size, newBytes)));
    }

    /**
     * Whether the bytes are here, in the trash at least. The row alone does not prove it, and the sender counts this copy. The
     * reference is durable by now, so the copy stays. This runs after its transaction, because reading a chunk takes long.
     */
    private CompletableFuture<Boolean> isWhole(ChunkId chunk, boolean live) {
        CompletableFuture<Boolean> there = live ? CompletableFuture.completedFuture(true) : store.restore(chunk);
        return there.thenCompose(found -> found ? store.isWhole(chunk) : CompletableFuture.completedFuture(false));
    }

    /** Told before the bytes are sent, so that an owner whose disk is full for weeks wastes no bandwidth. */
    private int room(int size, boolean newBytes) {
        Store.Usage usage = store.usage();
        boolean room = newBytes ? usage.hasRoomForNew(size) : usage.hasRoomForCopy(size);
        return room ? ChunkMessages.NEEDED : ChunkMessages.NO_ROOM;
    }

    /** A copy or a late repetition of a pin must not revive an upload that was released. */
    private boolean isReleased(Store.Snapshot tables, Pin pin) {
        return tables.hasReference(pin.upload(), Reference.State.DROPPED);
    }

    /** Reads no chunk. The sender has no better bytes than the cluster, so the new file is exactly as safe as its source. */
    private void pinStored(NodeId from, WireReader head, ByteBuffer body, Responder responder) {
        Pin pin = ChunkMessages.readPin(head);
        List<ChunkId> chunks = head.list(WireReader::chunk);
        if (chunks.size() > StoredChunkPins.MOST_CHUNKS) {
            responder.fail("asked to pin " + chunks.size() + " chunks, the most is " + StoredChunkPins.MOST_CHUNKS);
            return;
        }
        CompletableFuture<WireWriter> codes = completedFuture(new WireWriter());
        for (List<ChunkId> step : Lists.partition(chunks, UploadReferences.STEP)) {
            codes = codes.thenCompose(
                    out -> store.write(tables -> recordPins(tables, step, pin)).thenApply(out::raw));
        }
        answer(responder, codes, out -> Message.of(out.toBuffer()));
    }

    private byte[] recordPins(Store.Transaction tables, List<ChunkId> chunks, Pin pin) {
        boolean released = isReleased(tables, pin);
        WireWriter codes = new WireWriter();
        for (ChunkId chunk : chunks) {
            codes.u8(
                    released
                            ? ChunkMessages.RELEASED
                            : tables.pin(chunk, pin) ? ChunkMessages.HAVE : ChunkMessages.NEEDED);
        }
        return codes.toBytes();
    }

    private void put(NodeId from, WireReader head, ByteBuffer body, Responder responder) {
        ChunkId chunk = head.chunk();
        CompletableFuture<Integer> stored =
                head.bool() ? pinAndWrite(from, chunk, ChunkMessages.readPin(head), body) : write(chunk, body);
        answer(
                responder,
                stored.exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof DiskFullException
                        ? CompletableFuture.completedFuture(ChunkMessages.NO_ROOM)
                        : CompletableFuture.failedFuture(failure)),
                ChunkMessages::code);
    }

    private CompletableFuture<Integer> write(ChunkId chunk, ByteBuffer bytes) {
        return store.writeChunk(chunk, bytes).thenApply(done -> ChunkMessages.HAVE);
    }

    /**
     * Makes reference and bytes durable at the same time. Waits for both even if one fails, because the store reads the buffer.
     *
     * <p>The write may rely on a copy that is collected just before the pin. The pin then finds it in the trash, and the bytes are
     * written again.
     */
    private CompletableFuture<Integer> pinAndWrite(NodeId from, ChunkId chunk, Pin pin, ByteBuffer bytes) {
        CompletableFuture<Integer> pinned = store.write(tables -> {
            int code = recordPins(tables, List.of(chunk), pin)[0];
            return code == ChunkMessages.NEEDED && tables.chunk(chunk).isEmpty() ? ChunkMessages.HAVE : code;
        });
        CompletableFuture<Void> written =
                from.equals(self) ? store.writeHashedChunk(chunk, bytes) : store.writeChunk(chunk, bytes);
        return CompletableFuture.allOf(pinned, written)
                .thenCompose(both -> pinned.join() == ChunkMessages.NEEDED ? write(chunk, bytes) : pinned);
    }

    /**
     * Releases some references and tells whether more are left. So the sender sets the pace, and a request that is lost costs
     * little. The sender is not told which references were kept. This node checks them again until it can release them.
     */
    private void unpin(NodeId from, WireReader head, ByteBuffer body, Responder responder) {
        List<VersionId> uploads = head.list(WireReader::version);
        answer(responder, store.write(tables -> release(tables, uploads)), Message::of);
    }

    private ByteBuffer release(Store.Transaction tables, List<VersionId> uploads) {
        WireWriter codes = new WireWriter();
        int left = UploadReferences.STEP;
        for (VersionId upload : uploads) {
            if (left > 0 && !retention.keeps(tables, upload)) {
                left -= UploadReferences.release(tables, upload, left);
            }
            codes.u8(left > 0 ? ChunkMessages.ALL_RELEASED : ChunkMessages.MORE_LEFT);
        }
        return codes.toBuffer();
    }

    private void confirm(NodeId from, WireReader head, ByteBuffer body, Responder responder) {
        List<VersionId> uploads = head.list(WireReader::version);
        answer(
                responder,
                UploadReferences.confirm(store, uploads),
                done -> Message.of(ByteBuffer.allocate(uploads.size())));
    }

    private void states(NodeId from, WireReader head, ByteBuffer body, Responder responder) {
        List<VersionId> uploads = head.list(WireReader::version);
        CompletableFuture<ByteBuffer> states = store.read(tables -> {
            WireWriter codes = new WireWriter();
            uploads.forEach(upload -> codes.u8(UploadState.BY_CODE.indexOf(UploadState.of(tables, upload))));
            return codes.toBuffer();
        });
        answer(responder, states, Message::of);
    }

    private void get(NodeId from, WireReader head, ByteBuffer body, Responder responder) {
        ChunkId chunk = head.chunk();
        int offset = head.uint();
        int length = head.uint();
        boolean verify = head.bool();
        if (length > Transport.MAX_BODY_BYTES) {
            responder.fail("asked for " + length + " bytes of a chunk, the most is " + Transport.MAX_BODY_BYTES);
            return;
        }
        LentBuffer buffer = BufferPool.SHARED.take(length);
        read(chunk, offset, buffer.bytes(), verify).whenComplete((bytes, failure) -> {
            if (bytes != null) {
                responder.respond(
                        new Message(ChunkMessages.code(ChunkMessages.FOUND).head(), bytes, buffer.onRelease()));
            } else {
                buffer.release();
                answerFailedRead(responder, CompletionFailures.unwrap(failure));
            }
        });
    }

    private static void answerFailedRead(Responder responder, @Nullable Throwable cause) {
        if (cause instanceof MissingChunkException) {
            responder.respond(ChunkMessages.code(ChunkMessages.MISSING));
        } else if (cause instanceof UnreadableChunkException) {
            responder.respond(ChunkMessages.code(ChunkMessages.UNREADABLE));
        } else {
            responder.fail(reason(cause));
        }
    }

    /** A reader of a version that was replaced may find its chunks in the trash. */
    private CompletableFuture<ByteBuffer> read(ChunkId chunk, int offset, ByteBuffer into, boolean verify) {
        return store.readChunk(chunk, offset, into, verify)
                .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof MissingChunkException
                        ? store.restore(chunk)
                                .thenCompose(back -> back
                                        ? store.readChunk(chunk, offset, into, verify)
                                        : CompletableFuture.failedFuture(failure))
                        : CompletableFuture.failedFuture(failure));
    }

    private static <T> void answer(Responder responder, CompletionStage<T> work, Function<T, Message> answer) {
        work.whenComplete((result, failure) -> {
            if (failure != null) {
                responder.fail(reason(CompletionFailures.unwrap(failure)));
            } else {
                responder.respond(answer.apply(result));
            }
        });
    }

    private static String reason(@Nullable Throwable cause) {
        return cause == null ? "unknown" : String.valueOf(cause.getMessage());
    }
}
