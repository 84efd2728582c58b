package io.keplerfs.files.content;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.base.wire.LendingStream;
import io.keplerfs.files.context.ApplicationCalls;
import io.keplerfs.work.WholeContent;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;

/**
 * Reads a file as a stream. When the node is closed, reads fail instead of waiting. For one caller at a time.
 *
 * <p>If the caller does not use up a chunk, the loop takes it back after a while, and the stream fetches the rest again later.
 * So a stream that is open and not read holds nothing that others need.
 */
final class ChunkStream extends BlockStream implements ReadableByteChannel, LendingStream {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final Loop loop;
    private final ApplicationCalls calls;

    /** The lock is held for a copy in memory or to a socket at most, never while the caller waits. */
    @GuardedBy("this")
    private final FileRangeReader reader;

    @GuardedBy("this")
    private ByteBuffer current = NOTHING;

    /** Number of pieces that the reader has delivered. */
    @GuardedBy("this")
    private long pieces;

    @GuardedBy("this")
    private long nextOffset;

    @GuardedBy("this")
    private boolean closed;

    /** Whether a read waits or has failed. If it fails, the next one must not return the piece after the missing one. */
    @GuardedBy("this")
    private boolean broken;

    /** What {@link #current} takes of the budget for small pieces. */
    @GuardedBy("this")
    private int reservedBytes;

    private final long end;
    private final Duration timeout;

    /** @param reader reads from {@code offset} up to {@code end} */
    ChunkStream(Loop loop, ApplicationCalls calls, FileRangeReader reader, long offset, long end) {
        this.loop = loop;
        this.calls = calls;
        this.reader = reader;
        this.nextOffset = offset;
        this.end = end;
        this.timeout = reader.timeout();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        return read(ByteBuffer.wrap(target, offset, length));
    }

    /** Lets the gateway copy from a chunk to the buffer of a socket, without an array in between. */
    @Override
    public int read(ByteBuffer target) throws IOException {
        return calls.carryOn(timeout, () -> readPiece(target));
    }

    @Override
    public synchronized boolean isOpen() {
        return !closed;
    }

    @Override
    public int awaitBytes() throws IOException {
        return calls.carryOn(timeout, () -> withPiece(this::available));
    }

    @Override
    public synchronized int writeTo(WritableByteChannel target, int mostBytes) throws IOException {
        if (!current.hasRemaining()) {
            return -1;
        }
        // The JDK copies bytes from the heap into a direct buffer of their size, and keeps that buffer.
        int most = current.isDirect() ? mostBytes : Math.min(mostBytes, FileRangeReader.SMALL_BYTES);
        return advance(target.write(current.slice(current.position(), Math.min(most, current.remaining()))));
    }

    private int readPiece(ByteBuffer target) throws IOException {
        if (target.hasRemaining()) {
            return withPiece(() -> copyTo(target));
        }
        synchronized (this) {
            checkUsable();
            return 0;
        }
    }

    private synchronized int copyTo(ByteBuffer target) {
        int bytes = Math.min(target.remaining(), current.remaining());
        target.put(current.slice(current.position(), bytes));
        return advance(bytes);
    }

    @GuardedBy("this")
    private int advance(int bytes) {
        current.position(current.position() + bytes);
        nextOffset += bytes;
        return bytes;
    }

    /** Waits until the current piece has bytes, and runs the action under the lock. Returns -1 at the end of the stream. */
    private int withPiece(IntSupplier action) throws IOException {
        while (true) {
            CompletableFuture<ByteBuffer> next;
            synchronized (this) {
                checkUsable();
                if (current.hasRemaining()) {
                    return action.getAsInt();
                }
                dropPiece();
                if (nextOffset == end) {
                    reader.close();
                    return -1;
                }
                pieces++;
                broken = true;
                next = reader.next();
            }
            use(Waiting.forResult(next));
        }
    }

    @GuardedBy("this")
    private void checkUsable() throws IOException {
        if (closed) {
            throw new IOException("the stream is closed");
        }
        if (broken) {
            throw new IOException("an earlier read failed at byte " + nextOffset + ". Open the file again");
        }
    }

    private synchronized void use(ByteBuffer piece) {
        broken = false;
        current = closed ? NOTHING : withinBudget(piece);
        long number = pieces;
        // Setting a timer takes a lock that the loop needs, and there can be thousands of readers.
        loop.execute(() -> loop.schedule(FileRangeReader.LONGEST_HOLD, () -> giveBack(number)));
    }

    /** Returns as much of the piece as this stream may hold. The rest is fetched again. */
    @GuardedBy("this")
    private ByteBuffer withinBudget(ByteBuffer piece) {
        if (reader.holdsPermit()) {
            return piece;
        }
        reservedBytes = calls.budget().pieces.reserve();
        if (piece.remaining() <= reservedBytes) {
            return piece;
        }
        reader.goTo(nextOffset + reservedBytes);
        return ByteBuffer.allocate(reservedBytes)
                .put(piece.slice(piece.position(), reservedBytes))
                .flip();
    }

    @GuardedBy("this")
    private void dropPiece() {
        current = NOTHING;
        calls.budget().pieces.release(reservedBytes);
        reservedBytes = 0;
    }

    /** Does nothing if the caller has gone on to another piece. */
    private synchronized void giveBack(long number) {
        if (pieces == number && !closed) {
            dropPiece();
            reader.giveBack(nextOffset);
        }
    }

    /** Fetches nothing. */
    @Override
    public synchronized long skip(long count) throws IOException {
        checkUsable();
        long skipped = Math.max(0, Math.min(count, end - nextOffset));
        nextOffset += skipped;
        if (skipped <= current.remaining()) {
            current.position(current.position() + (int) skipped);
        } else {
            dropPiece();
            pieces++;
            reader.goTo(nextOffset);
        }
        return skipped;
    }

    @Override
    public byte[] readAllBytes() throws IOException {
        long leftBytes;
        synchronized (this) {
            leftBytes = end - nextOffset;
        }
        if (leftBytes > Integer.MAX_VALUE) {
            return super.readAllBytes();
        }
        byte[] bytes = WholeContent.read(this, (int) leftBytes);
        awaitBytes(); // finds the end, and frees the last piece
        return bytes;
    }

    /** Copies as much at a time as a slow target may hold. */
    @Override
    public long transferTo(OutputStream target) throws IOException {
        int allowedBytes = calls.budget().copies.reserve();
        try {
            byte[] piece = new byte[allowedBytes];
            long copied = 0;
            for (int bytes = read(piece); bytes >= 0; bytes = read(piece)) {
                target.write(piece, 0, bytes);
                copied += bytes;
            }
            return copied;
        } finally {
            calls.budget().copies.release(allowedBytes);
        }
    }

    @Override
    public synchronized int available() {
        return current.remaining();
    }

    @Override
    public synchronized void close() {
        closed = true;
        dropPiece();
        reader.close();
    }
}
