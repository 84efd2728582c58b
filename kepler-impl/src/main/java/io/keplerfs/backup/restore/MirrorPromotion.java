package io.keplerfs.backup.restore;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.VersionPage;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.Finding;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.backup.index.IndexFormat;
import io.keplerfs.backup.mirror.ClaimGuard;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.MirrorClaim;
import io.keplerfs.backup.site.HoldMerge;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.backup.site.VersionList;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.restore.ComparisonText;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * Turns the bucket of a KeplerFS target into an ordinary one. A repetition completes an interrupted call.
 *
 * <ol>
 *   <li>It checks that the bucket has only copies of current files, that these are complete, and that the cluster can decrypt them.
 *   <li>It rewrites the claim in the name of this bucket, and waits until the mirror of the first site must have seen that.
 *   <li>It applies the settings in the claim.
 *   <li>It takes the origin out of each copy, because an append would keep a checksum that no longer fits.
 *   <li>It deletes the index, sets the expiry rules and {@link RestorePlan#PROMOTED}, and deletes the claim.
 * </ol>
 *
 * <p>A bucket with a policy counts as restoring from the third step until the end, so that no Deny stops the caller.
 */
public final class MirrorPromotion {
    private static final int WORKERS = 8;

    /** What the setting {@code backup} keeps beside the copies. It may be all that is left of a cluster, so no promotion deletes it. */
    private static final List<String> OF_WHOLE_BACKUP =
            List.of(SiteKeys.BUCKETS, VersionList.VERSIONS, VersionList.LISTS, SiteKeys.CATALOG, SiteKeys.LEASES);

    private final KeplerCluster cluster;
    private final Bucket bucket;
    private final Site site;
    private final FollowClock clock;
    private final IntFunction<ExecutorService> workers;
    private final Consumer<Finding> listener;

    /** @param workers makes a pool of so many workers */
    public MirrorPromotion(
            KeplerCluster cluster,
            String name,
            FollowClock clock,
            IntFunction<ExecutorService> workers,
            Consumer<Finding> listener) {
        this.cluster = cluster;
        this.bucket = cluster.bucket(name);
        this.site = new KeplerSite(cluster, name);
        this.clock = clock;
        this.workers = workers;
        this.listener = listener;
    }

    /** See {@link MirrorCopy#promote}. */
    public MirrorCopy.Report run(boolean force) throws IOException {
        BucketInfo info = cluster.bucketInfo(bucket.name());
        Optional<Site.Entry> entry = site.stat(SiteKeys.CLAIM, Optional.empty());
        MirrorClaim claim = lastClaim();
        RestoreDestination destination = new RestoreDestination(cluster, bucket.name());
        Optional<Instant> completeAt;
        if (claim.createdMillis() != info.createdAt().toEpochMilli()) {
            requireOnlyCurrentCopies();
            completeAt = requireWhole(info, claim, force);
            new MirrorClaim(
                            claim.bucket(),
                            info.createdAt().toEpochMilli(),
                            claim.settings(),
                            claim.mark(),
                            claim.serial() + 1,
                            claim.forcedEpoch(),
                            claim.coverage())
                    .write(site, entry, clock.wall());
        } else if (entry.isEmpty()) {
            // An earlier call has finished, and the owner may have changed the settings since.
            destination.change(MirrorPromotion::withPolicyInForce);
            return new MirrorCopy.Report(Map.of(), 0, Optional.empty(), Map.of(), List.of());
        } else {
            completeAt = walk(walk -> walk.report(BackupProof.ageOf(site, walk, claim)))
                    .completeAt();
        }
        clock.pauseCall(ClaimGuard.CLAIM_HOLDS);
        RestorePlan plan = destination.plan(
                new RestorePlan.Backup(
                        RestorePlan.Tool.MIRROR_RESTORE,
                        claim.bucket(),
                        Optional.of(withRulesOfTarget(claim.settings(), info.settings())),
                        false,
                        false),
                true);
        // A bucket with another name gets only the denials of the policy, and goes on ignoring the grants of its files.
        BucketSettings after = destination.change(now -> RestorePlan.sparingTheCaller(
                claim.bucket().equals(bucket.name())
                        ? plan.beforeFiles(now)
                        : CopyGrants.guarded(claim.settings(), plan.beforeFiles(now))));
        RestoredHolds holds = new RestoredHolds(claim.settings().holds(), after.holds(), false);
        MirrorCopy.Report files = walk(walk -> {
            walk.eachCopy(site, (key, copy) -> () -> release(key, copy.key(), holds));
            return walk.report(Optional.empty());
        });
        if (files.isClean() || force) {
            Site.forEach(next -> site.listBelow(IndexFormat.PREFIX, false, next), part -> bucket.delete(part.key()));
            String time = Long.toString(clock.wall().toEpochMilli());
            destination.change(
                    now -> RestorePlan.sparingTheCaller(plan.afterFiles(now).withNote(RestorePlan.PROMOTED, time)));
            bucket.delete(SiteKeys.CLAIM);
            after = destination.change(MirrorPromotion::withPolicyInForce);
        }
        Map<String, String> differing = plan.differences(after);
        if (holds.mayLackOne()) {
            differing.put(ComparisonText.HOLDS, ComparisonText.LOST_HOLDS);
        }
        return new MirrorCopy.Report(files.counts(), files.bytes(), completeAt, differing, plan.applied(after));
    }

    /** The bucket goes on keeping versions. If the original kept none, only the target's rules make a delete final. */
    private static BucketSettings withRulesOfTarget(BucketSettings original, BucketSettings target) {
        BucketSettings both = original;
        for (ExpiryRule rule : target.expiry()) {
            if (original.versioning() == BucketSettings.Versioning.OFF && rule.kind() == ExpiryRule.Kind.OLD_VERSIONS) {
                both = both.withExpiry(rule);
            }
        }
        return both;
    }

    private static BucketSettings withPolicyInForce(BucketSettings now) {
        return now.withoutNote(RestorePlan.RESTORING);
    }

    /** An operator may have deleted the claim by hand. Its last version still has the settings. */
    private MirrorClaim lastClaim() throws IOException {
        VersionPage newest = bucket.versions().listPage(ListOptions.prefix(SiteKeys.CLAIM), Optional.empty());
        for (FileVersion version : newest.versions()) {
            if (!version.marker() && version.file().key().equals(SiteKeys.CLAIM)) {
                FileSnapshot file = bucket.versions()
                        .snapshot(SiteKeys.CLAIM, version.file().version(), GetOptions.defaults());
                return MirrorClaim.read(StoredContent.of(file))
                        .orElseThrow(
                                () -> new CorruptFileException(
                                        "the file " + SiteKeys.CLAIM + " of " + bucket.name()
                                                + " is no claim that this release can read. Remove that version to use the one before it"));
            }
        }
        throw new PreconditionFailedException("no mirror has written to " + bucket.name() + ", because it has no file "
                + SiteKeys.CLAIM + ". Run this at the site that has the copies");
    }

    /** No Deny of the original covers these names, and every reader of the bucket can read their older versions too. */
    private void requireOnlyCurrentCopies() throws IOException {
        List<String> found = new ArrayList<>();
        for (String name : OF_WHOLE_BACKUP) {
            if (hasVersionBelow(name)) {
                found.add(name);
            }
        }
        if (!found.isEmpty()) {
            throw new PreconditionFailedException(bucket.name()
                    + " was not promoted, because it holds the backup of a whole cluster. Its readers would get older versions,"
                    + " other buckets or the catalog from " + String.join(", ", found)
                    + ". Restore the backup instead, with the setting restore-from or with 'kepler mirror restore'."
                    + " If you need none of these objects, remove them with all their versions, and repeat this call");
        }
    }

    private boolean hasVersionBelow(String prefix) throws IOException {
        Optional<String> next = Optional.empty();
        do {
            Site.Page page = site.listBelow(prefix, true, next);
            if (page.files().stream().anyMatch(line -> !line.marker())) {
                return true;
            }
            next = page.next();
        } while (next.isPresent());
        return false;
    }

    /** Returns the time up to which the copies have all changes. */
    private Optional<Instant> requireWhole(BucketInfo info, MirrorClaim claim, boolean force) throws IOException {
        MirrorCopy.Report report = walk(walk -> {
            try (BackupProof proof = new BackupProof(site, walk, Optional.empty())) {
                return new BackupComparison(bucket, info, Optional.of(claim), site, walk, proof).ofCopies();
            }
        });
        if (!report.isClean() && !force) {
            throw new PreconditionFailedException(
                    bucket.name()
                            + " was not promoted, because copies are missing, outdated, changed or unreadable, or would become public. If they are encrypted, give the nodes the key file of the first site. Delete those that must stay private, because --force would publish them. To continue without the other files, add --force");
        }
        return report.completeAt();
    }

    /** Makes an ordinary file of a copy. */
    private Optional<Finding> release(String key, String name, RestoredHolds holds) throws IOException {
        Optional<FileSnapshot> copy = StoredContent.find(bucket, name);
        if (copy.isEmpty()) {
            return Optional.empty();
        }
        FileInfo file = copy.get().info();
        String remark = "";
        // A file that an interrupted call has released no longer tells whether its hold was known.
        HoldMerge hold = holds.merge(file.notes(), KeplerSite.originOf(file), clock.wall());
        if (file.notes().pairs().containsKey(CopyNotes.ORIGIN)) {
            Notes notes = UserFiles.withoutOwnNotes(withoutOrigin(file.notes())).withHold(hold.result());
            if (key.equals(name) || isNameOfTheMirror(key)) {
                bucket.versions().replaceNotes(file, notes, hold.changesMode());
                remark = key.equals(name) ? "" : "mirrors use this key, so the file stays at " + name;
            } else {
                Site.Description description =
                        StoredContent.of(copy.get(), notes).description();
                try (InputStream bytes = copy.get().stream()) {
                    StoredContent.write(
                            bucket,
                            key,
                            description.withNotes(description.notes().withHold(notes.hold())),
                            bytes,
                            bucket.find(key).map(FileInfo::etag));
                }
                site.delete(name, file.etag());
            }
        }
        if (!file.notes().pairs().containsKey(S3Notes.ACL)
                && CopyNotes.ofOriginal(file.notes()).pairs().containsKey(S3Notes.ACL)) {
            remark += (remark.isEmpty() ? "" : ". Also, ")
                    + "its ACL stays private, because the other site may have revoked its grants. Set it again if you need them";
        }
        return Optional.of(new Finding(key, Outcome.EQUAL, file.sizeBytes(), remark));
    }

    private static boolean isNameOfTheMirror(String key) {
        return key.equals(SiteKeys.CLAIM)
                || key.startsWith(IndexFormat.PREFIX)
                || key.startsWith(SiteKeys.ofCopy(SiteKeys.RESERVED));
    }

    private static Notes withoutOrigin(Notes ofCopy) {
        Notes notes = CopyNotes.ofOriginal(ofCopy);
        for (String name : ofCopy.pairs().keySet()) {
            notes = name.startsWith(CopyNotes.ORIGIN + ".") ? notes.without(name) : notes;
        }
        // The mirror was about to replace a copy whose ACL is inactive, so the owner may have revoked it.
        return ofCopy.pairs().containsKey(S3Notes.ACL) ? notes : notes.without(S3Notes.ACL);
    }

    private MirrorCopy.Report walk(FileWalk.Plan<MirrorCopy.Report> plan) throws IOException {
        return FileWalk.execute(clock, workers.apply(WORKERS), WORKERS, listener, plan);
    }
}
