package io.keplerfs.cluster.autopilot;

import io.keplerfs.NodeHealth;
import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when an instance is ready if the kind of its disks is set. It becomes ready when it serves files and a rollout may go on. It
 * then stays ready, because an outage of files must not take the whole application out of its balancer. Thread-safe.
 *
 * <p>A platform may start the next instance only when this one is ready. So a former member also becomes ready without a majority, if
 * the missing members are stopped. If any node runs that it cannot reach, it stays unready, and a broken rollout stops.
 */
public final class DiskReadiness {
    /** Instances that return together have found each other within this time. */
    private static final Duration OTHERS_START_WITHIN = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(DiskReadiness.class);

    private final Loop loop;
    private final boolean wasMember;
    private final Supplier<CompletableFuture<NodeHealth>> health;
    private final Supplier<CompletableFuture<Optional<String>>> rolloutObstacle;
    private final BooleanSupplier waitsForStoppedMembers;
    private final long startNanos;
    private volatile boolean hasBeenReady;

    /** @param wasMember whether an earlier run on this disk was a member */
    public DiskReadiness(
            Loop loop,
            boolean wasMember,
            Supplier<CompletableFuture<NodeHealth>> health,
            Supplier<CompletableFuture<Optional<String>>> rolloutObstacle,
            BooleanSupplier waitsForStoppedMembers) {
        this.loop = loop;
        this.wasMember = wasMember;
        this.health = health;
        this.rolloutObstacle = rolloutObstacle;
        this.waitsForStoppedMembers = waitsForStoppedMembers;
        this.startNanos = loop.nanoTime();
    }

    /** Returns why the instance has yet to become ready. Once it is empty, it stays empty. */
    public CompletableFuture<Optional<String>> obstacle() {
        return hasBeenReady
                ? CompletableFuture.completedFuture(Optional.empty())
                : health.get().thenCompose(this::obstacleWith).thenApply(obstacle -> {
                    if (obstacle.isEmpty()) {
                        hasBeenReady = true;
                    }
                    return obstacle;
                });
    }

    public boolean hasBeenReady() {
        return hasBeenReady;
    }

    private CompletableFuture<Optional<String>> obstacleWith(NodeHealth own) {
        if (wasMember
                && own.live()
                && loop.nanoTime() - startNanos >= OTHERS_START_WITHIN.toNanos()
                && waitsForStoppedMembers.getAsBoolean()) {
            log.warn(
                    "this instance reports ready without its files, so that the platform starts the others: {}",
                    own.reason());
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return own.ready() ? rolloutObstacle.get() : CompletableFuture.completedFuture(Optional.of(own.reason()));
    }
}
