package io.keplerfs.follow.config;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.follow.config.ClusterConfig.Follower;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.Predicate;

/**
 * Restores a lost bucket from one of its mirrors, and adopts its copies. It never forces an adoption, so no copy is given up.
 *
 * @param restored collects the buckets that clients may use, although single files may have failed
 */
record BucketRecovery(
        KeplerCluster cluster,
        SavedConfig.CopyOpener copies,
        Map<String, Target> targets,
        ApplySteps steps,
        Set<String> restored) {

    /** 'kepler mirror restore' names the rest. */
    private static final int MAX_NAMED_FILES = 100;

    /** A paused mirror may be far behind, and a mirror without deletes would bring deleted files back. */
    private static final Comparator<Follower> BEST_FIRST = Comparator.comparing(
                    (Follower mirror) -> mirror.rule().paused())
            .thenComparing(mirror -> !mirror.sendsDeletes());

    /** Returns the settings of the bucket afterwards. Empty if the bucket may still lack files. */
    Optional<BucketSettings> run(String bucket, List<Follower> mirrors, boolean hasClients) throws IOException {
        List<String> names =
                mirrors.stream().sorted(BEST_FIRST).map(Follower::target).toList();
        Optional<BucketInfo> found = new RestoreDestination(cluster, bucket).find();
        Map<String, BucketInfo> owners = new LinkedHashMap<>();
        boolean hasAdopted = false;
        for (String target : names) {
            boolean hasAnswered = atTarget(bucket, target, copy -> {
                copy.owner().filter(owner -> owner.name().equals(bucket)).ifPresent(owner -> owners.put(target, owner));
                return true;
            });
            hasAdopted |= !hasAnswered
                    && found.flatMap(info -> FollowRule.in(info.settings(), target))
                            .isPresent();
        }
        // After an adoption the bucket is ahead of its copies, and another restore would bring deleted files back.
        hasAdopted |= owners.values()
                .removeIf(owner -> found.map(BucketInfo::createdAt).equals(Optional.of(owner.createdAt())));
        Optional<BucketSettings> expected = found.map(BucketInfo::settings);
        if (!hasAdopted) {
            String source = names.get(0);
            BucketInfo owner = owners.remove(source);
            if (owner == null) {
                steps.report(
                        Action.WAIT,
                        "bucket " + bucket,
                        "no backup of it was found at " + source
                                + ". Correct the target, or run 'kepler mirror restore' and 'kepler mirror adopt' with another one, or use --without-files");
                return Optional.empty();
            }
            BucketSettings planned = afterRestore(owner);
            if (!protectsItsFiles(owner, planned, source)
                    || !(hasClients
                            ? equalsItsBackup(bucket, source)
                            : undoesNoRollback(bucket, source) && restore(bucket, source))
                    || !adopt(bucket, source, true)) {
                return Optional.empty();
            }
            expected = Optional.of(
                    steps.isDryRun() ? planned : cluster.bucketInfo(bucket).settings());
        }
        for (String target : owners.keySet()) {
            adopt(bucket, target, mirrors.stream().anyMatch(one -> one.target().equals(target) && one.sendsDeletes()));
        }
        return expected;
    }

    /** A bucket that is in use keeps its settings in a restore. */
    private boolean protectsItsFiles(BucketInfo owner, BucketSettings planned, String target) {
        Set<String> stricter =
                RestorePlan.stricter(CopyGrants.withNarrowerPolicy(owner.name(), owner.settings(), planned), planned);
        if (!stricter.isEmpty()) {
            steps.report(
                    Action.WAIT,
                    "bucket " + owner.name(),
                    "it is in use, and its backup has stricter settings: " + String.join(", ", stricter)
                            + ". Take them with 'kepler mirror restore " + target + " " + owner.name()
                            + " --apply-settings'. " + RestorePlan.RISK_OF_APPLYING
                            + ". After a restore with --to, repeat that option, or the later files come back");
        }
        return stricter.isEmpty();
    }

    private BucketSettings afterRestore(BucketInfo owner) throws KeplerException {
        RestorePlan plan = new RestoreDestination(cluster, owner.name())
                .plan(
                        new RestorePlan.Backup(
                                RestorePlan.Tool.MIRROR_RESTORE,
                                owner.name(),
                                Optional.of(owner.settings()),
                                false,
                                false),
                        false);
        return plan.afterFiles(plan.present());
    }

    /** Only compares, because a file that a client has deleted looks like one that was never restored. */
    private boolean equalsItsBackup(String bucket, String target) throws IOException {
        restored.add(bucket);
        return atTarget(bucket, target, copy -> {
            Queue<MirrorCopy.Finding> differing = dryRun(copy, one -> one.outcome() != MirrorCopy.Outcome.EQUAL);
            differing.forEach(one -> steps.report(
                    Action.WAIT,
                    one.ofBackup() ? "backup of " + bucket : "file " + bucket + "/" + one.key(),
                    one.outcome() == MirrorCopy.Outcome.RESTORED
                            ? "a client has deleted it, or its copy is still to be restored"
                            : one.detail()));
            if (!differing.isEmpty()) {
                String restore = "'kepler mirror restore " + target + " " + bucket;
                steps.report(
                        Action.WAIT,
                        "bucket " + bucket,
                        "clients may have changed it since its restore, so no file was written. " + restore
                                + " --dry-run' lists all differences. Fetch the files that you need with " + restore
                                + "/KEY', and then give up the other copies with 'kepler mirror adopt " + bucket + " "
                                + target + " --force'");
            }
            return differing.isEmpty();
        });
    }

    /** After a restore to an earlier time, the latest copies may be what the operator wanted to get rid of. */
    private boolean undoesNoRollback(String bucket, String target) throws IOException {
        return atTarget(bucket, target, copy -> {
            if (!new RestoreDestination(cluster, bucket).wasRestoredToATime()
                    || dryRun(copy, one -> mayBeWritten(bucket, one)).isEmpty()) {
                return true;
            }
            steps.report(
                    Action.WAIT,
                    "bucket " + bucket,
                    "some of its files were restored with --to, and its backup has files that are later, are not in the bucket, or could not be compared."
                            + " First restore every folder that you need, with the same --to for the state of that time, or without it for the latest state."
                            + " Then keep the result with 'kepler mirror adopt "
                            + bucket + " " + target
                            + "'. That gives up the later copies, and with --force also the files that the bucket lacks."
                            + " To take the latest files instead, run 'kepler mirror restore "
                            + target + " " + bucket + "'");
            return false;
        });
    }

    /** Judges a finding of a dry run. A copy without proof replaces no file, but fills a gap. A failure may not recur. */
    private boolean mayBeWritten(String bucket, MirrorCopy.Finding finding) {
        try {
            return switch (finding.outcome()) {
                case RESTORED, FAILED -> true;
                case DIFFERENT, EXTRA ->
                    !finding.ofBackup()
                            && cluster.bucket(bucket).find(finding.key()).isEmpty();
                default -> false;
            };
        } catch (KeplerException unknown) {
            return true;
        }
    }

    /** Returns the first of the wanted findings. */
    private static Queue<MirrorCopy.Finding> dryRun(InnerCopy copy, Predicate<MirrorCopy.Finding> wanted)
            throws IOException {
        Queue<MirrorCopy.Finding> first = new ArrayBlockingQueue<>(MAX_NAMED_FILES);
        copy.restore(MirrorCopy.RestoreOptions.defaults().withDryRun(true), finding -> {
            if (wanted.test(finding)) {
                first.offer(finding);
            }
        });
        return first;
    }

    private boolean restore(String bucket, String target) throws IOException {
        Queue<MirrorCopy.Finding> kept = new ArrayBlockingQueue<>(MAX_NAMED_FILES);
        boolean isDone = atTarget(
                bucket,
                target,
                copy -> steps.add(
                        "files of " + bucket,
                        "from " + target + ", with the settings of that backup",
                        () -> restoreFiles(bucket, target, copy, kept)));
        // An application may have begun a log anew before the restore. The mirror would replace the only copy of the
        // old one.
        kept.forEach(one -> steps.report(
                Action.WAIT, "file " + bucket + "/" + one.key(), "it was not restored, because " + one.detail()));
        if (!kept.isEmpty()) {
            steps.report(
                    Action.WAIT,
                    "bucket " + bucket,
                    "its mirror would replace the backup of the files that were not restored. If they continue their copies, as after a rebuild, keep them with 'kepler mirror adopt "
                            + bucket + " " + target
                            + "'. Otherwise move these files to other keys, or replace each with 'kepler mirror restore "
                            + target + " " + bucket
                            + "/KEY --overwrite', or give up their backup with 'kepler mirror adopt "
                            + bucket + " " + target + " --force'");
        }
        return isDone && kept.isEmpty();
    }

    private void restoreFiles(String bucket, String target, InnerCopy copy, Queue<MirrorCopy.Finding> kept)
            throws IOException {
        Queue<MirrorCopy.Finding> bad = new ArrayBlockingQueue<>(MAX_NAMED_FILES);
        MirrorCopy.Report report = copy.restore(MirrorCopy.RestoreOptions.defaults(), finding -> {
            if (finding.outcome() == MirrorCopy.Outcome.KEPT) {
                kept.offer(finding);
            } else if (finding.outcome().needsALook()) {
                bad.offer(finding);
            }
        });
        boolean hasFiles = report.count(MirrorCopy.Outcome.RESTORED) + report.count(MirrorCopy.Outcome.EQUAL) > 0;
        if (kept.isEmpty() && (hasFiles || bad.isEmpty())) {
            restored.add(bucket);
        }
        bad.forEach(one -> steps.report(
                Action.FAIL,
                one.ofBackup() ? "backup of " + bucket : "file " + bucket + "/" + one.key(),
                one.detail()));
        if (!bad.isEmpty()) {
            throw new PreconditionFailedException(
                    "the restore is incomplete, so the bucket gets no quota, mirror or webhook yet. Fetch each file with 'kepler mirror restore "
                            + target + " " + bucket
                            + "/KEY'. Without a key, that also brings back what clients have deleted since. To give up what is missing, run 'kepler mirror adopt "
                            + bucket + " "
                            + target + " --force'");
        }
    }

    private boolean adopt(String bucket, String target, boolean sendsDeletes) throws IOException {
        return atTarget(
                bucket,
                target,
                copy -> steps.add(
                        "claim of " + bucket + " at " + target,
                        "this cluster adopts the backup. If the old cluster still runs, its mirror stops",
                        () -> {
                            if (sendsDeletes) {
                                copy.adopt(false, counted -> {});
                            } else {
                                reportExtra(bucket, target, copy.adoptWithoutDeletes());
                            }
                        }));
    }

    private void reportExtra(String bucket, String target, long files) {
        if (files > 0) {
            steps.report(
                    Action.KEEP,
                    "backup of " + bucket + " at " + target,
                    "the bucket lacks " + files
                            + " of its files, which were deleted or reached only this target. They stay there");
        }
    }

    private interface CopyCall {
        boolean on(InnerCopy copy) throws IOException;
    }

    /** A target that is down costs only its own buckets. */
    private boolean atTarget(String bucket, String target, CopyCall call) throws IOException {
        try (InnerCopy copy = copies.open(cluster, bucket, Objects.requireNonNull(targets.get(target)))) {
            return call.on(copy);
        } catch (IOException failure) {
            steps.fail("backup of " + bucket + " at " + target, failure);
            return false;
        }
    }
}
