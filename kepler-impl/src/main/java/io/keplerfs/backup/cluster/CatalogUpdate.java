package io.keplerfs.backup.cluster;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.cluster.BackupHome.Seen;
import io.keplerfs.backup.cluster.BackupState.Listed;
import io.keplerfs.backup.cluster.BackupState.Renewal;
import io.keplerfs.backup.config.SavedKeys;
import io.keplerfs.backup.config.SealedKeys;
import io.keplerfs.backup.mirror.MirrorRuns;
import io.keplerfs.backup.mirror.MirrorTrial;
import io.keplerfs.backup.mirror.SiteClaim;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.BucketRevision;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.spi.Keyring;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the catalog and the lease at the target up to date, and declares the mirrors. Any node can do that. A lease in the cluster lets one
 * at a time, so that it also works at a target without conditional writes.
 *
 * <p>An owner writes the lease and then reads the catalog. An adopter writes the catalog and then reads the lease. So at least one of
 * them sees the other.
 *
 * @param self the cluster of this node
 */
record CatalogUpdate(BackupPlan plan, BackupEnvironment environment, OwnCluster own, Target target, UUID self) {
    private static final String TURN = "backup/turn";

    /** Outlasts the lease of a node that has died in its turn. */
    private static final Duration PATIENCE = BackupSetup.TTL.multipliedBy(3);

    private static final Logger log = LoggerFactory.getLogger(CatalogUpdate.class);

    private interface Step {
        BackupState run(TargetLink link) throws IOException;
    }

    static CatalogUpdate of(BackupPlan plan, BackupEnvironment environment, OwnCluster own)
            throws UnavailableException {
        UUID self = own.id().orElseThrow(() -> new UnavailableException("this node is in no cluster"));
        return new CatalogUpdate(plan, environment, own, plan.backup().orElseThrow(), self);
    }

    /** What an update brings up to date. */
    private enum Scope {
        LEASE,
        BUCKETS,
        AWAITED_BUCKETS
    }

    /**
     * The result has a refusal if another cluster owns the backup.
     *
     * @param isAwaited whether a change waits for this update
     */
    BackupState run(boolean isAwaited) throws IOException {
        return inTurn(link -> update(link, isAwaited ? Scope.AWAITED_BUCKETS : Scope.BUCKETS));
    }

    /** Only renews the lease, because the buckets of a cluster that restores say nothing yet. */
    BackupState renew() throws IOException {
        return inTurn(link -> update(link, Scope.LEASE));
    }

    /** Makes this cluster the owner of a backup whose lease has ended. It can be repeated. */
    BackupState adopt(SitePlace root, Catalog catalog, Optional<String> etag) throws IOException {
        return inTurn(link -> {
            BackupHome home = new BackupHome(link, environment.sites(), root);
            Seen seen = new Seen(home, catalog, etag);
            if (!catalog.isOwnedBy(self)) {
                seen = home.take(seen, catalog.adoptedBy(self));
                log.info(
                        "this cluster adopts the backup at {} as its generation {}",
                        target.name(),
                        seen.catalog().lineage().generation());
            }
            Optional<BackupHome.Held> rival = home.leaseOfAnother(Optional.of(self));
            if (rival.isPresent()) {
                throw new OperatorNeededException(rival.get().lease().describe());
            }
            List<String> names =
                    catalog.entries().stream().map(Catalog.Entry::name).toList();
            return store(renewed(seen, Renewal.NONE, new Listed("", own.forcedEpoch(), names)));
        });
    }

    private BackupState inTurn(Step step) throws IOException {
        List<BackupState> result = new ArrayList<>();
        environment
                .leases()
                .hold(
                        SystemBucket.create(environment.cluster()),
                        TURN,
                        LeaseOptions.of(environment.node(), BackupSetup.TTL).withPatience(PATIENCE),
                        turn -> {
                            try (TargetLink link = environment.links().apply(target)) {
                                result.add(step.run(link));
                            }
                        });
        return result.get(0);
    }

