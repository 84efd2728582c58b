package io.keplerfs.backup.cluster;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.cluster.BackupHome.Seen;
import io.keplerfs.backup.config.ClusterConfig;
import io.keplerfs.backup.mirror.SiteClaim;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.backup.site.StoredPlace;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The copy of a bucket as an operator's command sees it. The first call asks the catalog for the place of the bucket. An adoption waits for
 * the lease, and makes this cluster the owner in the catalog.
 */
public final class PlacedCopy implements InnerCopy {
    private static final Duration LOOK_EVERY = Duration.ofSeconds(2);

    /** The date of a backup is some seconds behind its last copies. */
    private static final Duration LAST_COPIES_WITHIN = Duration.ofMinutes(1);

    /** Opens the copies at a place. */
    public interface Opener {
        InnerCopy open(SitePlace place) throws IOException;
    }

    private final Search search;
    private final UnaryOperator<InnerCopy> options;

    private PlacedCopy(Search search, UnaryOperator<InnerCopy> options) {
        this.search = search;
        this.options = options;
    }

    /**
     * Sends no request yet. The result closes the link.
     *
     * @param neighbours other buckets of the same cluster. The namesake of one has the catalog, if the target names no bucket
     */
    public static InnerCopy of(
            KeplerCluster cluster,
            String bucket,
            List<String> neighbours,
            TargetLink link,
            BackupEnvironment.SiteOpener sites,
            Opener copies) {
        return new PlacedCopy(
                new Search(cluster, bucket, Optional.empty(), neighbours, link, sites, copies, new AtomicReference<>()),
                UnaryOperator.identity());
    }

    /** @param home empty if the target has no catalog */
    private record Place(Optional<BackupHome> home, SitePlace place, InnerCopy copy) {}

