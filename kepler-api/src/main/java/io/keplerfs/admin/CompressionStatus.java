package io.keplerfs.admin;

import io.keplerfs.values.JobProgress;

/**
 * How far one node has compressed its chunks, and the disk space that this saves. Small files are compressed when they are put, and
 * do not count here.
 *
 * @param enabled whether compression is turned on for this node. Chunks stay compressed when it is turned off
 * @param obstacle why the node compresses nothing now, as a phrase for people. Empty if nothing is in the way
 * @param progress the running pass, or else the last one
 * @param compressedChunks number of chunks that are stored compressed
 * @param originalBytes size of these chunks before compression
 * @param savedBytes by how much their files are smaller
 * @param pendingChunks number of chunks that the node has not examined yet. Each is examined once, and stays as it is if it does not
 *     shrink
 * @param pendingBytes size of the pending chunks
 */
public record CompressionStatus(
        boolean enabled,
        String obstacle,
        JobProgress progress,
        long compressedChunks,
        long originalBytes,
        long savedBytes,
        long pendingChunks,
        long pendingBytes) {

    /** Whether compression is turned on, or has left compressed chunks. */
    public boolean isInUse() {
        return enabled || compressedChunks > 0;
    }
}
