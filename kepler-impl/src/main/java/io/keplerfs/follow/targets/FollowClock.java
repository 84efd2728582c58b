package io.keplerfs.follow.targets;

import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Supplies time to followers, so that a simulation can choose it. Thread-safe. */
public interface FollowClock {
    /** Monotonic nanoseconds, as {@link System#nanoTime}. */
    long nanoTime();

    /** The time of the cluster, which cursors and states have. */
    long clusterMillis();

    /** The wall clock, for signatures and for people. */
    Instant wall();

    /** Blocks the calling thread. */
    void pause(Duration time) throws InterruptedException;

    /** As {@link #pause}, within a call that can only fail with an IOException. The thread stays interrupted. */
    default void pauseCall(Duration time) throws InterruptedIOException {
        try {
            if (!time.isZero()) {
                pause(time);
            }
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the call was interrupted");
        }
    }

    /** As {@link #pause}, but returns as soon as the event has ended in any way. */
    default void pauseUntil(CompletableFuture<?> event, Duration atMost) throws InterruptedException {
        try {
            event.get(atMost.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException over) {
            // The caller asks the event if it needs to know.
        }
    }

    /** The {@link #nanoTime} at which this time will have passed. */
    default long after(Duration time) {
        return nanoTime() + time.toNanos();
    }

    default boolean isDue(long nanos) {
        return nanoTime() - nanos >= 0;
    }
}
