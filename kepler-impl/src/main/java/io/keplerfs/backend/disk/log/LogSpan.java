package io.keplerfs.backend.disk.log;

/**
 * The place of an entry in the {@link CommitLog}.
 *
 * @param position number of the segment in the upper 32 bits, offset within it in the lower 32. No segment has the number 0
 * @param bytes length of the entry with its frame
 */
public record LogSpan(long position, int bytes) {
    public static final LogSpan NONE = new LogSpan(0, 0);

    public static long startOf(long segment) {
        return segment << Integer.SIZE;
    }

    public static long segment(long position) {
        return position >>> Integer.SIZE;
    }

    public static long offset(long position) {
        return position - startOf(segment(position));
    }

    public long end() {
        return position + bytes;
    }

    public boolean isNone() {
        return position == 0;
    }
}
