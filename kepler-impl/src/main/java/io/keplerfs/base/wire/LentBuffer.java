package io.keplerfs.base.wire;

import java.nio.ByteBuffer;

/**
 * Bytes in memory that is used again after {@link #release}. It has one holder at a time.
 *
 * @param bytes valid until the release. So are all its slices
 * @param onRelease gives the memory back. Only its first call counts
 */
public record LentBuffer(ByteBuffer bytes, Runnable onRelease) implements AutoCloseable {
    /** Wraps memory that belongs to no pool. */
    public static LentBuffer unpooled(ByteBuffer bytes) {
        return new LentBuffer(bytes, () -> {});
    }

    /** Gives the memory back. If another thread may still use it, drop the buffer instead. */
    public void release() {
        onRelease.run();
    }

    /** Releases the memory, and returns a copy that the caller may keep. */
    public ByteBuffer copyAndRelease() {
        ByteBuffer copy =
                ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
        release();
        return copy;
    }

    @Override
    public void close() {
        release();
    }
}
