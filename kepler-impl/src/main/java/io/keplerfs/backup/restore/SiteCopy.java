package io.keplerfs.backup.restore;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.MirrorClaim;
import io.keplerfs.backup.mirror.MirrorRuns;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.backup.recovery.RecoveryMarks.Mark;
import io.keplerfs.backup.recovery.SettingsRisk;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.MirrorStart;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.restore.ComparisonText;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Does what an operator asks of the copy of one bucket at one site. It runs in the operator's process, and needs no follower. */
public final class SiteCopy implements InnerCopy {
    private static final int WORKERS = 8;

    /** Only adoptions that run at the same time need more than one. */
    private static final int CLAIM_ATTEMPTS = 5;

    private final KeplerCluster cluster;
    private final String bucket;
    private final Site site;
    private final TargetLink link;

    private final Optional<MirrorRestore.OtherSettings> otherSettings;

    private final Consumer<BackupProgress> progress;

    /** See {@link #ownedBy}. */
    private final List<String> ownerTags;

    /** It closes site and link. */
    public SiteCopy(KeplerCluster cluster, String bucket, Site site, TargetLink link) {
        this(cluster, bucket, site, link, Optional.empty(), unheard -> {}, List.of());
    }

    private SiteCopy(
            KeplerCluster cluster,
            String bucket,
            Site site,
            TargetLink link,
            Optional<MirrorRestore.OtherSettings> otherSettings,
            Consumer<BackupProgress> progress,
            List<String> ownerTags) {
        this.ownerTags = ownerTags;
        this.progress = progress;
        this.otherSettings = otherSettings;
        this.cluster = cluster;
        this.bucket = bucket;
        this.site = site;
        this.link = link;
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
        return walk(listener, walk -> restore(walk, options, warnings, Optional.empty()));
    }

    private Restored restore(
            FileWalk walk, RestoreOptions options, Consumer<String> warnings, Optional<MirrorRestore.Exact> exact)
            throws IOException {
        return new MirrorRestore(
                        cluster,
                        bucket,
                        site,
                        walk,
                        options,
                        link.clock(),
                        warnings,
                        otherSettings,
                        walk.measure(bucket, BackupProgress.Step.RESTORE, progress),
                        storedRuns(),
                        exact)
                .run();
    }

    /** What a target adds to a bucket that an empty cluster restores. */
    public enum Layer {
        ONLY,
        /** The backup of another cluster, which has the files that the own backup has not got yet. */
        BASE,
        OVER_BASE
    }

    /** @param givenUp the keys of the findings that an operator has accepted */
    public record Terms(Layer layer, Set<String> givenUp) {
        public Terms {
            givenUp = Set.copyOf(givenUp);
        }

        private boolean excuses(Finding finding) {
            return finding.outcome().needsALook()
                    && (givenUp.contains(finding.key())
                            || (layer == Layer.OVER_BASE
                                    && finding.ofBackup()
                                    && finding.outcome() == Outcome.MISSING));
        }
    }

    /**
     * Restores the bucket of a cluster that serves no calls yet, with the ids, dates, holds, tokens and older versions of its files. It
     * needs the cluster of a node.
     *
     * @param isOwn whether this cluster will mirror to the site. After a whole restore, that mirror skips the files that it has brought
     */
    public Report restoreExactly(Terms terms, boolean isOwn, Consumer<Finding> listener, Consumer<String> warnings)
            throws IOException {
        List<MirrorStart> start = new ArrayList<>();
        Report report = walk(ExactRestore.WORKERS, listener, walk -> {
            walk.excuse(terms::excuses);
            RestoreOptions options = RestoreOptions.defaults().withOverwrite(terms.layer == Layer.OVER_BASE);
            return restore(walk, options, warnings, Optional.of(new MirrorRestore.Exact(terms, start::add)))
                    .report();
        });
        if (isOwn && report.isClean() && terms.equals(new Terms(Layer.ONLY, Set.of())) && !start.isEmpty()) {
            start.get(0)
                    .store(cluster, link.target().name(), source(), link.clock().clusterMillis());
        }
        return report;
    }

    private <R> R walk(Consumer<Finding> listener, FileWalk.Plan<R> plan) throws IOException {
        return walk(WORKERS, listener, plan);
    }