    /** @param original the bucket whose copies the caller has asked for */
    private record Search(
            KeplerCluster cluster,
            String bucket,
            Optional<String> original,
            List<String> neighbours,
            TargetLink link,
            BackupEnvironment.SiteOpener sites,
            Opener copies,
            AtomicReference<@Nullable Place> found) {

        Search of(String other) {
            return new Search(
                    cluster, bucket, Optional.of(other), neighbours, link, sites, copies, new AtomicReference<>());
        }

        private String name() {
            return original.orElse(bucket);
        }

        synchronized Place place() throws IOException {
            Place known = found.get();
            if (known == null) {
                Optional<Seen> seen = asThrown(this::findCatalog);
                SitePlace place =
                        seen.isPresent() ? asThrown(() -> placeIn(seen.get())) : SitePlace.root(link.target(), name());
                requireOriginalAt(place);
                known = new Place(seen.map(Seen::home), place, copies.open(place));
                found.set(known);
            }
            return known;
        }

        private Optional<Seen> findCatalog() throws IOException {
            BackupHome namesake = new BackupHome(link, sites, SitePlace.root(link.target(), name()));
            if (link.target().bucket().isPresent()) {
                return namesake.read();
            } else if (neighbours.isEmpty()) {
                return homeInThisCluster(namesake).read();
            }
            List<BackupHome> all = BackupHome.candidates(
                    link,
                    sites,
                    Stream.concat(Stream.of(bucket), neighbours.stream()).toList());
            Optional<Seen> found;
            try {
                found = BackupHome.find(all);
            } catch (TargetDownException perhapsOfANeighbour) {
                return namesake.read();
            }
            boolean isListed =
                    found.flatMap(seen -> seen.catalog().find(bucket)).isPresent();
            return isListed || !hasClaim(namesake) ? found : namesake.read();
        }

        /** The backup of this cluster may keep the bucket in a folder of another one. */
        private BackupHome homeInThisCluster(BackupHome namesake) throws IOException {
            Optional<SitePlace> own =
                    ownFolder().filter(place -> !place.bucket().equals(name()));
            if (own.isEmpty()) {
                return namesake;
            } else if (hasClaim(namesake)) {
                throw new PreconditionFailedException(
                        "the target has two backups of " + name() + ". This cluster writes one to bucket '"
                                + own.get().bucket()
                                + "', which needs no adoption, and an earlier mirror has written to bucket '" + name()
                                + "'. Choose one with --target-bucket");
            }
            return new BackupHome(
                    link, sites, SitePlace.root(link.target(), own.get().bucket()));
        }

        /** Where the mirror of this cluster writes, unless that is a root, or this caller may not ask. */
        Optional<SitePlace> ownFolder() throws IOException {
            try {
                return Optional.of(new StoredPlace(cluster, link.target(), name()).read())
                        .filter(place -> !place.isRoot());
            } catch (ForbiddenException noOperator) {
                return Optional.empty();
            }
        }

        private static boolean hasClaim(BackupHome home) throws IOException {
            try {
                return home.claimAt(home.root()).isPresent();
            } catch (TargetDownException perhapsMissing) {
                return false;
            }
        }

        /** The catalog forgets a deleted bucket, whose copies stay. Any other name is that of a drill, or means the root. */
        private SitePlace placeIn(Seen seen) throws IOException {
            BackupHome home = seen.home();
            Optional<Catalog.Entry> entry = seen.catalog().find(name());
            if (entry.isPresent()) {
                return placeOf(home, entry.get());
            } else if (home.claimAt(home.placeOf(name(), false)).isPresent()) {
                return home.placeOf(name(), false);
            }
            List<Catalog.Entry> drilled = seen.catalog().entries().stream()
                    .filter(other ->
                            original.isEmpty() && neighbours.isEmpty() && bucket.startsWith(other.name() + "-"))
                    .sorted(Comparator.comparing(Catalog.Entry::name).reversed())
                    .toList();
            if (!drilled.isEmpty()
                    && drilled.get(0).bucket().info().settings().notes().containsKey(RestorePlan.RESTORED_FROM)) {
                throw new PreconditionFailedException("the name " + bucket + " fits the backups of "
                        + drilled.stream().map(Catalog.Entry::name).toList()
                        + ". Choose one with --from, or take a name that does not begin with that of an earlier drill. If "
                        + drilled.get(0).name() + " is no drill, remove its note " + RestorePlan.RESTORED_FROM);
            }
            return drilled.isEmpty() ? home.placeOf(name(), true) : placeOf(home, drilled.get(0));
        }

        /** A command may name the bucket of the catalog for a backup that has several roots. */
        private static SitePlace placeOf(BackupHome home, Catalog.Entry entry) throws IOException {
            SitePlace place = home.placeOf(entry);
            boolean isOfAnother = entry.isAtRoot()
                    && home.claimAt(place)
                            .filter(claim -> !claim.bucket().name().equals(entry.name()))
                            .isPresent();
            return isOfAnother ? new SitePlace(entry.name(), "") : place;
        }

        /** The backup covers a drill like any bucket. Nothing tells a repeated drill from the restore of a bucket that has a new name. */
        void requireOneCandidate() throws IOException {
            Place known = place();
            if (original.isPresent() || !neighbours.isEmpty() || known.home.isEmpty()) {
                return;
            }
            BackupHome home = known.home.get();
            Optional<SiteClaim> claim = asThrown(() -> home.claimAt(known.place));
            if (claim.isPresent() && isUnusedBucket(home, known.place, claim.get())) {
                throw new PreconditionFailedException("the backup of " + bucket
                        + " itself has never had a file. Name the bucket whose files you want with --from");
            }
            Optional<String> source = claim.map(SiteClaim::bucket)
                    .filter(saved -> saved.name().equals(bucket))
                    .map(saved -> saved.settings().notes().get(RestorePlan.RESTORED_FROM));
            if (source.isPresent()
                    && asThrown(home::read)
                            .flatMap(seen -> seen.catalog().find(source.get()))
                            .isPresent()) {
                throw new PreconditionFailedException("the target has a backup of " + bucket + ", and one of "
                        + source.get() + ", from which it was restored. Repeat a drill with --from " + source.get()
                        + ". If " + bucket + " is no drill, pass --from " + bucket
                        + ", or remove its note " + RestorePlan.RESTORED_FROM);
            }
        }

        /** The backup covers a spare bucket as soon as somebody creates it. A drill must not pass because it has read that backup. */
        private boolean isUnusedBucket(BackupHome home, SitePlace place, SiteClaim claim) throws IOException {
            return !place.isRoot()
                    && !UploadPath.isTrash(bucket)
                    && new RestoreDestination(cluster, bucket)
                            .find()
                            .filter(claim::isOf)
                            .isPresent()
                    && !asThrown(() -> home.ask(place, DeletedCopies::everIn));
        }

        private void requireOriginalAt(SitePlace place) throws IOException {
            if (original.isPresent()
                    && !asThrown(() -> new BackupHome(link, sites, place).claimAt(place))
                            .map(claim -> claim.bucket().name())
                            .equals(original)) {
                throw new NotFoundException("target '" + link.target().name() + "' has no backup of " + name());
            }
        }
    }

