package io.keplerfs.jdbc;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** Supplies time to sweeps, so that a simulation can run them. */
interface SweepClock {
    SweepClock PROCESS = new SweepClock() {
        @Override
        public Instant now() {
            return Instant.now();
        }

        @Override
        public void pause(Duration time) throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            TimeUnit.NANOSECONDS.sleep(time.toNanos());
        }
    };

    Instant now();

    /** Blocks the calling thread. */
    void pause(Duration time) throws InterruptedException;
}
