package io.keplerfs.files.context;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.files.admission.Demand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the first calls of an application wait for the other members, so that its startup code survives a restart of all instances.
 * Thread-safe.
 *
 * <p>A read is repeated while it is unavailable. A write cannot be repeated, because it may have consumed a stream, so it waits until
 * the node is ready. Once the node has reached the owners of all files, an unavailable call fails at once.
 */
public final class StartupWait {
    private static final Duration LOOK_AGAIN = Duration.ofMillis(100);

    /** Counts from the first call that waits. An application that runs without its cluster needs quick refusals again. */
    private static final Duration NEW_WAITS_FOR = Duration.ofMinutes(1);

    /** The last attempt gets this much of a long timeout. */
    private static final Duration FOR_LAST_ATTEMPT = Duration.ofSeconds(1);

    /** A call that waits has no turn, so the budget of the node does not limit these. */
    private static final int MOST_WAITING = 1000;

    /** For which files a majority of the owners answers. */
    public enum Reach {
        /** The node has no view. Its calls wait for one by themselves. */
        UNKNOWN,
        NONE,
        SOME,
        ALL
    }

    private record Waiter(CallContext call, boolean isRead, CompletableFuture<Void> turn) {}

    private final Loop loop;
    private final Supplier<Reach> reach;

    @GuardedBy("this")
    private final List<Waiter> waiting = new ArrayList<>();

    @GuardedBy("this")
    private @Nullable Deadline newWaits;

    private volatile Runnable statusListener = () -> {};
    private volatile boolean wasReady;
    private volatile boolean hasReachedAll;
    private volatile boolean isOver;

    /** @param reach is asked on any thread */
    public StartupWait(Loop loop, Supplier<Reach> reach) {
        this.loop = loop;
        this.reach = reach;
    }

    /** Call it once, before the first call. */
    public void start() {
        loop.execute(this::release);
    }

    /** Sets who hears of each call of the application for the state of the cluster, on the thread of that call. */
    public void onStatusCall(Runnable listener) {
        statusListener = listener;
    }

    void noteStatusCall() {
        statusListener.run();
    }

    /** Is told that the members or the view have changed. */
    public void changed() {
        var unused = isUnready();
    }

    private boolean isUnready() {
        Reach now = hasReachedAll ? Reach.ALL : reach.get();
        if (now == Reach.SOME || now == Reach.ALL) {
            wasReady = true;
        }
        if (now == Reach.ALL) {
            hasReachedAll = true;
        }
        return now == Reach.NONE && !wasReady;
    }

    <T> AsyncCalls.Stages<T> read(AsyncCalls.Stages<T> work) {
        return isOver ? work : call -> mayWait(call.demand) ? attempt(call, work, true) : work.start(call);
    }

    private <T> CompletableFuture<T> attempt(CallContext call, AsyncCalls.Stages<T> work, boolean isFirst) {
        boolean isLast = hasReachedAll;
        return Futures.start(() -> work.start(call))
                .exceptionallyCompose(Futures.recover(UnavailableException.class, failure -> {
                    Waiter waiter = new Waiter(call, true, new CompletableFuture<>());
                    return !isLast && add(waiter, isFirst)
                            ? waiter.turn().thenCompose(turn -> attempt(call, work, false))
                            : CompletableFuture.failedFuture(failure);
                }));
    }

    <T> AsyncCalls.Stages<T> write(AsyncCalls.Stages<T> work) {
        return isOver
                ? work
                : call -> {
                    Waiter waiter = new Waiter(call, false, new CompletableFuture<>());
                    return mayWait(call.demand) && (isUnready() || hasWrites()) && add(waiter, true)
                            ? waiter.turn().thenCompose(turn -> Futures.start(() -> work.start(call)))
                            : work.start(call);
                };
    }

    private static boolean mayWait(Demand demand) {
        return !demand.isLocal() && demand.kind() != Demand.Kind.EXEMPT;
    }

    /** A new write does not overtake those that wait. */
    private synchronized boolean hasWrites() {
        return waiting.stream().anyMatch(waiter -> !waiter.isRead());
    }

    /** Returns false if the call must go on without a wait. */
    private synchronized boolean add(Waiter waiter, boolean isFirst) {
        if (newWaits == null) {
            newWaits = Deadline.after(loop, NEW_WAITS_FOR);
        }
        if ((isFirst && newWaits.isOver()) || waiting.size() >= MOST_WAITING || mustEnd(waiter.call())) {
            return false;
        }
        waiting.add(waiter);
        if (isOver) {
            start();
        }
        return true;
    }

    private static boolean mustEnd(CallContext call) {
        Duration reserve =
                Times.min(FOR_LAST_ATTEMPT, call.demand.timeout().dividedBy(4)).plus(LOOK_AGAIN);
        return call.isOver() || call.calls.isClosing() || call.left().compareTo(reserve) <= 0;
    }

    private void release() {
        boolean holdsWrites = isUnready();
        List<Waiter> due;
        synchronized (this) {
            due = waiting.stream()
                    .filter(waiter -> waiter.isRead() || !holdsWrites || mustEnd(waiter.call()))
                    .toList();
        }
        due.forEach(waiter -> waiter.turn().complete(null));
        synchronized (this) {
            waiting.removeIf(waiter -> waiter.turn().isDone());
            if (hasReachedAll && waiting.isEmpty()) {
                isOver = true;
            } else {
                loop.schedule(LOOK_AGAIN, this::release);
            }
        }
    }
}
