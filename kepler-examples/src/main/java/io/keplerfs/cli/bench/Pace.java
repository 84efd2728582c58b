package io.keplerfs.cli.bench;

import java.util.concurrent.TimeUnit;

/**
 * When the requests of a step start, and when the step ends.
 *
 * @param requests the step ends after this many requests
 * @param limitNanos the step ends with the last request that is due before this time
 * @param rate requests per second. With 0, a request is due as soon as a client is free
 */
record Pace(long requests, long limitNanos, int rate) {
    /** A step keeps the time of each request in memory. */
    static final int MAX_REQUESTS = 20_000_000;

    static Pace counted(long requests, int rate) {
        return new Pace(requests, Long.MAX_VALUE, rate);
    }

    /**
     * Returns the time from which the latency of a request counts. At a fixed rate it does not depend on when a client is
     * free, so a stall of the server counts for every request that it delays. All times count from the start of the step.
     */
    long dueNanos(long request, long nowNanos) {
        return rate == 0 ? nowNanos : TimeUnit.SECONDS.toNanos(request) / rate;
    }
}
