package io.keplerfs.backup;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.Quota;
import io.keplerfs.backup.cluster.BackupEnvironment;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.lock.Lease;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * What followers get from their node.
 *
 * @param node its label
 * @param followed finds the buckets that have rules. It reads only buckets that have changed
 * @param newest reads a bucket, never from a cache
 * @param forcedEpoch tells the last view that an operator has forced, 0 for none
 * @param random thread-safe
 */
public record FollowEnvironment(
        KeplerCluster cluster,
        String node,
        Supplier<CompletableFuture<Set<String>>> followed,
        Function<String, CompletableFuture<BucketInfo>> newest,
        LongSupplier forcedEpoch,
        WrappingKeys keys,
        FollowClock clock,
        ThreadFactory threads,
        RandomGenerator random) {
    /** What the catalog of the backup and the restore of an empty cluster need. */
    public BackupEnvironment forBackup(Supplier<CompletableFuture<Map<String, Quota>>> quotas) {
        return new BackupEnvironment(
                cluster,
                quotas,
                node,
                clock,
                target -> new TargetLink(target, clock, threads, random),
                Sites::open,
                (bucket, key, options, work) -> {
                    ScheduledExecutorService renewals = new ScheduledThreadPoolExecutor(1, threads);
                    try (Lease lease = Lease.acquire(bucket, key, options)) {
                        var unused = lease.keepRenewing(renewals, lost -> {});
                        work.run(lease);
                    } finally {
                        renewals.shutdownNow();
                    }
                });
    }
}
