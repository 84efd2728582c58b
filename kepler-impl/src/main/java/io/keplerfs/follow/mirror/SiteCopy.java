package io.keplerfs.follow.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;

/** Does what an operator asks of the copy of one bucket at one site. It runs in the operator's process, and needs no follower. */
public final class SiteCopy implements InnerCopy {
    private static final int WORKERS = 8;

    private final KeplerCluster cluster;
    private final String bucket;
    private final Site site;
    private final TargetLink link;

    /** It closes site and link. */
    public SiteCopy(KeplerCluster cluster, String bucket, Site site, TargetLink link) {
        this.cluster = cluster;
        this.bucket = bucket;
        this.site = site;
        this.link = link;
    }

    /** Empty also if the claim cannot be read. */
    static Optional<MirrorClaim> claimAt(Site site) throws IOException {
        Optional<Site.Entry> entry = site.stat(SiteKeys.CLAIM, Optional.empty());
        return entry.isEmpty()
                ? Optional.empty()
                : CopyCheck.steadily(site, entry.get(), claim -> MirrorClaim.read(site.open(claim)));
    }

    @Override
    public Report verify(boolean readBytes, Consumer<Finding> listener) throws IOException {
        BucketInfo source = source();
        return walk(
                listener, walk -> new MirrorVerification(cluster, source, ruleOf(source), site, walk, readBytes).run());
    }

    @Override
    public Restored restoreWithAdvice(RestoreOptions options, Consumer<Finding> listener) throws IOException {
        System.Logger log = System.getLogger(MirrorCopy.class.getName());
        return restoreWithAdvice(options, listener, warning -> log.log(System.Logger.Level.WARNING, warning));
    }

    @Override
    public Restored restoreWithAdvice(RestoreOptions options, Consumer<Finding> listener, Consumer<String> warnings)
            throws IOException {
        return walk(
                listener,
                walk -> new MirrorRestore(cluster, bucket, site, walk, options, link.clock(), warnings).run());
    }

    /** A policy or a disabled KMS key may refuse a whole folder. That costs only these files, while the site lists its copies. */
    private <R> R walk(Consumer<Finding> listener, FileWalk.Plan<R> plan) throws IOException {
        return FileWalk.execute(link, WORKERS, listener, walk -> {
            walk.continueWhile(
                    () -> site.list(Optional.empty()),
                    failure -> failure instanceof ForbiddenException refused && !refused.isQuotaExceeded());
            return plan.submitTo(walk);
        });
    }

    @Override
    public void adopt(boolean force, Consumer<Finding> listener) throws IOException {
        adopt(force, listener, key -> FileWalk.found(key, Outcome.EXTRA, "only the target has it"));
    }

    @Override
    public long adoptWithoutDeletes() throws IOException {
        if (ruleOf(source()).filter(rule -> rule.mirrorOptions().deletes()).isPresent()) {
            return InnerCopy.super.adoptWithoutDeletes();
        }
        LongAdder extra = new LongAdder();
        adopt(false, counted -> {}, key -> {
            extra.increment();
            return Optional.empty();
        });
        return extra.sum();
    }

    /** @param ofExtra judges a key that only the target has */
    private void adopt(boolean force, Consumer<Finding> listener, Function<String, Optional<Finding>> ofExtra)
            throws IOException {
        String target = link.target().name();
        BucketInfo source = source();
        Optional<String> unfit =
                FollowRule.mirror(target, 0, MirrorOptions.defaults()).whyUnfit(bucket, link.target());
        if (unfit.isPresent()) {
            throw new InvalidRequestException(unfit.get());
        }
        MirrorClaim.requireNoneIn(cluster.bucket(bucket));
        requireNoOtherMirror();
        if (!force) {
            requireNoLaterPromotion(source);
            requireNoLoss(FileAge.rebuiltBefore(cluster, source, claimAt(site), link.clock()), listener, ofExtra);
            requireNoLaxerSettings(source);
        }
        revokeGrantsIfLive(source, listener);
        SystemBucket.create(cluster);
        boolean isMirrored = ruleOf(source).isPresent();
        if (isMirrored) {
            // First, because a cursor that has expired would stop the mirror again.
            ClusterAdmin.of(cluster).mirrors().restart(bucket, target, Mirrors.Start.ALL);
        }
        claim(source, force);
        if (isMirrored) {
            ClusterAdmin.of(cluster).mirrors().resume(bucket, target);
        }
    }

