package io.keplerfs.work;

import java.time.Duration;

/** Pauses that double from one failure to the next, up to a limit. */
public record Backoff(Duration first, Duration longest) {
    /** @param failures in a row, at least 1 */
    public Duration after(int failures) {
        Duration doubled = first.multipliedBy(1L << Math.min(failures - 1, Integer.SIZE));
        return doubled.compareTo(longest) < 0 ? doubled : longest;
    }
}
