package io.keplerfs.files.content;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Loop;
import io.keplerfs.files.context.ApplicationCalls;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a file as a stream. When the node is closed, reads fail instead of waiting. For one caller at a time.
 *
 * <p>If the caller does not use up a chunk, the loop takes it back after a while, and the stream fetches the rest again later.
 * So a stream that is open and not read holds nothing that others need.
 */
final class ChunkStream extends InputStream implements ReadableByteChannel {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final Loop loop;
    private final ApplicationCalls calls;

    /** The lock is held for a copy in memory at most, never while the caller waits. */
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

    private final long end;

    /** @param reader reads from {@code offset} up to {@code end} */
    ChunkStream(Loop loop, ApplicationCalls calls, FileRangeReader reader, long offset, long end) {
        this.loop = loop;
        this.calls = calls;
        this.reader = reader;
        this.nextOffset = offset;
        this.end = end;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        return read(ByteBuffer.wrap(target, offset, length));
    }

    /** Lets the gateway copy from a chunk to the buffer of a socket, without an array in between. */
    @Override
    public int read(ByteBuffer target) throws IOException {
        return calls.carryOn(calls.reading(), () -> readPiece(target));
    }

    @Override
    public synchronized boolean isOpen() {
        return !closed;
    }

    private int readPiece(ByteBuffer target) throws IOException {
        while (true) {
            CompletableFuture<ByteBuffer> next;
            synchronized (this) {
                checkUsable();
                if (!target.hasRemaining()) {
                    return 0;
                }
                if (current.hasRemaining()) {
                    int bytes = Math.min(target.remaining(), current.remaining());
                    target.put(current.slice(current.position(), bytes));
                    current.position(current.position() + bytes);
                    nextOffset += bytes;
                    return bytes;
                }
                current = NOTHING;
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
        current = closed ? NOTHING : piece;
        long number = pieces;
        loop.schedule(FileRangeReader.LONGEST_HOLD, () -> giveBack(number));
    }

    /** Does nothing if the caller has gone on to another piece. */
    private synchronized void giveBack(long number) {
        if (pieces == number && !closed) {
            current = NOTHING;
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
            current = NOTHING;
            pieces++;
            reader.goTo(nextOffset);
        }
        return skipped;
    }

    /** Copies as much at a time as a slow target may hold. */
    @Override
    public long transferTo(OutputStream target) throws IOException {
        byte[] piece = new byte[FileRangeReader.SMALL_BYTES];
        long copied = 0;
        for (int bytes = read(piece); bytes >= 0; bytes = read(piece)) {
            target.write(piece, 0, bytes);
            copied += bytes;
        }
        return copied;
    }

    @Override
    public synchronized int available() {
        return current.remaining();
    }

    @Override
    public synchronized void close() {
        closed = true;
        current = NOTHING;
        reader.close();
    }
}
