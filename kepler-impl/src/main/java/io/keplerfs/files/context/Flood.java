package io.keplerfs.files.context;

import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/** Tells whether a node has refused more calls than it has served in the last second. {@link #served} and {@link #update} need a lock. */
final class Flood {
    static final Duration WINDOW = Duration.ofSeconds(1);

    private final LongAdder refusals = new LongAdder();
    private volatile boolean on;
    private volatile long sinceNanos;
    private long refusedBefore;
    private long served;

    boolean isOn() {
        return on;
    }

    /** Whether {@link #isOn} needs no update yet. */
    boolean isCurrent(long nowNanos) {
        return Math.abs(nowNanos - sinceNanos) < WINDOW.toNanos();
    }

    void refused() {
        refusals.increment();
    }

    /** Since the start. */
    long refusals() {
        return refusals.sum();
    }

    void served() {
        served++;
    }

    void update(long nowNanos) {
        if (!isCurrent(nowNanos)) {
            long refused = refusals();
            on = refused - refusedBefore > served && Math.abs(nowNanos - sinceNanos) < 2 * WINDOW.toNanos();
            sinceNanos = nowNanos;
            refusedBefore = refused;
            served = 0;
        }
    }
}
