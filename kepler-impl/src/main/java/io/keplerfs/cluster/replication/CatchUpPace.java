package io.keplerfs.cluster.replication;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Lets calls go first while this node brings many registers to another one. Small files cost CPU and no {@link Bandwidth} worth
 * counting. After a batch, the sender pauses for as long as the batch took if a call is running, and once more if one is running then.
 * So an idle node catches up at full speed, and the busiest one at a third of that or more. Thread-safe.
 *
 * <p>It also knows to which nodes a long backlog of hints is flowing. A comparison with such a node would read every register on both
 * sides, only to find what the hints are bringing anyway.
 */
public final class CatchUpPace {
    private static final int MOST_PAUSES = 2;

    /** A batch that takes longer has mostly waited for its round trips and syncs, which calls do not miss. */
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(100);

    /** A scan keeps a thread busy for all its time. One that takes longer has waited for something else than this node. */
    private static final Duration LONGEST_PAUSE_AFTER_SCAN = Duration.ofMillis(500);

    /** A scan of fewer rows takes less time than a call. */
    private static final int LONG_SCAN = 1_000;

    private static final long LONG_BACKLOG = 1_000;

    /** Hints flow for this time after each full batch. So those that fail or hang hold no comparison up. */
    private static final Duration FLOWING_FOR = Duration.ofSeconds(5);

    private final Loop loop;
    private final Map<NodeId, Long> flowingUntilNanos = new ConcurrentHashMap<>();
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

    /** Runs a scan of the store, and holds its result back like the next batch if it has read many rows. */
    public <T> CompletableFuture<T> scan(Supplier<CompletableFuture<T>> scan, ToIntFunction<T> rows) {
        long beganNanos = loop.nanoTime();
        return scan.get()
                .thenCompose(
                        result -> rows.applyAsInt(result) < loop.thresholds().pageRows(LONG_SCAN)
                                ? CompletableFuture.completedFuture(result)
                                : afterScan(Duration.ofNanos(loop.nanoTime() - beganNanos))
                                        .thenApply(paused -> result));
    }

    /** As {@link #after}, for work that has read many rows. */
    public CompletableFuture<Void> afterScan(Duration scan) {
        return pause(Times.min(scan, LONGEST_PAUSE_AFTER_SCAN), MOST_PAUSES);
    }

    /** Notes that a full batch has brought this node something. A flow that has begun lasts to the end of the backlog. */
    void delivered(NodeId target, long waiting) {
        if (waiting >= loop.thresholds().longBacklog(LONG_BACKLOG) || hintsFlowTo(target)) {
            flowingUntilNanos.put(target, loop.nanoTime() + FLOWING_FOR.toNanos());
        }
    }

    public boolean hintsFlowTo(NodeId target) {
        Long until = flowingUntilNanos.get(target);
        return until != null && until - loop.nanoTime() > 0;
    }

    private CompletableFuture<Void> pause(Duration time, int most) {
        return most == 0 || time.isZero() || !callsAreRunning.getAsBoolean()
                ? CompletableFuture.completedFuture(null)
                : loop.elapsed(time).thenCompose(paused -> pause(time, most - 1));
    }
}
