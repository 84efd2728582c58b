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

/** Offers the changes of one file system to its node, which runs each as one call. Thread-safe. */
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
