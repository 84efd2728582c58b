package io.keplerfs.backup.restore;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.backup.site.VersionStamp;
import io.keplerfs.inner.MoveClaim;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/**
 * Completes the moves that the end of a cluster has interrupted between their copy and their delete. Restored files have no claims, so
 * nobody else would. It needs the original version ids. Thread-safe.
 */
final class UnfinishedMoves {
    /** @param isClaimed whether the source has the claim. Otherwise only the copy tells of the move */
    private record Move(MoveClaim claim, boolean isClaimed) {}

    private final Instant recentAfter;

    /** By the id of the copy. */
    private final Map<String, Move> moves = new ConcurrentSkipListMap<>();

    /** @param recentAfter the backup has the claim or the delete of each source whose move began before this time */
    UnfinishedMoves(Instant recentAfter) {
        this.recentAfter = recentAfter;
    }

    /** Looks at the notes of a current copy. */
    void see(String key, VersionStamp stamp, Notes notes) {
        MoveClaim.in(notes).filter(MoveClaim::isOpen).ifPresent(claim -> {
            boolean isSource = claim.source().equals(stamp.id());
            if (isSource || isRecentCopy(claim, stamp)) {
                claim.withPrefixOf(key, isSource)
                        .ifPresent(whole -> moves.merge(
                                claim.id().toString(),
                                new Move(whole, isSource),
                                (one, other) -> one.isClaimed ? one : other));
            }
        });
    }

    /** A copy keeps its claim for good. In a bucket with versions, a user may have brought the source back after the move. */
    private boolean isRecentCopy(MoveClaim claim, VersionStamp stamp) {
        return claim.id().equals(stamp.id())
                && !stamp.versioned()
                && stamp.id().notBeforeMillis().orElse(0) > recentAfter.toEpochMilli();
    }

    /** Call it when all files are restored. The listener gets the key of each source that this pass or an earlier one may have deleted. */
    void complete(Bucket bucket, FileWalk walk, Consumer<String> deleted) {
        moves.forEach((copy, move) -> walk.submit(
                move.claim.sourceKey(),
                () -> {
                    String key = move.claim.sourceKey();
                    String source = move.claim.source().toString();
                    if (find(bucket, move.claim.targetKey(), copy).isPresent()) {
                        deleted.accept(key);
                        // A user can bring a versioned source back, even if versioning was suspended for its copy.
                        if (find(bucket, key, source)
                                .filter(file -> move.isClaimed || !file.versioned())
                                .isPresent()) {
                            bucket.delete(key, DeleteOptions.ifMatch(source));
                        }
                    }
                    return Optional.empty();
                },
                false));
    }

    private static Optional<FileInfo> find(Bucket bucket, String key, String etag) throws IOException {
        return bucket.find(key).filter(file -> file.etag().equals(etag));
    }
}
