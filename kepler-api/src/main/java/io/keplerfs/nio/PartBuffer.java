package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Collects the next part of a file of unknown length. Not thread-safe.
 *
 * <p>An upload has at most {@value PartUpload#MAX_PARTS} parts, so parts grow with the file: each has about a thousandth of the bytes
 * before it. What does not fit into memory waits in a temporary file. That happens only beyond 8 GB.
 */
final class PartBuffer implements Closeable {
    /** Two chunks of the usual size. */
    static final int MEMORY_BYTES = 8 << 20;

    private byte[] memory = new byte[0];
    private @Nullable FileChannel overflow;
    private long capacityBytes = MEMORY_BYTES;
    private long sizeBytes;

    /** The size of the part that begins at this offset of the file. */
    static long partBytes(long offset) {
        return MEMORY_BYTES * (1 + offset / (1000L * MEMORY_BYTES));
    }

    /** Empties the buffer for the part that begins at this offset of the file. */
    void beginAt(long offset) throws IOException {
        closeOverflow();
        capacityBytes = partBytes(offset);
        sizeBytes = 0;
    }

    boolean isFull() {
        return sizeBytes == capacityBytes;
    }

    /** Takes some bytes, and returns how many. */
    int fillFrom(ByteBuffer source) throws IOException {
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
            overflow = FileChannel.open(Files.createTempFile("kepler-", ".part"), READ, WRITE, DELETE_ON_CLOSE);
        }
        int fitting = (int) Math.min(source.remaining(), capacityBytes - sizeBytes);
        int count = overflow.write(source.slice(source.position(), fitting));
        source.position(source.position() + count);
        return count;
    }

    /** The bytes of the part. They can be read once. */
    InputStream content() throws IOException {
        InputStream first = new ByteArrayInputStream(memory, 0, (int) Math.min(sizeBytes, MEMORY_BYTES));
        return overflow == null ? first : new SequenceInputStream(first, Channels.newInputStream(overflow.position(0)));
    }

    @Override
    public void close() throws IOException {
        memory = new byte[0];
        closeOverflow();
    }

    private void closeOverflow() throws IOException {
        if (overflow != null) {
            overflow.close();
            overflow = null;
        }
    }
}
