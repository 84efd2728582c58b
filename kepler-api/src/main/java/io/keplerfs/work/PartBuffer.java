package io.keplerfs.work;

import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Collects the next part of a file of unknown length. Not thread-safe.
 *
 * <p>An upload has at most 10,000 parts, so parts grow with the file: each has about a thousandth of the bytes
 * before it. What does not fit into memory waits in a temporary file. That happens only beyond 8 GB.
 * The file is encrypted with a key that never leaves the memory, because the bucket may be encrypted.
 */
public final class PartBuffer implements Closeable {
    /** Two chunks of the usual size. */
    public static final int MEMORY_BYTES = 8 << 20;

    private byte[] memory = new byte[0];
    private @Nullable PartOverflow overflow;
    private long capacityBytes = MEMORY_BYTES;
    private long sizeBytes;

    /** The size of the part that begins at this offset of the file. */
    public static long partBytes(long offset) {
        return MEMORY_BYTES * (1 + offset / (1000L * MEMORY_BYTES));
    }

    /** Empties the buffer for the part that begins at this offset of the file. */
    public void beginAt(long offset) throws IOException {
        closeOverflow();
        capacityBytes = partBytes(offset);
        sizeBytes = 0;
    }

    public boolean isFull() {
        return sizeBytes == capacityBytes;
    }

    /** Takes some bytes, and returns how many. */
    public int fillFrom(ByteBuffer source) throws IOException {
        int count = sizeBytes < MEMORY_BYTES ? toMemory(source) : toOverflow(source);
        sizeBytes += count;
        return count;
    }

    private int toMemory(ByteBuffer source) {
        int used = (int) sizeBytes;
        int count = Math.min(source.remaining(), MEMORY_BYTES - used);
        if (used + count > memory.length) {
            memory = Arrays.copyOf(memory, Math.min(MEMORY_BYTES, Math.max(used + count, 2 * memory.length)));
        }
        source.get(memory, used, count);
        return count;
    }

    private int toOverflow(ByteBuffer source) throws IOException {
        if (overflow == null) {
            overflow = new PartOverflow();
        }
        return isFull() ? 0 : overflow.append(source); // The capacity is a whole number of blocks.
    }

    /** The bytes of the part, from its start. The stream needs no closing, and the next call ends it. */
    public InputStream content() throws IOException {
        InputStream first = new ByteArrayInputStream(memory, 0, (int) Math.min(sizeBytes, MEMORY_BYTES));
        return overflow == null ? first : new SequenceInputStream(first, overflow.content());
    }

    @Override
    public void close() throws IOException {
        memory = new byte[0];
        closeOverflow();
    }

    private void closeOverflow() {
        if (overflow != null) {
            overflow.close();
            overflow = null;
        }
    }
}
