package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Loop;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.spi.RegisterKey;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Lets the changes of one register through this node take turns. Each builds on the one before, so at once all but one would lose their
 * race, and the slowest might never win. Thread-safe.
 *
 * <p>A turn is not reentrant. An append keeps its turn from its read to its commit, so {@link HistoryWriter} has an instance of its own.
 */
public final class WriteTurns {
    /** On average, while another node writes the file too. */
    private static final int TURNS_PER_GAP = 16;

    /** A slower append needs this long to lose its present attempt and to win the next one. */
    private static final int GAP_IN_TURNS = 4;

    private static final Duration LONGEST_GAP = Duration.ofMillis(250);

    private final Loop loop;
    private final Predicate<RegisterKey> isContended;
    /** For each file with changes that run or wait: completes when the last of them has ended. */
    private final Map<RegisterKey, CompletableFuture<?>> queues = new ConcurrentHashMap<>();

    /** @param isContended whether another node needs gaps between the turns of a register */
    public WriteTurns(Loop loop, Predicate<RegisterKey> isContended) {
        this.loop = loop;
        this.isContended = isContended;
    }

    /** Starts a change that watches its own deadline. */
    public <T> CompletableFuture<T> inTurn(RegisterKey register, Supplier<CompletableFuture<T>> change) {
        return enqueue(register, change, result -> completedFuture(null));
    }

    /**
     * Fails as unavailable if the earlier changes take longer than the timeout.
     *
     * @param afterwards work after a successful change. The next change waits for it, and the caller does not
     */
    <T> CompletableFuture<T> inTurn(
            RegisterKey register,
            Duration timeout,
            Supplier<CompletableFuture<T>> change,
            Function<T, CompletableFuture<Void>> afterwards) {
        Deadline deadline = Deadline.after(loop, timeout);
        Supplier<CompletableFuture<T>> inTime = () -> deadline.isOver()
                ? failedFuture(new UnavailableException("too many writes of " + ManifestCommitter.name(register)
                        + " wait on this node. Nothing was changed"))
                : change.get();
        return enqueue(register, inTime, afterwards);
    }

    private <T> CompletableFuture<T> enqueue(
            RegisterKey register,
            Supplier<CompletableFuture<T>> change,
            Function<T, CompletableFuture<Void>> afterwards) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        CompletableFuture<?> before = queues.put(register, ended);
        CompletableFuture<?> turn = before == null ? completedFuture(true) : before;
        Runnable end = () -> {
            queues.remove(register, ended);
            ended.complete(true);
        };
        return turn.thenComposeAsync(
                begun -> {
                    long beganNanos = loop.nanoTime();
                    CompletableFuture<T> changed = completedFuture(change).thenCompose(Supplier::get);
                    changed.thenCompose(afterwards).whenComplete((done, failure) -> endTurn(register, beganNanos, end));
                    return changed;
                },
                loop::execute);
    }

    /**
     * An append wins only if nobody commits between its read and its own commit. So a node with quick appends would starve the slower
     * append of another node, unless it leaves a gap from time to time.
     */
    private void endTurn(RegisterKey register, long beganNanos, Runnable end) {
        if (!isContended.test(register)) {
            end.run();
            return;
        }
        long gapNanos = Math.min(GAP_IN_TURNS * (loop.nanoTime() - beganNanos), LONGEST_GAP.toNanos());
        loop.execute(() -> {
            if (loop.random().nextInt(TURNS_PER_GAP) == 0) {
                loop.schedule(Duration.ofNanos(gapNanos), end);
            } else {
                end.run();
            }
        });
    }
}
