package io.keplerfs.backup.restore;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.index.KeySelection;
import io.keplerfs.backup.mirror.MirrorClaim;
import io.keplerfs.backup.mirror.MirrorRuns;
import io.keplerfs.backup.recovery.ClientDeletes;
import io.keplerfs.backup.recovery.ProgressMeter;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.backup.recovery.RecoveryMarks.Mark;
import io.keplerfs.backup.recovery.RecoveryMarks.Stage;
import io.keplerfs.backup.recovery.SettingsRisk;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteIndexObjects;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.follow.feed.MirrorStart;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.restore.ComparisonText;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Copies the files of a site into a bucket. It never deletes, and passes over the files that are there. */
record MirrorRestore(
        KeplerCluster cluster,
        String name,
        Site site,
        FileWalk walk,
        MirrorCopy.RestoreOptions options,
        FollowClock clock,
        Consumer<String> warnings,
        Optional<OtherSettings> otherSettings,
        ProgressMeter meter,
        MirrorRuns.Stored runs,
        Optional<Exact> exact) {
    /**
     * Settings that count in place of those of the claim.
     *
     * @param isOfApply whether the restore is one step of a recovery that has chosen them
     */
    record OtherSettings(BucketSettings settings, boolean isOfApply) {}

    /**
     * Asks for an {@link ExactRestore}.
     *
     * @param start hears where the mirror can begin, if the index tells what the bucket now has
     */
    record Exact(SiteCopy.Terms terms, Consumer<MirrorStart> start) {}

    InnerCopy.Restored run() throws IOException {
        if (options.time().isPresent() && !walk.insist(site::keepsVersions)) {
            throw new InvalidRequestException(site.whyNoVersions() + ", so no earlier state can be restored");
        }
        Optional<MirrorClaim> claim = Optional.empty();
        Optional<String> refusal = Optional.empty();
        try {
            claim = walk.insist(this::findClaim);
        } catch (IOException failure) {
            if (!SiteIndexObjects.isRefusal(failure)) {
                throw failure;
            }
            refusal = Optional.of(String.valueOf(failure.getMessage()));
        }
        try (BackupProof proof = new BackupProof(site, walk, options.time(), selection())) {
            return run(claim, refusal, proof);
        }
    }

    /** A promotion rewrites the claim in its own name, and then deletes it. The version before that names the original bucket. */
    private Optional<MirrorClaim> findClaim() throws IOException {
        Optional<MirrorClaim> current = MirrorClaim.at(site);
        if (current.isPresent()
                || options.time().isEmpty()
                || site.promotedAt().filter(options.time().get()::isBefore).isEmpty()) {
            return current;
        }
        List<Site.Listed> versions =
                site.listBelow(SiteKeys.CLAIM, true, Optional.empty()).files();
        if (versions.size() < 2 || site.stat(SiteKeys.CLAIM, Optional.empty()).isPresent()) {
            return current;
        }
        Optional<MirrorClaim> last = claimIn(versions.get(1));
        if (last.isEmpty() || versions.size() == 2) {
            return last;
        }
        return claimIn(versions.get(2))
                .filter(before -> before.mark().equals(last.get().mark())
                        && before.settings().equals(last.get().settings()))
                .or(() -> last);
    }

    private boolean isOfApply() {
        return otherSettings.filter(OtherSettings::isOfApply).isPresent();
    }

    private Optional<MirrorClaim> claimIn(Site.Listed version) throws IOException {
        Optional<Site.Entry> entry = site.stat(SiteKeys.CLAIM, version.version());
        return entry.isEmpty() ? Optional.empty() : MirrorClaim.read(site.open(entry.get()));
    }

    /** The claim has the latest settings. A later grant in them would open files that were deleted before it was made. */
    private RestorePlan.Backup withoutLaterGrants(RestorePlan.Backup latest, RestoreDestination destination)
            throws IOException {
        BucketSettings settings = latest.settings().orElse(BucketSettings.DEFAULTS);
        if (options.time().isEmpty()
                || options.appliesSettings()
                || (latest.hasOriginal() && latest.bucket().equals(name))
                || CopyGrants.withoutGrants(latest.bucket(), settings).equals(settings)) {
            return latest;
        }
        BucketSettings earlier =
                claimAt(options.time().get()).map(MirrorClaim::settings).orElse(BucketSettings.DEFAULTS);
        RestorePlan.Backup limited = new RestorePlan.Backup(
                latest.tool(),
                latest.bucket(),
                Optional.of(CopyGrants.withoutLaterGrants(latest.bucket(), settings, earlier)),
                true,
                latest.hasOriginal());
        return destination.plan(limited, false).isNew() ? limited : latest;
    }

    /**
     * Returns the settings of that time, as far as they matter, or else the next that are known. Later grants stay, because clients may
     * depend on them.
     */
    private Optional<BucketSettings> warnOfLaterGrants(BucketSettings present, Instant time)
            throws InterruptedIOException {
        if (CopyGrants.withoutGrants(name, present).equals(present)) {
            return Optional.of(present);
        }
        Optional<MirrorClaim> then = Optional.empty();
        Optional<MirrorClaim> nearest;
        try {
            then = walk.insist(() -> claimAt(time));
            nearest = then.isPresent() ? then : walk.insist(() -> firstClaimAfter(time));
        } catch (InterruptedIOException interrupted) {
            throw interrupted;
        } catch (IOException unknown) {
            // The files do not need the old claim. Without it, each grant gets the warning.
            nearest = Optional.empty();
        }
        BucketSettings earlier = then.map(MirrorClaim::settings).orElse(BucketSettings.DEFAULTS);
        if (!CopyGrants.withoutLaterGrants(name, present, earlier).equals(present)) {
            warnings.accept(
                    "the policy or the ACL of " + name + " grants access that may not have been in effect at " + time
                            + ", so this restore can make private files public. To prevent that, remove those grants,"
                            + " or restore into a new bucket, in both cases without --apply-settings");
        }
        return nearest.map(MirrorClaim::settings);
    }

    /** A claim is replaced every few hours, so it expires or is archived before a file of its time that was deleted later. */
    private Optional<MirrorClaim> firstClaimAfter(Instant time) throws IOException {
        Deque<Site.Listed> oldestFirst = new ArrayDeque<>();
        Site.forEach(next -> site.listBelow(SiteKeys.CLAIM, true, next), version -> {
            if (version.key().equals(SiteKeys.CLAIM)
                    && !version.marker()
                    && version.arrivedAt().isAfter(time)) {
                oldestFirst.addFirst(version);
            }
        });
        for (Site.Listed version : oldestFirst) {
            try {
                return claimIn(version);
            } catch (IOException failure) {
                if (!SiteIndexObjects.isRefusal(failure)) {
                    throw failure;
                }
            }
        }
        return Optional.empty();
    }

    /** Empty also if the site refuses that version, because the files are worth restoring without it. */
    private Optional<MirrorClaim> claimAt(Instant time) throws IOException {
        Optional<String> next = Optional.empty();
        try {
            do {
                Site.Page page = site.listBelow(SiteKeys.CLAIM, true, next);
                for (Site.Listed version : page.files()) {
                    if (version.key().equals(SiteKeys.CLAIM)
                            && !version.arrivedAt().isAfter(time)) {
                        return version.marker() ? Optional.empty() : claimIn(version);
                    }
                }
                next = page.next();
            } while (next.isPresent());
        } catch (IOException failure) {
            if (!SiteIndexObjects.isRefusal(failure)) {
                throw failure;
            }
        }
        return Optional.empty();
    }

    private KeySelection selection() {
        return new KeySelection(
                options.key().orElse(options.prefix()), options.key().isPresent());
    }

    /** @param refusal why the site has not given its claim */
    private InnerCopy.Restored run(Optional<MirrorClaim> claim, Optional<String> refusal, BackupProof proof)
            throws IOException {
        RestoreDestination destination = new RestoreDestination(cluster, name);
        Optional<BucketInfo> found = walk.insist(destination::find);
        String original = claim.map(MirrorClaim::bucket).orElse(name);
        if (!original.equals(name)
                && !options.overwrites()
                && found.isPresent()
                && !original.equals(found.get().settings().notes().get(RestorePlan.RESTORED_FROM))
                && walk.insist(() -> destination.hasFiles(""))) {
            throw new PreconditionFailedException("the target holds the backup of " + original + ", and " + name
                    + " has files of its own. Restore into a new bucket, or mix the files with --overwrite");
        } else if (claim.isEmpty()) {
            reportMissingClaim(refusal);
        }
        proof.load(claim.map(MirrorClaim::coverage));
        SelectedCopies selected = new SelectedCopies(site, walk, selection());
        OptionalLong expected = proof.expectedFiles();
        if (expected.orElse(0) == 0 && !selection().isAll()) {
            selected.requireAny(options.time());
        } else if (expected.orElse(0) == 0 && options.requiresFiles()) {
            refuseIfAllAreDeleted(selected);
        }
        options.maxAge()
                .ifPresent(age -> proof.requireCompleteSince(
                        options.time().orElseGet(clock::wall).minus(age)));
        boolean ownsBackup =
                claim.isPresent() && found.filter(claim.get()::isOf).isPresent();
        boolean replacesOriginal = claim.isPresent() && original.equals(name) && !ownsBackup;
        Stage stage = ownsBackup ? Stage.LIVE : stageOf(found);
        if (!isOfApply() && !expected.equals(OptionalLong.of(0)) && replacesOriginal && stage == Stage.NEW) {
            warnIfDeletedHere(claim.orElseThrow(), selected);
        }
        boolean hasOriginal = original.equals(name) ? stage == Stage.LIVE : walk.insist(() -> mayExist(original));
        boolean leavesMarks = replacesOriginal && stage != Stage.LIVE && !options.isDryRun();
        Optional<BucketSettings> claimed =
                claim.map(read -> otherSettings.map(OtherSettings::settings).orElse(read.settings()));
        Optional<BucketSettings> closed = claim.isEmpty()
                ? claimed
                : Optional.of(walk.insist(() -> withFormerDenials(claim.get(), claimed.orElseThrow())));
        RestorePlan.Backup latest = new RestorePlan.Backup(
                RestorePlan.Tool.MIRROR_RESTORE,
                original,
                closed,
                options.time().isPresent(),
                hasOriginal);
        RestorePlan.Backup backup = walk.insist(() -> withoutLaterGrants(latest, destination));
        // The owner of a live bucket may have removed a Deny on purpose.
        boolean needsDenials = exact.isEmpty() && (!original.equals(name) || !hasOriginal || !closed.equals(claimed));
        RestorePlan plan = walk.insist(() -> {
            if (needsDenials) {
                return destination.prepareWithDenials(backup, options.appliesSettings(), options.isDryRun());
            }
            return options.isDryRun()
                    ? destination.plan(backup, options.appliesSettings())
                    : destination.prepare(backup, options.appliesSettings());
        });
        if (leavesMarks) {
            store(Mark.BEGUN);
        }
        Optional<BucketSettings> saved = options.time().isPresent()
                ? warnOfLaterGrants(plan.present(), options.time().get())
                : Optional.empty();
        if (proof.keepsDeleted()
                && !CopyGrants.withoutGrants(name, plan.present()).equals(plan.present())) {
            warnings.accept(
                    "the backup keeps deleted files, and cannot tell all of them from the others. The grants of " + name
                            + " will apply to those that return, even if they were deleted earlier");
        }
        RestoredGrants grants = new RestoredGrants(
                plan,
                claim.map(read -> saved.orElse(read.settings()))
                        .map(then -> new SettingsRisk(original, then, name, plan.present())));
        boolean hadHolds = claim.filter(read -> read.settings().holds()).isPresent();
        // A bucket of another name is usually a drill, which somebody wants to remove.
        boolean getsHolds = (original.equals(name) || options.appliesSettings())
                && plan.present().holds();
        RestoredHolds holds = new RestoredHolds(
                hadHolds, getsHolds, ownsBackup && options.time().isPresent());
        // Clients may also have used a bucket that was rebuilt, or that an application has set up.
        Stage ofGaps = stage == Stage.NEW && found.isPresent() && walk.insist(() -> destination.hasFiles(""))
                ? Stage.RESTORING
                : stage;
        boolean isBackup = claim.isPresent() || refusal.isPresent() || proof.hasIndex();
        boolean isTest = !original.equals(name) || options.maxAge().isPresent();
        boolean isDrill = isTest && !options.isDryRun();
        Instant rebuiltBefore = found.isEmpty()
                ? Instant.EPOCH
                : walk.insist(() -> FileComparison.rebuiltBefore(cluster, found.get(), claim, clock));
        // Whoever names a file or a time, or restores into the original bucket or a spare one, wants deleted files
        // back.
        boolean keepsDeletes = ofGaps != Stage.NEW
                && !ownsBackup
                && original.equals(name)
                && exact.isEmpty()
                && options.key().isEmpty()
                && options.time().isEmpty()
                && !options.overwrites();
        FileRestore files = new FileRestore(
                cluster.bucket(name),
                site,
                proof,
                plan,
                grants,
                holds,
                ofGaps,
                new ClientDeletes(
                        cluster.bucket(name), found.map(BucketInfo::createdAt).orElse(Instant.EPOCH), clock),
                keepsDeletes,
                meter,
                clock,
                isBackup,
                isDrill,
                rebuiltBefore,
                options);
        CopyChoice copies = new CopyChoice(site, walk, selected, proof, files);
        meter.begin(expected);
        if (exact.isPresent()) {
            restoreExactly(exact.get(), files, destination);
        } else if (options.time().isPresent()) {
            copies.restoreAt(options.time().get());
        } else {
            copies.restoreCurrent();
        }
        MirrorCopy.Report report = walk.report(proof.completeAt());
        meter.end();
        if (selection().isAll()
                && !options.requiresFiles()
                && report.isClean()
                && report.count(MirrorCopy.Outcome.RESTORED) + report.count(MirrorCopy.Outcome.EQUAL) == 0) {
            selected.adviceIfAllAreDeleted(options.time())
                    .ifPresent(how -> warnings.accept(onlyDeletedFiles() + ". With 'kepler mirror restore', " + how));
        }
        // In an apply, the adoption names these files.
        if (replacesOriginal
                && exact.isEmpty()
                && !isOfApply()
                && ofGaps != Stage.NEW
                && selection().isAll()
                && options.time().isEmpty()) {
            new BackupComparison(cluster.bucket(name), found.orElseThrow(), claim, site, walk, proof)
                    .eachLeftover(rebuiltBefore, left -> warnings.accept(left.key() + ": " + left.detail()));
        }
        // The copy of an earlier time lacks a hold that its version has got later.
        boolean mayLackHolds = holds.mayLackOne() || (hadHolds && options.time().isPresent());
        InnerCopy.Role ofOthers = isTest ? InnerCopy.Role.DRILL : InnerCopy.Role.SUCCESSOR;
        return describe(
                report,
                latest,
                !backup.equals(latest),
                plan,
                finish(destination, plan, report, leavesMarks),
                grants,
                (replacesOriginal || (!original.equals(name) && options.appliesSettings())) && mayLackHolds,
                ownsBackup ? InnerCopy.Role.OWNER : ofOthers);
    }

    /** The cursor is taken before the bucket gets its rules of expiry, whose deletes the mirror must send. */
    private void restoreExactly(Exact asked, FileRestore files, RestoreDestination destination) throws IOException {
        BucketInfo bucket = walk.insist(() -> cluster.bucketInfo(name));
        boolean isEmpty = files.plan().present().versioning() == BucketSettings.Versioning.OFF
                && !walk.insist(() -> destination.hasFiles(""));
        ExactRestore restore = new ExactRestore(files, walk, destination, asked.terms, bucket.createdAt(), isEmpty);
        restore.run();

        Optional<String> note = files.proof().noteOfIndex();
        Optional<Set<String>> due = restore.unindexedKeys();
        if (note.isPresent() && due.isPresent()) {
            String cursor = walk.insist(() -> new PrefixWatch(files.bucket(), "").cursorOfNow());
            asked.start.accept(new MirrorStart(cursor, note.get(), due.get()));
        }
    }

    /**
     * Adds the denials that have protected the files, and that the latest claim lacks. A deleted bucket has had its own policy, and a trash
     * follows that of its bucket.
     */
    private BucketSettings withFormerDenials(MirrorClaim latest, BucketSettings settings) throws IOException {
        String original = latest.bucket();
        BucketSettings closed = settings;
        for (MirrorClaim then : claimsOfNamesakes(latest)) {
            if (CopyGrants.lacksDenialOfReads(original, then.settings(), original, closed)) {
                closed = CopyGrants.withDenialsOf(original, then.settings(), original, closed);
            }
        }
        String swept = settings.notes().get(UploadPath.TRASH_MARK);
        if (swept == null || !UploadPath.isTrash(original) || original.equals(name)) {
            return closed;
        }
        Optional<BucketInfo> bucket = new RestoreDestination(cluster, swept).find();
        return bucket.isEmpty()
                ? closed
                : CopyGrants.withDenialsOf(swept, bucket.get().settings(), original, closed);
    }

    /** The claim nearest to the restored time, and the last one before the present bucket, as far as they are of earlier buckets. */
    private List<MirrorClaim> claimsOfNamesakes(MirrorClaim latest) throws IOException {
        Instant created = Instant.ofEpochMilli(latest.createdMillis());
        Instant time = options.time().orElse(Instant.MAX);
        Optional<MirrorClaim> then = options.time().isPresent() ? claimAt(time) : Optional.empty();
        boolean isEarlier = time.isBefore(created);
        return Stream.of(
                        then.isEmpty() && isEarlier ? firstClaimAfter(time) : then,
                        isEarlier ? claimAt(created) : Optional.<MirrorClaim>empty())
                .flatMap(Optional::stream)
                .filter(claim ->
                        claim.bucket().equals(latest.bucket()) && claim.createdMillis() != latest.createdMillis())
                .toList();
    }

    private void refuseIfAllAreDeleted(SelectedCopies selected) throws IOException {
        Optional<String> advice = selected.adviceIfAllAreDeleted(options.time());
        if (advice.isPresent()) {
            throw new NotFoundException(onlyDeletedFiles() + ", so nothing was changed. " + advice.get());
        }
    }

    private String onlyDeletedFiles() {
        return "the backup has no file"
                + options.time().map(then -> " as of " + then).orElse("") + ", but it has deleted ones";
    }

    /** The removal of a bucket first deletes its files, and the mirror sends as many of these deletes as it has time for. */
    private void warnIfDeletedHere(MirrorClaim claim, SelectedCopies selected) throws IOException {
        try {
            if (selection().isAll()
                    && options.time().isEmpty()
                    && walk.insist(runs::read).has(claim.mark())) {
                selected.adviceOnLastDeletes()
                        .ifPresent(how -> warnings.accept("this cluster has deleted " + name
                                + ", and the backup lacks the files whose deletes the mirror has sent before. " + how));
            }
        } catch (ForbiddenException noOperator) {
            // The files do not need the warning.
        }
    }

    /** Adds the settings, ACLs and holds that differ to the report. */
    private InnerCopy.Restored describe(
            MirrorCopy.Report report,
            RestorePlan.Backup latest,
            boolean lacksLaterGrants,
            RestorePlan plan,
            BucketSettings after,
            RestoredGrants grants,
            boolean losesHolds,
            InnerCopy.Role role) {
        RestorePlan whole = new RestorePlan(latest, name, after, true, false);
        Map<String, String> differing = whole.differences(after);
        if (lacksLaterGrants) {
            Map<String, String> forOtherReasons = plan.differences(after);
            differing.replaceAll(
                    (setting, how) -> forOtherReasons.getOrDefault(
                            setting,
                            how
                                    + ". It grants access that may not have been in effect at that time, so applying it can make private files public"));
        }
        grants.difference().ifPresent(how -> differing.put("ACL of files", how));
        if (losesHolds) {
            differing.put(ComparisonText.HOLDS, ComparisonText.LOST_HOLDS);
        }
        return new InnerCopy.Restored(
                new MirrorCopy.Report(
                        report.counts(), report.bytes(), report.completeAt(), differing, plan.applied(after)),
                whole.canApply(after) || grants.difference().isPresent(),
                role,
                latest.bucket());
    }

    /** Returns the settings at the end. After a selection, a new bucket still counts as new, so that a full restore can complete it. */
    private BucketSettings finish(
            RestoreDestination destination, RestorePlan plan, MirrorCopy.Report report, boolean leavesMarks)
            throws IOException {
        // An apply waits until the operator has decided about each kept file.
        boolean isComplete = selection().isAll()
                && report.counts().keySet().stream()
                        .noneMatch(
                                outcome -> outcome.needsALook() && (outcome != MirrorCopy.Outcome.KEPT || isOfApply()));
        UnaryOperator<BucketSettings> rules = isComplete ? plan::afterFiles : plan::afterSomeFiles;
        UnaryOperator<BucketSettings> last =
                selection().isAll() || options.appliesSettings() ? rules : plan::afterSelection;
        BucketSettings after =
                options.isDryRun() ? last.apply(plan.present()) : walk.insist(() -> destination.change(last));
        // A time before the first copy has restored nothing, and is no decision.
        boolean hasChosenTime = options.time().isPresent() && report.count(MirrorCopy.Outcome.RESTORED) > 0;
        if (leavesMarks && (isComplete || hasChosenTime) && !after.notes().containsKey(RestorePlan.RESTORING)) {
            store(Mark.RESTORED);
        }
        return after;
    }

    private Stage stageOf(Optional<BucketInfo> found) throws IOException {
        return found.isEmpty()
                ? Stage.NEW
                : walk.insist(() -> RecoveryMarks.read(cluster, found.get())).stage();
    }

    private void store(Mark mark) throws IOException {
        walk.insist(() -> RecoveryMarks.store(cluster, cluster.bucketInfo(name), mark));
    }

    private boolean mayExist(String bucket) throws IOException {
        try {
            return new RestoreDestination(cluster, bucket).find().isPresent();
        } catch (ForbiddenException unknown) {
            return true;
        }
    }

    /** Files are worth restoring even if their claim is gone. */
    private void reportMissingClaim(Optional<String> refusal) throws IOException {
        Site.Page first = walk.insist(
                () -> options.time().isPresent() ? site.listVersions(Optional.empty()) : site.list(Optional.empty()));
        if (first.files().isEmpty() && first.next().isEmpty()) {
            throw new NotFoundException("the bucket at the target is empty. No mirror has written to it");
        }
        walk.record(new MirrorCopy.Finding(
                SiteKeys.CLAIM,
                MirrorCopy.Outcome.FAILED,
                0,
                refusal.map(why -> "the claim cannot be read, so the settings of the bucket are not restored: " + why)
                        .orElse("the claim is missing or damaged, so the settings of the bucket are not restored")));
    }
}
