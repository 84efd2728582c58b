package io.keplerfs.nio.protocol;

import io.keplerfs.Subscription;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executor;

/** Supplies time, randomness and threads to a file system, so that tests can run it in virtual time. */
public interface Environment {
    /** Those of this process. */
    Environment PROCESS = new ProcessEnvironment();

    /** Monotonic nanoseconds, as {@link System#nanoTime}. */
    long nanoTime();

    /** The wall clock, which may be wrong. */
    Instant now();

    long random();

    /** Runs each task at once, on a thread that it may block. */
    Executor threads();

    /** Blocks the calling thread. */
    void pause(Duration time) throws InterruptedException;

    /** Runs a task in the background, with this pause before each run, until it throws or the result is closed. */
    Subscription repeat(Duration pause, Runnable task);
}
