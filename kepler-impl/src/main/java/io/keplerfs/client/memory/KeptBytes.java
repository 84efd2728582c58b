package io.keplerfs.client.memory;

import io.keplerfs.nio.memory.ChannelMemory;
import io.keplerfs.nio.memory.LocalBlocks;
import io.keplerfs.work.PartBuffer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Holds bytes that a remote client may need again. All of them share one budget, beyond which they go to an encrypted temporary file.
 * They are freed at the close, or after this object and its streams were garbage collected. Only one thread may add bytes.
 */
public final class KeptBytes implements AutoCloseable {
    /** Half as large as the budget of the channels. It is separate, because these bytes must never make a channel fail. */
    private static final ChannelMemory MEMORY =
            new ChannelMemory(Runtime.getRuntime().maxMemory() / 2, null);

    private final LocalBlocks blocks;
    private long sizeBytes;

    KeptBytes(long mostMemoryBytes) {
        blocks = new LocalBlocks(MEMORY, mostMemoryBytes);
    }

    /** The heap that all kept bytes take. */
    static long heapBytes() {
        return MEMORY.usedBytes();
    }

    /** Reads ranges of bytes that were kept. */
    public interface Content {
        InputStream stream(long offset, long length);
    }

    /** Keeps bytes that cannot be fetched again. If neither the budget nor a temporary file has room, they stay in their array. */
    public static Content of(byte[] content) {
        KeptBytes kept = new KeptBytes(PartBuffer.MEMORY_BYTES);
        return kept.tryAdd(ByteBuffer.wrap(content))
                ? kept::stream
                : (offset, length) -> new ByteArrayInputStream(content, (int) offset, (int) length);
    }

    /** Returns false, and frees all bytes, if neither the memory nor a temporary file has room. */
    boolean tryAdd(ByteBuffer bytes) {
        try {
            while (bytes.hasRemaining()) {
                int offset = (int) (sizeBytes % LocalBlocks.BLOCK_BYTES);
                int length = Math.min(bytes.remaining(), LocalBlocks.BLOCK_BYTES - offset);
                blocks.write(sizeBytes / LocalBlocks.BLOCK_BYTES, offset, bytes, length);
                sizeBytes += length;
            }
            return true;
        } catch (IOException noRoom) {
            close();
            return false;
        }
    }

    long sizeBytes() {
        return sizeBytes;
    }

    public InputStream stream(long offset, long length) {
        return blocks.stream(offset, offset + length);
    }

    @Override
    public void close() {
        blocks.close();
    }
}
