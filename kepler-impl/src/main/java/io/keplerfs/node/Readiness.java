package io.keplerfs.node;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.NodeHealth;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether an instance is ready. Every probe of a platform gets its answer from {@link #obstacle}. Thread-safe.
 *
 * <p>An instance becomes ready when it serves files and a rollout may go on. It then stays ready until it stops or fails, because an
 * outage of files must not take the whole application out of its balancer. See docs/operating/deploying.md#when-a-pod-is-ready.
 *
 * <p>A platform may start the next instance only when this one is ready. So a former member also becomes ready without a majority, if
 * the missing members are stopped. If any node runs that it cannot reach, it stays unready, and a broken rollout stops.
 */
final class Readiness {
    /** Instances that return together have found each other within this time. */
    static final Duration RESTART_WAITS = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(Readiness.class);

    /** What an earlier run has left on the disk. */
    enum Disk {
        NEW,
        /** The node was drained out of the view, and must fetch its share again. */
        OF_FORMER_MEMBER,
        OF_MEMBER
    }

    /** The state of the node. */
    interface Node {
        CompletableFuture<NodeHealth> health(boolean withRedundant);

        /** Whether the node has failed, is stopping, or was drained by an operator. Sends no message. */
        boolean isLeaving();

        /** Whether some files lack a majority although every seed answers. Sends no message. */
        boolean waitsForStoppedMembers();

        /** What the members still have to do before a rollout may go on. Empty if nothing. */
        CompletableFuture<Optional<String>> unfinishedWork();
    }

    private final Node node;
    private final Disk disk;
    private final LongSupplier nanoClock;
    private final long startNanos;
    private volatile boolean hasBeenReady;
    private volatile boolean isAwaited;

    Readiness(Node node, Disk disk, LongSupplier nanoClock) {
        this.node = node;
        this.disk = disk;
        this.nanoClock = nanoClock;
        this.startNanos = nanoClock.getAsLong();
    }

    /** Returns why the instance is not ready. Empty if it is. */
    CompletableFuture<Optional<String>> obstacle() {
        if (node.isLeaving()) {
            return node.health(false).thenApply(own -> Optional.of(own.reason()));
        } else if (hasBeenReady) {
            return completedFuture(Optional.empty());
        }
        return node.health(false).thenCompose(this::firstObstacle).thenApply(obstacle -> {
            if (obstacle.isEmpty()) {
                hasBeenReady = true;
            }
            return obstacle;
        });
    }

    private CompletableFuture<Optional<String>> firstObstacle(NodeHealth own) {
        if (disk != Disk.NEW && own.live() && hasWaitedForOthers() && node.waitsForStoppedMembers()) {
            log.warn(
                    "this instance reports ready without its files, so that the platform starts the others: {}",
                    own.reason());
            return completedFuture(Optional.empty());
        } else if (!own.ready()) {
            return completedFuture(Optional.of(own.reason()));
        }
        return node.unfinishedWork().thenApply(work -> {
            isAwaited = true;
            if (work.isPresent() && disk == Disk.OF_MEMBER && hasWaitedForOthers()) {
                log.warn("this node has kept its disk, so it no longer holds up an update. Still open: {}", work.get());
                return Optional.empty();
            }
            return work;
        });
    }

    private boolean hasWaitedForOthers() {
        return nanoClock.getAsLong() - startNanos >= RESTART_WAITS.toNanos();
    }

    boolean hasBeenReady() {
        return hasBeenReady;
    }

    /** Whether a probe has been told to wait for the members, and none has passed since. */
    boolean isAwaited() {
        return isAwaited && !hasBeenReady;
    }
}
