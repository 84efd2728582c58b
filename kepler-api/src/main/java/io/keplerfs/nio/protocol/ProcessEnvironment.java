package io.keplerfs.nio.protocol;

import io.keplerfs.Subscription;
import io.keplerfs.work.IsolatedThreads;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The real clocks, and daemon threads that end when they have nothing to do. Thread-safe. */
final class ProcessEnvironment implements Environment {
    /** A renewal that hangs must not hold up those of other locks. */
    private static final int THREADS = 8;

    private final ScheduledThreadPoolExecutor timers =
            new ScheduledThreadPoolExecutor(THREADS, daemons("kepler-file-locks"));

    private final Executor threads = new ThreadPoolExecutor(
            0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), daemons("kepler-file-calls"));

    ProcessEnvironment() {
        timers.setKeepAliveTime(1, TimeUnit.SECONDS);
        timers.allowCoreThreadTimeOut(true);
        timers.setRemoveOnCancelPolicy(true);
    }

    /** All file systems share them, so they hold nothing of the caller that has made them. */
    private static ThreadFactory daemons(String name) {
        IsolatedThreads isolated = new IsolatedThreads(ProcessEnvironment.class.getClassLoader());
        return task -> isolated.newThread(name, task);
    }

    @Override
    public long random() {
        return ThreadLocalRandom.current().nextLong();
    }

    @Override
    public Executor threads() {
        return threads;
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public Instant now() {
        return Instant.now();
    }

    @Override
    public void pause(Duration time) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(time.toNanos());
    }

    @Override
    public Subscription repeat(Duration pause, Runnable task) {
        Future<?> runs = timers.scheduleWithFixedDelay(task, pause.toNanos(), pause.toNanos(), TimeUnit.NANOSECONDS);
        return () -> runs.cancel(false);
    }
}
