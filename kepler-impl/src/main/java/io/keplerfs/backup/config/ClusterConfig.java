package io.keplerfs.backup.config;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.LostHistory;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.UsagePage;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The configuration of one cluster.
 *
 * @param buckets by name
 * @param keys the oldest first, because the oldest key of a user describes that user
 */
public record ClusterConfig(
        UUID clusterId, Instant createdAt, List<BucketConfig> buckets, List<AccessKeys.Created> keys) {

    /** @param info its settings are {@linkplain RestorePlan#portable portable} */
    public record BucketConfig(BucketInfo info, Quota quota, List<Follower> followers) {
        String name() {
            return info.name();
        }
    }

    /** A mirror or a webhook. */
    public record Follower(String target, Mirrors.Rule rule) {
        public static Follower of(FollowRule stored) {
            return new Follower(stored.target(), new Mirrors.Rule(stored.kind(), stored.paused(), stored.options()));
        }

        boolean isMirror() {
            return rule.kind() == FollowerStatus.Kind.MIRROR;
        }

        boolean isRunningMirror() {
            return isMirror() && !rule.paused();
        }

        public boolean sendsDeletes() {
            return new FollowRule(target, rule.kind(), 0, Optional.empty(), false, 0, rule.options())
                    .mirrorOptions()
                    .deletes();
        }
    }

    /** Reads the keys first. A caller who may read those also sees every setting, which a gateway hides from others without an error. */
    public static ClusterConfig of(KeplerCluster cluster, Instant now) throws KeplerException {
        List<AccessKeys.Created> keys = keysOf(cluster);
        List<BucketConfig> buckets = new ArrayList<>();
        for (Map.Entry<String, Quota> listed : quotasOf(cluster).entrySet()) {
            // A node of 0.1.0-M8 lists no long settings, so each bucket is read by itself.
            new RestoreDestination(cluster, listed.getKey())
                    .find()
                    .filter(info -> !ReservedNotes.isSystem(info))
                    .ifPresent(info -> buckets.add(new BucketConfig(
                            new BucketInfo(
                                    info.name(),
                                    info.createdAt(),
                                    RestorePlan.portable(info.settings()).withoutNote(LostHistory.NOTE)),
                            listed.getValue(),
                            FollowRule.allIn(info.settings()).stream()
                                    .map(Follower::of)
                                    .toList())));
        }
        return new ClusterConfig(idOf(cluster), now.truncatedTo(ChronoUnit.MILLIS), List.copyOf(buckets), keys);
    }

    public List<String> bucketsMirroredTo(String target) {
        return buckets.stream()
                .filter(bucket -> bucket.followers.stream().anyMatch(one -> one.target.equals(target)))
                .map(BucketConfig::name)
                .toList();
    }

    /** The oldest first. */
    static List<AccessKeys.Created> keysOf(KeplerCluster cluster) throws KeplerException {
        return ClusterAdmin.of(cluster).accessKeys().export().stream()
                .sorted(Comparator.comparing(one -> one.key().createdAt()))
                .toList();
    }

    public static UUID idOf(KeplerCluster cluster) throws KeplerException {
        return cluster.status()
                .clusterId()
                .orElseThrow(() ->
                        new UnavailableException("the node has not joined a cluster yet. Try again when it is ready"));
    }

    /** Has an entry for every bucket. */
    static Map<String, Quota> quotasOf(KeplerCluster cluster) throws KeplerException {
        Map<String, Quota> quotas = new TreeMap<>();
        for (Optional<ListOptions> next = Optional.of(ListOptions.prefix("")); next.isPresent(); ) {
            UsagePage page = ClusterAdmin.of(cluster).quotas().usagePage(next.get());
            page.buckets().forEach(usage -> quotas.put(usage.bucket(), usage.quota()));
            next = page.next().map(next.get()::withAfter);
        }
        return quotas;
    }
}
