package io.keplerfs.backup.cluster;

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
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.backup.site.StoredPlace;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.rules.MirrorBookkeeping;
import io.keplerfs.follow.targets.TargetDownException;
import java.io.IOException;
import java.time.Duration;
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

/**
 * Chooses where the copies of each bucket lie at the target. For one update of the catalog.
 *
 * <p>A bucket that has a claim stays where it is. A bucket that the settings name gets an empty root, where earlier releases look for it
 * too. Every other one goes below {@code .kepler/buckets/NAME/}.
 *
 * <p>A deleted bucket leaves its objects at the target. A new bucket with its name gets the same place, so that a restore to a time finds
 * both. That place is emptied first, or the next restore would put files of the deleted bucket into the new one.
 */
final class BucketPlacement {
    /** The lease waits meanwhile. The next update goes on. */
    private static final Duration MOST_TIME_TO_EMPTY = Duration.ofSeconds(10);

    private final BackupPlan plan;
    private final KeplerCluster cluster;
    private final BackupHome home;
    private final Map<String, Entry> entries = new TreeMap<>();
    private final Set<SitePlace> takenRoots = new HashSet<>();

    /** The buckets whose mirror must look at its place again. */
    final Set<String> moved = new TreeSet<>();

    /** The entries of the buckets that wait until their place is emptied. */
    final List<Entry> waiting = new ArrayList<>();

    BucketPlacement(BackupPlan plan, KeplerCluster cluster, BackupHome home, Catalog catalog) {
        this.plan = plan;
        this.cluster = cluster;
        this.home = home;
        catalog.entries().forEach(this::put);
    }

    Collection<Entry> entries() {
        return entries.values();
    }

    /** @param known the buckets that the cluster has had. Any other one may be missing because the cluster has lost a part of its past */
    void follow(CatalogContent content, List<String> known) throws IOException {
        for (String name : known) {
            if (!content.buckets().containsKey(name)) {
                forget(name);
            }
        }
        for (String name : Stream.concat(plan.buckets().stream(), content.buckets().keySet().stream())
                .distinct()
                .toList()) {
            BucketConfig bucket = content.buckets().get(name);
            BucketInfo whole = content.whole().get(name);
            if (bucket != null && whole != null) {
                place(bucket, whole);
            }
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

    private void place(BucketConfig bucket, BucketInfo whole) throws IOException {
        Optional<Entry> listed = Optional.ofNullable(entries.get(whole.name()));
        boolean isSame = listed.filter(entry ->
                        entry.exists() && entry.bucket().info().createdAt().equals(whole.createdAt()))
                .isPresent();
        if (isSame && listed.orElseThrow().state() == State.CLAIMED) {
            put(new Entry(listed.orElseThrow().isAtRoot(), State.CLAIMED, bucket));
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
        Entry entry = new Entry(isAtRoot, State.LISTED, bucket);
        if (claim.filter(found -> found.isOf(whole)).isPresent()) {
            put(entry.in(State.CLAIMED));
        } else if (!isSame && (listed.isPresent() || !isAtRoot) && claim.isPresent() && succeeds(whole, claim.get())) {
            forget(whole.name());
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
    private boolean succeeds(BucketInfo bucket, SiteClaim deleted) throws KeplerException {
        return deleted.bucket().createdAt().isBefore(bucket.createdAt())
                && RecoveryMarks.read(cluster, bucket).stage() == RecoveryMarks.Stage.NEW;
    }

    /**
     * Deletes the objects at the places of the {@link #waiting} buckets, as a mirror does, so they stay as old versions. Call it when the
     * catalog no longer lists the deleted buckets.
     */
    void emptyPlaces() throws IOException {
        long untilNanos = home.link().clock().after(MOST_TIME_TO_EMPTY);
        for (Entry entry : List.copyOf(waiting)) {
            if (home.ask(home.placeOf(entry), site -> empty(site, untilNanos))) {
                new StoredPlace(cluster, home.target(), entry.name()).write(home.placeOf(entry));
                waiting.remove(entry);
                moved.add(entry.name());
                put(entry);
            }
        }
    }

    /** The claim goes last, because it tells the next attempt whose objects these are. */
    private boolean empty(Site site, long untilNanos) throws IOException {
        for (Site.Listing listing :
                List.<Site.Listing>of(site::list, next -> site.listBelow(MirrorBookkeeping.INDEX, false, next))) {
            Optional<String> next = Optional.empty();
            do {
                Site.Page page = listing.page(next);
                for (Site.Listed object : page.files()) {
                    if (home.link().clock().isDue(untilNanos)) {
                        return false;
                    } else if (SiteKeys.ofFile(object.key()).isPresent()
                            || object.key().startsWith(MirrorBookkeeping.INDEX)) {
                        BackupHome.delete(site, object.key());
                    }
                }
                next = page.next();
            } while (next.isPresent());
        }
        BackupHome.delete(site, SiteKeys.CLAIM);
        return true;
    }
}
