package io.keplerfs.backup.cluster;

import io.keplerfs.BucketSettings;
import io.keplerfs.backup.cluster.BackupHome.Seen;
import io.keplerfs.backup.cluster.BackupKeeper.Outlook;
import io.keplerfs.backup.mirror.MirrorTrial.SiteOwner;
import io.keplerfs.backup.mirror.SiteClaim;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.backup.site.VersionList;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Finds the backup from which an empty cluster gets each bucket. It changes nothing at a target, and each failure says what to do. */
record RestoreSources(BackupPlan plan, BackupEnvironment environment, OwnCluster own, LeaseWatch watch) {
    private static final String REFUSAL = "this cluster is empty, and serves no files, because ";

    /**
     * The copies of one bucket at one target.
     *
     * @param claim empty if the mirror has not begun, so that there are no files
     * @param settings the later ones of claim and catalog
     */
    record Copies(Target target, SitePlace place, Optional<SiteClaim> claim, BucketSettings settings) {}

    /**
     * Where one bucket comes from.
     *
     * @param base must be restored first. A cluster that was filled from {@code restoreFrom} may have ended before its mirror had sent all
     *     those files to its own backup
     */
    record Source(Catalog.Entry entry, Copies copies, Optional<Copies> base) {}

    /** @param adopted the catalog of the cluster's own backup. Empty if the files come only from {@code restoreFrom} */
    record Found(Map<String, Source> buckets, Optional<Seen> adopted) {
        /** Whether the cluster has gone back to a release that writes no catalog. */
        boolean hasOutdatedCatalog() {
            return claimOfEarlierRelease().isPresent()
                    || adopted.map(Seen::catalog)
                            .filter(catalog -> catalog.bypassedMillis() > catalog.writtenMillis())
                            .isPresent();
        }

        /** Only the newest claim counts, because a paused mirror may have one from before the update. */
        private Optional<SiteClaim> claimOfEarlierRelease() {
            return buckets.values().stream()
                    .flatMap(source -> source.copies.claim.stream())
                    .max(Comparator.comparing(SiteClaim::writtenAt))
                    .filter(SiteClaim::bypassesCatalog);
        }
    }

    private interface Search<T> {
        T run(Optional<TargetLink> backup, Optional<TargetLink> restoreFrom) throws IOException;
    }

    /** Empty if the cluster may begin without files. */
    Optional<Found> find(BackupSetup.Host host, boolean hasBegun) throws IOException {
        return search((backup, restoreFrom) -> {
            Optional<Seen> ours = backup.isPresent() ? ownBackup(backup.get()) : Optional.empty();
            if (ours.filter(seen -> isFoundedHere(seen.catalog())).isPresent()) {
                return Optional.empty();
            }
            Optional<Seen> other = restoreFrom.isPresent() && (ours.isEmpty() || mayLackFiles(ours.get()))
                    ? backupAt(restoreFrom.get())
                    : Optional.empty();
            if (ours.isPresent()) {
                requireRightToAdopt(ours.get(), restoreFrom);
                return Optional.of(requireCurrent(new Found(sourcesIn(ours.get(), other, true), ours), ours.get()));
            } else if (other.isPresent()) {
                return Optional.of(requireCurrent(
                        new Found(sourcesIn(other.get(), Optional.empty(), false), Optional.empty()), other.get()));
            } else if (hasBegun) {
                throw new OperatorNeededException(
                        "the restore has begun, but this node finds no backup. Give all nodes the same targets");
            }
            requireFirstStart(host, backup);
            return Optional.empty();
        });
    }

