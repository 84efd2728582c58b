package io.keplerfs.folder;

import io.keplerfs.BucketInfo;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.LostHistory;
import io.keplerfs.Versions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tells where the versions that a bucket still has do not prove what it had at one time. */
final class HistoryGaps {
    /** One node can keep a version so long before a node that it cannot reach does. */
    private static final Duration LONGEST_DELAY = Duration.ofSeconds(15);

    private final LostHistory lost;
    private final ExpiredHistory expired;
    private final Instant time;
    private final boolean mayPrecedeUnrecordedStart;

    HistoryGaps(BucketInfo bucket, Instant time) {
        this(bucket, time, false);
    }

    private HistoryGaps(BucketInfo bucket, Instant time, boolean mayPrecedeUnrecordedStart) {
        this.mayPrecedeUnrecordedStart = mayPrecedeUnrecordedStart;
        this.lost = LostHistory.of(bucket.settings());
        this.expired = ExpiredHistory.beforeFirstRound(bucket)
                .filter(any -> time.isBefore(bucket.createdAt()))
                .orElse(ExpiredHistory.of(bucket.settings()))
                .and(lost.expired());
        this.time = time;
    }

    /**
     * Asks the versions if the bucket has no record of when it began to keep them. That follows an interrupted change, one by an earlier
     * release, and a merge.
     */
    static HistoryGaps read(BucketInfo bucket, Versions versions, String path, Instant time) throws KeplerException {
        LostHistory lost = LostHistory.of(bucket.settings());
        if (lost.versionedSince().equals(Optional.of(LostHistory.UNCONFIRMED_START))) {
            return new HistoryGaps(
                    bucket, time, mayPrecedeStart(versions, path, time.minus(LONGEST_DELAY), /* isStartKnown= */ true));
        }
        boolean wasOnBefore = lost.firstSuspendedAt()
                .filter(at -> at.isAfter(Instant.EPOCH) && !at.isAfter(time))
                .isPresent();
        boolean isRecorded = lost.versionedSince().isPresent() || wasOnBefore;
        return new HistoryGaps(
                bucket, time, !isRecorded && mayPrecedeStart(versions, path, time, /* isStartKnown= */ false));
    }

    /** A file from a time without versioning shows that there was a start. A kept version or a marker shows that it was earlier. */
    private static boolean mayPrecedeStart(Versions versions, String path, Instant time, boolean isStartKnown)
            throws KeplerException {
        boolean hadStart = isStartKnown;
        for (FileVersion version : versions.list(path)) {
            if (provesVersioning(version, time)) {
                return false;
            }
            hadStart |= !version.file().versioned();
        }
        List<FileVersion> others = path.isEmpty() ? List.of() : sampleOf(versions);
        return others.stream().noneMatch(version -> provesVersioning(version, time))
                && (hadStart
                        || others.stream().anyMatch(version -> !version.file().versioned()));
    }

    private static boolean provesVersioning(FileVersion version, Instant time) {
        return (version.file().versioned() || version.marker())
                && !version.file().modifiedAt().isAfter(time);
    }

    /** The restore of one folder must neither read the whole bucket, nor need the permission to. */
    private static List<FileVersion> sampleOf(Versions versions) throws KeplerException {
        try {
            return versions.listPage(ListOptions.prefix(""), Optional.empty()).versions();
        } catch (ForbiddenException onlyOwnFolder) {
            return List.of();
        }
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
        if (mayPrecedeUnrecordedStart) {
            return Optional.of(
                    "the bucket has not always kept versions, and nothing shows that it kept them at " + time);
        }
        return lost.versionedSince()
                .filter(since -> time.isBefore(since) && !since.equals(LostHistory.UNCONFIRMED_START))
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
