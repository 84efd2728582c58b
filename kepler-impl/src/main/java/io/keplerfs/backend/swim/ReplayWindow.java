package io.keplerfs.backend.swim;

/**
 * Remembers which envelope counters of one run were seen, with one bit for each of the last {@value #WIDTH} (as in RFC 6479).
 * Older counters count as seen. Guarded by {@link ReplayGuard}.
 */
final class ReplayWindow {
    /**
     * A node seals a few envelopes per second. One that travels over TCP may arrive ten seconds after a packet that was sealed
     * later, and fewer than this number lie between the two.
     */
    static final int WIDTH = 1024;

    private final long[] seen = new long[WIDTH / Long.SIZE];
    private long highest;

    /** Marks the counter as seen. Returns false if it was seen before, is too old, or is not positive. */
    boolean first(long counter) {
        if (counter <= 0 || counter <= highest - WIDTH) {
            return false;
        }
        if (counter > highest) {
            long gone = Math.min(counter - highest, WIDTH);
            for (long back = 0; back < gone; back++) {
                seen[word(counter - back)] &= ~bit(counter - back);
            }
            highest = counter;
        }
        boolean first = (seen[word(counter)] & bit(counter)) == 0;
        seen[word(counter)] |= bit(counter);
        return first;
    }

    private static int word(long counter) {
        return (int) (counter % WIDTH) / Long.SIZE;
    }

    private static long bit(long counter) {
        return 1L << (counter % Long.SIZE);
    }
}
