package io.keplerfs.cluster.replication;

import static io.keplerfs.cluster.replication.ChunkMessages.HAVE;
import static io.keplerfs.cluster.replication.ChunkMessages.NEEDED;
import static io.keplerfs.cluster.replication.ChunkMessages.RELEASED;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Lists;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Answers requests about chunks from this node's store. It answers only after the effect is durable. Thread-safe. */
public final class ChunkServer {

    private final Rpc rpc;
    private final Store store;
    private final ChunkVerifier verifier;
    private final UploadRetention retention;
    private final Consumer<ChunkId> copied;
    private final LongSupplier stage;

    /**
     * For a node that follows no views.
     *
     * @param retention tells which references stay here even if other nodes want them released
     */
    public ChunkServer(Rpc rpc, Store store, UploadRetention retention) {
        this(rpc, store, retention, chunk -> {}, () -> 0);
    }

    /**
     * @param copied hears of each chunk that repair has stored here, on any thread
     * @param stage the last stage that this node has entered
     */
    public ChunkServer(Rpc rpc, Store store, UploadRetention retention, Consumer<ChunkId> copied, LongSupplier stage) {
        this.stage = stage;
        this.copied = copied;
        this.rpc = rpc;
        this.store = store;
        this.verifier = new ChunkVerifier(rpc, store);
        this.retention = retention;
    }

    /** Starts to answer. Call it once, before any message can arrive. */
    public void start() {
        rpc.answer(MessageKind.PIN, this::pin);
        rpc.answer(MessageKind.PIN_STORED, this::pinStored);
        rpc.answer(MessageKind.CHUNK_PUT, this::put);
        rpc.answer(MessageKind.CHUNK_GET, this::get);
        rpc.answer(MessageKind.UNPIN, this::unpin);
        rpc.answer(MessageKind.CONFIRM, this::confirm);
        rpc.answer(MessageKind.UPLOAD_STATE, this::states);
    }

    private CompletableFuture<Message> pin(NodeId from, WireReader head, ByteBuffer body) {
        ChunkId chunk = head.chunk();
        int size = head.uint();
        boolean newBytes = head.bool();
        Pin pin = head.pin();
        // The put of a new chunk brings the pin again. So its bytes need not wait for an fsync here.
        CompletableFuture<Boolean> leftToPut = newBytes
                ? store.read(tables -> tables.chunk(chunk).isEmpty() && !isReleased(tables, pin))
                        .thenApply(isNew -> isNew && room(size, true) == NEEDED)
                : completedFuture(false);
        return leftToPut
                .thenCompose(left -> left ? completedFuture(NEEDED) : pinNow(chunk, pin, size, newBytes))
                .thenApply(code -> receipt(new WireWriter().u8(code)));
    }

    /** The stage is read after references and bytes are durable. So the comparisons of every later stage find them here. */
    private Message receipt(WireWriter codes) {
        return codes.int64(stage.getAsLong()).toMessage();
    }

    private CompletableFuture<Integer> pinNow(ChunkId chunk, Pin pin, int size, boolean newBytes) {
        return store.write(tables -> (int) recordPins(tables, List.of(chunk), pin)[0])
                .thenCompose(code -> code == RELEASED
                        ? completedFuture(code)
                        : isWhole(chunk, code == HAVE).thenApply(whole -> whole ? HAVE : room(size, newBytes)));
    }

    /**
     * Whether the bytes are here, in the trash at least. The row alone does not prove it, and the sender counts this copy. The
     * reference is durable by now, so the copy stays. This runs after its transaction, because reading a chunk takes long.
     */
    private CompletableFuture<Boolean> isWhole(ChunkId chunk, boolean live) {
        CompletableFuture<Boolean> there = live ? completedFuture(true) : store.restore(chunk);
        return there.thenCompose(found -> found ? store.isWhole(chunk) : completedFuture(false));
    }

    /** Told before the bytes are sent, so that an owner whose disk is full for weeks wastes no bandwidth. */
    private int room(int size, boolean newBytes) {
        Store.Usage usage = store.usage();
        boolean room = newBytes ? usage.hasRoomForNew(size) : usage.hasRoomForCopy(size);
        return room ? NEEDED : ChunkMessages.NO_ROOM;
    }