    /** Commands tell a missing bucket from a refused key or an outage by the type of the failure. */
    private static <T> T asThrown(Retry.Call<T> call) throws IOException {
        try {
            return call.run();
        } catch (TargetDownException failure) {
            throw failure.getCause() instanceof IOException original ? original : failure;
        }
    }

    private InnerCopy copy() throws IOException {
        Place found = search.place();
        Optional<BucketSettings> later = found.home.isEmpty()
                ? Optional.empty()
                : asThrown(() -> new CatalogFacts(found.home.get())
                        .settingsFor(found.place, new RestoreDestination(search.cluster, search.bucket)));
        return options.apply(later.map(found.copy::withSettingsOfCatalog).orElse(found.copy));
    }

    @Override
    public InnerCopy withProgress(Consumer<BackupProgress> listener) {
        Objects.requireNonNull(listener, "listener");
        return new PlacedCopy(search, copy -> options.apply(copy).withProgress(listener));
    }

    @Override
    public InnerCopy ofOriginal(String bucket) {
        return new PlacedCopy(search.of(bucket), options);
    }

    @Override
    public boolean hasCatalog() throws IOException {
        return search.place().home.isPresent();
    }

    @Override
    public boolean isSuperseded() throws IOException {
        return !hasCatalog() && search.ownFolder().isPresent();
    }

    @Override
    public InnerCopy withSettings(BucketSettings settings) {
        return new PlacedCopy(search, copy -> options.apply(copy).withSettings(settings));
    }

    @Override
    public InnerCopy withSettingsOfCatalog(BucketSettings settings) {
        return new PlacedCopy(search, copy -> options.apply(copy.withSettingsOfCatalog(settings)));
    }

    @Override
    public Report verify(boolean readBytes, Consumer<Finding> listener) throws IOException {
        return copy().verify(readBytes, listener);
    }

    @Override
    public Restored restoreWithAdvice(RestoreOptions how, Consumer<Finding> listener) throws IOException {
        search.requireOneCandidate();
        requireKeptUp(how);
        return copy().restoreWithAdvice(how, listener);
    }

    @Override
    public Restored restoreWithAdvice(RestoreOptions how, Consumer<Finding> listener, Consumer<String> warnings)
            throws IOException {
        search.requireOneCandidate();
        requireKeptUp(how);
        return copy().restoreWithAdvice(how, listener, warnings);
    }

    /** After a downgrade, the earlier release has backed up only the roots. So the copies in a folder lack all changes since. */
    private void requireKeptUp(RestoreOptions how) throws IOException {
        Place found = search.place();
        if (found.home.isEmpty() || found.place.isRoot()) {
            return;
        }
        BackupHome home = found.home.get();
        Optional<Instant> ofEarlierRelease = asThrown(() -> new CatalogFacts(home).lastBypass());
        Optional<Instant> savedAt = ofEarlierRelease.isEmpty()
                ? Optional.empty()
                : summary().map(Summary::settingsAt).filter(ofEarlierRelease.get()::isAfter);
        Optional<Instant> latest =
                savedAt.map(time -> time.plus(LAST_COPIES_WITHIN).truncatedTo(ChronoUnit.SECONDS));
        if (latest.isPresent() && how.time().map(latest.get()::isBefore).orElse(true)) {
            throw new PreconditionFailedException("an earlier release has run since the backup last saved "
                    + search.name() + ". A restore would undo the later changes, also deletes and revoked grants."
                    + " To give those up, run 'kepler mirror restore' for this bucket with --to " + latest.get());
        }
    }

