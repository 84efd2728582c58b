package io.keplerfs.work;

/**
 * Keeps a file that a client extends by joins from becoming many short chunks. The client sends the incomplete last block again, and when
 * it fills a usual chunk, all of that chunk. Such a file has whole chunks, followed by at most 64 blocks.
 */
public final class TailBlocks {
    private static final long USUAL_CHUNK_BYTES = 4 << 20;
    private static final long BLOCK_BYTES = 64 << 10;

    private TailBlocks() {}

    /** The offset from which a file is sent anew when it grows from one size to another. */
    public static long resendFrom(long oldBytes, long newBytes) {
        boolean fillsChunk = oldBytes / USUAL_CHUNK_BYTES != newBytes / USUAL_CHUNK_BYTES;
        return oldBytes - oldBytes % (fillsChunk ? USUAL_CHUNK_BYTES : BLOCK_BYTES);
    }
}
