package io.keplerfs.base.async;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerListener;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues the events of one {@link KeplerListener} and delivers them one at a time on a thread of its own.
 *
 * <p>Lock order: {@link #turn}, which is held while the listener runs, then this object's monitor, which is held for a few
 * instructions only.
 */
final class ListenerQueue {
    /** Enough for a change of every member of the largest cluster while the listener is busy. This takes about 1 MB. */
    static final int MAX_WAITING = 10_000;

    private static final long IDLE_SECONDS = 10;
    private static final Logger log = LoggerFactory.getLogger(ListenerQueue.class);

    /** Whether this thread runs a listener. Two listeners that end each other must not wait for each other. */
    private static final ThreadLocal<Boolean> LISTENING = ThreadLocal.withInitial(() -> false);

    private final KeplerListener listener;
    /** For messages. The listener's toString could block the thread that tells it an event. */
    private final String name;

    private final ThreadPoolExecutor thread;
    private final ReentrantLock turn = new ReentrantLock();

    @GuardedBy("this")
    private final Queue<KeplerEvent> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean running;

    @GuardedBy("this")
    private boolean ended;

    @GuardedBy("this")
    private long missed;

    ListenerQueue(KeplerListener listener, ThreadFactory threads) {
        this.listener = listener;
        this.name = listener.getClass().getName();
        thread = new ThreadPoolExecutor(1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
        thread.allowCoreThreadTimeOut(true);
    }

    synchronized void tell(KeplerEvent event) {
        if (ended) {
            return;
        }
        // After a gap, new events are dropped until the listener has caught up, so that the gap has one place in the
        // order.
        if (missed > 0 || waiting.size() >= MAX_WAITING) {
            missed++;
            if (missed == 1) {
                log.warn(
                        "listener {} is too slow: {} events are waiting. Dropping new events until it has handled them",
                        name,
                        MAX_WAITING);
            }
            return;
        }
        waiting.add(event);
        if (!running) {
            running = true;
            thread.execute(this::deliver);
        }
    }

    private void deliver() {
        for (KeplerEvent event = next(); event != null; event = next()) {
            deliver(event);
        }
    }

    private synchronized @Nullable KeplerEvent next() {
        KeplerEvent event = ended ? null : waiting.poll();
        if (event == null && missed > 0 && !ended) {
            log.info("listener {} gets events again. {} were dropped", name, missed);
            event = new KeplerEvent.EventsMissed(missed);
            missed = 0;
        }
        running = event != null;
        return event;
    }

    private void deliver(KeplerEvent event) {
        turn.lock();
        LISTENING.set(true);
        try {
            if (!isEnded()) {
                listener.onEvent(event);
            }
        } catch (Throwable theirs) { // also checked exceptions, which Kotlin does not declare
            log.warn("listener {} failed on {}. It will get the next events", name, event, theirs);
        } finally {
            LISTENING.remove();
            turn.unlock();
        }
    }

    private synchronized boolean isEnded() {
        return ended;
    }

    /** No call starts afterwards. A running call goes on. */
    synchronized void end() {
        ended = true;
        waiting.clear();
        thread.shutdown();
    }

    /** As {@link #end}, but also interrupts a running call, unless the listener itself is the caller. */
    synchronized void interrupt() {
        end();
        if (!turn.isHeldByCurrentThread()) {
            thread.shutdownNow();
        }
    }

    /** After {@link #end}: waits for a running call, unless a listener is the caller. */
    void awaitRunningCall() {
        if (LISTENING.get()) {
            return;
        }
        turn.lock();
        try {
            assert isEnded() : "only after end()";
        } finally {
            turn.unlock();
        }
    }
}
