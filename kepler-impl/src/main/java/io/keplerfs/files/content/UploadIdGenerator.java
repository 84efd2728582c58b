package io.keplerfs.files.content;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Makes the ids of uploads. An id contains the time at which the upload began, and so tells until when it may be committed.
 *
 * <pre>
 * long stamp    hybrid clock of the coordinator at the beginning
 * long random   ends with the 24 bits a99e4d if several versions of the file may share the upload
 * </pre>
 *
 * <p>A coordinator commits an upload only under ballots below the stamp plus the longest time of an upload. A node that takes
 * the upload for dead first resolves the register under a ballot above that. So a coordinator that was paused for a day can
 * only fail. The ballots decide this, no clock does.
 */
public final class UploadIdGenerator {
    private static final int COUNTER_BITS = 16;
    /** A stamp farther ahead is none: the ids of the first release were random throughout. */
    private static final long MOST_AHEAD_MILLIS = Duration.ofDays(1).toMillis();

    private static final long MARK_MASK = 0xff_ffff;
    private static final long SHARED_MARK = 0xa9_9e4d;

    private UploadIdGenerator() {}

    static VersionId asShared(VersionId upload) {
        UUID id = upload.uuid();
        return new VersionId(
                new UUID(id.getMostSignificantBits(), (id.getLeastSignificantBits() & ~MARK_MASK) | SHARED_MARK));
    }

    /** Whether appends may extend the upload. An id that has the mark by chance does no harm, because all rules follow the mark. */
    public static boolean isShared(VersionId upload) {
        return (upload.uuid().getLeastSignificantBits() & MARK_MASK) == SHARED_MARK;
    }

    /** An id for an upload that begins now. Fails as unavailable. Thread-safe. */
    public static CompletableFuture<VersionId> next(Loop loop, HybridClock clock) {
        return clock.nextReserved()
                .thenApplyAsync(begun -> new UUID(begun.time(), loop.random().nextLong()), loop::execute)
                .thenApply(VersionId::new);
    }

    /** The ballots that may commit the upload. */
    public static BallotWindow commitBallots(VersionId upload, Duration longest) {
        return BallotWindow.below(end(upload, longest));
    }

    /** The ballots that prove that the upload can never be committed any more. */
    static BallotWindow sealBallots(VersionId upload, Duration longest, long nowMillis) {
        return hasStamp(upload, nowMillis) ? BallotWindow.from(end(upload, longest)) : BallotWindow.ANY;
    }

    /** Whether its time is almost over. Only used to decide when to begin a new upload. */
    public static boolean isExpiring(VersionId upload, Duration longest, long nowMillis) {
        return !hasStamp(upload, nowMillis)
                || nowMillis + longest.toMillis() / 4 >= end(upload, longest) >>> COUNTER_BITS;
    }

    /** When the upload began, by the time of its cluster. 0 if its id does not tell. */
    public static long beganMillis(VersionId upload, long nowMillis) {
        return hasStamp(upload, nowMillis) ? upload.uuid().getMostSignificantBits() >>> COUNTER_BITS : 0;
    }

    private static boolean hasStamp(VersionId upload, long nowMillis) {
        long stamp = upload.uuid().getMostSignificantBits();
        return stamp > 0 && stamp >>> COUNTER_BITS < nowMillis + MOST_AHEAD_MILLIS;
    }

    private static long end(VersionId upload, Duration longest) {
        long stamp = upload.uuid().getMostSignificantBits();
        return stamp + (longest.toMillis() << COUNTER_BITS);
    }
}
