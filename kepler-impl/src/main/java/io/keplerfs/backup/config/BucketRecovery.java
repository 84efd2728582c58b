package io.keplerfs.backup.config;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.Finding;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.backup.config.ClusterConfig.BucketConfig;
import io.keplerfs.backup.config.ClusterConfig.Follower;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.backup.recovery.RecoveryMarks.Mark;
import io.keplerfs.backup.recovery.RecoveryMarks.Stage;
import io.keplerfs.backup.recovery.SettingsRisk;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.inner.Remark;
import io.keplerfs.restore.ComparisonText;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.InnerCopy.Adoption;
import io.keplerfs.restore.InnerCopy.Summary;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Restores a lost bucket from one of its mirrors, and adopts its copies. It never forces an adoption, so no copy is given up.
 * {@link RecoveryMarks} says what it does in each stage.
 *
 * @param restored collects the buckets that clients may use
 * @param adopted collects the names of the bucket and the target of each adoption, which also resumes their mirror
 */
record BucketRecovery(
        KeplerCluster cluster,
        SavedConfig.CopyOpener copies,
        Map<String, Target> targets,
        Instant exportedAt,
        ApplySteps steps,
        Set<String> restored,
        Set<List<String>> adopted) {

    /** The commands of 'kepler mirror' name the rest. */
    private static final int MAX_NAMED_FILES = 100;

    /** A paused mirror may be far behind, and a mirror without deletes would bring deleted files back. */
    private static final Comparator<Follower> BEST_FIRST = Comparator.comparing(
                    (Follower mirror) -> mirror.rule().paused())
            .thenComparing(mirror -> !mirror.sendsDeletes());

    /** Returns the settings of the bucket afterwards. Empty if the bucket may still lack files. */
    Optional<BucketSettings> run(
            BucketConfig saved, List<Follower> mirrors, Optional<BucketInfo> found, RecoveryMarks marks)
            throws IOException {
        String bucket = saved.name();
        List<Follower> sorted = mirrors.stream().sorted(BEST_FIRST).toList();
        Map<Follower, Summary> foreign = new LinkedHashMap<>();
        boolean ownsABackup = false;
        for (Follower mirror : sorted) {
            Optional<Optional<Summary>> answer = atTarget(bucket, mirror.target(), copy -> Optional.of(copy.summary()));
            Optional<Summary> backup =
                    answer.flatMap(any -> any).filter(one -> one.owner().name().equals(bucket));
            if (backup.isPresent()
                    && found.filter(info -> owns(info, backup.get())).isPresent()) {
                ownsABackup = true;
                checkOwn(mirror, backup.get());
            } else {
                backup.ifPresent(one -> foreign.put(mirror, one));
                ownsABackup |= answer.isEmpty()
                        && found.flatMap(info -> FollowRule.in(info.settings(), mirror.target()))
                                .isPresent();
            }
        }
        Optional<BucketSettings> expected = found.map(BucketInfo::settings);
        boolean isLive = ownsABackup;
        if (!ownsABackup) {
            String source = sorted.get(0).target();
            Summary backup = foreign.remove(sorted.get(0));
            if (backup == null) {
                steps.report(
                        Action.WAIT,
                        "bucket " + bucket,
                        "no backup of it was found at " + source
                                + ". Correct the target, or run 'kepler mirror restore' and 'kepler mirror adopt' with another one, or use --without-files");
                return Optional.empty();
            }
            RecoveryMarks all = found.isEmpty() ? marks : marks.withFilesOf(cluster.bucket(bucket));
            isLive = all.stage() == Stage.LIVE;
            expected = atTarget(bucket, source, copy -> recover(saved, source, backup, all, copy));
        }
        if (expected.isPresent()) {
            boolean hasFiles = isLive;
            for (Map.Entry<Follower, Summary> further : foreign.entrySet()) {
                String target = further.getKey().target();
                Adoption how = further.getKey().sendsDeletes() ? Adoption.FURTHER : Adoption.FURTHER_WITHOUT_DELETES;
                atTarget(bucket, target, copy -> Optional.of(adopt(target, further.getValue(), how, hasFiles, copy)));
            }
        }
        return expected;
    }

    /** The exported bucket needs no restore, unless its cluster has gone back in time. It never takes a backup from its successor. */
    void checkOriginal(BucketInfo bucket, Follower mirror) throws IOException {
        String subject = "backup of " + bucket.name() + " at " + mirror.target();
        Optional<Summary> backup;
        try (InnerCopy copy = open(bucket.name(), mirror.target())) {
            backup = copy.summary().filter(one -> owns(bucket, one));
        } catch (IOException failure) {
            steps.fail(Action.KEEP, subject, new IOException("it was not compared: " + failure.getMessage(), failure));
            return;
        }
        if (backup.isPresent()) {
            checkOwn(mirror, backup.get());
        } else {
            steps.report(Action.KEEP, subject, "the target has no backup of this bucket, so nothing was compared");
        }
    }

    private static boolean owns(BucketInfo bucket, Summary backup) {
        return bucket.createdAt().equals(backup.owner().createdAt());
    }

    /** It never adopts, because the cluster may have missed deletes and revocations, or may be the clone of one that still runs. */
    private void checkOwn(Follower mirror, Summary backup) throws IOException {
        if (backup.isCurrent()) {
            return;
        }
        String bucket = backup.owner().name();
        String target = mirror.target();
        atTarget(bucket, target, copy -> Optional.of(compare(bucket, target, false, copy)))
                .filter(MirrorCopy.Report::isClean)
                .ifPresent(report -> steps.report(
                        Action.WAIT,
                        "bucket " + bucket,
                        "it may have missed deletes or settings that have reached its backup. "
                                + ComparisonText.age(report.completeAt()) + ". Repeat those changes, and then run "
                                + adoption(bucket, target)
                                + "', unless this cluster is the clone of one that still runs"));
    }

    private Optional<BucketSettings> recover(
            BucketConfig saved, String target, Summary backup, RecoveryMarks marks, InnerCopy plain)
            throws IOException {
        String bucket = saved.name();
        SettingsRisk risk = chooseSettings(saved, backup, marks.stage());
        boolean isOfATime = marks.has(Mark.FILE_OF_A_TIME);
        Set<String> lost = isOfATime ? risk.stricter() : risk.erased();
        if (marks.has(Mark.OPENED)) {
            restored.add(bucket);
        }
        if (!risk.stricter().isEmpty()) {
            waitForSettings(bucket, target, "stricter", lost);
            return Optional.empty();
        }
        InnerCopy copy = plain.withSettings(risk.backup());
        boolean isLive = marks.stage() == Stage.LIVE;
        boolean hasFiles;
        if (isLive) {
            MirrorCopy.Report compared = compare(bucket, target, isOfATime, copy);
            hasFiles = compared.isClean();
            // The mark of a file does not tell how far its restore has come.
            boolean wasComplete = marks.has(Mark.RESTORED) || marks.has(Mark.PROMOTED);
            if (hasFiles || (wasComplete && !isOfATime && compared.count(Outcome.KEPT) == 0)) {
                restored.add(bucket);
            }
        } else {
            hasFiles = restore(target, backup, marks.stage(), risk.backup(), copy);
        }
        if (!lost.isEmpty()) {
            if (hasFiles) {
                restored.add(bucket);
            }
            waitForSettings(bucket, target, "other", lost);
            return Optional.empty();
        } else if (!hasFiles || !adopt(target, backup, isLive ? Adoption.COMPARED : Adoption.CHECKED, isLive, copy)) {
            return Optional.empty();
        }
        return Optional.of(
                steps.isDryRun() ? risk.bucket() : cluster.bucketInfo(bucket).settings());
    }

    private void waitForSettings(String bucket, String target, String kind, Set<String> settings) {
        steps.report(
                Action.WAIT,
                "bucket " + bucket,
                "it is in use, and its backup has " + kind + " settings: " + String.join(", ", settings) + ". "
                        + ComparisonText.howToTakeSettings(bucket, target)
                        + ". Once the bucket has its files, " + adoption(bucket, target)
                        + " --force' gives these settings up");
    }

    /** The bucket takes the settings of its backup. A later export only closes it: it removes grants, and adds what opens nothing. */
    private SettingsRisk chooseSettings(BucketConfig saved, Summary backup, Stage stage) throws KeplerException {
        String bucket = saved.name();
        BucketSettings claimed = backup.owner().settings();
        BucketSettings exported = saved.info().settings();
        if (exportedAt.isAfter(backup.settingsAt()) && !exported.equals(claimed)) {
            BucketSettings closed =
                    SettingsMerge.withoutEndedRules(SettingsMerge.tightened(bucket, claimed, exported), exported);
            SettingsRisk risk = afterRestore(bucket, closed, stage);
            Set<String> changed = RestorePlan.compare(claimed, closed).keySet();
            Set<String> notTaken =
                    new HashSet<>(RestorePlan.compare(closed, risk.bucket()).keySet());
            // An application sets its rules when it starts, and that must not cost the bucket its protections.
            notTaken.removeAll(Set.of(RestorePlan.nameOf(ExpiryNote.RULES), RestorePlan.nameOf(S3Notes.LIFECYCLE)));
            if (Collections.disjoint(changed, notTaken)) {
                changed.forEach(setting -> steps.report(
                        Action.KEEP,
                        setting + " of " + bucket,
                        "the file is later than the backup, so the bucket gets its protections, and no grant that it lacks. The backup has: "
                                + SettingsMerge.byName(claimed).getOrDefault(setting, "none")));
                return risk;
            }
        }
        return afterRestore(bucket, claimed, stage);
    }

    private SettingsRisk afterRestore(String bucket, BucketSettings backup, Stage stage) throws KeplerException {
        RestorePlan plan = plan(bucket, backup, stage);
        SettingsRisk risk = new SettingsRisk(bucket, backup, bucket, plan.afterFiles(plan.present()));
        return stage == Stage.NEW && risk.stricter().isEmpty()
                ? new SettingsRisk(bucket, backup, bucket, new SettingsMerge(bucket, backup, false).into(risk.bucket()))
                : risk;
    }

    private RestorePlan plan(String bucket, BucketSettings backup, Stage stage) throws KeplerException {
        return new RestoreDestination(cluster, bucket)
                .plan(
                        new RestorePlan.Backup(
                                RestorePlan.Tool.MIRROR_RESTORE,
                                bucket,
                                Optional.of(backup),
                                false,
                                stage == Stage.LIVE),
                        false);
    }

    /** A file that a client has deleted looks like one that was never restored, so the operator decides. */
    private MirrorCopy.Report compare(String bucket, String target, boolean isOfATime, InnerCopy copy)
            throws IOException {
        MirrorCopy.Report report = naming(
                bucket, one -> Optional.of(one.outcome().needsALook() ? Action.WAIT : Action.KEEP), copy::compare);
        reportSettings(bucket, target, report);
        if (!report.isClean()) {
            String advice = isOfATime
                    ? "Some of its files were restored with --to. First restore every folder that you need, with the same --to for the state"
                            + " of that time, or without it for the latest state. Then keep the result with "
                            + adoption(bucket, target)
                            + "'. That gives up the later copies, and with --force also the files that the bucket lacks"
                    : ComparisonText.howToFetch(bucket, target) + ", and then give up the other copies with "
                            + adoption(bucket, target) + " --force'";
            steps.report(
                    Action.WAIT,
                    "bucket " + bucket,
                    "it differs from its backup, and may be in use, so no file was written. "
                            + ComparisonText.age(report.completeAt()) + ". " + advice);
        }
        return report;
    }

    private boolean restore(String target, Summary backup, Stage stage, BucketSettings settings, InnerCopy copy)
            throws IOException {
        String bucket = backup.owner().name();
        String detail =
                "from " + target + ", with the settings of that backup. " + ComparisonText.age(backup.completeAt());
        return steps.add("files of " + bucket, detail, () -> restoreFiles(bucket, target, copy), () -> {
                    if (stage == Stage.NEW && !plan(bucket, settings, stage).isNew()) {
                        // A restore gives no setting to a bucket that an application has set up.
                        new RestoreDestination(cluster, bucket)
                                .change(new SettingsMerge(bucket, settings, false)::into);
                    }
                    restoreFiles(bucket, target, copy);
                })
                && (steps.isPreview() || restored.contains(bucket));
    }

    private void restoreFiles(String bucket, String target, InnerCopy copy) throws IOException {
        MirrorCopy.RestoreOptions options = MirrorCopy.RestoreOptions.defaults().withDryRun(steps.isDryRun());
        Consumer<String> warnings =
                warning -> steps.report(Action.KEEP, "backup of " + bucket + " at " + target, warning);
        MirrorCopy.Report report = naming(
                bucket,
                BucketRecovery::actionOfRestored,
                listener -> copy.restoreWithAdvice(options, listener.andThen(steps.counterOfFiles()), warnings)
                        .report());
        if (report.differingSettings().containsKey(ComparisonText.HOLDS)) {
            // The files are worth restoring without their holds, so this fails no dry run.
            steps.report(
                    steps.isDryRun() ? Action.KEEP : Action.WAIT,
                    ComparisonText.HOLDS + " in " + bucket,
                    ComparisonText.LOST_HOLDS);
        }
        boolean hasFailed =
                report.counts().keySet().stream().anyMatch(outcome -> outcome.needsALook() && outcome != Outcome.KEPT);
        if (report.count(Outcome.KEPT) > 0) {
            // An application may have begun a log anew before the restore.
            steps.report(
                    Action.WAIT,
                    "bucket " + bucket,
                    "its mirror would replace the backup of the files that were not restored. If they continue their copies, as after a rebuild, keep them with "
                            + adoption(bucket, target)
                            + "'. Otherwise copy those that you need to other keys and fetch each with 'kepler mirror restore "
                            + target + " " + bucket + "/KEY --overwrite', or give up their backup with "
                            + adoption(bucket, target) + " --force'");
        } else if (!hasFailed) {
            restored.add(bucket);
        }
        if (hasFailed) {
            throw new PreconditionFailedException(
                    "the restore is incomplete, so the bucket gets no quota, mirror or webhook yet. Remove the cause, and repeat this command"
                            + ". To give up what is missing, run " + adoption(bucket, target) + " --force'");
        }
    }

    private static Optional<Action> actionOfRestored(Finding one) {
        if (one.outcome().needsALook()) {
            return Optional.of(one.outcome() == Outcome.KEPT ? Action.WAIT : Action.FAIL);
        }
        return Optional.of(Action.ADD).filter(any -> one.outcome() == Outcome.RESTORED && one.hasRemark());
    }

    /** @param isLive false if the files come only with this run, so that a dry run has none to compare */
    private boolean adopt(String target, Summary backup, Adoption how, boolean isLive, InnerCopy copy)
            throws IOException {
        String bucket = backup.owner().name();
        if (copy.isSuperseded()) {
            steps.report(
                    Action.KEEP,
                    "claim of " + bucket + " at " + target,
                    "the setting backup keeps this bucket in a folder of its own, so these copies are not adopted");
            adopted.add(List.of(bucket, target));
            return true;
        }
        Function<Finding, Optional<Action>> action = one -> switch (one.outcome()) {
            case EXTRA -> Optional.of(how == Adoption.FURTHER_WITHOUT_DELETES ? Action.KEEP : Action.WAIT);
            case DIFFERENT, FAILED -> Optional.of(Action.WAIT);
            // The mirror fills the gaps of a further backup.
            default -> Optional.of(Action.KEEP).filter(any -> how == Adoption.CHECKED || !one.ofBackup());
        };
        Consumer<MirrorCopy.Report> compared = report -> reportSettings(bucket, target, report);
        ApplySteps.Write step = () -> naming(bucket, action, listener -> {
            if (!steps.isDryRun()) {
                copy.adopt(how, listener, compared);
            } else if (isLive) {
                copy.checkAdoption(how, listener, compared);
            }
            return true;
        });
        String detail = "this cluster adopts the backup. If the old cluster still runs, its mirror stops. "
                + ComparisonText.age(backup.completeAt());
        boolean isDone = steps.add("claim of " + bucket + " at " + target, detail, step, step);
        if (isDone) {
            adopted.add(List.of(bucket, target));
        }
        return isDone;
    }

    private void reportSettings(String bucket, String target, MirrorCopy.Report report) {
        ComparisonText.settings(report)
                .forEach(line -> steps.report(Action.KEEP, "backup of " + bucket + " at " + target, line));
    }

    private interface Call<A, R> {
        R with(A argument) throws IOException;
    }

    /** Reports the first findings of a call for each action, and each delete that it has undone, even if the call fails. */
    private <R> R naming(String bucket, Function<Finding, Optional<Action>> judge, Call<Consumer<Finding>, R> call)
            throws IOException {
        Queue<Finding> named = new ConcurrentLinkedQueue<>();
        Map<Action, Long> counts = new ConcurrentSkipListMap<>();
        try {
            return call.with(one -> judge.apply(one).ifPresent(action -> {
                if (Remark.UNDONE_DELETE.isIn(one.detail()) || counts.merge(action, 1L, Long::sum) <= MAX_NAMED_FILES) {
                    named.add(one);
                }
            }));
        } finally {
            for (Finding one : named) {
                Action action = judge.apply(one).orElseThrow();
                if (one.ofBackup()) {
                    steps.report(action, "backup of " + bucket, one.detail());
                } else {
                    steps.reportFiles(action, "file " + bucket + "/" + one.key(), one.detail());
                }
            }
            counts.values().removeIf(count -> count <= MAX_NAMED_FILES);
            counts.forEach((action, count) ->
                    steps.reportFiles(action, "files of " + bucket, (count - MAX_NAMED_FILES) + " more"));
        }
    }

    /** The command without its closing quote, so that options can follow. */
    private static String adoption(String bucket, String target) {
        return "'kepler mirror adopt " + bucket + " " + target;
    }

    /** A target that is down costs only its own buckets. */
    private <R> Optional<R> atTarget(String bucket, String target, Call<InnerCopy, Optional<R>> call)
            throws IOException {
        try (InnerCopy copy = open(bucket, target)) {
            return call.with(copy);
        } catch (IOException failure) {
            steps.fail(Action.FAIL, "backup of " + bucket + " at " + target, failure);
            return Optional.empty();
        }
    }

    private InnerCopy open(String bucket, String target) throws IOException {
        return copies.open(cluster, bucket, Objects.requireNonNull(targets.get(target)));
    }
}
