package io.keplerfs.folder;

import io.keplerfs.BucketInfo;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.FileVersion;
import io.keplerfs.Hold;
import io.keplerfs.LostHistory;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tells where the versions that a bucket still has do not prove what it had at one time. */
final class HistoryGaps {
    private final LostHistory lost;
    private final ExpiredHistory expired;
    private final Instant time;

    HistoryGaps(BucketInfo bucket, Instant time) {
        this.lost = LostHistory.of(bucket.settings());
        this.expired = ExpiredHistory.beforeFirstRound(bucket)
                .filter(any -> time.isBefore(bucket.createdAt()))
                .orElse(ExpiredHistory.of(bucket.settings()))
                .and(lost.expired());
        this.time = time;
    }

    /**
     * Says why the state of one key is unknown. Empty if it is known.
     *
     * @param then the newest version or marker that is not after the time
     * @param next the oldest one after the time
     * @param unversioned the one after the time that was written while versioning was off or suspended
     */
    Optional<String> ofKey(@Nullable FileVersion then, @Nullable FileVersion next, @Nullable FileVersion unversioned) {
        if (next == null) {
            return Optional.empty();
        } else if (unversioned != null && (then == null || mayFollowSuspension())) {
            return Optional.of("it was " + (unversioned.marker() ? "deleted" : "written") + " at "
                    + unversioned.file().modifiedAt()
                    + " while the bucket kept no versions, so nothing tells what it was before");
        }
        Instant replacedAt = next.file().modifiedAt();
        Optional<Instant> horizon = expired.horizonOf(next.file().key()).filter(time::isBefore);
        Optional<Instant> reached = horizon.filter(until -> !replacedAt.isAfter(until));
        if (then != null) {
            boolean outlastsNewer =
                    expired.leavesGaps() || !then.file().notes().hold().equals(Hold.NONE);
            return reached.filter(until -> outlastsNewer)
                    .map(until -> beyond(until) + ", so it may have had another version than the "
                            + (then.marker() ? "delete marker " : "version ")
                            + then.file().version());
        } else if (next.marker()) {
            return Optional.of("it lies beyond retention: it was deleted at " + replacedAt
                    + ", and the bucket has no version from before that");
        }
        return (expired.removesKeys() ? horizon : reached)
                .map(HistoryGaps::beyond)
                .or(this::beforeVersions)
                .map(why -> why + ", and its oldest version is from " + replacedAt);
    }

    /** A write without versioning replaces only another such write. If that one was newer than a kept version, it was of a suspension. */
    private boolean mayFollowSuspension() {
        return lost.firstSuspendedAt().filter(time::isBefore).isEmpty();
    }

    private Optional<String> beforeVersions() {
        return lost.versionedSince()
                .filter(time::isBefore)
                .map(since -> "the bucket keeps versions only since " + since);
    }

    /** Says why files with this prefix may be gone of which not even a marker is left. */
    Optional<String> ofVanishedKeys(String prefix) {
        return expired.horizonBelow(prefix)
                .filter(until -> expired.removesKeys() && time.isBefore(until))
                .map(until -> "files may be missing that nothing can name, because " + time
                        + " lies beyond retention: lifecycle rules have removed files that were deleted up to " + until
                        + ", with their delete markers")
                .or(() -> beforeVersions()
                        .map(why -> "files may be missing that nothing can name, because " + why
                                + ". A file that was deleted before that has left no trace"));
    }

    private static String beyond(Instant horizon) {
        return "it lies beyond retention: lifecycle rules have removed versions that were replaced up to " + horizon;
    }
}
