package io.keplerfs.node.host;

import io.keplerfs.base.async.ClusterTime;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.NodeFailure;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.async.Scheduler;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link Loop} with a thread and the clocks of the machine. Thread-safe. */
public final class ThreadLoop implements Loop, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ThreadLoop.class);

    private final ScheduledThreadPoolExecutor thread;

    /** Tasks wait here, because the queue of the executor is a heap of timers behind a lock. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Tasks that have not ended. Whoever raises it from 0 wakes the thread. */
    private final AtomicInteger unfinished = new AtomicInteger();

    private final Scheduler jobs = Scheduler.aligned(this, System.nanoTime());
    private final ClusterTime time;
    private final RandomGenerator random;
    private final NodeFailure failure;

    public ThreadLoop(ThreadFactory threads, ClusterTime time, RandomGenerator random, NodeFailure failure) {
        this.failure = failure;
        this.thread = new ScheduledThreadPoolExecutor(1, threads);
        this.thread.setRemoveOnCancelPolicy(true);
        this.thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        this.time = time;
        this.random = random;
    }

    @Override
    public void execute(Runnable task) {
        if (!thread.isShutdown()) {
            tasks.add(task);
            if (unfinished.getAndIncrement() == 0) {
                wake();
            }
        }
    }

    /** Returns false if the loop is ending. */
    private boolean wake() {
        try {
            thread.execute(this::runTasks);
            return true;
        } catch (RejectedExecutionException closed) {
            return false;
        } catch (Error unwoken) {
            // Nobody else will wake the thread, and the caller may be a thread of the application.
            failure.set(unwoken);
            throw unwoken;
        }
    }

    /** Runs the tasks that wait now. Timers get their turn before later tasks, unless the loop is ending. */
    private void runTasks() {
        int left = unfinished.get();
        do {
            for (int i = 0; i < left; i++) {
                run(tasks.remove());
            }
            left = unfinished.addAndGet(-left);
        } while (left > 0 && !wake());
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        try {
            Future<?> future = thread.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
            return () -> future.cancel(false);
        } catch (RejectedExecutionException closed) {
            return () -> {};
        }
    }

    /** Runs a task and logs its failure, so that the loop goes on. */
    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error bug) {
            try {
                OutOfMemory.reportIfCauseOf(bug);
                log.error("a task on the loop of the node failed, please report this", bug);
            } catch (Error unreported) {
                failure.set(unreported);
            }
        }
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public ClusterTime time() {
        return time;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public Scheduler jobs() {
        return jobs;
    }

    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(5, TimeUnit.SECONDS)) {
                thread.shutdownNow();
            }
        } catch (InterruptedException interrupted) {
            thread.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
