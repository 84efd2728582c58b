package io.keplerfs.node;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds up a rolling update until the cluster has taken in this node. It opens once and then stays open. Thread-safe.
 *
 * <p>docs/operating/deploying.md#when-a-pod-is-ready has the reasons.
 */
final class RolloutGate {
    /** How long the application is out of service at most if all nodes restart, and one of them does not come back. */
    static final Duration RESTART_WAITS = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(RolloutGate.class);

    private final Supplier<CompletableFuture<Optional<String>>> unfinished;
    private final boolean keptItsDisk;
    private final LongSupplier nanoClock;
    private final long startNanos;
    private volatile boolean open;
    private volatile boolean wasAsked;

    /**
     * @param unfinished tells what the members still have to do. Empty if nothing
     * @param keptItsDisk whether this node had a cluster before it started
     */
    RolloutGate(Supplier<CompletableFuture<Optional<String>>> unfinished, boolean keptItsDisk, LongSupplier nanoClock) {
        this.unfinished = unfinished;
        this.keptItsDisk = keptItsDisk;
        this.nanoClock = nanoClock;
        this.startNanos = nanoClock.getAsLong();
    }

    /** Returns why the update must wait. Empty if it may go on. */
    CompletableFuture<Optional<String>> obstacle() {
        return open
                ? CompletableFuture.completedFuture(Optional.empty())
                : unfinished.get().thenApply(this::openUnless);
    }

    /** Whether the last caller was told to wait. Sends no message. */
    boolean isAwaited() {
        return wasAsked && !open;
    }

    /** Asks again, because the last caller may never do so. Empty if nobody has been told to wait. */
    CompletableFuture<Optional<String>> obstacleIfAwaited() {
        return isAwaited() ? obstacle() : CompletableFuture.completedFuture(Optional.empty());
    }

    private Optional<String> openUnless(Optional<String> obstacle) {
        wasAsked = true;
        if (obstacle.isPresent() && !open) {
            if (!keptItsDisk || nanoClock.getAsLong() - startNanos < RESTART_WAITS.toNanos()) {
                return obstacle;
            }
            log.warn("this node has kept its disk, so it no longer holds up an update. Still open: {}", obstacle.get());
        }
        open = true;
        return Optional.empty();
    }
}
