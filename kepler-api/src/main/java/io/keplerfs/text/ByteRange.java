package io.keplerfs.text;

/**
 * Consecutive bytes of a file.
 *
 * @param first offset of the first byte
 * @param length number of bytes, at least 1
 */
public record ByteRange(long first, long length) {
    public long end() {
        return first + length;
    }

    boolean touches(ByteRange other) {
        return first <= other.end() && other.first <= end();
    }

    ByteRange merge(ByteRange other) {
        long start = Math.min(first, other.first);
        return new ByteRange(start, Math.max(end(), other.end()) - start);
    }

    /** Value of the Content-Range header. */
    public String contentRange(long fileSize) {
        return "bytes " + first + "-" + (end() - 1) + "/" + fileSize;
    }
}
