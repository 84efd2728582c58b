package io.keplerfs.gateway.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.NodeHealth;
import io.keplerfs.gateway.http.call.HealthCheck;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets many requests share one health check, because a check asks all members and any stranger may ask for one. Thread-safe.
 *
 * <p>Each request gets the result of a check that began after it. A cache could tell an operator who has just stopped one node
 * that the next one may be stopped.
 */
final class BatchedHealth implements HealthCheck {
    /** Least time between the starts of two checks of one kind. */
    static final Duration PAUSE = Duration.ofMillis(100);

    private final HealthCheck node;
    private final ScheduledExecutorService timer;
    private final Batches ready = new Batches(false);
    private final Batches redundant = new Batches(true);

    BatchedHealth(HealthCheck node, ScheduledExecutorService timer) {
        this.node = node;
        this.timer = timer;
    }

    @Override
    public CompletableFuture<NodeHealth> liveness() {
        return node.liveness();
    }

    @Override
    public CompletableFuture<NodeHealth> health(boolean withRedundant) {
        return (withRedundant ? redundant : ready).join();
    }

    private final class Batches {
        private final boolean withRedundant;

        /** Completes when the next check may begin. */
        @GuardedBy("this")
        private CompletableFuture<@Nullable Void> pause = CompletableFuture.completedFuture(null);

        /** The check that has not begun yet. */
        @GuardedBy("this")
        private @Nullable CompletableFuture<NodeHealth> next;

        Batches(boolean withRedundant) {
            this.withRedundant = withRedundant;
        }

        synchronized CompletableFuture<NodeHealth> join() {
            if (next == null) {
                next = pause.thenComposeAsync(over -> begin(), timer);
            }
            return next;
        }

        private CompletableFuture<NodeHealth> begin() {
            CompletableFuture<@Nullable Void> over = new CompletableFuture<>();
            synchronized (this) {
                next = null;
                pause = over;
            }
            timer.schedule(() -> over.complete(null), PAUSE.toMillis(), TimeUnit.MILLISECONDS);
            return node.health(withRedundant);
        }
    }
}
