package io.keplerfs.backend.tcp;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/** Starts all threads of one transport and joins them when it closes. Thread-safe. */
final class Threads {
    private final ThreadFactory factory;
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();

    Threads(ThreadFactory factory) {
        this.factory = factory;
    }

    /**
     * @param role is added to the name of the thread
     * @throws IOException if the process cannot start another thread
     */
    void start(String role, Runnable body) throws IOException {
        Thread thread = factory.newThread(() -> {
            try {
                body.run();
            } finally {
                running.remove(Thread.currentThread());
            }
        });
        thread.setName(thread.getName() + " " + role);
        running.add(thread);
        try {
            thread.start();
        } catch (OutOfMemoryError noThread) {
            running.remove(thread);
            throw new IOException("cannot start thread " + role + " beside " + running.size() + " others", noThread);
        }
    }

    /** Waits until all threads except the caller have ended, at most for the timeout in total. Returns those that still run. */
    List<Thread> join(Duration timeout) {
        long left = timeout.toMillis();
        for (Thread thread : running) {
            if (thread != Thread.currentThread()) {
                left = joinOne(thread, left);
            }
        }
        return List.copyOf(running);
    }

    /** Counts steps instead of reading a clock, because the timeout need not be exact. */
    private static long joinOne(Thread thread, long millis) {
        long left = millis;
        try {
            while (thread.isAlive() && left > 0) {
                TimeUnit.MILLISECONDS.timedJoin(thread, Math.min(left, 10));
                left -= 10;
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return 0;
        }
        return left;
    }
}
