package io.keplerfs.files;

import io.keplerfs.values.ChunkId;
import java.util.Arrays;

/** Holds the ids of a file's chunks in their order: 32 bytes each, 8 MB for a terabyte. Not thread-safe. */
final class ChunkIdList {
    private byte[] ids = new byte[16 * ChunkId.BYTES];
    private int count;

    void add(ChunkId id) {
        int end = count * ChunkId.BYTES;
        if (end == ids.length) {
            ids = Arrays.copyOf(ids, Math.multiplyExact(ids.length, 2));
        }
        System.arraycopy(id.bytes(), 0, ids, end, ChunkId.BYTES);
        count++;
    }

    int count() {
        return count;
    }

    /** Copies the ids from one index to another. */
    byte[] ids(int from, int to) {
        return Arrays.copyOfRange(ids, from * ChunkId.BYTES, to * ChunkId.BYTES);
    }
}