    /** A copy or a late repetition of a pin must not revive an upload that was released. */
    private boolean isReleased(Store.Snapshot tables, Pin pin) {
        return tables.hasReference(pin.upload(), Reference.State.DROPPED);
    }

    /** Reads no chunk. The sender has no better bytes than the cluster, so the new file is exactly as safe as its source. */
    private CompletableFuture<Message> pinStored(NodeId from, WireReader head, ByteBuffer body) {
        Pin pin = head.pin();
        List<ChunkId> chunks = head.list(WireReader::chunk);
        if (chunks.size() > StoredChunkPins.MOST_CHUNKS) {
            return failedFuture(new MalformedMessageException(
                    "asked to pin " + chunks.size() + " chunks, the most is " + StoredChunkPins.MOST_CHUNKS));
        }
        CompletableFuture<WireWriter> codes = completedFuture(new WireWriter());
        for (List<ChunkId> step : Lists.partition(chunks, UploadReferences.STEP)) {
            codes = codes.thenCompose(
                    out -> store.write(tables -> recordPins(tables, step, pin)).thenApply(out::raw));
        }
        return codes.thenApply(this::receipt);
    }

    private byte[] recordPins(Store.Transaction tables, List<ChunkId> chunks, Pin pin) {
        boolean released = isReleased(tables, pin);
        WireWriter codes = new WireWriter();
        for (ChunkId chunk : chunks) {
            codes.u8(released ? RELEASED : tables.pin(chunk, pin) ? HAVE : NEEDED);
        }
        return codes.toBytes();
    }

    private CompletableFuture<Message> put(NodeId from, WireReader head, ByteBuffer body) {
        ChunkId chunk = head.chunk();
        if (!head.bool()) {
            return receiptOf(writeCopy(HashedChunk.readCrc(chunk, head), body));
        }
        Pin pin = head.pin();
        return storeNew(from, HashedChunk.readCrc(chunk, head), pin, body);
    }

    /** Stores a chunk of a running upload with its reference. Completes with the receipt. */
    CompletableFuture<Message> storeNew(NodeId coordinator, HashedChunk chunk, Pin pin, ByteBuffer bytes) {
        return receiptOf(pinAndWrite(coordinator, chunk, pin, bytes));
    }

    private CompletableFuture<Message> receiptOf(CompletableFuture<Integer> stored) {
        return stored.exceptionallyCompose(Futures.fallback(DiskFullException.class, ChunkMessages.NO_ROOM))
                .thenApply(code -> receipt(new WireWriter().u8(code)));
    }

    private CompletableFuture<Integer> writeCopy(HashedChunk chunk, ByteBuffer bytes) {
        return chunk.writeTo(store, bytes).thenApply(done -> {
            copied.accept(chunk.id());
            return HAVE;
        });
    }

    private CompletableFuture<Integer> write(ChunkId chunk, ByteBuffer bytes) {
        return store.writeChunk(chunk, bytes).thenApply(done -> HAVE);
    }

    /**
     * Makes reference and bytes durable at the same time. Waits for both even if one fails, because the store reads the buffer.
     *
     * <p>The write may rely on a copy that is collected just before the pin. The pin then finds it in the trash, and the bytes are
     * written again. It may also rely on an old copy, which counts only if it is whole.
     */
    private CompletableFuture<Integer> pinAndWrite(NodeId coordinator, HashedChunk hashed, Pin pin, ByteBuffer bytes) {
        ChunkId chunk = hashed.id();
        if (room(bytes.remaining(), true) != NEEDED) {
            return pinNow(chunk, pin, bytes.remaining(), true).thenCompose(code -> writeIfNeeded(code, chunk, bytes));
        }
        CompletableFuture<Found> pinned = store.write(tables -> switch (recordPins(tables, List.of(chunk), pin)[0]) {
            case RELEASED -> Found.RELEASED_UPLOAD;
            case HAVE -> Found.LIVE_COPY;
            default -> tables.chunk(chunk).isEmpty() ? Found.NOTHING : Found.DISCARDED_COPY;
        });
        CompletableFuture<Void> written = verifier.write(coordinator, hashed, bytes);
        return CompletableFuture.allOf(pinned, written)
                .thenCompose(both -> switch (pinned.join()) {
                    case NOTHING -> completedFuture(HAVE);
                    case LIVE_COPY -> store.isWhole(chunk).thenApply(whole -> whole ? HAVE : NEEDED);
                    case DISCARDED_COPY -> completedFuture(NEEDED);
                    case RELEASED_UPLOAD -> completedFuture(RELEASED);
                })
                .thenCompose(code -> writeIfNeeded(code, chunk, bytes));
    }

