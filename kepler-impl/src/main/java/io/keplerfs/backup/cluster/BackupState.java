package io.keplerfs.backup.cluster;

import static io.keplerfs.base.wire.Codec.LONG;
import static io.keplerfs.base.wire.Codec.TEXT;

import com.google.common.hash.Hashing;
import io.keplerfs.CorruptFileException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.values.Target;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Tells all nodes what their cluster has last done at the target of its backup. It is a file below {@code backup/} in the system bucket,
 * one for each address of a target:
 *
 * <pre>
 * {"format":1,"home":"shop-backup","lineage":UUID,"generation":2,"clusters":[UUID],"refusal":"",
 *  "renewedAt":1767225600000,"lease":".kepler/lease/2026-01-01","addresses":["10.0.0.7:7000"],
 *  "digest":"9c1f...","forcedEpoch":0,"buckets":["files"]}
 * </pre>
 *
 * @param home the bucket at the target that has the catalog
 * @param clusters as in the catalog
 * @param refusal why this cluster may not write to the backup. Otherwise empty
 */
record BackupState(String home, Lineage lineage, List<UUID> clusters, String refusal, Renewal renewal, Listed listed) {
    private static final int FORMAT = 1;

    private static final Codec<BackupState> JSON = Codec.object(json -> {
        json.format(FORMAT);
        return new BackupState(
                json.field("home", BackupState::home, TEXT),
                new Lineage(
                        json.field("lineage", of -> of.lineage.id(), Catalog.ID),
                        json.field("generation", of -> of.lineage.generation(), LONG)),
                json.field("clusters", BackupState::clusters, Catalog.ID.list()),
                json.field("refusal", BackupState::refusal, TEXT),
                new Renewal(
                        json.field("renewedAt", of -> of.renewal.beganMillis, LONG),
                        json.field("lease", of -> of.renewal.key, TEXT),
                        json.field("addresses", of -> of.renewal.addresses, TEXT.list())),
                new Listed(
                        json.field("digest", of -> of.listed.digest, TEXT),
                        json.field("forcedEpoch", of -> of.listed.forcedEpoch, LONG),
                        json.field("buckets", of -> of.listed.buckets, TEXT.list())));
    });

    /**
     * The last write of the lease.
     *
     * @param beganMillis by the time of the cluster, and from before the request
     */
    record Renewal(long beganMillis, String key, List<String> addresses) {
        static final Renewal NONE = new Renewal(0, "", List.of());

        boolean isDue(long nowMillis, List<String> running) {
            return equals(NONE)
                    || Math.abs(nowMillis - beganMillis) >= BackupLease.RENEW_EVERY.toMillis()
                    || !addresses.equals(running);
        }
    }

    /**
     * What the catalog has of this cluster.
     *
     * @param digest see {@link CatalogContent#digest}. Empty if work is left
     * @param buckets those that this cluster has had. Only such a bucket counts as deleted if it is missing, and only until a view is forced.
     *     A deleted one stays until its place is empty
     */
    record Listed(String digest, long forcedEpoch, List<String> buckets) {
        static final Listed NONE = new Listed("", 0, List.of());
    }

    /** A deploy can give a target another address, and both kinds of nodes then run for a while. */
    static String keyOf(Target target) {
        String address = target.urls() + " " + target.bucket().orElse("") + " " + target.prefix();
        return "backup/" + target.name() + "/"
                + Hashing.sha256()
                        .hashString(address, StandardCharsets.UTF_8)
                        .toString()
                        .substring(0, 16);
    }

    /** Empty also if the file is lost. The next update of the catalog then finds out everything again. */
    static Optional<BackupState> read(KeplerCluster cluster, Target target) throws KeplerException {
        try {
            return JSON.parse(new String(cluster.bucket(SystemBucket.NAME).get(keyOf(target)), StandardCharsets.UTF_8));
        } catch (NotFoundException | CorruptFileException none) {
            return Optional.empty();
        }
    }

    void write(KeplerCluster cluster, Target target) throws KeplerException {
        cluster.bucket(SystemBucket.NAME)
                .put(keyOf(target), JSON.bytes(this), PutOptions.defaults().withContentType("application/json"));
    }

    BackupState refusedBecause(String why) {
        return new BackupState(home, lineage, clusters, why, Renewal.NONE, listed);
    }

    BackupState with(Listed others) {
        return new BackupState(home, lineage, clusters, refusal, renewal, others);
    }
}
