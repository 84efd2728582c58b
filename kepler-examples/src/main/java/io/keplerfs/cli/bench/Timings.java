package io.keplerfs.cli.bench;

import java.util.stream.LongStream;

/**
 * What the clients saw in one step.
 *
 * @param seconds from the start to the last answer
 * @param itemsBySecond files or listed names that succeeded in each second
 * @param latencies of all requests, also of those that failed
 * @param errors number of failed requests
 * @param firstError message of one of the first failures. Empty without errors
 */
record Timings(double seconds, long[] itemsBySecond, Latencies latencies, long errors, String firstError) {
    /** The part of a warm-up that is compared with the warm speed. */
    static final int FIRST_SECONDS = 20;

    long items() {
        return LongStream.of(itemsBySecond).sum();
    }

    double itemsPerSecond() {
        return items() / seconds;
    }

    /** Returns NaN if the step was shorter than {@link #FIRST_SECONDS}. */
    double itemsPerSecondAtFirst() {
        return Math.round(seconds) < FIRST_SECONDS
                ? Double.NaN
                : (double) LongStream.of(itemsBySecond).limit(FIRST_SECONDS).sum() / FIRST_SECONDS;
    }
}
