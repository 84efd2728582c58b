package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.DirectIo;
import io.keplerfs.values.ChunkId;

/**
 * Decides which new chunks are written through the page cache. Thread-safe.
 *
 * <p>An owner cannot tell a file of one chunk from the end of a part. So it goes by what clients do: the first read of a recently
 * written chunk earns credit, and each cached write spends some. Writes that nobody reads soon bypass the cache again.
 */
final class RecentWrites {
    /** Half of the default chunk size, so that the full chunks of a long upload never count. */
    private static final int MAX_CHUNK_BYTES = 2 << 20;

    /** The most that writes add to the page cache after the last read. */
    private static final int MAX_CREDIT_BYTES = 128 << 20;

    /** A get reads only one of three replicas, and some files are never read. */
    private static final int CREDIT_PER_BYTE = 4;

    /** A chunk counts as recent until another one takes its slot. */
    private static final int SLOTS = 2048;

    private final long[] chunks = new long[SLOTS];
    private final int[] unreadBytes = new int[SLOTS];
    private final boolean[] cached = new boolean[SLOTS];
    private int creditBytes;

    /** Returns whether this new chunk should be written through the page cache. */
    synchronized boolean noteWrite(ChunkId id, int sizeBytes) {
        if (sizeBytes < DirectIo.MIN_BYTES || sizeBytes > MAX_CHUNK_BYTES) {
            return false;
        }
        int slot = slotOf(id);
        chunks[slot] = id.prefix();
        unreadBytes[slot] = sizeBytes;
        cached[slot] = creditBytes >= sizeBytes;
        creditBytes -= cached[slot] ? sizeBytes : 0;
        return cached[slot];
    }

    /** Returns whether the chunk that a client reads was recently written through the page cache. */
    synchronized boolean noteRead(ChunkId id) {
        int slot = slotOf(id);
        if (chunks[slot] != id.prefix()) {
            return false;
        }
        creditBytes = Math.min(MAX_CREDIT_BYTES, creditBytes + CREDIT_PER_BYTE * unreadBytes[slot]);
        unreadBytes[slot] = 0;
        return cached[slot];
    }

    synchronized void forget(ChunkId id) {
        int slot = slotOf(id);
        if (chunks[slot] == id.prefix()) {
            unreadBytes[slot] = 0;
            cached[slot] = false;
        }
    }

    private static int slotOf(ChunkId id) {
        return Math.floorMod(id.prefix(), SLOTS);
    }
}
