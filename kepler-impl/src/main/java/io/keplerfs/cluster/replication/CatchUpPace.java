package io.keplerfs.cluster.replication;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Lets calls go first while this node brings many registers to another one. Small files cost CPU and no {@link Bandwidth} worth
 * counting. After a batch, the sender pauses for as long as the batch took if a call is running, and once more if one is running then.
 * So an idle node catches up at full speed, and the busiest one at a third of that. Thread-safe.
 */
public final class CatchUpPace {
    private static final int MOST_PAUSES = 2;

    /** A batch that takes longer has waited for something else than this node. */
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

    private final Loop loop;
    private volatile BooleanSupplier callsAreRunning = () -> false;

    CatchUpPace(Loop loop) {
        this.loop = loop;
    }

    /** @param value whether this node serves a call of a client at this moment. Called on any thread */
    public void yieldWhile(BooleanSupplier value) {
        callsAreRunning = value;
    }

    /** Completes when the next batch may begin. Never fails. */
    public CompletableFuture<Void> after(Duration batch) {
        return pause(Times.min(batch, LONGEST_PAUSE), MOST_PAUSES);
    }

    private CompletableFuture<Void> pause(Duration time, int most) {
        return most == 0 || time.isZero() || !callsAreRunning.getAsBoolean()
                ? CompletableFuture.completedFuture(null)
                : loop.elapsed(time).thenCompose(paused -> pause(time, most - 1));
    }
}