    @Override
    public Report compare(Consumer<Finding> listener) throws IOException {
        return copy().compare(listener);
    }

    @Override
    public Optional<Summary> summary() throws IOException {
        return copy().summary();
    }

    @Override
    public Optional<BucketInfo> owner() throws IOException {
        return copy().owner();
    }

    @Override
    public void checkAdoption(Adoption how, Consumer<Finding> listener, Consumer<Report> compared) throws IOException {
        copy().checkAdoption(how, listener, compared);
    }

    @Override
    public void adopt(boolean force, Consumer<Finding> listener) throws IOException {
        adopt(force, () -> copy().adopt(force, listener));
    }

    @Override
    public void adopt(Adoption how, Consumer<Finding> listener, Consumer<Report> compared) throws IOException {
        adopt(how == Adoption.FORCED || how == Adoption.UNCOMPARED, () -> copy().adopt(how, listener, compared));
    }

    private interface OfBucket {
        void adopt() throws IOException;
    }

    private void adopt(boolean force, OfBucket bucket) throws IOException {
        SiteCopy.requireBucket(search.cluster, search.bucket, search.link);
        Place found = search.place();
        if (isSuperseded()) {
            throw new PreconditionFailedException("the setting backup keeps " + search.bucket
                    + " in a folder of its own, so these copies cannot be adopted, and need not be");
        } else if (found.home.isEmpty()) {
            bucket.adopt();
            return;
        }
        BackupHome home = found.home.get();
        if (!found.place.isRoot() && !found.place.equals(home.placeOf(search.bucket, false))) {
            throw new PreconditionFailedException("the backup has no bucket " + search.bucket
                    + ", and a drill cannot adopt the copies of its original");
        }
        UUID self = ClusterConfig.idOf(search.cluster);
        if (!force) {
            awaitLease(home, self);
        }
        new StoredPlace(search.cluster, home.target(), search.bucket).write(found.place);
        new CatalogFacts(home).rememberBypass();
        bucket.adopt();
        Optional<Seen> seen = home.read().filter(now -> !now.catalog().isOwnedBy(self));
        if (seen.isPresent()) {
            new CatalogFacts(home).passSettingsToClaims(seen.get().catalog());
            var unused = home.take(seen.get(), seen.get().catalog().adoptedBy(self));
        }
    }

    /** A lease that is renewed meanwhile belongs to a running cluster, and would never end. */
    private void awaitLease(BackupHome home, UUID self) throws IOException {
        Optional<BackupHome.Held> first = home.leaseOfAnother(Optional.of(self));
        first.ifPresent(held -> System.getLogger(MirrorCopy.class.getName())
                .log(
                        System.Logger.Level.WARNING,
                        "the adoption waits, because " + held.lease().describe()));
        for (Optional<BackupHome.Held> held = first; held.isPresent(); held = home.leaseOfAnother(Optional.of(self))) {
            if (!held.equals(first)) {
                throw new PreconditionFailedException(
                        "the cluster " + held.get().lease().cluster()
                                + " runs, and renews the lease of this backup. Stop it first."
                                + " With --force, this cluster takes the backup over, and that one has none");
            }
            search.link.clock().pauseCall(LOOK_EVERY);
        }
    }

    @Override
    public void close() {
        Optional.ofNullable(search.found.get()).ifPresent(place -> place.copy.close());
        search.link.close();
    }

    @Override
    public String toString() {
        return "MirrorCopy[" + search.bucket + "]";
    }
}