    /** Comparing the files would miss the deletes and the grants of the live site. */
    private void requireNoLaterPromotion(BucketInfo source) throws IOException {
        if (site.stat(SiteKeys.CLAIM, Optional.empty()).isPresent()) {
            return;
        }
        Optional<Instant> ofTarget = site.promotedAt();
        if (ofTarget.isPresent()
                && MirrorPromotion.timeOf(source)
                        .filter(ofTarget.get()::isBefore)
                        .isEmpty()) {
            throw new PreconditionFailedException(
                    "the target is the live bucket, because it was promoted last, at " + ofTarget.get()
                            + ". To go back, run 'kepler mirror adopt' at that site. To close it and give up its changes, add --force here");
        }
    }

    /** After a switch of sites, the target has grants of its own, which no revocation at the source would reach. */
    private void revokeGrantsIfLive(BucketInfo source, Consumer<Finding> listener) throws IOException {
        try {
            if ((source.settings().notes().containsKey(RestorePlan.PROMOTED) || site.wasPromoted())
                    && site.stat(SiteKeys.CLAIM, Optional.empty()).isEmpty()) {
                site.revokeOwnGrants();
                listener.accept(new Finding(
                        SiteKeys.CLAIM,
                        Outcome.EQUAL,
                        0,
                        "the bucket at the target is now private: its policy and its ACLs grant nothing"));
            }
        } catch (ForbiddenException refused) {
            listener.accept(new Finding(
                    SiteKeys.CLAIM,
                    Outcome.KEPT,
                    0,
                    "the target keeps its own policy and ACLs, so remove them there: " + refused.getMessage(),
                    true));
        }
    }

    private BucketInfo source() throws IOException {
        try {
            return cluster.bucketInfo(bucket);
        } catch (NotFoundException absent) {
            throw new NotFoundException(
                    "there is no bucket '" + bucket + "'. 'kepler mirror restore "
                            + link.target().name() + " " + bucket + "' makes it from its copy",
                    absent);
        }
    }

    private void requireNoOtherMirror() throws IOException {
        Optional<MirrorClaim> claim =
                claimAt(site).filter(found -> !found.bucket().equals(bucket));
        if (claim.isEmpty()) {
            return;
        }
        String owner = claim.get().bucket();
        Optional<BucketSettings> ofOwner =
                new RestoreDestination(cluster, owner).find().map(BucketInfo::settings);
        for (FollowRule rule : FollowRule.allIn(ofOwner.orElse(BucketSettings.DEFAULTS))) {
            // Two targets may name the same place.
            if (rule.target().equals(link.target().name())
                    || MirrorRuns.Stored.in(cluster, owner, rule.target())
                            .read()
                            .has(claim.get().mark())) {
                throw new PreconditionFailedException("the target holds the backup of " + owner
                        + ", whose mirror would stop. Give " + bucket
                        + " another target, or one without the field 'bucket'."
                        + " To give up that backup, first run 'kepler mirror remove " + owner + " " + rule.target()
                        + "'");
            }
        }
    }

    private void claim(BucketInfo source, boolean force) throws IOException {
        Optional<Site.Entry> before = site.stat(SiteKeys.CLAIM, Optional.empty());
        MirrorClaim.Coverage coverage = claimAt(site).map(MirrorClaim::coverage).orElse(MirrorClaim.Coverage.NONE);
        long forcedEpoch = ClusterAdmin.of(cluster).views().status().forcedEpoch();
        MirrorRuns runs =
                MirrorRuns.adopting(link.random().nextLong(), link.clock().wall());
        MirrorRuns.Stored.in(cluster, bucket, link.target().name()).change(forgotten -> runs);
        MirrorClaim.of(source, runs.last(), 1, forcedEpoch, force ? coverage.incomplete() : coverage)
                .write(site, before, link.clock().wall());
    }