    private BackupState update(TargetLink link, Scope scope) throws IOException {
        boolean withBuckets = scope != Scope.LEASE;
        Optional<BackupState> before = BackupState.read(environment.cluster(), target);
        List<BackupHome> homes = BackupHome.candidates(
                link,
                environment.sites(),
                Stream.concat(before.map(BackupState::home).stream(), plan.buckets().stream())
                        .toList());
        Optional<Seen> found = BackupHome.find(homes);
        if (found.isEmpty() && !withBuckets) {
            throw new OperatorNeededException("target '" + target.name() + "' has lost its object " + SiteKeys.CATALOG);
        }
        Seen seen = found.isPresent() ? found.get() : begin(homes, before);
        if (!seen.catalog().isOwnedBy(self)) {
            if (!isOfEarlierSelf(seen.catalog(), before)) {
                Optional<RestoreWithoutCatalog> restore =
                        withBuckets ? RestoreWithoutCatalog.find(plan, environment, seen, self) : Optional.empty();
                if (restore.isEmpty()) {
                    return store(refused(seen, before));
                }
                seen = restore.get().complete();
            }
            seen = seen.home().take(seen, seen.catalog().adoptedBy(self));
        }
        UUID lineage = seen.catalog().lineage().id();
        Optional<BackupState> same = before.filter(state -> state.lineage().id().equals(lineage));
        BackupState state = renewed(
                seen,
                same.map(BackupState::renewal).orElse(Renewal.NONE),
                same.map(BackupState::listed).orElse(Listed.NONE));
        if (!before.equals(Optional.of(state))) {
            store(state);
        }
        if (!withBuckets || !state.refusal().isEmpty()) {
            return state;
        }
        Listed listed = list(seen, state.listed(), scope);
        return listed.equals(state.listed()) ? state : store(state.with(listed));
    }

    /** A merge gives the cluster another id, and a target that was put back names a predecessor. */
    private boolean isOfEarlierSelf(Catalog catalog, Optional<BackupState> before) {
        return catalog.owner().filter(own::hasMerged).isPresent()
                || before.filter(state ->
                                state.lineage().continues(catalog.lineage().next())
                                        && state.clusters().contains(self))
                        .isPresent();
    }

    /** Writes the first catalog, unless the target has anything of another cluster. An earlier release may have sent copies already. */
    private Seen begin(List<BackupHome> homes, Optional<BackupState> before) throws IOException {
        List<BackupHome> usable = new ArrayList<>();
        List<Catalog.Entry> claimed = new ArrayList<>();
        for (BackupHome home : homes) {
            try {
                ownClaimAt(home).map(Catalog.Entry::of).ifPresent(claimed::add);
                usable.add(home);
            } catch (TargetDownException failure) {
                if (!BackupHome.isMissingBucket(failure) || homes.size() == 1) {
                    throw failure;
                }
            }
        }
        BackupHome home = usable.stream()
                .findFirst()
                .orElseThrow(() -> new TargetDownException(
                        "target '" + target.name() + "' has none of the buckets " + plan.buckets()));
        List<UUID> clusters = Stream.concat(
                        before.stream()
                                .flatMap(state -> state.clusters().stream())
                                .filter(id -> !id.equals(self)),
                        Stream.of(self))
                .toList();
        Catalog first = Catalog.first(clusters, plan.ownerTags(), home.link().random())
                .with(claimed)
                .writtenAt(environment.clock().wall());
        return home.take(new Seen(home, first, home.signpost().map(BackupHome.Signpost::etag)), first);
    }

    /** Empty if the root is empty. It fails if that has anything else. */
    private Optional<SiteClaim> ownClaimAt(BackupHome home) throws IOException {
        MirrorTrial.SiteOwner owner = home.ask(home.root(), site -> MirrorTrial.SiteOwner.of(site, "", List.of()));
        Optional<SiteClaim> claim = home.claimAt(home.root());
        if (claim.isEmpty()
                ? owner.kind() == MirrorTrial.SiteOwner.Kind.NOBODY
                : claim.get().isWrittenBy(environment.cluster(), target)) {
            return claim;
        }
        throw new OperatorNeededException(
                home.describe(home.root()) + " has " + owner.description()
                        + ", which this cluster has not written. Name an empty bucket or prefix at the target."
                        + " If that is this cluster's backup, 'kepler mirror adopt' lists what only the target has, or else takes it over");
    }

    static String adoptedBy(UUID successor) {
        return "the cluster " + successor
                + " has restored and adopted the backup of this one. So the files here are outdated,"
                + " and this cluster neither serves them nor merges. Start its nodes with empty directories."
                + " docs/operating/backup.md#old-disks-that-return says how to fetch files that the backup did not have";
    }

    private BackupState refused(Seen seen, Optional<BackupState> before) {
        Catalog catalog = seen.catalog();
        UUID owner = catalog.owner().orElse(self);
        String why = catalog.clusters().contains(self)
                ? adoptedBy(owner)
                : "target '" + target.name() + "' holds the backup of the cluster " + owner
                        + ", so this cluster writes nothing there. Name an empty bucket or prefix at the target."
                        + " To take that backup over, run 'kepler mirror adopt' for each bucket";
        return before.orElseGet(() -> new BackupState(
                        seen.home().root().bucket(), catalog.lineage(), List.of(), "", Renewal.NONE, Listed.NONE))
                .refusedBecause(why);
    }

