package io.keplerfs.base.async;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time that a call has left. Each step of the call asks it, instead of subtracting the waits of the steps before. Thread-safe.
 *
 * <p>Content may take any time to move. Meanwhile the deadline is {@linkplain #suspend suspended}, and each step has the whole timeout.
 */
public final class Deadline {
    /** A step that gets no time at all could not tell why it has failed. */
    private static final long LEAST_NANOS = Duration.ofMillis(1).toNanos();

    /** The part of a long timeout that a wait leaves for the work. A write that starts without time ends indeterminate. */
    private static final long FOR_WORK_NANOS = Duration.ofSeconds(5).toNanos();

    private final LongSupplier clock;
    private final Duration timeout;
    private final long createdNanos;
    private volatile long startedNanos;
    private volatile boolean suspended;

    /** Starts now, on this monotonic clock. */
    public Deadline(LongSupplier clock, Duration timeout) {
        this.clock = clock;
        this.timeout = timeout;
        this.createdNanos = clock.getAsLong();
        this.startedNanos = createdNanos;
    }

    public static Deadline after(Loop loop, Duration timeout) {
        return new Deadline(loop::nanoTime, timeout);
    }

    public Duration timeout() {
        return timeout;
    }

    /** The time since the call began, with all suspensions. */
    public Duration age() {
        return Duration.ofNanos(clock.getAsLong() - createdNanos);
    }

    /** When the time is over. During a suspension, the earliest time at which it can be. */
    public long endNanos() {
        return (suspended ? clock.getAsLong() : startedNanos) + timeout.toNanos();
    }

    public boolean isOver() {
        return !suspended && nanosLeft() <= 0;
    }

    /** The timeout for the next step. At least a millisecond. */
    public Duration left() {
        return Duration.ofNanos(Math.max(LEAST_NANOS, nanosLeft()));
    }

    /** The timeout for a wait in a queue. It leaves 5 s for the work, or half of a shorter time. */
    public Duration leftToWait() {
        long left = Math.max(0, nanosLeft());
        return Duration.ofNanos(left - Math.min(left / 2, FOR_WORK_NANOS));
    }

    private long nanosLeft() {
        return timeout.toNanos() - (suspended ? 0 : clock.getAsLong() - startedNanos);
    }

    public void suspend() {
        suspended = true;
    }

    /** Gives the call its whole timeout again, from now on. */
    public void restart() {
        startedNanos = clock.getAsLong();
        suspended = false;
    }
}
