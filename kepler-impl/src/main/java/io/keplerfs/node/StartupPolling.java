package io.keplerfs.node;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Notices that the thread which has started the node keeps asking for the state of the cluster. That thread then waits for the node to
 * join, so the node must not wait for it. One look for a log line does not count, and neither do the probes of other threads. Thread-safe:
 * only the starting thread changes the state.
 */
final class StartupPolling {
    private static final int LOOKS_OF_A_WAIT = 3;

    /** Calls within this time are one look, because one health report makes several. */
    private static final Duration ONE_LOOK = Duration.ofSeconds(1);

    private final long starter = Thread.currentThread().getId();
    private final LongSupplier nanoClock;
    private final Runnable onWait;
    private int looks;
    private long lastNanos;

    /** Call it on the starting thread. */
    StartupPolling(LongSupplier nanoClock, Runnable onWait) {
        this.nanoClock = nanoClock;
        this.onWait = onWait;
    }

    void noteLook() {
        if (Thread.currentThread().getId() != starter || looks == LOOKS_OF_A_WAIT) {
            return;
        }
        long now = nanoClock.getAsLong();
        if (looks == 0 || now - lastNanos >= ONE_LOOK.toNanos()) {
            lastNanos = now;
            if (++looks == LOOKS_OF_A_WAIT) {
                onWait.run();
            }
        }
    }
}
