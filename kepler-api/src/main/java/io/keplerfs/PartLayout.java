package io.keplerfs;

/**
 * Divides a file of known size into parts. Parts have 16 MiB, or a multiple of that if they would be too many.
 *
 * @param sizeBytes length of the file, up to 50 TB
 */
public record PartLayout(long sizeBytes) {
    /** A multiple of the usual chunk size, so that a file has the same chunks as after a plain put. */
    private static final long UNIT_BYTES = 16 << 20;

    private static final long MAX_BYTES = 50_000_000_000_000L;

    /** @throws IllegalArgumentException if the size is negative or too large */
    public PartLayout {
        if (sizeBytes < 0 || sizeBytes > MAX_BYTES) {
            throw new IllegalArgumentException("a file in parts has 0 to " + MAX_BYTES + " bytes, not " + sizeBytes);
        }
    }

    /** Length of each part but the last. */
    public long partSizeBytes() {
        return UNIT_BYTES * (1 + (sizeBytes - 1) / (UNIT_BYTES * PartUpload.MAX_PARTS));
    }

    /** Number of parts. An empty file has one. */
    public int parts() {
        return (int) (1 + (sizeBytes - 1) / partSizeBytes());
    }

    /** Where a part begins in the file. Parts are counted from 1. */
    public long offsetOf(int part) {
        return (part - 1) * partSizeBytes();
    }

    /** Length of a part in bytes. */
    public long lengthOf(int part) {
        return Math.min(partSizeBytes(), sizeBytes - offsetOf(part));
    }
}