    /** A policy or a disabled KMS key may refuse a whole folder. That costs only these files, while the site lists its copies. */
    private <R> R walk(int workers, Consumer<Finding> listener, FileWalk.Plan<R> plan) throws IOException {
        return FileWalk.execute(link, workers, listener, walk -> {
            walk.continueWhile(
                    () -> site.list(Optional.empty()),
                    failure -> failure instanceof ForbiddenException refused && !refused.isQuotaExceeded());
            return plan.submitTo(walk);
        });
    }

    @Override
    public InnerCopy withSettings(BucketSettings settings) {
        return with(new MirrorRestore.OtherSettings(settings, true));
    }

    @Override
    public InnerCopy withSettingsOfCatalog(BucketSettings settings) {
        return with(new MirrorRestore.OtherSettings(settings, false));
    }

    private SiteCopy with(MirrorRestore.OtherSettings settings) {
        return new SiteCopy(cluster, bucket, site, link, Optional.of(settings), progress, ownerTags);
    }

    @Override
    public SiteCopy withProgress(Consumer<BackupProgress> listener) {
        return new SiteCopy(
                cluster, bucket, site, link, otherSettings, Objects.requireNonNull(listener, "listener"), ownerTags);
    }

    /** Lets an adoption put these tags into the claim. Any other adoption removes those of the former owner. */
    public SiteCopy ownedBy(List<String> tags) {
        return new SiteCopy(cluster, bucket, site, link, otherSettings, progress, tags);
    }

    private MirrorClaim amend(MirrorClaim claim) {
        return otherSettings.map(other -> claim.withSettings(other.settings())).orElse(claim);
    }

    @Override
    public Report compare(Consumer<Finding> listener) throws IOException {
        return compare(source(), MirrorClaim.at(site).map(this::amend), false, true, listener);
    }

    private Report compare(
            BucketInfo source,
            Optional<MirrorClaim> claim,
            boolean hasLastWord,
            boolean readsNewer,
            Consumer<Finding> listener)
            throws IOException {
        Instant rebuiltBefore = FileComparison.rebuiltBefore(cluster, source, claim, link.clock());
        boolean hasLatestHolds =
                hasLastWord && source.settings().holds() && claim.isPresent() && isCurrent(source, claim.get());
        return walk(listener, walk -> {
            try (BackupProof proof = new BackupProof(site, walk, Optional.empty())) {
                return new BackupComparison(cluster.bucket(bucket), source, claim, site, walk, proof)
                        .ofFiles(
                                new BackupComparison.Terms(rebuiltBefore, hasLastWord, hasLatestHolds, readsNewer),
                                walk.measure(bucket, BackupProgress.Step.COMPARISON, progress));
            }
        });
    }

    @Override
    public void adopt(boolean force, Consumer<Finding> listener) throws IOException {
        Consumer<Finding> ofObstacles = one -> {
            boolean isHeard = switch (one.outcome()) {
                case EXTRA, DIFFERENT, FAILED -> true;
                case MISSING -> false;
                default -> one.key().equals(SiteKeys.CLAIM);
            };
            if (isHeard) {
                listener.accept(one);
            }
        };
        adopt(force ? Adoption.UNCOMPARED : Adoption.CHECKED, ofObstacles, report -> {});
    }

    @Override
    public void checkAdoption(Adoption how, Consumer<Finding> listener, Consumer<Report> compared) throws IOException {
        String target = link.target().name();
        BucketInfo source = source();
        Optional<String> unfit =
                FollowRule.mirror(target, 0, MirrorOptions.defaults()).whyUnfit(bucket, link.target());
        if (unfit.isPresent()) {
            throw new InvalidRequestException(unfit.get());
        }
        MirrorClaim.requireNoneIn(cluster.bucket(bucket));
        requireNoOtherMirror();
        Optional<MirrorClaim> claim = MirrorClaim.at(site).map(this::amend);
        if (how == Adoption.FORCED) {
            compareIfPossible(source, claim, listener).ifPresent(compared);
        } else if (how != Adoption.UNCOMPARED && how != Adoption.COMPARED) {
            requireNoLaterPromotion(source);
            boolean hasLastWord = how != Adoption.CHECKED || (claim.isPresent() && isCurrent(source, claim.get()));
            Report report = compare(source, claim, hasLastWord, false, listener);
            compared.accept(report);
            requireNoLostFile(
                    report,
                    how != Adoption.FURTHER_WITHOUT_DELETES
                            || ruleOf(source)
                                    .filter(rule -> rule.mirrorOptions().deletes())
                                    .isPresent());
            if (claim.isPresent()) {
                requireNoLostSetting(
                        claim.get().riskFor(source), hasLastWord, claim.get().isOf(source));
            }
        }
    }

