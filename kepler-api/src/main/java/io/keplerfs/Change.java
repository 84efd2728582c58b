package io.keplerfs;

import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Optional;

/**
 * Says that a file was written or deleted, see {@link Bucket#changes}.
 *
 * <p>A delete marker arrives as a delete, and so may the delete of a missing file. After new notes or the removal of an older
 * version, a page reports the newest version again. A subscription drops such duplicates for the last 10,000 keys.
 *
 * <p>If every owner was replaced or has recovered from a snapshot since the last page, the feed repeats every file. It then cannot
 * detect whether the cluster was restored meanwhile. The restore of a single node leaves cursors valid.
 *
 * <p>A subscriber costs one thread, a remote one also a connection, and each change costs a read of its manifest. It asks the owners
 * every 25 ms while changes arrive. In a quiet bucket it asks every 10 s, and the owners wake it. If that message is lost, a change
 * is up to 10 s late.
 *
 * @param key the file
 * @param version the id of the put or of the delete
 * @param deleted whether it was a delete
 * @param cursor continues the feed behind this change. Store it when you have handled this change and all before it
 * @param newestSince when the version became the newest one of its key, by the time of the cluster. Empty if that is unknown
 * @param edited whether the key was changed after that without a new version: it has got new notes, or lost an older version. The
 *     feed may not have told the version before, because it tells only the latest state of a key
 */
public record Change(
        String key, VersionId version, boolean deleted, String cursor, Optional<Instant> newestSince, boolean edited) {

    /**
     * Whether this is only an edit of a version that was already the newest before this time of the cluster. With the time of
     * {@link ChangePage#toldUntil} of an earlier page, the change has no new content.
     */
    public boolean isEditOfVersionBefore(Instant time) {
        return edited && newestSince.filter(since -> since.isBefore(time)).isPresent();
    }
}
