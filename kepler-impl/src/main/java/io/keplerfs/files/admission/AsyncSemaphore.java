package io.keplerfs.files.admission;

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
public final class AsyncSemaphore implements NodeBudget.Limit {
    /** After so many urgent uploads the oldest caller gets a turn, so that a flood of them starves nobody. */
    private static final int MOST_JUMPS = 8;

    private final String overload;

    private final int all;
    private final int mostWaiting;

    /** The oldest comes first. The lock is held for a few instructions, never while a future completes. */
    @GuardedBy("this")
    private final Set<Waiter> waiting = new LinkedHashSet<>();

    /** Those of {@link #waiting} that may jump the line. */
    @GuardedBy("this")
    private final Set<Waiter> urgent = new LinkedHashSet<>();

    @GuardedBy("this")
    private int jumps;

    @GuardedBy("this")
    private int available;

    @GuardedBy("this")
    private long refused;

    /** Null until a holder has made progress. */
    private volatile @Nullable Long progressNanos;

    private static final class Waiter {
        final CompletableFuture<@Nullable Void> acquired = new CompletableFuture<>();
        final int permits;
        final long sinceNanos;

        /** Null if the caller leaves at its timeout, even if the line moves. */
        final @Nullable UploadWait upload;

        Waiter(int permits, long sinceNanos, @Nullable UploadWait upload) {
            this.permits = permits;
            this.sinceNanos = sinceNanos;
            this.upload = upload;
        }
    }

    /** @param overload the message for a caller that gets no permit in time */
    AsyncSemaphore(int permits, int mostWaiting, String overload) {
        this.mostWaiting = mostWaiting;
        this.all = permits;
        this.available = permits;
        this.overload = overload;
    }

    /** Takes a permit if one is free now. */
    public boolean tryAcquire() {
        return tryAcquire(1);
    }

    /** Takes all these permits if they are free now, or none. */
    public synchronized boolean tryAcquire(int permits) {
        boolean taken = tryTake(permits);
        refused += taken ? 0 : 1;
        return taken;
    }

    synchronized boolean tryTake(int permits) {
        boolean free = available >= permits && waiting.isEmpty();
        available -= free ? permits : 0;
        return free;
    }

    /** Completes when a permit was taken. Fails with {@link UnavailableException} after the timeout. */
    public CompletableFuture<@Nullable Void> acquire(Loop loop, Duration timeout) {
        return acquire(loop, 1, timeout, null);
    }

    CompletableFuture<@Nullable Void> acquire(Loop loop, int permits, Duration timeout) {
        return acquire(loop, permits, timeout, null);
    }

    /** The same for an upload, which waits for as long as the holders {@linkplain #noteProgress make progress}. */
    CompletableFuture<@Nullable Void> acquire(Loop loop, UploadWait upload) {
        return acquire(loop, 1, upload.timeout(), upload);
    }

    private CompletableFuture<@Nullable Void> acquire(
            Loop loop, int permits, Duration timeout, @Nullable UploadWait upload) {
        Waiter waiter;
        synchronized (this) {
            if (tryTake(permits)) {
                return CompletableFuture.completedFuture(null);
            } else if (waiting.size() >= mostWaiting) {
                refused++;
                return CompletableFuture.failedFuture(UnavailableException.overloaded());
            }
            boolean stays = upload != null
                    && !upload.hasShortTimeout()
                    && (waiting.isEmpty() || !upload.cameTooLate(first(waiting).sinceNanos));
            waiter = new Waiter(permits, loop.nanoTime(), stays ? upload : null);
            waiting.add(waiter);
            if (upload != null && upload.isUrgent()) {
                urgent.add(waiter);
            }
        }
        checkAfter(loop, waiter, timeout);
        return waiter.acquired;
    }

    /** Notes that a holder has succeeded. A release alone is no progress, because work that has stalled ends with one too. */
    void noteProgress(Loop loop) {
        progressNanos = loop.nanoTime();
    }

    /** Starts the work when it has a permit, which is free again when the work has ended. */
    public <T> CompletableFuture<T> inTurn(Loop loop, Duration timeout, Supplier<CompletableFuture<T>> work) {
        return inTurn(loop, 1, timeout, work);
    }

    /** The same with several permits. Work that needs more than there are runs alone. */
    public <T> CompletableFuture<T> inTurn(
            Loop loop, int needed, Duration timeout, Supplier<CompletableFuture<T>> work) {
        int permits = Math.min(needed, all);
        return runWith(loop, permits, acquire(loop, permits, timeout, null), work);
    }

    /** The same with one permit for an upload, which waits for as long as the work of others succeeds. */
    public <T> CompletableFuture<T> inTurn(Loop loop, UploadWait upload, Supplier<CompletableFuture<T>> work) {
        return runWith(loop, 1, acquire(loop, upload), work);
    }

    private <T> CompletableFuture<T> runWith(
            Loop loop, int permits, CompletableFuture<@Nullable Void> turn, Supplier<CompletableFuture<T>> work) {
        return turn.thenCompose(mine -> work.get()).whenComplete((result, failure) -> {
            if (failure == null) {
                noteProgress(loop);
            }
            // The loop passes the turn on. Otherwise a queue of callers that fail at once would overflow the stack.
            turn.thenRun(() -> loop.execute(() -> release(permits)));
        });
    }

    private void checkAfter(Loop loop, Waiter waiter, Duration delay) {
        Loop.Timer timer = loop.schedule(delay, () -> {
            long furtherNanos = furtherWaitNanos(waiter.upload, loop.nanoTime());
            if (furtherNanos > 0) {
                checkAfter(loop, waiter, Duration.ofNanos(furtherNanos));
            } else {
                timeOut(waiter, Duration.ofNanos(loop.nanoTime() - waiter.sinceNanos));
            }
        });
        waiter.acquired.whenComplete((permit, failure) -> timer.cancel());
    }

    private long furtherWaitNanos(@Nullable UploadWait upload, long nowNanos) {
        Long lastNanos = progressNanos;
        return upload == null || lastNanos == null
                ? 0
                : Math.min(
                        upload.timeout().toNanos() - (nowNanos - lastNanos),
                        upload.patience().nanosLeft());
    }

    private void timeOut(Waiter waiter, Duration waited) {
        waiter.acquired.completeExceptionally(
                new UnavailableException(overload + ". Waited for " + waited.toMillis() + " ms"));
        synchronized (this) {
            urgent.remove(waiter);
            refused += waiting.remove(waiter) ? 1 : 0;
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

    public void release(int permits) {
        int freed = permits;
        for (var next = takeNext(freed); next != null; next = takeNext(freed)) {
            freed = next.acquired.complete(null) ? 0 : next.permits;
        }
    }

    /** Adds the freed permits, and takes those of the next caller, if they are enough for it. */
    private synchronized @Nullable Waiter takeNext(int freed) {
        available += freed;
        if (waiting.isEmpty()) {
            return null;
        }
        boolean isJump = !urgent.isEmpty() && jumps < MOST_JUMPS;
        Waiter next = first(isJump ? urgent : waiting);
        if (next.permits > available) {
            return null;
        }
        jumps = isJump ? jumps + 1 : 0;
        waiting.remove(next);
        urgent.remove(next);
        available -= next.permits;
        return next;
    }

    private static Waiter first(Set<Waiter> line) {
        return line.iterator().next();
    }
}