    /** What the pin of a put has found in its transaction. */
    private enum Found {
        NOTHING,
        LIVE_COPY,
        DISCARDED_COPY,
        RELEASED_UPLOAD
    }

    private CompletableFuture<Integer> writeIfNeeded(int code, ChunkId chunk, ByteBuffer bytes) {
        return code == NEEDED ? write(chunk, bytes) : completedFuture(code);
    }

    /**
     * Releases some references and tells whether more are left. So the sender sets the pace, and a request that is lost costs
     * little. The sender is not told which references were kept. This node checks them again until it can release them.
     */
    private CompletableFuture<Message> unpin(NodeId from, WireReader head, ByteBuffer body) {
        List<VersionId> uploads = head.list(WireReader::version);
        return store.write(tables -> release(tables, uploads));
    }

    private Message release(Store.Transaction tables, List<VersionId> uploads) {
        WireWriter codes = new WireWriter();
        int left = UploadReferences.STEP;
        for (VersionId upload : uploads) {
            if (left > 0 && !retention.keeps(tables, upload)) {
                left -= UploadReferences.release(tables, upload, left);
            }
            codes.u8(left > 0 ? ChunkMessages.ALL_RELEASED : ChunkMessages.MORE_LEFT);
        }
        return codes.toMessage();
    }

    private CompletableFuture<Message> confirm(NodeId from, WireReader head, ByteBuffer body) {
        List<VersionId> uploads = head.list(WireReader::version);
        return UploadReferences.confirm(store, uploads)
                .thenApply(done -> Message.of(ByteBuffer.allocate(uploads.size())));
    }

    private CompletableFuture<Message> states(NodeId from, WireReader head, ByteBuffer body) {
        List<VersionId> uploads = head.list(WireReader::version);
        return store.read(tables -> {
            WireWriter codes = new WireWriter();
            uploads.forEach(upload -> codes.u8(UploadState.BY_CODE.indexOf(UploadState.of(tables, upload))));
            return codes.toMessage();
        });
    }

    private CompletableFuture<Message> get(NodeId from, WireReader head, ByteBuffer body) {
        ChunkId chunk = head.chunk();
        int offset = head.uint();
        int length = head.uint();
        boolean verify = head.bool();
        if (length > Transport.MAX_BODY_BYTES) {
            return failedFuture(new MalformedMessageException(
                    "asked for " + length + " bytes of a chunk, the most is " + Transport.MAX_BODY_BYTES));
        }
        LentBuffer buffer = BufferPool.SHARED.take(length);
        return read(chunk, offset, buffer.bytes(), verify)
                .thenApply(bytes -> {
                    WireWriter found = new WireWriter().u8(ChunkMessages.FOUND);
                    if (!from.equals(rpc.self())) {
                        found.int64(ChunkMessages.crcOf(bytes, chunk, offset));
                    }
                    return new Message(found.toBuffer(), bytes, buffer.onRelease());
                })
                .exceptionallyCompose(failure -> {
                    buffer.release();
                    return failedFuture(failure);
                })
                .exceptionallyCompose(
                        Futures.fallback(MissingChunkException.class, ChunkMessages.code(ChunkMessages.MISSING)))
                .exceptionallyCompose(Futures.fallback(WrongHashException.class, ChunkMessages.wrongHash()))
                .exceptionallyCompose(
                        Futures.fallback(UnreadableChunkException.class, ChunkMessages.code(ChunkMessages.UNREADABLE)));
    }

    /** A reader of a version that was replaced may find its chunks in the trash. */
    private CompletableFuture<ByteBuffer> read(ChunkId chunk, int offset, ByteBuffer into, boolean verify) {
        Function<MissingChunkException, CompletableFuture<ByteBuffer>> fromTrash = missing -> store.restore(chunk)
                .thenCompose(back -> back ? store.readChunk(chunk, offset, into, verify) : failedFuture(missing));
        return store.readChunk(chunk, offset, into, verify)
                .exceptionallyCompose(Futures.recover(MissingChunkException.class, fromTrash));
    }
}