    /** The earlier release has backed up only the root, and there no lists of older versions. */
    private Found requireCurrent(Found found, Seen seen) throws IOException {
        Optional<Instant> ofClaim = found.claimOfEarlierRelease().map(SiteClaim::writtenAt);
        Optional<Instant> latest = ofClaim.or(seen.catalog()::bypassedAt);
        if (latest.isEmpty()) {
            return found;
        }
        List<String> outdated = new ArrayList<>();
        for (Map.Entry<String, Source> bucket : found.buckets.entrySet()) {
            SitePlace place = bucket.getValue().copies.place;
            Optional<SiteClaim> claim = bucket.getValue().copies.claim;
            // After an adoption by hand, only the buckets that nobody has adopted are left.
            boolean isLeft = ofClaim.isPresent()
                    || claim.filter(one ->
                                    one.bypassesCatalog() || one.writtenAt().isBefore(latest.get()))
                            .isPresent();
            if (isLeft && (!place.isRoot() || (claim.isPresent() && hasBelow(seen.home(), place, VersionList.LISTS)))) {
                outdated.add(bucket.getKey());
            }
        }
        if (outdated.isEmpty()) {
            return found;
        }
        String token = RestorePass.tokenOf(latest.get() + " " + outdated);
        if (!plan.restoreWithout().contains(token)) {
            throw new OperatorNeededException(REFUSAL + "an earlier release has run since the backup last saved all of "
                    + Excerpt.ofMessage(String.join(", ", outdated))
                    + ". A restore can undo later changes there, also deletes and revoked grants. Start the former"
                    + " disks if you have them. To give those changes up, "
                    + IncompleteRestoreException.howToSet(token, plan.restoreWithout()));
        }
        return found;
    }

    /** Only a lease or a target that cannot be read keeps a node from founding a cluster. The cluster finds out the rest. */
    Outlook outlook() throws InterruptedIOException {
        if (own.memory().isEmpty()) {
            return Outlook.CLEAR;
        }
        try {
            return search((backup, restoreFrom) -> {
                Optional<Seen> ours = backup.isPresent() ? BackupHome.find(homesAt(backup.get())) : Optional.empty();
                Optional<BackupHome.Held> held = ours.filter(this::provesOwn).isPresent()
                        ? ours.get().home().leaseOfAnother(Optional.empty())
                        : Optional.empty();
                held.ifPresent(watch::see);
                if (held.isEmpty()) {
                    Optional<Seen> other = restoreFrom.isPresent() && ours.isEmpty()
                            ? BackupHome.find(homesAt(restoreFrom.get()))
                            : Optional.empty();
                    return new Outlook(
                            Optional.empty(),
                            List.of(),
                            other.map(seen -> Set.copyOf(seen.catalog().clusters()))
                                    .orElse(Set.of()));
                }
                Optional<String> doubt = doubtOfDiscovery(ours.orElseThrow(), restoreFrom);
                return new Outlook(
                        doubt.or(() -> Optional.of("this node founds no cluster and restores no backup, because "
                                + held.get().lease().describe())),
                        doubt.isEmpty() ? held.get().lease().addresses() : List.of(),
                        Set.of());
            });
        } catch (InterruptedIOException closing) {
            throw closing;
        } catch (IOException unknown) {
            return new Outlook(Optional.of(String.valueOf(unknown.getMessage())), List.of(), Set.of());
        }
    }

    private <T> T search(Search<T> search) throws IOException {
        Optional<TargetLink> backup = plan.backup().map(environment.links());
        Optional<TargetLink> restoreFrom = plan.restoreFrom().map(environment.links());
        try {
            return search.run(backup, restoreFrom);
        } catch (TargetDownException failure) {
            throw new TargetDownException(REFUSAL + "it " + failure.getMessage(), failure);
        } finally {
            backup.ifPresent(TargetLink::close);
            restoreFrom.ifPresent(TargetLink::close);
        }
    }

    private List<BackupHome> homesAt(TargetLink link) {
        return BackupHome.candidates(link, environment.sites(), plan.buckets());
    }

    /** Another node of this cluster has found the target empty, and has written the first catalog. */
    private boolean isFoundedHere(Catalog catalog) {
        return catalog.lineage().generation() == 1
                && own.id().filter(catalog::isOwnedBy).isPresent();
    }

    private boolean provesOwn(Seen seen) {
        return !Collections.disjoint(seen.catalog().ownerTags(), plan.ownerTags());
    }

