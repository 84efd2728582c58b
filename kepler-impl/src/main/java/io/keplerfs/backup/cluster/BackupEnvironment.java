package io.keplerfs.backup.cluster;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.Quota;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.BucketRevision;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What a {@link BackupSetup} gets from its node, or from the simulator. Its calls block.
 *
 * @param cluster serves calls also while those of the application are refused
 * @param quotas lists all buckets, each with its quota
 * @param node its label
 */
public record BackupEnvironment(
        KeplerCluster cluster,
        Supplier<CompletableFuture<Map<String, Quota>>> quotas,
        String node,
        FollowClock clock,
        Function<Target, TargetLink> links,
        SiteOpener sites,
        Leases leases) {

    /** Opens the copy of a bucket at a target. */
    public interface SiteOpener {
        Site open(TargetLink link, SitePlace place) throws IOException;
    }

    /** Acquires a lease, and renews it until the work has ended. */
    public interface Leases {
        void hold(Bucket bucket, String key, LeaseOptions options, Work work) throws IOException;
    }

    /** What is done under a lease. */
    public interface Work {
        void run(Lease lease) throws IOException;
    }

    Optional<BucketInfo> find(String bucket) throws KeplerException {
        return revisionOf(bucket).map(BucketRevision::info);
    }

    Optional<BucketRevision> revisionOf(String bucket) throws KeplerException {
        try {
            return Optional.of(InnerBucket.require(cluster.bucket(bucket)).revision());
        } catch (NotFoundException missing) {
            return Optional.empty();
        }
    }

    BucketInfo findOrCreate(String bucket) throws KeplerException {
        Optional<BucketInfo> found = find(bucket);
        if (found.isPresent()) {
            return found.get();
        }
        return InnerBucket.require(cluster.createBucket(bucket)).revision().info();
    }
}
