package io.keplerfs.nio.protocol;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.PathChange;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Offers the changes of one file system to its node, which runs each as one call. Thread-safe.
 *
 * <p>The offer is a shortcut for an ordinary file: it saves round trips, and takes its turn among the appends. The single steps in {@code
 * FileCopy}, {@code FileTree} and {@code AttributeView} are the complete way, and no format level makes them needless:
 *
 * <ul>
 *   <li>An application's wrapper of a bucket may change keys or check rights, so it gets only public calls and no offer.
 *   <li>A move between two file systems can have two access keys, buckets or clusters.
 *   <li>A proxy may block the route of the offer.
 *   <li>The node knows nothing of directories, markers and reservations beyond whether they are in the way. Nor does it know the listings
 *       and the channels of a file system, on which it depends whether a claim is completed and which writers a delete ends.
 * </ul>
 *
 * <p>Both ways run the same {@code MoveProtocol}, and {@code FileRules} decides the commits of both.
 */
public final class NodeCalls {
    /** A proxy that blocks these calls may pass them by then. */
    private static final Duration ASK_AGAIN_AFTER = Duration.ofMinutes(1);

    private final Optional<InnerBucket> node;
    private final Repeats repeats;
    private volatile long asksFromNanos;

    public NodeCalls(Bucket bucket, Repeats repeats) {
        this.node = InnerBucket.of(bucket);
        this.repeats = repeats;
        this.asksFromNanos = repeats.environment().nanoTime();
    }

    /** Whether a declined offer waits for the slowest node. All nodes must learn of a remote one, because a proxy may repeat it. */
    public boolean declinesSlowly() {
        return node.isPresent() && !node.get().isEmbedded();
    }

    /** Returns the id of the change. Empty if nothing was changed, and the caller must take the single steps, which tell why. */
    public Optional<VersionId> offer(String key, PathChange change) throws IOException {
        if (node.isEmpty() || repeats.environment().nanoTime() - asksFromNanos < 0) {
            return Optional.empty();
        }
        try {
            return Optional.of(repeats.untilKnown(
                    PutOptions.defaults(), options -> node.get().changePath(key, change, options)));
        } catch (KeplerException failure) {
            if (!PathChange.isDeclined(failure)) {
                throw failure;
            } else if (PathChange.isBlocked(failure)) {
                asksFromNanos = repeats.environment().nanoTime() + ASK_AGAIN_AFTER.toNanos();
            }
            return Optional.empty();
        }
    }
}