    /** Empty if the target is empty. It fails if the target holds anything but this cluster's own backup. */
    private Optional<Seen> ownBackup(TargetLink link) throws IOException {
        Optional<Seen> found = backupAt(link);
        if (found.isPresent() && !provesOwn(found.get())) {
            String name = link.target().name();
            throw new OperatorNeededException(REFUSAL + "target '" + name + "' holds the backup of "
                    + found.get()
                            .catalog()
                            .owner()
                            .map(id -> "the cluster " + id)
                            .orElse("another cluster")
                    + ", which the secret and the name of this cluster do not prove to be its own. Nothing was written there."
                    + " If the backup is this cluster's, start with its former secret and name. "
                    + adviceForStaging(name));
        }
        return found;
    }

    private static String adviceForStaging(String target) {
        return "To work on a copy of it, as in staging, set kepler.restore-from (RESTORE_FROM, restoreFrom) to "
                + target + ", and kepler.backup (BACKUP, backup) to none or to another target";
    }

    /** For a backup of an earlier release, the result is a catalog that the target does not have yet. It has the tags that all claims share. */
    private Optional<Seen> backupAt(TargetLink link) throws IOException {
        List<BackupHome> homes = homesAt(link);
        Optional<Seen> found = BackupHome.find(homes);
        if (found.isPresent()) {
            return Optional.of(withUnlistedRoots(found.get(), homes));
        }
        Map<BackupHome, SiteClaim> claims = new LinkedHashMap<>();
        for (BackupHome home : homes) {
            claimAtRoot(home).ifPresent(claim -> claims.put(home, claim));
        }
        boolean isOwn = claims.values().stream().allMatch(claim -> claim.hasOneOf(plan.ownerTags()));
        List<UUID> remembered = own.memory().stream()
                .flatMap(memory -> memory.clusters().stream())
                .sorted()
                .toList();
        Catalog first = Catalog.first(remembered, isOwn ? plan.ownerTags() : List.of(), link.random())
                .with(claims.values().stream().map(Catalog.Entry::of).toList());
        return claims.keySet().stream().findFirst().map(home -> new Seen(home, first, Optional.empty()));
    }

    /** After a downgrade, the earlier release adds the buckets of its settings to the backup, but not to the catalog. */
    private static Seen withUnlistedRoots(Seen seen, List<BackupHome> homes) throws IOException {
        Catalog catalog = seen.catalog();
        Map<String, Catalog.Entry> entries = new LinkedHashMap<>();
        catalog.entries().forEach(entry -> entries.put(entry.name(), entry));
        for (BackupHome home : homes) {
            if (catalog.entries().stream()
                    .noneMatch(entry ->
                            entry.exists() && seen.home().placeOf(entry).equals(home.root()))) {
                try {
                    home.claimAt(home.root())
                            .filter(claim -> claim.bypassesCatalog()
                                    && claim.hasOneOf(catalog.ownerTags())
                                    && claim.writtenAt().toEpochMilli() > catalog.writtenMillis())
                            .map(Catalog.Entry::of)
                            .ifPresent(entry -> entries.put(entry.name(), entry));
                } catch (TargetDownException failure) {
                    if (!BackupHome.isMissingBucket(failure)) {
                        throw failure;
                    }
                }
            }
        }
        return new Seen(seen.home(), catalog.with(entries.values()), seen.etag());
    }

    /** It lists the root, because a wrong key or a lost catalog can look like an empty target. */
    private Optional<SiteClaim> claimAtRoot(BackupHome home) throws IOException {
        SiteOwner owner;
        try {
            owner = home.ask(home.root(), site -> SiteOwner.of(site, "", List.of()));
        } catch (TargetDownException failure) {
            if (BackupHome.isMissingBucket(failure) && home.target().bucket().isEmpty()) {
                return Optional.empty();
            }
            throw failure;
        }
        String refusal = REFUSAL + home.describe(home.root()) + " has ";
        Optional<BackupHome.Signpost> signpost = home.signpost();
        if (signpost.isPresent()) {
            throw new OperatorNeededException(refusal + "only a part of a backup, and bucket '"
                    + signpost.get().home() + "' there lacks its catalog " + SiteKeys.CATALOG
                    + ". Put its last version back");
        } else if (owner.kind() == SiteOwner.Kind.UNKNOWN) {
            throw new OperatorNeededException(refusal + owner.description()
                    + " in place of a backup. Nothing was written there. Name an empty bucket or prefix at the target");
        } else if (hasBelow(home, home.root(), SiteKeys.BUCKETS)) {
            throw new OperatorNeededException(refusal + "copies below " + SiteKeys.BUCKETS
                    + ", but lacks their catalog " + SiteKeys.CATALOG + ". Put its last version back");
        }
        return owner.kind() == SiteOwner.Kind.NOBODY ? Optional.empty() : home.claimAt(home.root());
    }

