package io.keplerfs.base.async;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The time on which all nodes of a cluster agree within seconds, in milliseconds since 1970. Protocols use it for the age of
 * things, and ballots are made from it. Thread-safe.
 *
 * <p>It runs with the monotonic clock of the machine, so nothing happens when somebody sets the wall clock. Nodes tell each other
 * their time, and the highest counts. The founder of the cluster begins with its wall clock. If that was wrong, this time differs
 * from the wall clocks for ever, which does no harm. People read dates of the wall clock: {@link Loop#dateOf}.
 */
public final class ClusterTime {
    private static final long NOT_KNOWN = Long.MIN_VALUE;

    private final LongSupplier nanoTime;
    private final long wallMillisAtZero;
    /** The cluster's time at zero of {@link #nanoTime}. */
    private final AtomicLong millisAtZero = new AtomicLong(NOT_KNOWN);

    /** @param wallMillis the wall clock, which counts until this node knows a cluster */
    public ClusterTime(LongSupplier nanoTime, long wallMillis) {
        this.nanoTime = nanoTime;
        this.wallMillisAtZero = wallMillis - elapsedMillis();
    }

    /** Whether this node knows the time of a cluster. It makes no ballots before. */
    public boolean isKnown() {
        return millisAtZero.get() != NOT_KNOWN;
    }

    /** The time in milliseconds since 1970. It never goes back once it is known. */
    public long millis() {
        long zero = millisAtZero.get();
        return (zero == NOT_KNOWN ? wallMillisAtZero : zero) + elapsedMillis();
    }

    /** Takes over the time of another member if it is ahead. The first time that this node hears of counts in any case. */
    public void advanceTo(long millis) {
        millisAtZero.accumulateAndGet(millis - elapsedMillis(), Math::max);
    }

    private long elapsedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }
}
