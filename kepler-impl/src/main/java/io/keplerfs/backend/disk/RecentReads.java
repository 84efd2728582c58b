package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.tables.PieceChecksums;
import io.keplerfs.values.ChunkId;

/** Finds the bytes that are read often enough for a place in the page cache. A new read displaces an old one. Thread-safe. */
public final class RecentReads {
    /** With chunks of the default size, these reads are 16 GiB: a large page cache. */
    private static final int SLOTS = 4096;

    /** Filling the cache costs about as much time as three reads from it save. */
    private static final int UNCACHED_READS = 3;

    private final long[] reads = new long[SLOTS];
    private final int[] repeats = new int[SLOTS];

    /** Reads at different offsets do not repeat each other, because a client may fetch one file in many ranges. */
    public synchronized boolean noteAndIsPopular(ChunkId id, int offset) {
        long read = id.prefix() + offset / PieceChecksums.PIECE_BYTES;
        int slot = Math.floorMod(read, SLOTS);
        repeats[slot] = reads[slot] == read ? Math.min(repeats[slot] + 1, UNCACHED_READS) : 0;
        reads[slot] = read;
        return repeats[slot] == UNCACHED_READS;
    }
}
