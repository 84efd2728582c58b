package io.keplerfs.client.memory;

import io.keplerfs.nio.memory.ChannelMemory;
import io.keplerfs.nio.memory.LocalBlocks;
import io.keplerfs.work.PartBuffer;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.util.Optional;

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
        /** Empty if the garbage collector has freed the bytes. */
        Optional<InputStream> stream(long offset, long length);
    }

    /** If neither the budget nor a temporary file has room, the bytes stay in their array for as long as the heap can spare it. */
    public static Content of(byte[] content) {
        KeptBytes kept = new KeptBytes(PartBuffer.MEMORY_BYTES);
        if (kept.tryAdd(ByteBuffer.wrap(content))) {
            return (offset, length) -> Optional.of(kept.stream(offset, length));
        }
        SoftReference<byte[]> array = new SoftReference<>(content);
        return (offset, length) -> Optional.ofNullable(array.get())
                .map(bytes -> new ByteArrayInputStream(bytes, (int) offset, (int) length));
    }

    /** Reads so many bytes now, and returns a stream of them that frees them at its close. */
    public static InputStream readAhead(InputStream source, long length) throws IOException {
        LocalBlocks blocks = new LocalBlocks(MEMORY, PartBuffer.MEMORY_BYTES);
        try {
            blocks.fill(source, length);
        } catch (IOException failure) {
            blocks.close();
            throw failure;
        }
        return new FilterInputStream(blocks.stream(0, length)) {
            @Override
            public void close() {
                blocks.close();
            }
        };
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
