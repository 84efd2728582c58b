package io.keplerfs.base.async;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** Limits log lines to so many per interval, so that strangers cannot fill the log. An interval begins with its first line. Thread-safe. */
public final class LogLimit {
    private final int lines;
    private final long intervalNanos;
    private final LongSupplier nanoClock;

    @GuardedBy("this")
    private long beganNanos;

    @GuardedBy("this")
    private int written;

    @GuardedBy("this")
    private long leftOut;

    public LogLimit(int lines, Duration interval, LongSupplier nanoClock) {
        this.lines = lines;
        this.intervalNanos = interval.toNanos();
        this.nanoClock = nanoClock;
    }

    /** Returns how many lines were left out before this one. Empty if this one must be left out too. */
    public synchronized OptionalLong take() {
        long now = nanoClock.getAsLong();
        if (written == 0 || now - beganNanos >= intervalNanos) {
            beganNanos = now;
            written = 0;
        }
        if (written == lines) {
            leftOut++;
            return OptionalLong.empty();
        }
        written++;
        OptionalLong before = OptionalLong.of(leftOut);
        leftOut = 0;
        return before;
    }

    /** Returns the line to log now, which says how many were left out, or an empty text. */
    public String line(String event) {
        OptionalLong before = take();
        if (before.isEmpty()) {
            return "";
        }
        return before.getAsLong() == 0 ? event : event + " (and " + before.getAsLong() + " such lines before it)";
    }
}
