package io.keplerfs.client.events;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerListener;
import io.keplerfs.Subscription;
import io.keplerfs.base.async.EventSubscription;
import io.keplerfs.base.async.Listeners;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the cluster status and passes its changes to listeners as events. Thread-safe.
 *
 * <p>One thread polls while there are listeners. Listeners run without the lock.
 */
public final class EventPoller implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.client.EventPoller");

    private final StatusSource source;
    private final Duration period;
    private final ThreadFactory threads;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Listeners listeners;

    @GuardedBy("lock")
    private @Nullable Thread poller;

    /** Whether the poller has asked for the status at least once. */
    @GuardedBy("lock")
    private boolean polled;

    @GuardedBy("lock")
    private boolean closed;

    /** Reads the cluster status. It may block. */
    @FunctionalInterface
    public interface StatusSource {
        ClusterStatus status() throws IOException;
    }

    public EventPoller(StatusSource source, Duration period, ThreadFactory threads) {
        this.source = source;
        this.period = period;
        this.threads = threads;
        this.listeners = new Listeners(threads);
    }

    /**
     * Adds a listener, and waits for the first poll to end. So the listener misses no later change, unless that poll fails. After
     * {@link #close} it gets no events.
     */
    public Subscription add(KeplerListener listener) {
        Subscription listening = listeners.add(listener);
        lock.lock();
        try {
            if (!closed && poller == null) {
                polled = false;
                poller = threads.newThread(this::poll);
                poller.start();
            }
            while (poller != null && !polled) {
                changed.await();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            lock.unlock();
        }
        return new EventSubscription(() -> {
            listening.close();
            stopWithoutListeners();
        });
    }

    @Override
    public void close() {
        lock.lock();
        try {
            closed = true;
        } finally {
            lock.unlock();
        }
        listeners.close();
        stopWithoutListeners();
    }

    private void stopWithoutListeners() {
        lock.lock();
        try {
            if (listeners.isEmpty()) {
                poller = null;
                changed.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    private void poll() {
        ClusterStatus before = null;
        boolean failing = false;
        while (isPoller()) {
            try {
                ClusterStatus now = source.status();
                if (before != null) {
                    ClusterChanges.between(before, now).forEach(listeners::tell);
                }
                before = before == null ? now : ClusterChanges.latest(before, now);
                if (failing) {
                    log.info("a gateway answers again, so events of the cluster arrive again");
                }
                failing = false;
            } catch (IOException | RuntimeException failure) { // the latter if something else answers at that address
                if (!failing && isPoller()) {
                    log.info("no gateway answers, so events of the cluster are delayed: {}", failure.getMessage());
                }
                failing = true;
            }
            awaitNextPoll();
        }
    }

    private boolean isPoller() {
        lock.lock();
        try {
            return poller == Thread.currentThread();
        } finally {
            lock.unlock();
        }
    }

    private void awaitNextPoll() {
        lock.lock();
        try {
            polled |= poller == Thread.currentThread();
            changed.signalAll();
            long left = period.toNanos();
            while (left > 0 && poller == Thread.currentThread()) {
                left = changed.awaitNanos(left);
            }
        } catch (InterruptedException endRequested) {
            if (poller == Thread.currentThread()) {
                poller = null;
            }
        } finally {
            lock.unlock();
        }
    }
}