    @Override
    public void adopt(Adoption how, Consumer<Finding> listener, Consumer<Report> compared) throws IOException {
        String target = link.target().name();
        BucketInfo source = source();
        checkAdoption(how, listener, compared);
        revokeGrantsIfLive(source, listener);
        SystemBucket.create(cluster);
        if (MirrorClaim.at(site).filter(found -> found.isOf(source)).isEmpty()) {
            endRestore(source);
        }
        if (ruleOf(source).isPresent()) {
            // First, because a cursor that has expired would stop the mirror again.
            ClusterAdmin.of(cluster).mirrors().restart(bucket, target, Mirrors.Start.ALL);
        }
        claim(source, how == Adoption.FORCED || how == Adoption.UNCOMPARED);
        // Another command may have added the mirror meanwhile.
        if (ruleOf(source()).isPresent()) {
            ClusterAdmin.of(cluster).mirrors().resume(bucket, target);
        }
    }

    /** Force is the way out if files cannot be compared. */
    private Optional<Report> compareIfPossible(
            BucketInfo source, Optional<MirrorClaim> claim, Consumer<Finding> listener) throws IOException {
        try {
            return Optional.of(compare(source, claim, false, false, listener));
        } catch (IOException failure) {
            if (Thread.currentThread().isInterrupted()) {
                throw failure;
            }
            listener.accept(new Finding(
                    SiteKeys.CLAIM, Outcome.FAILED, 0, "the comparison is incomplete: " + failure.getMessage(), true));
            return Optional.empty();
        }
    }

    private boolean isCurrent(BucketInfo source, MirrorClaim claim) throws IOException {
        if (!claim.isOf(source)) {
            return false;
        }
        MirrorRuns runs = storedRuns().read();
        return runs.doubt().isEmpty()
                && runs.has(claim.mark())
                && claim.forcedEpoch()
                        == ClusterAdmin.of(cluster).views().status().forcedEpoch();
    }

    private MirrorRuns.Stored storedRuns() {
        return MirrorRuns.Stored.in(cluster, bucket, link.target().name());
    }

    private void endRestore(BucketInfo source) throws IOException {
        RecoveryMarks.store(cluster, source, Mark.RESTORED);
        try {
            new RestoreDestination(cluster, bucket).change(now -> now.withoutNote(RestorePlan.RESTORING));
        } catch (ForbiddenException mayNotChangeSettings) {
            // The stored mark outweighs the note.
        }
    }

