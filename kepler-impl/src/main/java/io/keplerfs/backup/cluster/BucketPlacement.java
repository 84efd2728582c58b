package io.keplerfs.backup.cluster;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.backup.cluster.Catalog.Entry;
import io.keplerfs.backup.cluster.Catalog.State;
import io.keplerfs.backup.config.ClusterConfig.BucketConfig;
import io.keplerfs.backup.mirror.MirrorTrial;
import io.keplerfs.backup.mirror.SiteClaim;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.backup.site.StoredPlace;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.inner.BucketRevision;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses where the copies of each bucket lie at the target. For one update of the catalog.
 *
 * <p>A bucket that has a claim stays where it is. A bucket that the settings name gets an empty root, where earlier releases look for it
 * too. Every other one goes below {@code .kepler/buckets/NAME/}.
 *
 * <p>When the cluster deletes a bucket whose mirror sends deletes, the catalog records that, and the place is emptied. A new bucket with its
 * name gets the same place, so that a restore to a time finds both. If that place has copies for any other reason, they stay, and the new
 * mirror stops.
 */
final class BucketPlacement {
    /** The lease and other changes of the catalog wait meanwhile. The next update goes on. */
    private static final Duration MOST_TIME_TO_EMPTY = Duration.ofSeconds(3);

    private static final Logger log = LoggerFactory.getLogger(BucketPlacement.class);

    private final BackupPlan plan;
    private final BackupEnvironment environment;
    private final KeplerCluster cluster;
    private final BackupHome home;
    private final Map<String, Entry> entries = new TreeMap<>();
    private final Set<SitePlace> takenRoots = new HashSet<>();

    /** Those that an earlier update has recorded. So their mirrors have had the time to end. */
    private final List<String> deletedBefore;

    /** The buckets whose mirror must look at its place again. */
    final Set<String> moved = new TreeSet<>();

    /** The entries of the buckets that wait until their place is emptied. */
    final List<Entry> waiting = new ArrayList<>();

    BucketPlacement(BackupPlan plan, BackupEnvironment environment, BackupHome home, Catalog catalog) {
        this.plan = plan;
        this.environment = environment;
        this.cluster = environment.cluster();
        this.home = home;
        catalog.entries().forEach(this::put);
        deletedBefore = stillToEmpty();
    }

    Collection<Entry> entries() {
        return entries.values();
    }

    /**
     * @param known the buckets that the cluster has had. Any other one may be missing because the cluster has lost a part of its past
     * @param isAwaited whether a change waits for the catalog. Otherwise a new revision alone changes no entry, because each round of
     *     expiry makes one, and targets limit the versions of an object
     */
    void follow(CatalogContent content, List<String> known, boolean isAwaited) throws IOException {
        for (String name : known) {
            Entry entry = entries.get(name);
            if (entry != null && entry.exists()) {
                recordDelete(
                        entry, Optional.ofNullable(content.whole().get(name)).map(BucketRevision::info));
            }
        }
        for (String name : Stream.concat(plan.buckets().stream(), content.buckets().keySet().stream())
                .distinct()
                .toList()) {
            BucketConfig bucket = content.buckets().get(name);
            BucketRevision whole = content.whole().get(name);
            if (bucket != null && whole != null) {
                long revision = Optional.ofNullable(entries.get(name))
                        .filter(listed -> !isAwaited && listed.bucket().equals(bucket))
                        .map(Entry::revision)
                        .orElse(whole.number());
                place(bucket, whole.info(), revision);
            }
        }
    }

    /** @param covered empty also for a bucket that the field {@code buckets} of the target leaves out now */
    private void recordDelete(Entry entry, Optional<BucketInfo> covered) throws KeplerException {
        Instant createdAt = entry.bucket().info().createdAt();
        boolean isDeleted = covered.isPresent()
                ? covered.get().createdAt().isAfter(createdAt)
                : environment.find(entry.name()).isEmpty();
        boolean sendsDeletes = entry.bucket().followers().stream()
                .anyMatch(follower -> follower.target().equals(home.target().name()) && follower.sendsDeletes());
        if (isDeleted && sendsDeletes) {
            put(entry.in(State.EMPTYING));
        } else if (covered.isEmpty()) {
            forget(entry.name());
        }
    }

    private void put(Entry entry) {
        entries.put(entry.name(), entry);
        if (entry.isAtRoot()) {
            takenRoots.add(home.placeOf(entry));
        }
    }

    private void forget(String name) {
        entries.computeIfPresent(name, (same, entry) -> entry.isAtRoot() ? entry.in(State.DELETED) : null);
    }

