package io.keplerfs.follow.config;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.restore.RestoreDestination;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Tells which parts of a configuration a cluster has had, so that an apply does not undo a removal, such as that of a leaked key.
 * The cluster of the export has had all of them. Any other cluster gets an empty file in its system bucket for each part.
 *
 * <p>The files are {@code applied/buckets/NAME}, {@code applied/keys/ID} and {@code applied/followers/TARGET/BUCKET}.
 * For a promoted bucket, the third name ends with a slash and the time of the promotion.
 */
record AppliedMarks(KeplerCluster cluster, boolean isOrigin, Set<String> marks) {
    private static final String PREFIX = "applied/";

    static AppliedMarks read(KeplerCluster cluster, ClusterConfig config) throws KeplerException {
        Set<String> marks = new HashSet<>();
        Optional<ListOptions> next = new RestoreDestination(cluster, SystemBucket.NAME)
                .find()
                .filter(ReservedNotes::isSystem)
                .map(system -> ListOptions.prefix(PREFIX));
        while (next.isPresent()) {
            ListPage page = cluster.bucket(SystemBucket.NAME).listPage(next.get());
            page.files().forEach(file -> marks.add(file.key()));
            next = page.next().map(next.get()::withAfter);
        }
        return new AppliedMarks(cluster, ClusterConfig.idOf(cluster).equals(config.clusterId()), marks);
    }

    static String ofBucket(String name) {
        return PREFIX + "buckets/" + name;
    }

    static String ofKey(String id) {
        return PREFIX + "keys/" + id;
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

    /** Whether clients were admitted to this bucket after a restore, which may have been incomplete. */
    boolean wasOpened(BucketInfo bucket) {
        return marks.contains(ofOpened(bucket));
    }

    /** Unlike the other marks, the cluster of the export needs this one too. */
    void addOpened(BucketInfo bucket) throws KeplerException {
        if (!wasOpened(bucket)) {
            SystemBucket.create(cluster).put(ofOpened(bucket), new byte[0]);
        }
    }

    private static String ofOpened(BucketInfo bucket) {
        return ofBucket(bucket.name()) + "/opened/" + bucket.createdAt().toEpochMilli();
    }
}
