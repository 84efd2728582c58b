package io.keplerfs.gateway.web;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs an action when the deadline of a connection passes. Confined to the event loop of the connection.
 *
 * <p>Moving the deadline to a later time is cheap, because the running timer stays: when it fires, it is started again for the
 * rest of the time.
 */
final class DeadlineTimer {
    private final EventExecutor loop;
    private final LongSupplier nanoClock;
    private final Runnable expired;
    private boolean set;
    private long at;
    private long timerAt;
    private @Nullable Future<?> timer;

    DeadlineTimer(EventExecutor loop, LongSupplier nanoClock, Runnable expired) {
        this.loop = loop;
        this.nanoClock = nanoClock;
        this.expired = expired;
    }

    /** Sets or moves the deadline. */
    void in(Duration duration) {
        set = true;
        at = nanoClock.getAsLong() + duration.toNanos();
        if (timer != null && timerAt - at > 0) {
            timer.cancel(false);
            timer = null;
        }
        if (timer == null) {
            start();
        }
    }

    void clear() {
        set = false;
    }

    /** Clears the deadline and stops the timer, for a connection that is closed. */
    void cancel() {
        set = false;
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    private void start() {
        timerAt = at;
        timer = loop.schedule(this::fired, Math.max(0, at - nanoClock.getAsLong()), TimeUnit.NANOSECONDS);
    }

    private void fired() {
        timer = null;
        if (set && at - nanoClock.getAsLong() <= 0) {
            set = false;
            expired.run();
        } else if (set) {
            start();
        }
    }
}
