package io.keplerfs.cluster.register;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lets a change feed wait for a change instead of polling. As an owner, this node remembers who has scanned which prefixes, and sends
 * that node one wake-up when such a key changes. As the node of a subscriber, it passes a wake-up on to the calls that wait. Thread-safe.
 *
 * <p>A wake-up only ends a wait, and the next scan finds the change. So a lost one costs time, and never a change. The owner does not
 * keep the request open instead, because a connection serves a limited number of requests at once, and writes would wait behind these.
 *
 * <pre>
 * FEED_WAKEUP  u8 kind | register that has changed; the answer is empty
 * </pre>
 */
public final class FeedWakeups {
    /** How long a call waits for a wake-up, from before its scan. */
    public static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    /** An owner remembers no further prefixes. Their subscribers poll. */
    static final int MAX_REMEMBERED = 16_384;

    private final Loop loop;
    private final Rpc rpc;
    private final PrefixListeners<NodeId> remembered = new PrefixListeners<>();
    private final PrefixListeners<CompletableFuture<Void>> waiting = new PrefixListeners<>();
    private final AtomicBoolean isSweepScheduled = new AtomicBoolean();

    FeedWakeups(Loop loop, Rpc rpc) {
        this.loop = loop;
        this.rpc = rpc;
    }

    /** Starts to answer. Call it once, before any message can arrive. */
    void start() {
        rpc.answer(MessageKind.FEED_WAKEUP, (from, head, body) -> {
            RegisterKey key = head.register();
            loop.execute(() -> waiting.take(key, loop.nanoTime()).forEach(call -> call.complete(null)));
            return completedFuture(new WireWriter().toMessage());
        });
    }

    /**
     * Completes when an owner tells of a change below one of the prefixes. Call it before the scan, and cancel the result when the
     * wait is over.
     */
    public CompletableFuture<Void> next(String bucket, List<String> prefixes) {
        CompletableFuture<Void> woken = new CompletableFuture<>();
        waiting.add(bucket, prefixes, woken, loop.nanoTime() + LONGEST_WAIT.toNanos());
        woken.whenComplete((done, cancelled) -> waiting.remove(bucket, prefixes, woken));
        return woken;
    }

    /**
     * Notes that a node waits. The owner calls it before it reads its store, so each change is in the answer or causes a wake-up.
     *
     * @return false if this owner remembers too much already
     */
    boolean remember(NodeId node, String bucket, List<String> prefixes) {
        if (remembered.size() + prefixes.size() > MAX_REMEMBERED) {
            return false;
        }
        remembered.add(bucket, prefixes, node, loop.nanoTime() + LONGEST_WAIT.toNanos());
        sweepLater();
        return true;
    }

    private void sweepLater() {
        if (remembered.size() > 0 && isSweepScheduled.compareAndSet(false, true)) {
            loop.schedule(LONGEST_WAIT, () -> {
                remembered.removeExpired(loop.nanoTime());
                isSweepScheduled.set(false);
                sweepLater();
            });
        }
    }

    /** Wakes the nodes that wait for this register. The owner calls it when a scan can see the new value. */
    void changed(RegisterKey key) {
        if (remembered.size() == 0) {
            return;
        }
        for (NodeId node : remembered.take(key, loop.nanoTime())) {
            WireWriter wakeup = MessageKind.FEED_WAKEUP.request().register(key);
            // This may be the thread that writes the store, and other commits wait for it.
            loop.execute(() -> {
                var unused = rpc.ask(node, wakeup, Registers.ROUND_TIMEOUT, answer -> true);
            });
        }
    }
}
