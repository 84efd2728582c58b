package io.keplerfs.nio.protocol;

import io.keplerfs.Subscription;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.IsolatedThreads;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The real clocks, and daemon threads that end when they have nothing to do. Thread-safe. */
final class ProcessEnvironment implements Environment {
    /** So many renewals may hang, as those of a cluster that is down do, before they hold up the locks in other clusters. */
    private static final int MOST_RUNNING = 256;

    /** After a pause or in an outage, all locks of a bucket are due at once. They must not take a thread each. */
    private static final int MOST_RUNNING_IN_GROUP = 8;

    /** The groups that have a task running. Guarded by itself, as the groups are. */
    private final Map<String, Group> groups = new HashMap<>();

    private static final class Group {
        final Queue<Runnable> due = new ArrayDeque<>();
        int threads;
    }

    private final ScheduledThreadPoolExecutor timers = new ScheduledThreadPoolExecutor(1, daemons("kepler-file-locks"));

    /** If all its threads are busy, the timer runs the task itself, and further tasks wait. */
    private final Executor renewals = new ThreadPoolExecutor(
            0,
            MOST_RUNNING,
            1,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            daemons("kepler-file-locks"),
            new ThreadPoolExecutor.CallerRunsPolicy());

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
        long endNanos = nanoTime() + time.toNanos();
        Interrupts.await(() -> {
            TimeUnit.NANOSECONDS.sleep(endNanos - nanoTime());
            return true;
        });
    }

    @Override
    public Subscription repeat(Duration pause, Runnable task) {
        return repeat("", pause, task);
    }

    @Override
    public Subscription repeat(String group, Duration pause, Runnable task) {
        Repetition repetition = new Repetition(group, pause, task);
        repetition.scheduleNext();
        return repetition;
    }

    private void runInGroup(String name, Runnable task) {
        Group group;
        synchronized (groups) {
            group = groups.computeIfAbsent(name, idle -> new Group());
            group.due.add(task);
            if (group.threads == MOST_RUNNING_IN_GROUP) {
                return;
            }
            group.threads++;
        }
        try {
            renewals.execute(() -> drain(name, group));
        } catch (OutOfMemoryError noThread) {
            drain(name, group);
        }
    }

    private void drain(String name, Group group) {
        for (Runnable task = nextOrLeave(name, group); task != null; task = nextOrLeave(name, group)) {
            try {
                task.run();
            } catch (RuntimeException | Error failure) {
                // The other tasks of the group still need this thread.
                Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), failure);
            }
        }
    }

    private @Nullable Runnable nextOrLeave(String name, Group group) {
        synchronized (groups) {
            if (group.due.isEmpty() && --group.threads == 0) {
                groups.remove(name);
            }
            return group.due.poll();
        }
    }

    private final class Repetition implements Subscription {
        private final String group;
        private final Duration pause;
        private final Runnable task;

        /** Guarded by this object, as {@link #isClosed} is. */
        private @Nullable Future<?> next;

        private boolean isClosed;

        Repetition(String group, Duration pause, Runnable task) {
            this.group = group;
            this.pause = pause;
            this.task = task;
        }

        synchronized void scheduleNext() {
            if (!isClosed) {
                next = timers.schedule(() -> runInGroup(group, this::run), pause.toNanos(), TimeUnit.NANOSECONDS);
            }
        }

        private void run() {
            synchronized (this) {
                if (isClosed) {
                    return;
                }
            }
            task.run();
            scheduleNext();
        }

        @Override
        public synchronized void close() {
            isClosed = true;
            if (next != null) {
                next.cancel(false);
            }
        }
    }
}
