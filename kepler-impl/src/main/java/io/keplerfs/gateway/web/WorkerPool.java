package io.keplerfs.gateway.web;

import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import java.time.Duration;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs work that waits for a disk or for other nodes on a limited number of threads. No work may wait for a client. */
public final class WorkerPool {
    /** Threads end after this time without work, so that an idle gateway has none. */
    private static final Duration IDLE = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(WorkerPool.class);

    private final ThreadPoolExecutor pool;
    /** One permit for each work that may run or wait. */
    private final Semaphore places;

    WorkerPool(int count, int queued, ThreadFactory threads) {
        places = new Semaphore(count + queued);
        pool = new ThreadPoolExecutor(
                count, count, IDLE.toMillis(), TimeUnit.MILLISECONDS, new LinkedBlockingQueue<>(), threads);
        pool.allowCoreThreadTimeOut(true);
    }

    /** Runs the work on a worker. Refuses it if too much other work waits. */
    public void run(Runnable work) throws RefusedRequestException {
        if (pool.isShutdown() || !places.tryAcquire()) {
            throw new RefusedRequestException(Problem.unavailable(
                    "all " + pool.getMaximumPoolSize() + " workers of this node are busy, and "
                            + pool.getQueue().size() + " more calls wait. Nothing was changed, so try again",
                    1));
        }
        goOn(() -> {
            try {
                work.run();
            } finally {
                places.release();
            }
        });
    }

    /**
     * Runs the next step of a transfer. Each transfer has one step at a time, so the {@link ConnectionBudget} limits these.
     *
     * @throws RejectedExecutionException if the gateway has closed
     */
    void goOn(Runnable work) {
        pool.execute(work);
    }

    /** Whether work waits for a thread. */
    boolean isAwaited() {
        return !pool.getQueue().isEmpty();
    }

    int running() {
        return pool.getActiveCount();
    }

    /** Interrupts running work and waits until the threads have ended. */
    void stop(Duration timeout) {
        pool.shutdownNow();
        try {
            if (!pool.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                log.warn(
                        "{} HTTP workers still run {} ms after they were interrupted",
                        pool.getActiveCount(),
                        timeout.toMillis());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
