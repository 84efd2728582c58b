package io.keplerfs.backend.tcp;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks all time limits of a transport on one thread, often while calls are in progress and rarely otherwise. */
final class Ticker implements Runnable {
    private static final Logger log = LoggerFactory.getLogger(Ticker.class);

    /** How late a call may notice its timeout. */
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final BooleanSupplier tick;
    private volatile @Nullable Thread thread;
    private volatile boolean idle;
    private volatile boolean closed;

    /**
     * @param tick checks all limits and returns whether one may expire soon
     */
    Ticker(BooleanSupplier tick) {
        this.tick = tick;
    }

    @Override
    public void run() {
        thread = Thread.currentThread();
        while (!closed) {
            // Set before the check, so that a call that starts after the check wakes this thread.
            idle = true;
            boolean busy = check();
            idle = !busy;
            LockSupport.parkNanos(busy ? BUSY_NANOS : QUIET_NANOS);
        }
    }

    private boolean check() {
        try {
            return tick.getAsBoolean();
        } catch (RuntimeException bug) {
            log.error("checking the time limits failed. Trying again in {} ms", BUSY_NANOS / 1_000_000, bug);
            return true;
        }
    }

    /** Called when a short time limit begins. Cheap while the ticker is busy. */
    void wake() {
        if (idle) {
            LockSupport.unpark(thread);
        }
    }

    void close() {
        closed = true;
        LockSupport.unpark(thread);
    }
}
