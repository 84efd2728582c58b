package io.keplerfs.backup.cluster;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.backup.config.ClusterConfig.BucketConfig;
import io.keplerfs.backup.config.ClusterConfig.Follower;
import io.keplerfs.backup.config.ConfigJson;
import io.keplerfs.backup.config.SavedKeys;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.inner.BucketRevision;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.values.Target;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What the catalog should say at one moment.
 *
 * @param buckets those that the backup covers, by name. Each has a running mirror among its followers, as after a restore
 * @param whole the same buckets with all their notes
 */
record CatalogContent(
        Map<String, BucketConfig> buckets, Map<String, BucketRevision> whole, SavedKeys keys, List<String> ownerTags) {

    static CatalogContent read(BackupPlan plan, Target target, BackupEnvironment environment) throws KeplerException {
        Map<String, BucketConfig> buckets = new TreeMap<>();
        Map<String, BucketRevision> whole = new TreeMap<>();
        for (Map.Entry<String, Quota> listed :
                Waiting.forResult(environment.quotas().get()).entrySet()) {
            String name = listed.getKey();
            Optional<BucketRevision> found = target.allows(name)
                    ? environment.revisionOf(name).filter(bucket -> !ReservedNotes.isSystem(bucket.info()))
                    : Optional.empty();
            found.ifPresent(bucket -> {
                whole.put(name, bucket);
                buckets.put(name, configOf(bucket.info(), listed.getValue(), target));
            });
        }
        return new CatalogContent(buckets, whole, SavedKeys.of(environment.cluster()), plan.ownerTags());
    }

    private static BucketConfig configOf(BucketInfo info, Quota quota, Target target) {
        FollowRule mirror = FollowRule.in(info.settings(), target.name())
                .orElseGet(() -> FollowRule.mirror(target.name(), 0, MirrorOptions.defaults()))
                .resume();
        List<Follower> followers = Stream.concat(
                        Stream.of(mirror),
                        FollowRule.allIn(info.settings()).stream()
                                .filter(rule -> !rule.target().equals(target.name())))
                .map(Follower::of)
                .toList();
        return new BucketConfig(
                new BucketInfo(info.name(), info.createdAt(), RestorePlan.portable(info.settings())), quota, followers);
    }

    List<String> withoutMirrorTo(Target target) {
        return whole.values().stream()
                .map(BucketRevision::info)
                .filter(info -> FollowRule.in(info.settings(), target.name()).isEmpty())
                .map(BucketInfo::name)
                .toList();
    }

    /** Lets a node see that the catalog is up to date without a request to the target. */
    String digest() {
        Hasher hash = Hashing.sha256().newHasher();
        buckets.values().forEach(bucket -> hash.putBytes(ConfigJson.BUCKET.bytes(bucket)));
        return hash.putUnencodedChars(keys.text())
                .putUnencodedChars(ownerTags.toString())
                .hash()
                .toString();
    }
}
