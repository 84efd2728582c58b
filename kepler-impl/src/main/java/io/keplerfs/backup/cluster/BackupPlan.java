package io.keplerfs.backup.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.spi.Keyring;
import io.keplerfs.values.Target;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * What the settings of a node say about its backup.
 *
 * @param buckets those that the settings name. They only tell where a backup is, because it covers all buckets
 * @param backup the target that the buckets are mirrored to, and restored from
 * @param restoreFrom fills an empty cluster that has no backup of its own, and is never written to
 * @param restoreWithout the tokens of the files that an operator has given up
 * @param clusterName empty without discovery
 * @param secrets thread-safe. They can change while the node runs
 */
public record BackupPlan(
        List<String> buckets,
        Optional<Target> backup,
        Optional<Target> restoreFrom,
        List<String> restoreWithout,
        String clusterName,
        Supplier<Keyring> secrets) {
    private static final int TAG_DIGITS = 32;

    public BackupPlan {
        buckets = List.copyOf(buckets);
        restoreWithout = List.copyOf(restoreWithout);
    }

    /** Whether the backup has the files of this bucket of an application. */
    public boolean covers(String bucket) {
        return !bucket.equals(SystemBucket.NAME)
                && backup.filter(target -> target.allows(bucket)).isPresent();
    }

    /** Returns one keyed tag of the cluster's name for each secret. So a claim stays valid through each step of a rotation. */
    public List<String> ownerTags() {
        return secrets.get().secrets().stream()
                .map(secret -> Hashing.hmacSha256(secret.getBytes(UTF_8))
                        .hashString("keplerfs backup owner:" + clusterName, UTF_8)
                        .toString()
                        .substring(0, TAG_DIGITS))
                .sorted()
                .toList();
    }
}
