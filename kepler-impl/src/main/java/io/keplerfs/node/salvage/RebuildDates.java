package io.keplerfs.node.salvage;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.restore.StateDate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Keeps and compares the {@linkplain StateDate dates of the originals} while one bucket is rebuilt. For one thread. */
final class RebuildDates {
    private final Bucket bucket;
    private final BucketInfo info;
    private final InstantSource clock;
    /** Null until a file is in the way. */
    private @Nullable Instant rebuiltBefore;

    RebuildDates(Bucket bucket, BucketInfo info, InstantSource clock) {
        this.bucket = bucket;
        this.info = info;
        this.clock = clock;
    }

    Notes addTo(Notes notes, FileInfo salvaged) {
        return StateDate.notesOfRebuilt(salvaged, notes, info.createdAt());
    }

    /** Whether a tool has written the newest version from an older backup. What a user has written stays. */
    boolean isRestoredFromEarlier(Optional<FileVersion> newest, FileInfo salvaged) throws KeplerException {
        if (newest.isEmpty()) {
            return false;
        }
        if (rebuiltBefore == null) {
            rebuiltBefore = StateDate.rebuiltBefore(info, ChangeCursor.clusterTimeOf(bucket), clock.instant());
        }
        StateDate present = StateDate.in(bucket, newest.get().file(), rebuiltBefore);
        // The salvaged version may come from an earlier rebuild itself. So both its id and its date must be later.
        return present.writer() != StateDate.Writer.USER
                && present.time().isBefore(StateDate.of(salvaged, Instant.MAX).time())
                && present.time().isBefore(salvaged.modifiedAt());
    }
}
