package io.keplerfs;

import io.keplerfs.text.Description;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Contains the next changes of a bucket, see {@link Bucket#changePage}.
 *
 * @param changes at most one for each key
 * @param cursor continues the feed behind this page. A page without changes has one too
 * @param more whether further changes are waiting. If not, pause before you ask again
 * @param caughtUpAt the time of the cluster at which no owner had further changes. Empty if there are more, or if an owner was
 *     unreachable
 */
public record ChangePage(List<Change> changes, String cursor, boolean more, Optional<Instant> caughtUpAt) {
    /** Before a cursor, it asks to skip the changes that are older than the first page. */
    public static final String SKIP = "skip.";

    /** A write gets its time before it commits. This is far more than a commit takes, and than the clocks of two nodes differ. */
    private static final Duration LONGEST_COMMIT = Duration.ofMinutes(1);

    public ChangePage {
        changes = List.copyOf(changes);
    }

    /**
     * A minute before {@link #caughtUpAt}. Each version that has been the newest since before this time was on this page or an earlier
     * one, or is older than the subscriber's first cursor.
     */
    public Optional<Instant> toldUntil() {
        return caughtUpAt.map(time -> time.minus(LONGEST_COMMIT));
    }

    @Override
    public String toString() {
        return new Description("ChangePage")
                .with("changes", changes)
                .with("more", more)
                .toString();
    }
}
