package io.keplerfs.cluster.replication;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Sends requests about chunks to other nodes and to this one. {@link ChunkServer} answers them. Thread-safe.
 *
 * @param stage in which the receivers were chosen. A receipt from a later one fails with {@link LaterStageException}
 */
record ChunkClient(Rpc rpc, long stage) {
    /** A pin is one small transaction, and hashes one chunk at most. A node that needs longer is stuck. */
    static final Duration PIN_TIMEOUT = Duration.ofSeconds(5);
    /** Longest silence during a transfer, which includes the receiver's fsync. A disk that needs longer is stuck. */
    static final Duration BULK_SILENCE = Duration.ofSeconds(15);

    /** For requests whose receipts no acknowledgement relies on. */
    ChunkClient(Rpc rpc) {
        this(rpc, Long.MAX_VALUE);
    }

    /**
     * Pins the chunk at the node, and sends the bytes if the node lacks them. Completes when both are durable there.
     *
     * @param onlyCopy whether a copy that the node has is read first, because no other node could replace a damaged one
     */
    CompletableFuture<Void> store(NodeId to, HashedChunk chunk, Pin pin, ByteBuffer bytes, boolean onlyCopy) {
        return pin(to, new ChunkRef(chunk.id(), bytes.remaining()), pin, true)
                .thenCompose(have -> have && onlyCopy ? isWhole(to, chunk.id()) : completedFuture(have))
                .thenCompose(whole -> whole ? completedFuture(null) : put(to, chunk, pin, bytes));
    }

    private CompletableFuture<Boolean> isWhole(NodeId at, ChunkId chunk) {
        return get(at, chunk, 0, 0, true)
                .thenApply(none -> true)
                .exceptionallyCompose(Futures.fallback(MissingChunkException.class, false))
                .exceptionallyCompose(Futures.fallback(WrongHashException.class, false));
    }

    /**
     * Records a reference at the node. Completes with whether the node has the bytes already. Fails with {@link
     * UploadReleasedException} if the node takes the upload for dead and has recorded nothing. Fails with {@link
     * NoRoomException} if the reference is recorded, but the disk is full.
     *
     * @param newBytes whether the upload is still running. A node without the bytes may then leave the reference to their put
     */
    CompletableFuture<Boolean> pin(NodeId to, ChunkRef chunk, Pin pin, boolean newBytes) {
        WireWriter head = MessageKind.PIN.request().chunk(chunk.id()).uint(chunk.sizeBytes());
        return rpc.call(to, Lane.CONTROL, head.bool(newBytes).pin(pin).toMessage(), PIN_TIMEOUT)
                .thenCompose(answer -> hasBytes(to, chunk, answer));
    }

    /** The codes of a receipt that counts. One without a stage always counts. */
    private CompletableFuture<byte[]> codesOf(NodeId from, Message receipt, int count) {
        WireReader in = new WireReader(receipt.head());
        byte[] codes = in.raw(count);
        long entered = in.remaining() > 0 ? in.int64() : 0;
        return entered > stage ? failedFuture(new LaterStageException(from, entered, stage)) : completedFuture(codes);
    }

    private CompletableFuture<Boolean> hasBytes(NodeId to, ChunkRef chunk, Message answer) {
        return codesOf(to, answer, 1).thenCompose(codes -> hasBytes(to, chunk, codes[0]));
    }

    private static CompletableFuture<Boolean> hasBytes(NodeId to, ChunkRef chunk, int code) {
        return switch (code) {
            case ChunkMessages.HAVE -> completedFuture(true);
            case ChunkMessages.NEEDED -> completedFuture(false);
            case ChunkMessages.NO_ROOM -> failedFuture(new NoRoomException(to, chunk));
            case ChunkMessages.RELEASED ->
                failedFuture(new UploadReleasedException("the upload of chunk " + chunk.id()
                        + " was taken for dead and released on " + to + ". Begin the put anew"));
            default -> failedFuture(new MalformedMessageException(to + " answered with an unknown code"));
        };
    }

