package io.keplerfs.disk;

/**
 * The place of an entry in the {@link CommitLog}.
 *
 * @param position number of the segment in the upper 32 bits, offset within it in the lower 32. No segment has the number 0
 * @param bytes length of the entry with its frame
 */
record LogSpan(long position, int bytes) {
    static final LogSpan NONE = new LogSpan(0, 0);

    static long startOf(long segment) {
        return segment << Integer.SIZE;
    }

    static long segment(long position) {
        return position >>> Integer.SIZE;
    }

    static long offset(long position) {
        return position - startOf(segment(position));
    }

    long end() {
        return position + bytes;
    }

    boolean isNone() {
        return position == 0;
    }
}