    private BackupState renewed(Seen seen, Renewal last, Listed listed) throws IOException {
        BackupHome home = seen.home();
        Catalog catalog = seen.catalog();
        long nowMillis = environment.clock().clusterMillis();
        List<String> addresses = own.addresses();
        boolean isDue = last.isDue(nowMillis, addresses);
        Renewal renewal =
                isDue ? new Renewal(nowMillis, home.write(new BackupLease(self, false, addresses)), addresses) : last;
        BackupState state =
                new BackupState(home.root().bucket(), catalog.lineage(), catalog.clusters(), "", renewal, listed);
        Seen after = isDue ? home.read().orElse(seen) : seen;
        if (!after.catalog().isOwnedBy(self)) {
            return refused(after, Optional.of(state));
        } else if (!renewal.key().equals(last.key())) {
            home.deleteLeasesBefore(renewal.key());
        }
        return state;
    }

    /** The catalog lists a bucket before its mirror begins, so a restore knows of every copy. */
    private Listed list(Seen first, Listed before, Scope scope) throws IOException {
        CatalogContent content = CatalogContent.read(plan, target, environment);
        BucketPlacement placement = new BucketPlacement(plan, environment, first.home(), first.catalog());
        List<String> known = before.forcedEpoch() == own.forcedEpoch() ? before.buckets() : List.of();
        placement.follow(content, known, scope == Scope.AWAITED_BUCKETS);
        Seen seen = write(first, placement, content);
        placement.emptyPlaces();
        seen = write(seen, placement, content);
        for (Catalog.Entry entry : seen.catalog().entries()) {
            BucketRevision bucket = content.whole().get(entry.name());
            if (bucket != null && entry.exists()) {
                // An adoption knows the buckets before it has written anything about them.
                if (before.digest().isEmpty() || !known.contains(entry.name())) {
                    seen.home().signpost(seen.home().placeOf(entry));
                }
                declareMirror(bucket.info(), entry.isAtRoot(), placement.moved.contains(entry.name()));
            }
        }
        return new Listed(
                placement.waiting.isEmpty() ? content.digest() : "",
                own.forcedEpoch(),
                Stream.concat(content.buckets().keySet().stream(), placement.stillToEmpty().stream())
                        .distinct()
                        .toList());
    }

    private Seen write(Seen seen, BucketPlacement placement, CatalogContent content) throws IOException {
        Catalog present = seen.catalog();
        Keyring secrets = plan.secrets().get();
        boolean hasKeys = present.ownerTags().equals(content.ownerTags())
                && present.keys()
                        .open(secrets)
                        .map(SavedKeys::text)
                        .equals(Optional.of(content.keys().text()));
        Catalog next = present.with(placement.entries())
                .provedBy(
                        content.ownerTags(),
                        hasKeys
                                ? present.keys()
                                : SealedKeys.of(
                                        content.keys(),
                                        secrets,
                                        seen.home().link().random()));
        return next.equals(present)
                ? seen
                : seen.home().replace(seen, next.writtenAt(environment.clock().wall()));
    }

    /**
     * A mirror that exists keeps its options and its pause. A node of the last release would send any bucket to a root, so no mirror for
     * another place begins while such a node can take the lease.
     */
    private void declareMirror(BucketInfo bucket, boolean isAtRoot, boolean hasMoved) throws IOException {
        BucketSettings present = bucket.settings();
        boolean isNew = FollowRule.in(present, target.name()).isEmpty();
        if (isNew ? !isAtRoot && own.mayRunLastRelease() : !hasMoved) {
            return;
        }
        MirrorRuns.Stored.in(environment.cluster(), bucket.name(), target.name())
                .setPlace(isAtRoot);
        BucketSettings marked = markIfTrash(bucket);
        FollowRule mirror =
                FollowRule.mirror(target.name(), environment.clock().clusterMillis(), MirrorOptions.defaults());
        try {
            environment
                    .cluster()
                    .changeBucket(
                            bucket.name(),
                            now -> FollowRule.in(now, target.name())
                                    .map(rule ->
                                            rule.paused() ? now : rule.resume().addTo(now))
                                    .orElseGet(() -> mirror.addTo(now.equals(present) ? marked : now)));
            log.info("bucket {} is backed up to {}", bucket.name(), target.name());
        } catch (NotFoundException deleted) {
            log.debug("bucket {} was deleted before its backup has begun", bucket.name());
        }
    }

    /** A sweep uses no trash without its mark, and the settings may create the trash before the first sweep does. */
    private BucketSettings markIfTrash(BucketInfo bucket) throws KeplerException {
        Optional<String> swept = plan.buckets().stream()
                .filter(other -> new UploadPath(other, "").trash().equals(bucket.name()))
                .findAny();
        return swept.isPresent()
                        && bucket.settings().equals(BucketSettings.DEFAULTS)
                        && !new RestoreDestination(environment.cluster(), bucket.name()).hasFiles("")
                ? bucket.settings().withNote(UploadPath.TRASH_MARK, swept.get())
                : bucket.settings();
    }

    @CanIgnoreReturnValue
    private BackupState store(BackupState state) throws KeplerException {
        state.write(environment.cluster(), target);
        return state;
    }
}
