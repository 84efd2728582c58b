package io.keplerfs.backup.config;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.follow.feed.SystemBucket;
import java.util.Optional;
import java.util.Set;

/**
 * Tells which parts of a configuration a cluster has had, so that an apply does not undo a removal, such as that of a leaked key.
 * The cluster of the export has had all of them. Any other cluster gets an empty file in its system bucket for each part.
 * A node also writes that file when it removes an access key. Earlier releases did not, so an apply still marks the keys that it has seen.
 *
 * <p>The files are {@code applied/buckets/NAME}, {@code applied/keys/ID} and {@code applied/followers/TARGET/BUCKET}.
 * For a promoted bucket, the third name ends with a slash and the time of the promotion.
 */
record AppliedMarks(KeplerCluster cluster, boolean isOrigin, Set<String> marks) {
    private static final String PREFIX = "applied/";

    static AppliedMarks read(KeplerCluster cluster, ClusterConfig config) throws KeplerException {
        Set<String> marks = RecoveryMarks.keysBelow(cluster, PREFIX);
        return new AppliedMarks(cluster, ClusterConfig.idOf(cluster).equals(config.clusterId()), marks);
    }

    static String ofBucket(String name) {
        return PREFIX + "buckets/" + name;
    }

    static String ofKey(String id) {
        return ReservedNotes.KEY_MARKS + id;
    }

    /** A bucket gives up its mirrors and webhooks when it becomes a target again. So a removal counts only until the next promotion. */
    static String ofFollower(String bucket, String target, Optional<String> promotion) {
        return PREFIX + "followers/" + target + "/" + bucket
                + promotion.map(time -> "/" + time).orElse("");
    }

    boolean has(String mark) {
        return isOrigin || marks.contains(mark);
    }

    void add(String mark) throws KeplerException {
        if (!has(mark)) {
            SystemBucket.create(cluster).put(mark, new byte[0]);
        }
    }

    RecoveryMarks ofRecovery(Optional<BucketInfo> bucket) {
        return bucket.map(found -> RecoveryMarks.of(found, marks)).orElse(RecoveryMarks.NONE);
    }
}
