package io.keplerfs.nio.content;

import io.keplerfs.FileSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.SeekableByteChannel;

/**
 * Reads one version of a file at any position. Thread-safe.
 *
 * <p>After a seek it asks only for the blocks that the read touches. When the caller reads on, it asks for as many bytes as the
 * caller has read in a row. So small reads of a whole file need few requests, and at most half of the fetched blocks go unused.
 */
public final class ReadChannel implements SeekableByteChannel {
    /** A node reads and checks at least this much of a chunk. */
    private static final int BLOCK_BYTES = 64 << 10;

    private final FileSnapshot file;
    private final long sizeBytes;

    /** Holds the bytes from {@code blockStart} to {@code blockEnd}. */
    private final byte[] block;

    private long blockStart;
    private long blockEnd;

    /** Delivers the bytes from {@code blockEnd} to {@code rangeEnd}. */
    private InputStream range = InputStream.nullInputStream();

    private long rangeEnd;

    /** Where the caller began to read in a row. */
    private long runStart;

    private long position;
    private boolean open = true;

    public ReadChannel(FileSnapshot file) {
        this.file = file;
        this.sizeBytes = file.info().sizeBytes();
        this.block = new byte[(int) Math.min(BLOCK_BYTES, sizeBytes)];
    }

    /** Fills the target unless the file ends, because callers such as the JDK's zip file system rely on that. */
    @Override
    public synchronized int read(ByteBuffer target) throws IOException {
        requireOpen();
        if (position >= sizeBytes && target.hasRemaining()) {
            return -1;
        }
        long start = position;
        long end = start + Math.min(target.remaining(), sizeBytes - start);
        while (position < end) {
            if (position < blockStart || position >= blockEnd) {
                loadBlock(end);
            }
            int count = (int) (Math.min(end, blockEnd) - position);
            target.put(block, (int) (position - blockStart), count);
            position += count;
        }
        return (int) (position - start);
    }

    /** Loads the block at the position, for a read that goes up to {@code end}. */
    private void loadBlock(long end) throws IOException {
        long start = position - position % BLOCK_BYTES;
        if (start != blockEnd) {
            runStart = start;
        }
        if (start != blockEnd || start >= rangeEnd) {
            range.close();
            long wanted = Math.max(end - start, start - runStart);
            rangeEnd = Math.min(sizeBytes, start + (wanted + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES);
            range = file.stream(start, rangeEnd - start);
        }
        blockStart = start;
        blockEnd = start;
        try {
            blockEnd += range.readNBytes(block, 0, block.length);
        } catch (IOException | RuntimeException failure) {
            rangeEnd = start; // The next read opens another stream.
            throw failure;
        }
    }

    @Override
    public synchronized long position() throws IOException {
        requireOpen();
        return position;
    }

    @Override
    public synchronized SeekableByteChannel position(long newPosition) throws IOException {
        requireOpen();
        if (newPosition < 0) {
            throw new IllegalArgumentException("the position is " + newPosition + ", it must be 0 or above");
        }
        position = newPosition;
        return this;
    }

    @Override
    public synchronized long size() throws IOException {
        requireOpen();
        return sizeBytes;
    }

    @Override
    public synchronized int write(ByteBuffer source) throws IOException {
        requireOpen();
        throw new NonWritableChannelException();
    }

    @Override
    public synchronized SeekableByteChannel truncate(long size) throws IOException {
        requireOpen();
        throw new NonWritableChannelException();
    }

    @Override
    public synchronized boolean isOpen() {
        return open;
    }

    @Override
    public synchronized void close() throws IOException {
        open = false;
        range.close();
    }

    @Override
    public String toString() {
        return "SeekableByteChannel[" + file.info().key() + "]";
    }

    private void requireOpen() throws ClosedChannelException {
        if (!open) {
            throw new ClosedChannelException();
        }
    }
}
