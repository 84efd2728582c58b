package io.keplerfs.cluster.view;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a store over from an older release, and refuses a rolling update that would not work. Thread-safe. See
 * docs/internals/protocol.md#format-levels.
 *
 * <p>At its first start after an update, a node asks all members for their releases. If one is {@linkplain Announcement#isBehind
 * behind}, the start fails, and the former release can run the store again. Otherwise the node marks its store, and lifts the level of
 * its view to {@link FormatLevel#OLDEST}. All nodes lift alike, so no vote is needed.
 *
 * <p>Until then the node learns no view, and announces the stored level. A higher one would make the running members stay out.
 */
public final class LevelLift {
    static final String LAST_RELEASE = "0.1.0-M8";

    /** A refused connection is faster. After such a time the member may be paused, or the first handshake was slow. */
    private static final Duration STALL = Duration.ofMillis(900);

    /** The machine of a member may be off, so its silence ends the wait at some point. */
    private static final int MOST_ATTEMPTS = 3;

    /** Longer than the transport repeats its last failure without a new attempt. */
    private static final Duration BETWEEN_ATTEMPTS = Duration.ofMillis(250);

    private static final Logger log = LoggerFactory.getLogger(LevelLift.class);

    private final Loop loop;
    private final NodeId self;
    private final Store store;
    private final Views views;

    private volatile OptionalInt waitingLevel = OptionalInt.empty();

    LevelLift(Loop loop, NodeId self, Store store, Views views) {
        this.loop = loop;
        this.self = self;
        this.store = store;
        this.views = views;
    }

    /** Call it once, before any message arrives, and not on the loop. */
    void load() {
        waitingLevel = store.read(this::levelIfUpdated).join();
    }

    private OptionalInt levelIfUpdated(Store.Snapshot tables) {
        int level = StoredOwnership.level(tables);
        boolean isUpdated = level < FormatLevel.OLDEST.number()
                || (level < views.releases().own().newestLevel()
                        && !views.releases().record().hasRun(tables));
        return level > 0 && isUpdated ? OptionalInt.of(level) : OptionalInt.empty();
    }

    /** The stored level, while this node has yet to take its store over. */
    OptionalInt waitingLevel() {
        return waitingLevel;
    }

    /**
     * Call it once, after the transport has started. It completes at once, except at the first start after an update.
     *
     * @return fails with a {@link PreconditionFailedException} that names both ways to update, if a member is behind
     */
    public CompletableFuture<Void> run() {
        if (waitingLevel.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        List<NodeId> members = views.known().stream()
                .flatMap(known -> known.allMembers().stream())
                .filter(member -> !member.equals(self))
                .sorted()
                .toList();
        return Futures.all(members, member -> ask(member, 1))
                .thenComposeAsync(all -> liftUnlessBehind(members), loop::execute);
    }

    private CompletableFuture<Void> ask(NodeId member, int attempt) {
        long beganNanos = loop.nanoTime();
        return views.releases().ask(member).thenCompose(told -> {
            boolean stalled = told.isEmpty() && loop.nanoTime() - beganNanos >= STALL.toNanos();
            return stalled && attempt < MOST_ATTEMPTS
                    ? loop.elapsed(BETWEEN_ATTEMPTS).thenCompose(later -> ask(member, attempt + 1))
                    : CompletableFuture.completedFuture(null);
        });
    }

    private CompletableFuture<Void> liftUnlessBehind(List<NodeId> members) {
        Optional<String> behind = members.stream()
                .flatMap(member -> views.releases().behind(member).stream())
                .findFirst();
        if (behind.isPresent()) {
            return CompletableFuture.failedFuture(new PreconditionFailedException(
                    "this node does not start, and its former release can still run its data directory: "
                            + withWays(behind.get())));
        }
        int stored = waitingLevel.orElseThrow();
        return views.promise()
                .mark()
                .thenCompose(marked -> store.write(StoredOwnership::lift))
                .thenAccept(lifted -> {
                    waitingLevel = OptionalInt.empty();
                    if (stored < views.level().number()) {
                        log.info(
                                "the format level of this node is lifted from {} to {}. Older releases cannot come back",
                                stored,
                                views.level().number());
                    }
                });
    }

    /** Adds to the description of a node that is behind how an operator gets on. */
    static String withWays(String behind) {
        return behind
                + ". Either stop all nodes, and then start this release on their data directories. Or update one node at a "
                + "time to " + LAST_RELEASE + ", run 'kepler upgrade finish', and then update again";
    }
}
