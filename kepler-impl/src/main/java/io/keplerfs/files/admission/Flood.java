package io.keplerfs.files.admission;

import java.time.Duration;

/** Tells whether a node has refused more calls than it has served in the last second. Only {@link #isOn} needs no lock. */
final class Flood {
    static final Duration WINDOW = Duration.ofSeconds(1);

    private volatile boolean on;
    private long sinceNanos;
    private long surplus;

    boolean isOn() {
        return on;
    }

    void refused() {
        surplus++;
    }

    void served() {
        surplus--;
    }

    void update(long nowNanos) {
        long age = Math.abs(nowNanos - sinceNanos);
        if (age >= WINDOW.toNanos()) {
            on = surplus > 0 && age < 2 * WINDOW.toNanos();
            sinceNanos = nowNanos;
            surplus = 0;
        }
    }
}