    /** Comparing the files would miss the deletes and the grants of the live site. */
    private void requireNoLaterPromotion(BucketInfo source) throws IOException {
        if (site.stat(SiteKeys.CLAIM, Optional.empty()).isPresent()) {
            return;
        }
        Optional<Instant> ofTarget = site.promotedAt();
        if (ofTarget.isPresent()
                && KeplerSite.promotionOf(source)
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
        return requireBucket(cluster, bucket, link);
    }

    /** Fails with an advice if the cluster lacks the bucket. */
    @CanIgnoreReturnValue
    public static BucketInfo requireBucket(KeplerCluster cluster, String bucket, TargetLink link) throws IOException {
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
                MirrorClaim.at(site).filter(found -> !found.bucket().equals(bucket));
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

    /** Of two adoptions at the same time, one can write the last claim and the other the last runs. So each checks that both fit. */
    private void claim(BucketInfo source, boolean force) throws IOException {
        for (int attempt = 1; attempt <= CLAIM_ATTEMPTS; attempt++) {
            try {
                claimOnce(source, force);
            } catch (PreconditionFailedException otherWriter) {
                if (MirrorClaim.at(site).filter(claim -> claim.isOf(source)).isEmpty()) {
                    throw otherWriter;
                }
            }
            Optional<MirrorClaim> written = MirrorClaim.at(site);
            if (written.isPresent() && storedRuns().read().has(written.get().mark())) {
                return;
            }
            link.clock().pauseCall(Duration.ofMillis(link.random().nextInt(1000)));
        }
        throw new PreconditionFailedException(
                "another command keeps adopting this backup. Repeat this one when that has ended");
    }

    private void claimOnce(BucketInfo source, boolean force) throws IOException {
        Optional<Site.Entry> before = site.stat(SiteKeys.CLAIM, Optional.empty());
        MirrorClaim.Coverage coverage =
                MirrorClaim.at(site).map(MirrorClaim::coverage).orElse(MirrorClaim.Coverage.NONE);
        long forcedEpoch = ClusterAdmin.of(cluster).views().status().forcedEpoch();
        MirrorRuns runs =
                MirrorRuns.adopting(link.random().nextLong(), link.clock().wall());
        storedRuns().change(forgotten -> runs);
        MirrorClaim.of(source, runs.last(), 1, forcedEpoch, force ? coverage.incomplete() : coverage)
                .ownedBy(ownerTags)
                .write(site, before, link.clock().wall());
    }

    private void requireNoLostFile(Report report, boolean deletes) throws PreconditionFailedException {
        long extra = deletes ? report.count(Outcome.EXTRA) : 0;
        if (extra + report.count(Outcome.DIFFERENT) + report.count(Outcome.FAILED) > 0) {
            throw new PreconditionFailedException("the target has " + extra + " files that " + bucket + " lacks, "
                    + report.count(Outcome.DIFFERENT) + " that are newer than those of " + bucket
                    + " or have another ACL or hold, and "
                    + report.count(Outcome.FAILED) + " that could not be compared. The mirror would delete or"
                    + " replace them. With --no-deletes, it only replaces. "
                    + ComparisonText.howToFetch(bucket, link.target().name())
                    + ", adding --overwrite to replace a file, or --apply-settings to take its ACL and the settings of the backup,"
                    + " which can make files public. Give up the others, and any older versions, with --force."
                    + " After a restore with --to, fetching them brings back the later state");
        }
    }

    /** The claim is the only record of the settings of a lost bucket. A restore to a time leaves out rules and later grants on purpose. */
    private void requireNoLostSetting(SettingsRisk risk, boolean hasLastWord, boolean ownsBackup) throws IOException {
        Set<String> lost = hasLastWord
                        || risk.erased().isEmpty()
                        || (!ownsBackup
                                && RecoveryMarks.NONE
                                        .withFilesOf(cluster.bucket(bucket))
                                        .has(Mark.FILE_OF_A_TIME))
                ? risk.stricter()
                : risk.erased();
        if (!lost.isEmpty()) {
            throw new PreconditionFailedException("the backup has "
                    + (risk.stricter().isEmpty() ? "other" : "stricter") + " settings than " + bucket + ": "
                    + String.join(", ", lost)
                    + ". The mirror would replace its only record of them. Give them up with --force, or take them: "
                    + ComparisonText.howToTakeSettings(bucket, link.target().name()));
        }
    }

    private Optional<FollowRule> ruleOf(BucketInfo source) {
        return FollowRule.in(source.settings(), link.target().name());
    }

    @Override
    public Optional<BucketInfo> owner() throws IOException {
        return walk(none -> {}, walk -> walk.insist(() -> MirrorClaim.at(site))).map(SiteCopy::ownerIn);
    }

    private static BucketInfo ownerIn(MirrorClaim claim) {
        return new BucketInfo(claim.bucket(), Instant.ofEpochMilli(claim.createdMillis()), claim.settings());
    }

    @Override
    public Optional<Summary> summary() throws IOException {
        Optional<BucketInfo> found = new RestoreDestination(cluster, bucket).find();
        return walk(none -> {}, walk -> {
            Instant writtenAt = walk.insist(() -> site.stat(SiteKeys.CLAIM, Optional.empty()))
                    .flatMap(Site.Entry::origin)
                    .map(Origin::writtenAt)
                    .orElse(Instant.EPOCH);
            Optional<MirrorClaim> claim = walk.insist(() -> MirrorClaim.at(site));
            if (claim.isEmpty()) {
                return Optional.empty();
            }
            Optional<Instant> completeAt = BackupProof.ageOf(site, walk, claim.get());
            return Optional.of(new Summary(
                    ownerIn(amend(claim.get())),
                    completeAt.filter(writtenAt::isBefore).orElse(writtenAt),
                    completeAt,
                    found.isPresent() && isCurrent(found.get(), claim.get())));
        });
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
