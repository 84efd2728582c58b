package io.keplerfs.follow.backup;

import io.keplerfs.follow.mirror.MirrorTrial.SiteOwner;
import io.keplerfs.follow.mirror.Site;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the target from which an empty cluster gets each bucket. It changes nothing there, and each failure says what to do. */
record RestoreSources(BackupPlan plan, BackupEnvironment environment) {
    private interface Request<T> {
        T send(Site site) throws IOException;
    }

    /**
     * Returns the target of each bucket that has a backup. Empty if the cluster may begin without files.
     *
     * @param begun the restore that is to be continued
     */
    Map<String, Target> find(Optional<RestoreRecord> begun, BackupSetup.Host host) throws IOException {
        Map<String, Target> sources = new LinkedHashMap<>();
        for (String bucket : begun.map(RestoreRecord::left).orElse(plan.buckets())) {
            Optional<Target> source = sourceOf(bucket);
            if (source.isEmpty() && begun.isPresent()) {
                throw new OperatorNeededException("the restore of bucket " + bucket
                        + " has begun, but this node finds no backup of it. Give all nodes the same targets");
            }
            source.ifPresent(target -> sources.put(bucket, target));
        }
        if (sources.isEmpty()) {
            requireFirstStart(host);
        }
        return sources;
    }

    private Optional<Target> sourceOf(String bucket) throws IOException {
        return plan.backup().isPresent() && holdsOwnBackup(plan.backup().get(), bucket)
                ? plan.backup()
                : otherBackupOf(bucket);
    }

    /**
     * Returns the target that must be restored before the source. A cluster that was filled from {@code restoreFrom} may have ended
     * before its mirror had sent all those files to its own backup.
     */
    Optional<Target> baseOf(Target source, String bucket) throws IOException {
        return plan.restoreFrom().filter(other -> !other.equals(source)).isPresent()
                        && !ownerAt(source, bucket).wasComplete()
                ? otherBackupOf(bucket)
                : Optional.empty();
    }

    private Optional<Target> otherBackupOf(String bucket) throws IOException {
        return plan.restoreFrom().isPresent()
                        && ownerAt(plan.restoreFrom().get(), bucket).kind() != SiteOwner.Kind.NOBODY
                ? plan.restoreFrom()
                : Optional.empty();
    }

    /** Returns false if the bucket at the target is empty, and fails if it holds anything else. */
    boolean holdsOwnBackup(Target target, String bucket) throws IOException {
        SiteOwner owner = ownerAt(target, bucket);
        String refusal = "this cluster is empty, and serves no files, because target '" + target.name() + "' ";
        return switch (owner.kind()) {
            case NOBODY -> false;
            case THIS_CLUSTER -> true;
            case UNKNOWN ->
                throw new OperatorNeededException(
                        refusal + "has " + owner.description() + " in place of a backup of bucket " + bucket
                                + ". Nothing was written there. Name an empty bucket at the target");
            case OTHER_CLUSTER ->
                throw new OperatorNeededException(refusal + "holds the backup of " + owner.description()
                        + ", which the secret and the name of this cluster do not prove to be its own. Nothing was written there."
                        + " If the backup is this cluster's, start with its former secret and name."
                        + " To work on a copy of it, as in staging, set kepler.restore-from (RESTORE_FROM, restoreFrom) to "
                        + target.name()
                        + ", and kepler.backup (BACKUP, backup) to none or to another target");
        };
    }

    /** An empty target may be the wrong one, and the application would then answer that its files do not exist. */
    private void requireFirstStart(BackupSetup.Host host) throws IOException {
        Target target = plan.restoreFrom().or(plan::backup).orElseThrow();
        String lack = "this cluster is empty, and serves no files, because target '" + target.name()
                + "' has no backup of " + String.join(", ", plan.buckets());
        List<?> former = host.formerClusters();
        if (plan.restoreFrom().isPresent()) {
            throw new OperatorNeededException(
                    lack + ". Correct the target, or remove kepler.restore-from (RESTORE_FROM, restoreFrom)");
        } else if (!former.isEmpty()) {
            throw new OperatorNeededException(lack + ", although discovery remembers the cluster " + former.get(0)
                    + ", which has files. Correct the target. If those files are not needed, " + host.wayToForget());
        }
        for (String bucket : plan.buckets()) {
            ask(target, bucket, site -> {
                SiteOwner.requireFitForBackup(site);
                return true;
            });
        }
    }

    private SiteOwner ownerAt(Target target, String bucket) throws IOException {
        return ask(target, bucket, site -> SiteOwner.of(site, bucket, plan.ownerTags()));
    }

    private <T> T ask(Target target, String bucket, Request<T> request) throws IOException {
        try (TargetLink link = environment.links().apply(target);
                Site site = environment.sites().open(link, bucket)) {
            return request.send(site);
        } catch (IOException failure) {
            throw new TargetDownException(
                    "this cluster is empty, and serves no files until it can use bucket '"
                            + target.bucket().orElse(bucket) + "' of target '" + target.name() + "': "
                            + Excerpt.ofMessage(String.valueOf(failure.getMessage())),
                    failure);
        }
    }
}