    private static boolean hasBelow(BackupHome home, SitePlace place, String prefix) throws IOException {
        return home.ask(
                place,
                site -> !site.listBelow(prefix, false, Optional.empty()).files().isEmpty());
    }

    private boolean mayLackFiles(Seen ours) throws IOException {
        for (Catalog.Entry entry : ours.catalog().entries()) {
            if (entry.exists()
                    && ours.home()
                            .claimAt(ours.home().placeOf(entry))
                            .filter(SiteClaim::wasComplete)
                            .isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private void requireRightToAdopt(Seen seen, Optional<TargetLink> restoreFrom) throws IOException {
        Optional<UUID> self = own.id();
        if (self.filter(seen.catalog()::isOwnedBy).isEmpty()) {
            if (self.filter(seen.catalog().clusters()::contains).isPresent()) {
                throw new OperatorNeededException(
                        REFUSAL + "the cluster " + seen.catalog().owner().orElseThrow()
                                + " has adopted the backup after it. Replace these instances with empty ones");
            }
            Optional<String> doubt = doubtOfDiscovery(seen, restoreFrom);
            if (doubt.isPresent() && !own.hasOrderToAdopt()) {
                throw new OperatorNeededException(doubt.get());
            }
        }
        Optional<BackupHome.Held> held = seen.home().leaseOfAnother(self);
        if (held.isPresent()) {
            watch.see(held.get());
            throw new OperatorNeededException("the restore of the backup waits, because "
                    + held.get().lease().describe());
        }
        Optional<UUID> neighbour = watch.neighbour();
        if (neighbour.isPresent() && self.filter(seen.catalog()::isOwnedBy).isEmpty() && !own.hasOrderToAdopt()) {
            throw new OperatorNeededException(refusalToAdopt(
                    seen,
                    "the backup of the cluster " + neighbour.get() + ", which has run beside this node for over "
                            + LeaseWatch.LONGEST_OVERLAP.toMinutes() + " minutes, so this may be another environment"));
        }
    }

    /** The secret may have reached another environment with the settings. The database of that one knows nothing of this backup. */
    private Optional<String> doubtOfDiscovery(Seen seen, Optional<TargetLink> restoreFrom) throws IOException {
        if (own.memory().isEmpty()) {
            return Optional.empty();
        }
        Catalog catalog = seen.catalog();
        OwnCluster.Memory memory = own.memory().orElseThrow();
        String why;
        if (memory.lineage().isEmpty()) {
            if (catalog.entries().isEmpty() || !Collections.disjoint(catalog.clusters(), memory.clusters())) {
                return Optional.empty();
            }
            why = "a backup that the database of this node does not know";
        } else if (catalog.lineage().continues(memory.lineage().get()) || isCopyOfDatabase(memory, restoreFrom)) {
            return Optional.empty();
        } else if (catalog.lineage().id().equals(memory.lineage().get().id())) {
            why = "generation " + catalog.lineage().generation() + " of the backup, and the database knows generation "
                    + memory.lineage().get().generation() + ". So it is an outdated copy";
        } else {
            why =
                    "another backup than the one that was last written with this database. Check whether a deploy has changed the target";
        }
        return Optional.of(refusalToAdopt(seen, why));
    }

    private static String refusalToAdopt(Seen seen, String why) {
        String name = seen.home().target().name();
        return REFUSAL + "target '" + name + "' holds " + why + ". Nothing was written there. "
                + adviceForStaging(name)
                + ". If this environment owns that backup, post the action 'adopt' to /actuator/kepler/backup, or call NodeAdmin.adoptBackup";
    }

    /** Staging gets a new copy of the database of production from time to time. */
    private boolean isCopyOfDatabase(OwnCluster.Memory memory, Optional<TargetLink> restoreFrom) throws IOException {
        return restoreFrom.isPresent()
                && BackupHome.find(homesAt(restoreFrom.get()))
                        .map(other -> other.catalog().lineage().id())
                        .equals(memory.lineage().map(Lineage::id));
    }

    /** @param isOwn false for {@code restoreFrom}, whose field {@code buckets} leaves buckets out */
    private Map<String, Source> sourcesIn(Seen seen, Optional<Seen> other, boolean isOwn) throws IOException {
        Map<String, Source> sources = new LinkedHashMap<>();
        for (Catalog.Entry entry : seen.catalog().entries()) {
            if (!entry.exists() || !(isOwn || seen.home().target().allows(entry.name()))) {
                continue;
            }
            Copies copies = copiesOf(seen, entry);
            Optional<Catalog.Entry> inOther = other.flatMap(
                            base -> base.catalog().find(entry.name()))
                    .filter(base -> base.exists()
                            && copies.claim.filter(SiteClaim::wasComplete).isEmpty());
            sources.put(
                    entry.name(),
                    new Source(
                            entry,
                            copies,
                            inOther.isPresent()
                                    ? Optional.of(copiesOf(other.orElseThrow(), inOther.get()))
                                    : Optional.empty()));
        }
        return sources;
    }

    private Copies copiesOf(Seen seen, Catalog.Entry entry) throws IOException {
        BackupHome home = seen.home();
        SitePlace place = home.placeOf(entry);
        Optional<SiteClaim> claim =
                home.claimAt(place).filter(found -> found.bucket().name().equals(entry.name()));
        if (claim.isEmpty()
                && (entry.state() == Catalog.State.CLAIMED
                        || home.ask(
                                        place,
                                        site -> SiteOwner.of(site, "", List.of())
                                                .kind())
                                == SiteOwner.Kind.UNKNOWN)) {
            throw new OperatorNeededException(REFUSAL + "the catalog lists bucket " + entry.name() + ", but "
                    + home.describe(place) + " has no readable " + place.folder() + SiteKeys.CLAIM
                    + ". Put its last version back, or restore by hand as docs/operating/backup.md shows");
        }
        BucketSettings settings = claim.map(found -> seen.catalog().latestSettings(entry, found))
                .orElse(entry.bucket().info().settings());
        return new Copies(home.target(), place, claim, settings);
    }

    /** An empty target may be the wrong one, and the application would then answer that its files do not exist. */
    private void requireFirstStart(BackupSetup.Host host, Optional<TargetLink> backup) throws IOException {
        Target target = plan.restoreFrom().or(plan::backup).orElseThrow();
        String lack = REFUSAL + "target '" + target.name() + "' has no backup"
                + (plan.buckets().isEmpty() ? "" : " of " + String.join(", ", plan.buckets()));
        List<?> former = host.formerClusters();
        if (plan.restoreFrom().isPresent()) {
            throw new OperatorNeededException(
                    lack + ". Correct the target, or remove kepler.restore-from (RESTORE_FROM, restoreFrom)");
        } else if (!former.isEmpty()) {
            throw new OperatorNeededException(lack + ", although discovery remembers the cluster " + former.get(0)
                    + ", which has files. Correct the target. If those files are not needed, " + host.wayToForget());
        }
        for (BackupHome home : homesAt(backup.orElseThrow())) {
            try {
                home.ask(home.root(), site -> {
                    SiteOwner.requireFitForBackup(site, target);
                    return true;
                });
            } catch (TargetDownException failure) {
                if (!BackupHome.isMissingBucket(failure)) {
                    throw failure;
                }
            }
        }
    }
}
