package io.keplerfs.inner;

import io.keplerfs.FileInfo;
import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * The decision table of a move: what its target shows, and what then becomes of its claimed source.
 *
 * <pre>
 * the target                         state     a caller that waits    a caller that gives up
 * is the copy of this claim          COPIED    deletes the source     deletes the source
 * is a rival's copy of this source   LOST      deletes the source     deletes the source
 * is as the claim expects it         PENDING   leaves the claim       releases the claim
 * is anything else                   BLOCKED   releases the claim     releases the claim
 * </pre>
 *
 * <p>The mover succeeds only in the first row. A copy that is {@linkplain MoveClaim#isVoidIn void} belongs in the last.
 * A rival is a mover that has taken this claim over, or whose claim this one has taken over.
 */
enum MoveState {
    COPIED,
    LOST,
    PENDING,
    BLOCKED;

    enum Step {
        DELETE_SOURCE,
        RELEASE,
        LEAVE
    }

    static MoveState of(MoveClaim claim, Optional<FileInfo> target) {
        VersionId version = target.map(FileInfo::version).orElse(VersionId.NONE);
        if (version.equals(claim.id())) {
            return target.filter(claim::isVoidIn).isPresent() ? BLOCKED : COPIED;
        } else if (target.flatMap(MoveClaim::behind).filter(claim::isSameMoveAs).isPresent()) {
            return LOST;
        }
        return version.equals(claim.replaced()) ? PENDING : BLOCKED;
    }

    Step next(boolean givesUp) {
        return switch (this) {
            case COPIED, LOST -> Step.DELETE_SOURCE;
            case PENDING -> givesUp ? Step.RELEASE : Step.LEAVE;
            case BLOCKED -> Step.RELEASE;
        };
    }

    /** Whether the content is at the target, so that no file system shows the source any more. */
    boolean hasArrived() {
        return next(false) == Step.DELETE_SOURCE;
    }
}
