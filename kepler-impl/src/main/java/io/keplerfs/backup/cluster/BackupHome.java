package io.keplerfs.backup.cluster;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.mirror.SiteClaim;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The bucket at a target that has the {@link Catalog} and the {@link BackupLease}. Calls block. A failure of the target is a
 * {@link TargetDownException}, so that nobody takes it for an outage of the own cluster.
 *
 * @param root the place of the catalog
 */
record BackupHome(TargetLink link, BackupEnvironment.SiteOpener sites, SitePlace root) {
    /** Ten thousand buckets with a few kilobytes of settings each stay below this. */
    private static final int MAX_BYTES = 256 << 20;

    /** Longer than a write of another adopter, which has read the catalog just before this one has replaced it. */
    private static final Duration RIVALS_WRITE_WITHIN = Duration.ofSeconds(5);

    private static final Logger log = LoggerFactory.getLogger(BackupHome.class);

    /** One or several requests to a site. */
    interface Request<T> {
        T send(Site site) throws IOException;
    }

    /** @param etag empty if the target does not have this catalog yet */
    record Seen(BackupHome home, Catalog catalog, Optional<String> etag) {}

    /** @param arrivedAt by the clock of the target */
    record Held(BackupLease lease, Instant arrivedAt) {}

    /**
     * Takes the place of the catalog in each other bucket of the backup at the target, as {@code {"format":1,"catalogIn":"files"}}. Without
     * it, such a bucket would look like the whole backup of an earlier release.
     */
    record Signpost(String home, String etag) {
        private static final Codec<String> JSON = Codec.object(json -> {
            json.format(1);
            return json.field("catalogIn", home -> home, Codec.TEXT);
        });

        private static Optional<Signpost> in(Site.Stored stored) {
            return JSON.parse(new String(stored.bytes(), StandardCharsets.UTF_8))
                    .map(home -> new Signpost(home, stored.etag()));
        }
    }

    /** The buckets at the target that can have the catalog. There is only one if the target names it. */
    static List<BackupHome> candidates(TargetLink link, BackupEnvironment.SiteOpener sites, List<String> buckets) {
        return Stream.concat(link.target().bucket().stream(), buckets.stream())
                .map(bucket -> SitePlace.root(link.target(), bucket))
                .distinct()
                .map(root -> new BackupHome(link, sites, root))
                .toList();
    }

    /** Empty only if each of them has answered that it has no catalog, or does not exist. */
    static Optional<Seen> find(List<BackupHome> candidates) throws IOException {
        List<IOException> failures = new ArrayList<>();
        for (BackupHome home : candidates) {
            try {
                Optional<Seen> found = home.read();
                if (found.isPresent()) {
                    return found;
                }
            } catch (TargetDownException failure) {
                failures.add(failure);
            }
        }
        for (IOException failure : failures) {
            if (!isMissingBucket(failure) || failures.size() == candidates.size()) {
                throw failure;
            }
        }
        return Optional.empty();
    }

    static boolean isMissingBucket(IOException failure) {
        return failure.getCause() instanceof NotFoundException;
    }

    Target target() {
        return link.target();
    }

    SitePlace placeOf(Catalog.Entry entry) {
        return placeOf(entry.name(), entry.isAtRoot());
    }

    SitePlace placeOf(String bucket, boolean isAtRoot) {
        return isAtRoot ? SitePlace.root(target(), bucket) : root.below(bucket);
    }

    Optional<SiteClaim> claimAt(SitePlace place) throws IOException {
        return ask(place, SiteClaim::at);
    }

    /**
     * Follows a signpost. A catalog that cannot be read is a failure, because the backup would otherwise count as one without a catalog.
     */
    Optional<Seen> read() throws IOException {
        Optional<Site.Stored> stored = stored();
        Optional<Signpost> signpost = stored.flatMap(Signpost::in);
        if (signpost.isEmpty()) {
            return seenIn(stored);
        }
        BackupHome other = new BackupHome(link, sites, new SitePlace(signpost.get().home, ""));
        return other.seenIn(other.stored().filter(object -> Signpost.in(object).isEmpty()));
    }

    private Optional<Site.Stored> stored() throws IOException {
        return ask(root, site -> site.read(SiteKeys.CATALOG, MAX_BYTES));
    }

    private Optional<Seen> seenIn(Optional<Site.Stored> stored) throws OperatorNeededException {
        return stored.isEmpty()
                ? Optional.empty()
                : Optional.of(new Seen(
                        this,
                        parse(Catalog.JSON, SiteKeys.CATALOG, stored.get()),
                        Optional.of(stored.get().etag())));
    }

    Optional<Signpost> signpost() throws IOException {
        return stored().flatMap(Signpost::in);
    }

