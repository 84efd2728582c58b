package io.keplerfs.files.context;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Hands out a fixed number of permits. Callers that find none free are served in turn and block no thread. Thread-safe. */
@SuppressWarnings("CollectionUndefinedEquality") // a waiting future is found by its identity
public final class AsyncSemaphore {
    private final String overload;

    /** Held for a few instructions, never while a future completes. */
    @GuardedBy("this")
    private final Set<CompletableFuture<@Nullable Void>> waiting = new LinkedHashSet<>();

    @GuardedBy("this")
    private int available;

    /** @param overload the message for a caller that gets no permit in time */
    public AsyncSemaphore(int permits, String overload) {
        this.available = permits;
        this.overload = overload;
    }

    /** Completes when a permit was taken. Fails with {@link UnavailableException} after the timeout. */
    public CompletableFuture<@Nullable Void> acquire(Loop loop, Duration timeout) {
        CompletableFuture<@Nullable Void> acquired = new CompletableFuture<>();
        synchronized (this) {
            if (available > 0) {
                available--;
                return CompletableFuture.completedFuture(null);
            }
            waiting.add(acquired);
        }
        Loop.Timer timer = loop.schedule(timeout, () -> timeOut(acquired, timeout));
        acquired.whenComplete((permit, failure) -> timer.cancel());
        return acquired;
    }

    /** Starts the work when it has a permit, which is free again when the work has ended. */
    public <T> CompletableFuture<T> inTurn(Loop loop, Duration timeout, Supplier<CompletableFuture<T>> work) {
        CompletableFuture<@Nullable Void> turn = acquire(loop, timeout);
        // The loop passes the turn on. Otherwise a queue of callers that fail at once would overflow the stack.
        return turn.thenCompose(mine -> work.get())
                .whenComplete((result, failure) -> turn.thenRun(() -> loop.execute(this::release)));
    }

    private void timeOut(CompletableFuture<@Nullable Void> acquired, Duration timeout) {
        acquired.completeExceptionally(
                new UnavailableException(overload + ". Waited for " + timeout.toMillis() + " ms"));
        synchronized (this) {
            waiting.remove(acquired);
        }
    }

    synchronized int waiters() {
        return waiting.size();
    }

    public void release() {
        while (true) {
            CompletableFuture<@Nullable Void> next;
            synchronized (this) {
                if (waiting.isEmpty()) {
                    available++;
                    return;
                }
                next = waiting.iterator().next();
                waiting.remove(next);
            }
            if (next.complete(null)) {
                return;
            }
        }
    }
}
