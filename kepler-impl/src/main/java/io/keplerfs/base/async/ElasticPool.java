package io.keplerfs.base.async;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A bounded pool that has only as many threads as its load needs. Tasks begin in the order of their arrival. Thread-safe.
 *
 * <p>A task wakes the thread that has worked last, so the other threads stay idle and end. A {@code ThreadPoolExecutor} with a queue
 * uses its threads in turns, so that one task a second keeps all of them.
 */
public final class ElasticPool extends AbstractExecutorService {
    private final int maxQueued;
    private final long keepAliveNanos;
    private final ThreadFactory factory;

    /** Guards all fields below. */
    private final ReentrantLock lock = new ReentrantLock();

    private final Condition terminated = lock.newCondition();
    private final Deque<Runnable> queue = new ArrayDeque<>();
    private final Set<Thread> threads = new HashSet<>();

    /** What each idle thread waits for. The thread that has worked last comes first. */
    private final Deque<Condition> idle = new ArrayDeque<>();

    private int maxThreads;
    private int unfinished;
    private volatile boolean shutdown;

    /**
     * Creates a pool without threads.
     *
     * @param maxQueued tasks that may wait while all threads are busy. Further ones are rejected
     * @param keepAlive a thread ends after this time without a task
     */
    public ElasticPool(int maxThreads, int maxQueued, Duration keepAlive, ThreadFactory factory) {
        this.maxThreads = maxThreads;
        this.maxQueued = maxQueued;
        this.keepAliveNanos = keepAlive.toNanos();
        this.factory = factory;
    }

    @Override
    public void execute(Runnable task) {
        lock.lock();
        try {
            if (shutdown || unfinished - maxThreads >= maxQueued) {
                throw new RejectedExecutionException(shutdown ? "the pool is shut down" : maxQueued + " tasks wait");
            }
            if (!idle.isEmpty()) {
                idle.pop().signal();
            } else {
                growFor(unfinished + 1);
            }
            queue.add(task);
            unfinished++;
        } finally {
            lock.unlock();
        }
    }

    /** Changes the limit. Threads beyond a lower one end like any other, when they have been idle. */
    public void setMaxThreads(int count) {
        lock.lock();
        try {
            maxThreads = count;
            growFor(unfinished);
        } finally {
            lock.unlock();
        }
    }

    /** If the process can start no further thread, the tasks wait for those that the pool has. */
    private void growFor(int tasks) {
        while (threads.size() < Math.min(tasks, maxThreads)) {
            Thread thread = factory.newThread(this::work);
            try {
                thread.start();
            } catch (OutOfMemoryError noThread) {
                if (threads.isEmpty()) {
                    throw new RejectedExecutionException("the process cannot start another thread", noThread);
                }
                return;
            }
            threads.add(thread);
        }
    }

    private void work() {
        Condition wakeUp = lock.newCondition();
        lock.lock();
        try {
            while (awaitTask(wakeUp)) {
                runUnlocked(queue.remove());
            }
        } finally {
            try {
                threads.remove(Thread.currentThread());
                terminated.signalAll();
                // Replaces a thread whose task has thrown, if other tasks wait.
                growFor(unfinished);
            } finally {
                lock.unlock();
            }
        }
    }

    /** Returns false if this thread should end. */
    private boolean awaitTask(Condition wakeUp) {
        long leftNanos = keepAliveNanos;
        while (queue.isEmpty() && !shutdown && leftNanos > 0) {
            idle.push(wakeUp);
            try {
                leftNanos = wakeUp.awaitNanos(leftNanos);
            } catch (InterruptedException ignored) {
                // Only a shutdown ends the wait early, and the loop checks for that.
            } finally {
                idle.remove(wakeUp);
            }
        }
        return !queue.isEmpty();
    }

    private void runUnlocked(Runnable task) {
        // An interrupt that an earlier task has left would close the files of this one.
        Thread.interrupted();
        lock.unlock();
        try {
            task.run();
        } finally {
            lock.lock();
            unfinished--;
        }
    }

    @Override
    public void shutdown() {
        lock.lock();
        try {
            shutdown = true;
            idle.forEach(Condition::signal);
            terminated.signalAll();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public List<Runnable> shutdownNow() {
        lock.lock();
        try {
            shutdown();
            List<Runnable> dropped = List.copyOf(queue);
            queue.clear();
            unfinished -= dropped.size();
            threads.forEach(Thread::interrupt);
            return dropped;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public boolean isShutdown() {
        return shutdown;
    }

    @Override
    public boolean isTerminated() {
        lock.lock();
        try {
            return shutdown && threads.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        lock.lock();
        try {
            long leftNanos = unit.toNanos(timeout);
            while (!isTerminated() && leftNanos > 0) {
                leftNanos = terminated.awaitNanos(leftNanos);
            }
            return isTerminated();
        } finally {
            lock.unlock();
        }
    }
}
