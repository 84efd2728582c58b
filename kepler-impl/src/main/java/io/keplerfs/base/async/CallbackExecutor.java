package io.keplerfs.base.async;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the callbacks of a host application on its own threads, or on the executor that the application has chosen. Thread-safe.
 *
 * <p>{@link #execute} returns at once, and the task never runs inside it. The application's executor may block, refuse the task or
 * run it at once, so the threads of this class call it.
 */
public final class CallbackExecutor implements Executor, AutoCloseable {
    /** Large, because callbacks may wait for each other. Small enough to leave threads for the rest of the process. */
    static final int MAX_THREADS = 1000;

    private static final long IDLE_SECONDS = 10;
    private static final Logger log = LoggerFactory.getLogger(CallbackExecutor.class);

    private final ThreadPoolExecutor threads;
    private final Optional<Executor> chosen;
    private final Duration timeout;
    private final Set<Callback> unfinished = ConcurrentHashMap.newKeySet();

    /** Callbacks that wait for a thread. */
    @GuardedBy("this")
    private final Queue<Callback> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private int running;

    /** How many waiting callbacks have got a thread. */
    @GuardedBy("this")
    private long served;

    @GuardedBy("this")
    private boolean watched;

    @GuardedBy("this")
    private boolean waking;

    /**
     * @param chosen the application's executor. If it is empty, callbacks run on the threads of this class
     * @param timeout how long {@link #close} waits for callbacks
     */
    public CallbackExecutor(ThreadFactory threads, Optional<Executor> chosen, Duration timeout) {
        this.threads = new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), threads);
        this.chosen = chosen;
        this.timeout = timeout;
    }

    /** A task that runs once, even if two executors get it. */
    private final class Callback implements Runnable {
        private final Runnable task;
        private final AtomicReference<@Nullable Thread> runner = new AtomicReference<>();
        private final CompletableFuture<Void> end = new CompletableFuture<>();

        Callback(Runnable task) {
            this.task = task;
        }

        @Override
        public void run() {
            if (runner.compareAndSet(null, Thread.currentThread())) {
                try {
                    task.run();
                } finally {
                    unfinished.remove(this);
                    end.complete(null);
                }
            }
        }
    }

    @Override
    public void execute(Runnable task) {
        Callback callback = new Callback(task);
        unfinished.add(callback);
        synchronized (this) {
            waiting.add(callback);
        }
        addThread();
    }

    /** Wakes one thread at a time, which wakes the next. So a burst of quick callbacks takes few threads, and little time of the loop. */
    private void addThread() {
        synchronized (this) {
            if (waking || waiting.isEmpty()) {
                return;
            }
            if (running >= MAX_THREADS) {
                if (!watched) {
                    watched = true;
                    threads.execute(this::watch);
                }
                return;
            }
            running++;
            waking = true;
        }
        try {
            threads.execute(this::wakeUp);
        } catch (OutOfMemoryError noThread) {
            synchronized (this) {
                running--;
                waking = false;
            }
            throw noThread;
        }
    }

    private void wakeUp() {
        Callback first;
        synchronized (this) {
            waking = false;
            first = next();
        }
        try {
            addThread();
        } finally {
            runFrom(first);
        }
    }

    private void start(Callback callback) {
        threads.execute(() -> runFrom(callback));
    }

    private void runFrom(@Nullable Callback first) {
        for (Callback next = first; next != null; next = next()) {
            Callback callback = next;
            ThreadState.runAndReset(() -> handOver(callback));
            // An interrupt that one callback leaves behind is not meant for the next.
            Thread.interrupted();
        }
    }

    /** Adds a thread whenever no waiting callback has got one for a second. The running ones may all wait for it. */
    private void watch() {
        long before = -1;
        while (true) {
            Callback blocked = null;
            synchronized (this) {
                if (waiting.isEmpty()) {
                    watched = false;
                    return;
                }
                if (served == before) {
                    running++;
                    served++;
                    blocked = waiting.remove();
                }
                before = served;
            }
            if (blocked != null) {
                start(blocked);
            }
            Uninterruptibles.sleepUninterruptibly(1, TimeUnit.SECONDS);
        }
    }

    private synchronized @Nullable Callback next() {
        Callback next = waiting.poll();
        if (next == null) {
            running--;
        } else {
            served++;
        }
        return next;
    }

    private void handOver(Callback callback) {
        try {
            chosen.orElse(Runnable::run).execute(callback);
        } catch (Throwable refused) { // also checked exceptions, which Kotlin does not declare
            log.warn("the application's executor refused a callback. It runs on a thread of the library", refused);
            callback.run();
        }
    }

    /**
     * Waits for running callbacks, except for one that is the caller. After the timeout it interrupts those on its own threads. It
     * also runs those that the application's executor has dropped, because other threads may wait for their futures. Later tasks
     * still run, but no thread stays idle.
     */
    @Override
    public void close() {
        threads.setKeepAliveTime(0, TimeUnit.SECONDS);
        try {
            CompletableFuture.allOf(unfinished.stream()
                            .filter(callback -> callback.runner.get() != Thread.currentThread())
                            .map(callback -> callback.end)
                            .toArray(CompletableFuture[]::new))
                    .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            unfinished.forEach(this::endOrRun);
        } catch (TimeoutException | ExecutionException late) {
            log.warn("{} callbacks of the application still run or wait for its executor", unfinished.size());
            unfinished.forEach(this::endOrRun);
        }
    }

    private void endOrRun(Callback callback) {
        Thread runner = callback.runner.get();
        if (runner == null) {
            threads.execute(callback);
        } else if (chosen.isEmpty() && runner != Thread.currentThread()) {
            runner.interrupt();
        }
    }
}
