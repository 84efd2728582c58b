package io.keplerfs.nio.protocol;

import io.keplerfs.Subscription;
import io.keplerfs.nio.memory.ChannelMemory;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executor;

/** Supplies time, randomness, threads and memory to a file system, so that tests can run it in virtual time. */
public interface Environment {
    /** Those of this process. */
    @SuppressWarnings("ClassInitializationDeadlock") // nothing but this line uses that class
    Environment PROCESS = new ProcessEnvironment();

    /** Monotonic nanoseconds, as {@link System#nanoTime}. */
    long nanoTime();

    /** The wall clock, which may be wrong. */
    Instant now();

    long random();

    /** Runs each task at once, on a thread that it may block. */
    Executor threads();

    /** The budget of the channels. */
    default ChannelMemory memory() {
        return ChannelMemory.PROCESS;
    }

    /** Blocks the calling thread. */
    void pause(Duration time) throws InterruptedException;

    /** Runs a task in the background, with this pause before each run, until it throws or the result is closed. */
    Subscription repeat(Duration pause, Runnable task);

    /** The same for a task that shares a few threads with the others of its group, and may wait for them. */
    default Subscription repeat(String group, Duration pause, Runnable task) {
        return repeat(pause, task);
    }
}
