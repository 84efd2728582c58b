package io.keplerfs.backup.cluster;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.cluster.BackupHome.Seen;
import io.keplerfs.backup.cluster.Catalog.Entry;
import io.keplerfs.backup.mirror.SiteClaim;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.restore.InnerCopy;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes and completes a restore by 0.1.0-M8. That release restores only the buckets at a root, and takes their claims. So the catalog
 * still names the cluster before, and the other buckets are only at the target.
 *
 * <p>A sweep has made a new trash meanwhile, whose mirror would stop at the copies of the former one. So the trash gets those files. The
 * copies of any other bucket stay as they are, because only an operator knows whether its files are still wanted. They may lack deletes
 * and revoked grants, so the catalog records that it was bypassed, and no restore uses them unasked.
 *
 * @param seen a catalog that another cluster owns
 * @param restored the buckets that this cluster has restored in that way
 */
record RestoreWithoutCatalog(BackupPlan plan, BackupEnvironment environment, Seen seen, List<String> restored) {
    private static final Logger log = LoggerFactory.getLogger(RestoreWithoutCatalog.class);

    /** Empty also while the owner of the catalog may run, and if it has run beside this cluster for so long that this may be a clone. */
    static Optional<RestoreWithoutCatalog> find(BackupPlan plan, BackupEnvironment environment, Seen seen, UUID self)
            throws IOException {
        if (seen.catalog().clusters().contains(self)) {
            return Optional.empty();
        }
        BackupHome home = seen.home();
        Instant lastLease = home.lastLeaseAt().orElse(Instant.EPOCH);
        List<String> restored = new ArrayList<>();
        for (Entry entry : seen.catalog().entries()) {
            Optional<SiteClaim> claim =
                    entry.isAtRoot() && entry.exists() ? home.claimAt(home.placeOf(entry)) : Optional.empty();
            if (claim.isPresent() && claim.get().isWrittenBy(environment.cluster(), home.target())) {
                Instant restoredAt = claim.get().bucket().createdAt();
                if (restoredAt.isAfter(entry.bucket().info().createdAt())
                        && restoredAt.plus(LeaseWatch.LONGEST_OVERLAP).isAfter(lastLease)) {
                    restored.add(entry.name());
                }
            }
        }
        return restored.isEmpty() || home.leaseOfAnother(Optional.of(self)).isPresent()
                ? Optional.empty()
                : Optional.of(new RestoreWithoutCatalog(plan, environment, seen, restored));
    }

    /** Call it before this cluster takes the catalog, so that the next attempt goes on after a crash. Returns the catalog to take. */
    Seen complete() throws IOException {
        Seen marked = recordBypass();
        new RestoreWithoutCatalog(plan, environment, marked, restored).fetchTrashes();
        return marked;
    }

    /** The date is after each claim of the former cluster, which may have run beside this one for a while. */
    private Seen recordBypass() throws IOException {
        BackupHome home = seen.home();
        long bypassedMillis = seen.catalog().bypassedMillis();
        for (Entry entry : seen.catalog().entries()) {
            Optional<SiteClaim> claim = entry.exists() ? home.claimAt(home.placeOf(entry)) : Optional.empty();
            if (claim.isPresent() && restored.contains(entry.name())) {
                bypassedMillis = Math.max(
                        bypassedMillis, claim.get().bucket().createdAt().toEpochMilli());
            } else if (claim.isPresent() && !claim.get().isWrittenBy(environment.cluster(), home.target())) {
                bypassedMillis =
                        Math.max(bypassedMillis, claim.get().writtenAt().toEpochMilli() + 1);
            }
        }
        return bypassedMillis == seen.catalog().bypassedMillis()
                ? seen
                : home.replace(seen, seen.catalog().bypassedAt(Instant.ofEpochMilli(bypassedMillis)));
    }

    private void fetchTrashes() throws IOException {
        List<String> left = new ArrayList<>();
        for (Entry entry : seen.catalog().entries()) {
            if (entry.exists() && hasClaimOfAnother(entry) && !(isAwaitedTrash(entry.name()) && fetch(entry))) {
                left.add(entry.name());
            }
        }
        String target = seen.home().target().name();
        log.info(
                "an earlier release has restored {} from {}, so this cluster takes that backup over", restored, target);
        if (!left.isEmpty()) {
            log.warn(
                    "an earlier release has not restored the buckets {}. Their copies stay at {}, and may lack later changes, so the next restore"
                            + " waits for an operator. 'kepler mirror restore' names the time for --to that fetches them now. Then run 'kepler mirror adopt'",
                    left,
                    target);
        }
    }

    private boolean hasClaimOfAnother(Entry entry) throws IOException {
        BackupHome home = seen.home();
        Optional<SiteClaim> claim = home.claimAt(home.placeOf(entry));
        return claim.isPresent() && !claim.get().isWrittenBy(environment.cluster(), home.target());
    }

    /** A mirror that was added by hand has its own place. */
    private boolean isAwaitedTrash(String bucket) throws KeplerException {
        return plan.covers(bucket)
                && restored.stream()
                        .anyMatch(swept -> new UploadPath(swept, "").trash().equals(bucket))
                && environment
                        .find(bucket)
                        .flatMap(info -> FollowRule.in(
                                info.settings(), seen.home().target().name()))
                        .isEmpty();
    }

    /** Returns whether this cluster has adopted the copies. One that cannot be fetched must not keep the other buckets from their backup. */
    private boolean fetch(Entry trash) throws IOException {
        BackupHome home = seen.home();
        SitePlace place = home.placeOf(trash);
        try (TargetLink link = environment.links().apply(home.target());
                SiteCopy copy = new SiteCopy(
                        environment.cluster(), trash.name(), environment.sites().open(link, place), link)) {
            MirrorCopy.Report report = copy.restoreWithAdvice(
                            MirrorCopy.RestoreOptions.defaults(), finding -> {}, log::warn)
                    .report();
            log.info("fetched the earlier files of {}: {}", trash.name(), report.counts());
            if (report.count(MirrorCopy.Outcome.FAILED) + report.count(MirrorCopy.Outcome.DIFFERENT) > 0
                    || !home.read().map(Seen::etag).equals(Optional.of(seen.etag()))) {
                return false;
            }
            copy.ownedBy(plan.ownerTags()).adopt(InnerCopy.Adoption.COMPARED, finding -> {}, compared -> {});
            return true;
        } catch (UnavailableException | IndeterminateException passing) {
            throw passing;
        } catch (KeplerException refused) {
            log.warn("cannot fetch the earlier files of {}: {}", trash.name(), refused.getMessage());
            return false;
        }
    }
}
