package io.keplerfs.base.async;

import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerListener;
import io.keplerfs.Subscription;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * Passes the events of one cluster to its listeners, each with a queue and a thread of its own. See {@link KeplerListener}.
 * Thread-safe.
 */
public final class Listeners implements AutoCloseable {
    /** An event starts a thread for each. */
    private static final int MAX_LISTENERS = 10_000;

    private final ThreadFactory threads;
    private final Consumer<KeplerEvent> atOnce;
    private final List<ListenerQueue> all = new CopyOnWriteArrayList<>();
    private volatile boolean closed;

    /**
     * @param threads creates one thread per listener with waiting events, which ends after some idle seconds
     */
    public Listeners(ThreadFactory threads) {
        this(threads, event -> {});
    }

    /** @param atOnce gets each event on the thread that tells it. It must not block */
    public Listeners(ThreadFactory threads, Consumer<KeplerEvent> atOnce) {
        this.threads = threads;
        this.atOnce = atOnce;
    }

    /** After {@link #close} the listener gets no event. */
    public Subscription add(KeplerListener listener) {
        ListenerQueue queue = new ListenerQueue(listener, threads);
        synchronized (all) {
            if (all.size() == MAX_LISTENERS) {
                throw new IllegalStateException(
                        "there are " + MAX_LISTENERS + " listeners, which is the limit. Close some subscriptions");
            }
            all.add(queue);
        }
        // Checked after the queue was added. So either close() sees the queue, or this check sees that it was called.
        if (closed) {
            close();
        }
        return new EventSubscription(() -> {
            all.remove(queue);
            queue.end();
            queue.awaitRunningCall();
        });
    }

    public boolean isEmpty() {
        return all.isEmpty();
    }

    /** Never waits for a listener. Events of one thread are delivered in their order. */
    public void tell(KeplerEvent event) {
        atOnce.accept(event);
        all.forEach(queue -> queue.tell(event));
    }

    /** Ends all deliveries. Interrupts running calls and does not wait for them. Idempotent. */
    @Override
    public void close() {
        closed = true;
        all.forEach(ListenerQueue::interrupt);
        all.clear();
    }
}