    /** Lets the bucket of this place lead to the catalog. It replaces no catalog there. */
    void signpost(SitePlace place) throws IOException {
        if (place.bucket().equals(root.bucket())) {
            return;
        }
        try {
            Optional<Site.Stored> present = new BackupHome(link, sites, place).stored();
            if (present.isEmpty()
                    || present.flatMap(Signpost::in)
                            .filter(old -> !old.home.equals(root.bucket()))
                            .isPresent()) {
                byte[] text = Signpost.JSON.bytes(root.bucket());
                ask(place, site -> site.replace(SiteKeys.CATALOG, text, present.map(Site.Stored::etag)));
            }
        } catch (TargetDownException failure) {
            if (!isMissingBucket(failure)) {
                throw failure;
            }
        }
    }

    private <T> T parse(Codec<T> format, String key, Site.Stored stored) throws OperatorNeededException {
        return format.parse(new String(stored.bytes(), StandardCharsets.UTF_8))
                .orElseThrow(() -> new OperatorNeededException("the object " + key + " in " + describe(root)
                        + " is damaged, or is of a later release. Use that release, or put its previous version back"));
    }

    /** Fails if the catalog is no longer the seen one, as far as the target has conditions. */
    Seen replace(Seen seen, Catalog next) throws IOException {
        String etag = ask(root, site -> site.replace(SiteKeys.CATALOG, Catalog.JSON.bytes(next), seen.etag));
        return new Seen(this, next, Optional.of(etag));
    }

    /**
     * As {@link #replace}, for a catalog that names a new owner, and so must fail for all but one of several writers. The repeated write
     * shows whether the target minds conditions.
     */
    Seen take(Seen seen, Catalog next) throws IOException {
        Seen written = replace(seen, next);
        try {
            replace(seen, next);
        } catch (TargetDownException failure) {
            if (failure.getCause() instanceof PreconditionFailedException) {
                return written;
            }
        }
        link.clock().pauseCall(RIVALS_WRITE_WITHIN);
        return read().filter(now -> now.catalog.clusters().equals(next.clusters()))
                .orElseThrow(() ->
                        new TargetDownException("another cluster has just taken the backup in " + describe(root)));
    }

    /** The lease, if another cluster than this one holds it now. */
    Optional<Held> leaseOfAnother(Optional<UUID> cluster) throws IOException {
        Optional<String> key = leases().stream()
                .max(Comparator.comparing(Site.Listed::arrivedAt).thenComparing(Site.Listed::key))
                .map(Site.Listed::key);
        if (key.isEmpty()) {
            return Optional.empty();
        }
        Site.Stored stored = ask(root, site -> site.read(key.get(), MAX_BYTES))
                .orElseThrow(() -> new TargetDownException("the object " + key.get() + " has just been replaced"));
        BackupLease lease = parse(BackupLease.JSON, key.get(), stored);
        return lease.isReleased()
                        || cluster.equals(Optional.of(lease.cluster()))
                        || ask(root, Site::now).isAfter(stored.arrivedAt().plus(BackupLease.HOLDS))
                ? Optional.empty()
                : Optional.of(new Held(lease, stored.arrivedAt()));
    }

    /** When a cluster has last renewed or released the lease, by the clock of the target. */
    Optional<Instant> lastLeaseAt() throws IOException {
        return leases().stream().map(Site.Listed::arrivedAt).max(Comparator.naturalOrder());
    }

    private List<Site.Listed> leases() throws IOException {
        List<Site.Listed> found = new ArrayList<>();
        return ask(root, site -> {
            Site.forEach(next -> site.listBelow(SiteKeys.LEASES, false, next), found::add);
            return found;
        });
    }

    /** The date is that of the target, so that all nodes agree on it. Returns the key. */
    @CanIgnoreReturnValue
    String write(BackupLease lease) throws IOException {
        return ask(root, site -> {
            String key = SiteKeys.LEASES + LocalDate.ofInstant(site.now(), ZoneOffset.UTC);
            site.overwrite(key, BackupLease.JSON.bytes(lease));
            return key;
        });
    }

    /** They only take room, so a key that may not delete is no failure. */
    void deleteLeasesBefore(String key) {
        try {
            for (Site.Listed old : leases()) {
                if (old.key().compareTo(key) < 0) {
                    ask(root, site -> delete(site, old.key()));
                }
            }
        } catch (IOException failure) {
            log.debug("old leases stay at target {}", target(), failure);
        }
    }

    @CanIgnoreReturnValue
    static boolean delete(Site site, String key) throws IOException {
        Optional<Site.Entry> entry = site.stat(key, Optional.empty());
        if (entry.isPresent()) {
            site.delete(key, entry.get().etag());
        }
        return entry.isPresent();
    }

    @CanIgnoreReturnValue
    <T> T ask(SitePlace place, Request<T> request) throws IOException {
        try (Site site = sites.open(link, place)) {
            return request.send(site);
        } catch (InterruptedIOException interrupted) {
            throw interrupted;
        } catch (IOException failure) {
            throw new TargetDownException(
                    "cannot use " + describe(place) + ": " + Excerpt.ofMessage(String.valueOf(failure.getMessage())),
                    failure);
        }
    }

    String describe(SitePlace place) {
        return "bucket '" + place.bucket() + "' of target '" + target().name() + "'";
    }
}