    /** Records references at the node. Completes with the chunks of which it has both the reference and the bytes. */
    CompletableFuture<List<ChunkId>> pinStored(NodeId to, List<ChunkId> chunks, Pin pin) {
        WireWriter head = MessageKind.PIN_STORED.request().pin(pin).list(chunks, WireWriter::chunk);
        return rpc.call(to, Lane.CONTROL, head.toMessage(), BULK_SILENCE)
                .thenCompose(answer -> codesOf(to, answer, chunks.size()))
                .thenApply(codes -> IntStream.range(0, codes.length)
                        .filter(at -> codes[at] == ChunkMessages.HAVE)
                        .mapToObj(chunks::get)
                        .toList());
    }

    /** Sends a new chunk with its pin. Fails with {@link NoRoomException} if the disk is full. */
    CompletableFuture<Void> put(NodeId to, HashedChunk chunk, Pin pin, ByteBuffer bytes) {
        WireWriter head =
                MessageKind.CHUNK_PUT.request().chunk(chunk.id()).bool(true).pin(pin);
        chunk.writeCrc(head);
        return send(to, head, chunk.id(), bytes);
    }

    /** The same for a copy, whose reference the owner has recorded before. The owner hashes it unless it has a CRC. */
    CompletableFuture<Void> putCopy(NodeId to, HashedChunk chunk, ByteBuffer bytes) {
        WireWriter head = MessageKind.CHUNK_PUT.request().chunk(chunk.id()).bool(false);
        if (chunk.crc().isPresent()) {
            chunk.writeCrc(head);
        }
        return send(to, head, chunk.id(), bytes);
    }

    private CompletableFuture<Void> send(NodeId to, WireWriter head, ChunkId chunk, ByteBuffer bytes) {
        return rpc.call(to, Lane.BULK, new Message(head.toBuffer(), bytes.duplicate()), BULK_SILENCE)
                .thenCompose(answer -> stored(to, new ChunkRef(chunk, bytes.remaining()), answer));
    }

    /** Reads the receipt of a node for the bytes of a chunk, however they have reached it. Fails unless it counts. */
    CompletableFuture<Void> stored(NodeId at, ChunkRef chunk, Message receipt) {
        return hasBytes(at, chunk, receipt).thenAccept(stored -> {});
    }

    /** Reads a part of a chunk, and checks that it has arrived intact. Fails with {@link MissingChunkException} if the node has no good copy. */
    CompletableFuture<LentBuffer> get(NodeId from, ChunkId chunk, int offset, int length, boolean verify) {
        WireWriter head = MessageKind.CHUNK_GET
                .request()
                .chunk(chunk)
                .uint(offset)
                .uint(length)
                .bool(verify);
        return rpc.call(from, Lane.BULK, head.toMessage(), BULK_SILENCE).thenCompose(answer -> {
            WireReader in = new WireReader(answer.head());
            int code = in.u8();
            if (code == ChunkMessages.UNREADABLE && in.remaining() > 0) {
                return failedFuture(new WrongHashException(chunk));
            } else if (code == ChunkMessages.UNREADABLE) {
                return failedFuture(new UnreadableChunkException(chunk, new IOException("its disk reports an error")));
            } else if (code == ChunkMessages.MISSING) {
                return failedFuture(new MissingChunkException(chunk, "not on " + from));
            }
            if (answer.body().remaining() != length) {
                return failedFuture(new MalformedMessageException(
                        from + " sent " + answer.body().remaining() + " bytes instead of " + length));
            }
            LentBuffer bytes = new LentBuffer(answer.body(), answer.onRelease());
            if (in.remaining() > 0 && in.int64() != ChunkMessages.crcOf(answer.body(), chunk, offset)) {
                bytes.release();
                return failedFuture(new IOException("the bytes from " + from + " were damaged on the network"));
            }
            return completedFuture(bytes);
        });
    }
}
