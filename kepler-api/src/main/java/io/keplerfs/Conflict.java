package io.keplerfs;

import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Optional;

/**
 * A version of a file that lost against a concurrent write. Neither writer knew of the other, and at least one of them
 * used {@link Durability#FAST}.
 *
 * @param loser the version that is no longer visible. Its bytes are kept for {@link KeplerOptions#conflictRetention()}
 * @param winner the version that won. It can be a delete, and may have been overwritten since. Empty if there was none:
 *     the file may have been deleted while the node with the losing version was not in the cluster
 * @param detectedAt the time of detection, by the clock of the node that found the conflict
 */
public record Conflict(FileInfo loser, Optional<VersionId> winner, Instant detectedAt) {
    /** The content type of the empty {@link #loser()} that stands for a delete. */
    public static final String DELETE_CONTENT_TYPE = "application/x-keplerfs-delete";

    /**
     * Whether the loser is a fast delete. The winner, such as an append, did not know of the delete, so the file may still have the
     * deleted content.
     */
    public boolean isDelete() {
        return loser.sizeBytes() == 0 && loser.contentType().equals(DELETE_CONTENT_TYPE);
    }
}
