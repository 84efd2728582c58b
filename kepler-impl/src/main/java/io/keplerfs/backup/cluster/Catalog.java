package io.keplerfs.backup.cluster;

import static io.keplerfs.base.wire.Codec.BOOLEAN;
import static io.keplerfs.base.wire.Codec.LONG;
import static io.keplerfs.base.wire.Codec.TEXT;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.admin.Quota;
import io.keplerfs.backup.config.ClusterConfig.BucketConfig;
import io.keplerfs.backup.config.ConfigJson;
import io.keplerfs.backup.config.SealedKeys;
import io.keplerfs.backup.mirror.SiteClaim;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.inner.BucketRevision;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Says whose backup a target holds, and what belongs to it. It is the object {@code .kepler/cluster}:
 *
 * <pre>
 * {"format":1,"lineage":UUID,"generation":2,"clusters":[UUID,UUID],"owners":["5f0c..."],"writtenAt":1767225600000,
 *  "buckets":[{"root":true,"state":"claimed","revision":115817712844800000,"bucket":{...}}],
 *  "keys":["-----BEGIN KEPLERFS CONFIGURATION-----..."]}
 * </pre>
 *
 * <p>Each {@code bucket} is written as in an export of the configuration.
 *
 * @param clusters those that have owned the backup, with the present owner at the end
 * @param ownerTags see {@link BackupPlan#ownerTags}
 * @param writtenMillis by the wall clock of the writer
 * @param bypassedMillis the date of the last claim that {@linkplain SiteClaim#bypassesCatalog bypassed} it and that an adoption has
 *     replaced, or that of a {@link RestoreWithoutCatalog}, or 0. Its field is {@code bypassedAt}
 */
record Catalog(
        Lineage lineage,
        List<UUID> clusters,
        List<String> ownerTags,
        long writtenMillis,
        long bypassedMillis,
        List<Entry> entries,
        SealedKeys keys) {
    /** With ten restores a day, a database that is put back by three months still remembers a listed cluster. */
    private static final int MOST_CLUSTERS = 1000;

    private static final int FORMAT = 1;
    static final Codec<UUID> ID = TEXT.map(UUID::toString, UUID::fromString);

    private static final Codec<Entry> ENTRY = Codec.object(json -> new Entry(
            json.field("root", Entry::isAtRoot, BOOLEAN),
            json.field("state", Entry::state, Codec.word(State.class)),
            json.fieldUnless(BucketRevision.UNKNOWN, "revision", Entry::revision, LONG),
            json.field("bucket", Entry::bucket, ConfigJson.BUCKET)));

    static final Codec<Catalog> JSON = Codec.object(json -> {
        json.format(FORMAT);
        return new Catalog(
                new Lineage(
                        json.field("lineage", of -> of.lineage.id(), ID),
                        json.field("generation", of -> of.lineage.generation(), LONG)),
                json.field("clusters", Catalog::clusters, ID.list()),
                json.field("owners", Catalog::ownerTags, TEXT.list()),
                json.field("writtenAt", Catalog::writtenMillis, LONG),
                json.fieldUnless(0L, "bypassedAt", Catalog::bypassedMillis, LONG),
                json.field("buckets", Catalog::entries, ENTRY.list()),
                json.field("keys", Catalog::keys, TEXT.list().map(SealedKeys::envelopes, SealedKeys::new)));
    });

    /** What a restore does with a bucket. */
    enum State {
        /** Its mirror may not have begun. Without a claim, the bucket comes back empty. */
        LISTED,
        /** It has had a claim, so a restore waits if there is none. */
        CLAIMED,
        /** Its cluster has deleted it, and the copies that its mirror has left are still to be deleted. It does not come back. */
        EMPTYING,
        /** It does not come back. The entry only keeps its place at the root for a bucket with the same name. */
        DELETED
    }

    /**
     * @param isAtRoot false if its copies are below {@code .kepler/buckets/}, beside the catalog
     * @param revision of the settings, see {@link BucketRevision}
     */
    record Entry(boolean isAtRoot, State state, long revision, BucketConfig bucket) {
        String name() {
            return bucket.info().name();
        }

        boolean exists() {
            return state == State.LISTED || state == State.CLAIMED;
        }

        Entry in(State other) {
            return new Entry(isAtRoot, other, revision, bucket);
        }

        /** For a bucket of which only the claim tells. */
        static Entry of(SiteClaim claim) {
            return new Entry(
                    true,
                    State.CLAIMED,
                    BucketRevision.UNKNOWN,
                    new BucketConfig(claim.bucket(), Quota.NONE, List.of()));
        }
    }

    Catalog {
        clusters = List.copyOf(clusters.subList(Math.max(0, clusters.size() - MOST_CLUSTERS), clusters.size()));
        ownerTags = List.copyOf(ownerTags);
        entries = entries.stream().sorted(Comparator.comparing(Entry::name)).toList();
    }

    /** The first catalog of a backup. */
    static Catalog first(List<UUID> clusters, List<String> ownerTags, RandomGenerator random) {
        return new Catalog(Lineage.begin(random), clusters, ownerTags, 0, 0, List.of(), SealedKeys.NONE);
    }

    /** Empty for a backup whose earlier owner has written no catalog. */
    Optional<UUID> owner() {
        return clusters.stream().reduce((earlier, later) -> later);
    }

    boolean isOwnedBy(UUID cluster) {
        return owner().equals(Optional.of(cluster));
    }

    Optional<Entry> find(String bucket) {
        return entries.stream().filter(entry -> entry.name().equals(bucket)).findAny();
    }

    /** The claim and the catalog are written apart, so either can lack the last change. */
    BucketSettings latestSettings(Entry entry, SiteClaim claim) {
        BucketInfo listed = entry.bucket().info();
        long ofClaim = claim.revision().orElse(entry.revision());
        boolean isClaimLater = (claim.isOf(listed) && ofClaim != entry.revision())
                ? ofClaim > entry.revision()
                : claim.writtenAt().toEpochMilli() > writtenMillis;
        return isClaimLater ? claim.bucket().settings() : listed.settings();
    }

    Catalog adoptedBy(UUID cluster) {
        List<UUID> more = Stream.concat(clusters.stream(), Stream.of(cluster)).toList();
        return new Catalog(lineage.next(), more, ownerTags, writtenMillis, bypassedMillis, entries, keys);
    }

    Catalog with(Collection<Entry> others) {
        return new Catalog(lineage, clusters, ownerTags, writtenMillis, bypassedMillis, List.copyOf(others), keys);
    }

    Catalog provedBy(List<String> tags, SealedKeys sealed) {
        return new Catalog(lineage, clusters, tags, writtenMillis, bypassedMillis, entries, sealed);
    }

    Optional<Instant> bypassedAt() {
        return bypassedMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(bypassedMillis));
    }

    Catalog bypassedAt(Instant time) {
        return new Catalog(lineage, clusters, ownerTags, writtenMillis, time.toEpochMilli(), entries, keys);
    }

    Catalog writtenAt(Instant now) {
        return new Catalog(lineage, clusters, ownerTags, now.toEpochMilli(), bypassedMillis, entries, keys);
    }
}
