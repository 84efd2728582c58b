package io.keplerfs.files.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.async.Loop;
import io.keplerfs.settings.Settings;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The part of the {@link NodeBudget} that one attempt of a commit holds. Thread-safe. */
public final class CommitShare {
    private final Loop loop;
    private final NodeBudget budget;
    private final int readings;

    @GuardedBy("this")
    private int units;

    @GuardedBy("this")
    private boolean isReleased;

    private CommitShare(Loop loop, NodeBudget budget, int units, int readings) {
        this.loop = loop;
        this.budget = budget;
        this.units = units;
        this.readings = readings;
    }

    /**
     * Waits until the budget has room for a commit with so much content. Fails as unavailable after the timeout.
     *
     * @param readsAnyFile whether it reads a value of unknown size. Otherwise the commit of a small file needs no room
     */
    public static CompletableFuture<CommitShare> take(
            Loop loop, NodeBudget budget, int bytes, boolean readsAnyFile, Duration timeout) {
        int units = unitsOf(bytes);
        if (units > 0) {
            return budget.mediumCommits
                    .acquire(loop, units, timeout)
                    .thenApply(taken -> new CommitShare(loop, budget, units, 0));
        }
        return readsAnyFile
                ? budget.readingCommits.acquire(loop, timeout).thenApply(taken -> new CommitShare(loop, budget, 0, 1))
                : CompletableFuture.completedFuture(new CommitShare(loop, budget, 0, 0));
    }

    private static int unitsOf(int bytes) {
        return bytes <= Settings.SMALL_INLINE_BYTES ? 0 : NodeBudget.unitsOf(bytes);
    }

    /** Returns false if so much content would have to wait. */
    public synchronized boolean tryCover(int bytes) {
        int lacking = unitsOf(bytes) - units;
        if (lacking <= 0) {
            return true;
        }
        boolean isTaken = !isReleased && budget.mediumCommits.tryTake(lacking);
        units += isTaken ? lacking : 0;
        return isTaken;
    }

    /** Called once. */
    public void release() {
        int freed;
        synchronized (this) {
            freed = units;
            units = 0;
            isReleased = true;
        }
        giveBack(budget.mediumCommits, freed);
        giveBack(budget.readingCommits, readings);
    }

    /** The loop passes permits on. Otherwise a queue of commits that fail at once would overflow the stack. */
    private void giveBack(AsyncSemaphore share, int permits) {
        if (permits > 0 && share.waitersPerPermit() > 0) {
            loop.execute(() -> share.release(permits));
        } else if (permits > 0) {
            share.release(permits);
        }
    }
}
