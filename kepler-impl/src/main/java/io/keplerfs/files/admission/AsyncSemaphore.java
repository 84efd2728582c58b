package io.keplerfs.files.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Hands out a fixed number of permits. Callers that find none free are served in turn and block no thread. Thread-safe. */
@SuppressWarnings("CollectionUndefinedEquality") // a waiting future is found by its identity
public final class AsyncSemaphore implements NodeBudget.Limit {
    private final String overload;

    private final int all;
    private final int mostWaiting;

    /** The permits that each caller needs. The lock is held for a few instructions, never while a future completes. */
    @GuardedBy("this")
    private final Map<CompletableFuture<@Nullable Void>, Integer> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private int available;

    @GuardedBy("this")
    private long refused;

    /** @param overload the message for a caller that gets no permit in time */
    AsyncSemaphore(int permits, int mostWaiting, String overload) {
        this.mostWaiting = mostWaiting;
        this.all = permits;
        this.available = permits;
        this.overload = overload;
    }

    /** Takes a permit if one is free now. */
    public synchronized boolean tryAcquire() {
        boolean taken = tryTake(1);
        refused += taken ? 0 : 1;
        return taken;
    }

    private synchronized boolean tryTake(int permits) {
        boolean free = available >= permits && waiting.isEmpty();
        available -= free ? permits : 0;
        return free;
    }

    /** Completes when a permit was taken. Fails with {@link UnavailableException} after the timeout. */
    public CompletableFuture<@Nullable Void> acquire(Loop loop, Duration timeout) {
        return acquire(loop, 1, timeout);
    }

    private CompletableFuture<@Nullable Void> acquire(Loop loop, int permits, Duration timeout) {
        CompletableFuture<@Nullable Void> acquired = new CompletableFuture<>();
        synchronized (this) {
            if (tryTake(permits)) {
                return CompletableFuture.completedFuture(null);
            } else if (waiting.size() >= mostWaiting) {
                refused++;
                return CompletableFuture.failedFuture(UnavailableException.overloaded());
            }
            waiting.put(acquired, permits);
        }
        Loop.Timer timer = loop.schedule(timeout, () -> timeOut(acquired, timeout));
        acquired.whenComplete((permit, failure) -> timer.cancel());
        return acquired;
    }

    /** Starts the work when it has a permit, which is free again when the work has ended. */
    public <T> CompletableFuture<T> inTurn(Loop loop, Duration timeout, Supplier<CompletableFuture<T>> work) {
        return inTurn(loop, 1, timeout, work);
    }

    /** The same with several permits. Work that needs more than there are runs alone. */
    public <T> CompletableFuture<T> inTurn(
            Loop loop, int needed, Duration timeout, Supplier<CompletableFuture<T>> work) {
        int permits = Math.min(needed, all);
        CompletableFuture<@Nullable Void> turn = acquire(loop, permits, timeout);
        // The loop passes the turn on. Otherwise a queue of callers that fail at once would overflow the stack.
        return turn.thenCompose(mine -> work.get())
                .whenComplete((result, failure) -> turn.thenRun(() -> loop.execute(() -> release(permits))));
    }

    private void timeOut(CompletableFuture<@Nullable Void> acquired, Duration timeout) {
        acquired.completeExceptionally(
                new UnavailableException(overload + ". Waited for " + timeout.toMillis() + " ms"));
        synchronized (this) {
            refused += waiting.remove(acquired) == null ? 0 : 1;
        }
        // Those behind it may need fewer.
        release(0);
    }

    @Override
    public synchronized NodeBudget.Load load() {
        return new NodeBudget.Load(1 - (double) available / all, waiting.size(), refused);
    }

    /** How many callers wait for each permit. */
    synchronized double waitersPerPermit() {
        return (double) waiting.size() / all;
    }

    public void release() {
        release(1);
    }

    private void release(int permits) {
        int freed = permits;
        for (var next = takeNext(freed); next != null; next = takeNext(freed)) {
            freed = next.getKey().complete(null) ? 0 : next.getValue();
        }
    }

    /** Adds the freed permits, and takes those of the first caller, if they are enough for it. */
    private synchronized Map.@Nullable Entry<CompletableFuture<@Nullable Void>, Integer> takeNext(int freed) {
        available += freed;
        var first = waiting.isEmpty() ? null : waiting.entrySet().iterator().next();
        if (first == null || first.getValue() > available) {
            return null;
        }
        var next = Map.entry(first.getKey(), first.getValue());
        waiting.remove(next.getKey());
        available -= next.getValue();
        return next;
    }
}