    private void place(BucketConfig bucket, BucketInfo whole, long revision) throws IOException {
        Optional<Entry> listed = Optional.ofNullable(entries.get(whole.name()));
        boolean isSame = listed.filter(entry ->
                        entry.exists() && entry.bucket().info().createdAt().equals(whole.createdAt()))
                .isPresent();
        if (isSame && listed.orElseThrow().state() == State.CLAIMED) {
            put(new Entry(listed.orElseThrow().isAtRoot(), State.CLAIMED, revision, bucket));
            return;
        }
        boolean isAtRoot = listed.isPresent() ? listed.get().isAtRoot() : getsRoot(whole);
        Optional<SiteClaim> claim = home.claimAt(home.placeOf(whole.name(), isAtRoot));
        if (isAtRoot
                && claim.filter(found -> !found.bucket().name().equals(whole.name()))
                        .isPresent()) {
            // A mirror that was added by hand has claimed the root first.
            isAtRoot = false;
            isSame = false;
            claim = home.claimAt(home.placeOf(whole.name(), false));
        }
        Entry entry = new Entry(isAtRoot, State.LISTED, revision, bucket);
        if (claim.filter(found -> found.isOf(whole)).isPresent()) {
            put(entry.in(State.CLAIMED));
        } else if (!isSame
                && (listed.isPresent() || !isAtRoot)
                && claim.isPresent()
                && succeeds(whole, claim.get(), entry)) {
            if (listed.filter(Entry::exists).isPresent()) {
                forget(whole.name());
            }
            waiting.add(entry);
            return;
        } else {
            put(entry);
        }
        if (new StoredPlace(cluster, home.target(), whole.name()).write(home.placeOf(entry))) {
            moved.add(whole.name());
        }
    }

    /** The namesake of any other bucket at the target may belong to somebody else, so it is not even asked. */
    private boolean getsRoot(BucketInfo bucket) throws IOException {
        SitePlace root = home.placeOf(bucket.name(), true);
        boolean isNamed = plan.buckets().contains(bucket.name());
        boolean hasMirror =
                FollowRule.in(bucket.settings(), home.target().name()).isPresent();
        if (takenRoots.contains(root)
                || !(isNamed || hasMirror)
                || home.claimAt(home.placeOf(bucket.name(), false)).isPresent()) {
            return false;
        }
        try {
            Optional<SiteClaim> claim = home.claimAt(root);
            return claim.isPresent()
                    ? claim.get().bucket().name().equals(bucket.name())
                    : home.ask(
                                    root,
                                    site -> MirrorTrial.SiteOwner.of(site, bucket.name(), List.of())
                                            .kind())
                            == MirrorTrial.SiteOwner.Kind.NOBODY;
        } catch (TargetDownException failure) {
            if (BackupHome.isMissingBucket(failure)
                    || (!hasMirror && failure.getCause() instanceof ForbiddenException)) {
                return false;
            }
            throw failure;
        }
    }

    /** A bucket that an operator restores from that place needs the copies there. Its mirror stays stopped until it adopts them. */
    private boolean succeeds(BucketInfo bucket, SiteClaim earlier, Entry entry) throws IOException {
        return earlier.bucket().createdAt().isBefore(bucket.createdAt())
                && RecoveryMarks.read(cluster, bucket).stage() == RecoveryMarks.Stage.NEW
                && (isOfDeleted(earlier) || !home.ask(home.placeOf(entry), DeletedCopies::anyIn));
    }

    /** A restore makes a bucket anew, and the catalog learns that after the claim. */
    private boolean isOfDeleted(SiteClaim claim) throws IOException {
        Entry entry = entries.get(claim.bucket().name());
        return entry != null
                && entry.state() == State.EMPTYING
                && (claim.isOf(entry.bucket().info())
                        || (claim.bucket()
                                        .createdAt()
                                        .isAfter(entry.bucket().info().createdAt())
                                && claim.isWrittenBy(cluster, home.target())));
    }

    /** The names of the deleted buckets whose places may have copies. */
    List<String> stillToEmpty() {
        return entries.values().stream()
                .filter(entry -> entry.state() == State.EMPTYING)
                .map(Entry::name)
                .toList();
    }

    /** Empties the places of the {@link #waiting} and of the deleted buckets. Call it when the catalog has recorded the deletes. */
    void emptyPlaces() throws IOException {
        DeletedCopies copies =
                new DeletedCopies(home.link().clock(), home.link().clock().after(MOST_TIME_TO_EMPTY));
        for (Entry entry : List.copyOf(waiting)) {
            if (home.ask(home.placeOf(entry), copies::deleteWithClaim)) {
                new StoredPlace(cluster, home.target(), entry.name()).write(home.placeOf(entry));
                waiting.remove(entry);
                moved.add(entry.name());
                put(entry);
            }
        }
        for (String name : deletedBefore) {
            Entry entry = entries.get(name);
            if (entry != null
                    && entry.state() == State.EMPTYING
                    && copies.hasTime()
                    && environment.find(name).isEmpty()) {
                empty(entry, copies);
            }
        }
    }

    /** No other change of the catalog has to fail with this. The next update tries again. */
    private void empty(Entry deleted, DeletedCopies copies) throws IOException {
        SitePlace place = home.placeOf(deleted);
        try {
            Optional<SiteClaim> claim = home.claimAt(place);
            if (claim.isPresent() && isOfDeleted(claim.get()) && !home.ask(place, copies::delete)) {
                return;
            }
        } catch (TargetDownException failure) {
            log.debug("the copies of the deleted bucket {} stay for now", deleted.name(), failure);
            return;
        }
        Bucket system = cluster.bucket(SystemBucket.NAME);
        system.delete(SystemBucket.state(home.target().name(), deleted.name()));
        system.delete(SystemBucket.failed(home.target().name(), deleted.name()));
        forget(deleted.name());
    }
}
