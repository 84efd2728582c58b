package io.keplerfs.client;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import okhttp3.Response;

/** Estimates the time of the cluster from the answers of all gateways. Version ids are made from it. Thread-safe. */
final class GatewayClock {
    /** Every response of a gateway has this header. */
    static final String HEADER = "X-Kepler-Time";

    private static final long NOT_KNOWN = Long.MIN_VALUE;

    private final LongSupplier nanoClock;

    /** The cluster's time at zero of {@link #nanoClock}, in milliseconds since 1970. */
    private final AtomicLong millisAtZero = new AtomicLong(NOT_KNOWN);

    GatewayClock(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /**
     * Learns the time from a response. Ignores those without one, for example of a proxy, and refusals, for example of a node that
     * knows no cluster yet. The latest time counts, because an answer of a node that was paused is old when it arrives.
     */
    void learn(Response response) {
        String time = response.header(HEADER, "");
        if (response.isSuccessful() && time.matches("\\d{1,14}")) {
            millisAtZero.accumulateAndGet(Long.parseLong(time) - elapsedMillis(), Math::max);
        }
    }

    /** The time in milliseconds since 1970. Empty before the first response. */
    OptionalLong millis() {
        long zero = millisAtZero.get();
        return zero == NOT_KNOWN ? OptionalLong.empty() : OptionalLong.of(zero + elapsedMillis());
    }

    long nanoTime() {
        return nanoClock.getAsLong();
    }

    private long elapsedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime());
    }
}
