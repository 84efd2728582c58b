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
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Lets the writes of one register through this node take turns. Each of them builds on the one before, so hundreds at once would only
 * refuse each other's ballots. Thread-safe.
 */
final class WriteTurns {

    private final Loop loop;

    /** The end of the last turn of each register that has one running. */
    private final Map<RegisterKey, CompletableFuture<Void>> lastTurns = new ConcurrentHashMap<>();

    WriteTurns(Loop loop) {
        this.loop = loop;
    }

    /**
     * Starts the write on the loop when the earlier ones have ended. Fails as unavailable if that takes longer than the timeout.
     *
     * @param afterwards work after a successful write. The next write waits for it, and the caller does not
     */
    <T> CompletableFuture<T> take(
            RegisterKey key,
            Duration timeout,
            Supplier<CompletableFuture<T>> write,
            Function<T, CompletableFuture<Void>> afterwards) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        CompletableFuture<Void> turn = Objects.requireNonNullElse(lastTurns.put(key, ended), completedFuture(null));
        Deadline deadline = Deadline.after(loop, timeout);
        CompletableFuture<T> written = turn.thenComposeAsync(
                mine -> !deadline.isOver()
                        ? write.get()
                        : failedFuture(new UnavailableException("too many writes of " + ManifestCommitter.name(key)
                                + " wait on this node. Nothing was changed")),
                loop::execute);
        written.thenCompose(afterwards).whenComplete((done, failure) -> {
            lastTurns.remove(key, ended);
            ended.complete(null);
        });
        return written;
    }
}