    private void requireNoLoss(
            Instant rebuiltBefore, Consumer<Finding> listener, Function<String, Optional<Finding>> ofExtra)
            throws IOException {
        Report report = walk(listener, walk -> {
            walk.eachCopy(site, (key, copy) -> () -> lossOf(key, copy, rebuiltBefore, ofExtra));
            return walk.report(Optional.empty());
        });
        if (!report.isClean()) {
            throw new PreconditionFailedException(
                    "the target has " + report.count(Outcome.EXTRA) + " files that "
                            + bucket + " lacks, " + report.count(Outcome.DIFFERENT) + " that are newer than those of "
                            + bucket
                            + ", and " + report.count(Outcome.FAILED)
                            + " that could not be compared. The mirror would delete or"
                            + " replace them. With --no-deletes, it only replaces. Fetch them with 'kepler mirror restore "
                            + link.target().name() + " " + bucket
                            + "', or give them up with --force. After a restore with --to, fetching them brings back the later state");
        }
    }

    /** The claim is the only record of the settings of a lost bucket. */
    private void requireNoLaxerSettings(BucketInfo source) throws IOException {
        Set<String> stricter = claimAt(site)
                .map(claim -> RestorePlan.stricter(
                        CopyGrants.withNarrowerPolicy(bucket, claim.settings(), source.settings()), source.settings()))
                .orElse(Set.of());
        if (!stricter.isEmpty()) {
            throw new PreconditionFailedException("the backup has stricter settings than " + bucket + ": "
                    + String.join(", ", stricter)
                    + ". The mirror would replace its only record of them. Take them with 'kepler mirror restore "
                    + link.target().name() + " " + bucket + " --apply-settings', or give them up with --force. "
                    + RestorePlan.RISK_OF_APPLYING
                    + ". After a restore with --to, repeat that option, or the later files come back");
        }
    }

    private Optional<Finding> lossOf(
            String key, Site.Listed listed, Instant rebuiltBefore, Function<String, Optional<Finding>> ofExtra)
            throws IOException {
        Optional<Site.Entry> copy = site.stat(listed.key(), Optional.empty());
        Optional<FileSnapshot> file = StoredContent.find(cluster.bucket(bucket), key);
        if (copy.isEmpty()) {
            return Optional.empty();
        } else if (file.isEmpty()) {
            return ofExtra.apply(key);
        }
        Bucket files = cluster.bucket(bucket);
        FileInfo info = file.get().info();
        if (RestoredGrants.mayBeRevoked(info, copy.get(), rebuiltBefore)
                && !KeyCopy.isOfVersion(copy.get(), info)
                && !RestoredGrants.withoutRevoked(info, copy.get(), site.open(copy.get()), rebuiltBefore)
                        .equals(info.notes())) {
            return FileWalk.found(key, Outcome.DIFFERENT, "the rebuilt file has grants that its copy lacks");
        }
        FileAge age = KeyCopy.isOfVersion(copy.get(), info)
                        || FileAge.isChosenOver(files, rebuiltBefore, info, copy.get(), listed.arrivedAt())
                ? FileAge.NEWER
                : FileAge.of(files, rebuiltBefore, info, copy.get(), listed.arrivedAt());
        if (age == FileAge.NEWER || CopyCheck.hasSameContent(files, copy.get(), site.open(copy.get()), file.get())) {
            return Optional.empty();
        }
        return FileWalk.found(
                key,
                Outcome.DIFFERENT,
                age == FileAge.OLDER
                        ? "the target has a newer version"
                        : "the target has another version, which may be newer");
    }

    private Optional<FollowRule> ruleOf(BucketInfo source) {
        return FollowRule.in(source.settings(), link.target().name());
    }

    @Override
    public Optional<BucketInfo> owner() throws IOException {
        return walk(none -> {}, walk -> walk.insist(() -> claimAt(site)))
                .map(claim ->
                        new BucketInfo(claim.bucket(), Instant.ofEpochMilli(claim.createdMillis()), claim.settings()));
    }

    @Override
    public void close() {
        site.close();
        link.close();
    }

    @Override
    public String toString() {
        return "MirrorCopy[" + bucket + "]";
    }
}
