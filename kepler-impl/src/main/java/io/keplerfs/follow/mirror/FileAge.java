package io.keplerfs.follow.mirror;

import com.google.common.hash.Funnels;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.restore.StateDate;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Optional;

/** How the state of a file relates to that of its copy. A restore replaces only an older file, and an adoption accepts only a newer one. */
enum FileAge {
    OLDER,
    /** Or of the same moment. */
    NEWER,
    UNKNOWN;

    /**
     * A version whose id is older than this time comes from a rebuild. In the bucket that owns the backup, such an id may also come from
     * a client with a wrong clock.
     */
    static Instant rebuiltBefore(
            KeplerCluster cluster, BucketInfo bucket, Optional<MirrorClaim> claim, FollowClock clock)
            throws IOException {
        return claim.filter(found -> found.isOf(bucket)).isPresent()
                ? Instant.EPOCH
                : StateDate.rebuiltBefore(
                        bucket, ChangeCursor.clusterTimeOf(cluster.bucket(bucket.name())), clock.wall());
    }

    /** @param arrivedAt stands in for the date of an object that no mirror has written */
    static FileAge of(Bucket bucket, Instant rebuiltBefore, FileInfo file, Site.Entry copy, Instant arrivedAt)
            throws IOException {
        Instant ofCopy = copy.origin().map(Origin::writtenAt).orElse(arrivedAt);
        StateDate state = StateDate.in(bucket, file, rebuiltBefore);
        if (state.time().isBefore(ofCopy)) {
            // A rebuilt file tells when its write began, and a copy when its write ended.
            boolean mayOverlap = state.writer() == StateDate.Writer.REBUILD
                    && state.time().plus(StateDate.USUAL_WRITE).isAfter(ofCopy);
            return mayOverlap && beginsWith(bucket, file, copy) ? UNKNOWN : OLDER;
        }
        if (state.writer() == StateDate.Writer.REBUILD
                && state.time().isBefore(ofCopy.plus(StateDate.USUAL_WRITE))
                && copy.sizeBytes() == file.sizeBytes()
                && (file.sizeBytes() == 0 || beginsWith(bucket, file, copy))) {
            // Only notes such as tags can differ, and they have no date.
            return UNKNOWN;
        }
        // A file that was set aside and rebuilt looks like a slow upload.
        Instant began = StateDate.beginningOf(file);
        return state.writer() == StateDate.Writer.USER
                        && began.isBefore(ofCopy)
                        && began.plus(StateDate.USUAL_WRITE).isBefore(state.time())
                ? UNKNOWN
                : NEWER;
    }

    /** Whether the user has restored the file to an earlier time when the state of the copy existed already, and so has given that up. */
    static boolean isChosenOver(Bucket bucket, Instant rebuiltBefore, FileInfo file, Site.Entry copy, Instant arrivedAt)
            throws IOException {
        return !file.modifiedAt().isBefore(copy.origin().map(Origin::writtenAt).orElse(arrivedAt))
                && StateDate.in(bucket, file, rebuiltBefore).writer() == StateDate.Writer.MIRROR_RESTORE_TO_A_TIME;
    }

    private static boolean beginsWith(Bucket bucket, FileInfo file, Site.Entry copy) throws IOException {
        if (copy.origin().isEmpty() || copy.sizeBytes() == 0 || copy.sizeBytes() > file.sizeBytes()) {
            return false;
        }
        Hasher hasher = Hashing.sha256().newHasher();
        try (InputStream bytes =
                bucket
                        .versions()
                        .snapshot(
                                file.key(),
                                file.version(),
                                GetOptions.defaults().withStoredBytes())
                        .stream(0, copy.sizeBytes())) {
            bytes.transferTo(Funnels.asOutputStream(hasher));
        } catch (CorruptFileException damaged) {
            return false;
        }
        return hasher.hash().toString().equals(copy.origin().get().sha256());
    }
}
