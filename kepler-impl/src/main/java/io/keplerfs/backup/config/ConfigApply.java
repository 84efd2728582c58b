package io.keplerfs.backup.config;

import com.google.common.collect.Maps;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.LostHistory;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.backup.config.ClusterConfig.BucketConfig;
import io.keplerfs.backup.config.ClusterConfig.Follower;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.backup.recovery.RecoveryMarks.Mark;
import io.keplerfs.backup.recovery.RecoveryMarks.Stage;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.json.UsageJson;
import io.keplerfs.restore.ComparisonText;
import io.keplerfs.restore.InnerConfig;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Adds to a cluster what it lacks of a saved configuration.
 *
 * <p>The files of a bucket come first. Before them, a quota could refuse the restore, a rule could expire files, a webhook would
 * report each file, and any setting would keep the restore from bringing the later settings of the mirror's backup. Access keys come
 * last, and wait for every bucket, so that no client meets one that is half restored or lacks its protection.
 */
record ConfigApply(
        KeplerCluster cluster,
        ConfigBackup.ApplyOptions options,
        AppliedMarks marks,
        BucketRecovery recovery,
        NodeTargets nodeTargets,
        ApplySteps steps) {

    static InnerConfig.Applied run(
            SavedConfig file, KeplerCluster cluster, ConfigBackup.ApplyOptions options, ApplySteps steps)
            throws IOException {
        ClusterConfig config = file.config();
        // An unknown target and a caller with too few rights fail here, before any change.
        BucketRecovery recovery = new BucketRecovery(
                cluster,
                (into, bucket, target) ->
                        file.copies().open(into, bucket, target).withProgress(options.progress()),
                targetsOf(config, options),
                config.createdAt(),
                steps,
                new HashSet<>(),
                new HashSet<>());
        Map<String, AccessKeys.Created> keys = Maps.uniqueIndex(
                ClusterAdmin.of(cluster).accessKeys().export(), one -> one.key().id());
        Map<String, Quota> quotas = ClusterConfig.quotasOf(cluster);
        ConfigApply apply = new ConfigApply(
                cluster,
                options,
                AppliedMarks.read(cluster, config),
                recovery,
                new NodeTargets(cluster, file.clock()),
                steps);
        List<FollowerStatus> followers = ClusterAdmin.of(cluster).mirrors().list();
        List<String> unready = new ArrayList<>();
        for (BucketConfig bucket : config.buckets()) {
            if (!apply.bucket(bucket, quotas.getOrDefault(bucket.name(), Quota.NONE))) {
                unready.add(bucket.name());
            }
        }
        followers.forEach(apply::reportIfStopped);
        if (unready.isEmpty()) {
            for (String name : recovery.restored()) {
                if (!steps.attempt(
                        "bucket " + name, () -> RecoveryMarks.store(cluster, cluster.bucketInfo(name), Mark.OPENED))) {
                    unready.add(name);
                }
            }
        }
        Map<String, AccessKeys.Created> unmatched = new TreeMap<>(keys);
        for (AccessKeys.Created key : config.keys()) {
            apply.key(key, Optional.ofNullable(unmatched.remove(key.key().id())), unready);
        }
        unmatched.values().forEach(other -> apply.reportUnsaved(other.key()));
        return steps.result();
    }

    private static Map<String, Target> targetsOf(ClusterConfig config, ConfigBackup.ApplyOptions options) {
        Map<String, Target> targets = new HashMap<>();
        options.targets()
                .ifPresent(byName -> config.buckets().stream()
                        .flatMap(bucket -> bucket.followers().stream())
                        .filter(Follower::isMirror)
                        .forEach(mirror -> {
                            if (targets.computeIfAbsent(mirror.target(), byName) == null) {
                                throw new IllegalArgumentException(
                                        "the restore needs the target '" + mirror.target() + "'");
                            }
                        }));
        return targets;
    }

    private void reportIfStopped(FollowerStatus before) {
        if (before.kind() == FollowerStatus.Kind.MIRROR
                && before.state() == FollowerStatus.State.STOPPED
                && !wasAdopted(before.bucket(), before.target())) {
            steps.report(
                    Action.KEEP,
                    "backup of " + before.bucket(),
                    before.warning().orElse("its mirror is stopped"));
        }
    }

    private boolean wasAdopted(String bucket, String target) {
        return recovery.adopted().contains(List.of(bucket, target));
    }

    /** Returns whether clients may come. */
    private boolean bucket(BucketConfig saved, Quota quota) throws IOException {
        String subject = "bucket " + saved.name();
        String mark = AppliedMarks.ofBucket(saved.name());
        Optional<BucketInfo> found = new RestoreDestination(cluster, saved.name()).find();
        if (found.isEmpty() && staysRemoved(subject, mark)) {
            return true;
        }
        RecoveryMarks recovered = marks.ofRecovery(found);
        boolean isReady = filesAndSettings(saved, found);
        boolean hasMirror = found.stream()
                .flatMap(info -> FollowRule.allIn(info.settings()).stream())
                .map(Follower::of)
                .anyMatch(one -> one.isRunningMirror() || wasAdopted(saved.name(), one.target()));
        if (isReady) {
            steps.attempt(subject, () -> marks.add(mark));
            quota(saved, quota, recovered.has(Mark.PROMOTED));
            for (Follower follower : saved.followers()) {
                hasMirror |= follower(saved.name(), follower, found);
            }
        } else if (!recovery.restored().contains(saved.name())) {
            return false;
        }
        if (!hasMirror
                && (recovered.stage() != Stage.NEW || saved.followers().stream().anyMatch(Follower::isMirror))) {
            steps.report(Action.KEEP, "backup of " + saved.name(), ComparisonText.withoutMirror(saved.name()));
        }
        return true;
    }

    /** Returns whether the bucket is ready for its quota, mirrors and webhooks. */
    private boolean filesAndSettings(BucketConfig saved, Optional<BucketInfo> found) throws IOException {
        String name = saved.name();
        List<Follower> mirrors =
                saved.followers().stream().filter(Follower::isMirror).toList();
        RecoveryMarks recovered = marks.ofRecovery(found);
        boolean isExported = marks.isOrigin()
                && found.map(BucketInfo::createdAt)
                        .equals(Optional.of(saved.info().createdAt()));
        boolean isLost = !mirrors.isEmpty() && !isExported;
        if (options.targets().isPresent() && isLost) {
            Optional<BucketSettings> restored = recovery.run(saved, mirrors, found, recovered);
            restored.ifPresent(settings -> compareSettings(saved, settings));
            return restored.isPresent();
        } else if (options.targets().isPresent()) {
            for (Follower mirror : mirrors) {
                recovery.checkOriginal(found.orElseThrow(), mirror);
            }
        }
        // The answer matters only for a new bucket, and the policy of a promoted one may deny the listing.
        boolean isEmpty = found.isEmpty()
                || (recovered.stage() == Stage.NEW
                        && !marks.has(AppliedMarks.ofBucket(name))
                        && !new RestoreDestination(cluster, name).hasFiles(""));
        Stage stage = isLost && !isEmpty && recovered.stage() == Stage.NEW
                ? recovered.withFilesOf(cluster.bucket(name)).stage()
                : recovered.stage();
        if (options.needsFiles() && (stage == Stage.RESTORING || (stage == Stage.NEW && isLost && isEmpty))) {
            steps.report(
                    Action.WAIT,
                    "bucket " + name,
                    "its files must be restored first. --restore fetches them from its mirror, and --without-files goes on without them");
            return false;
        } else if (stage == Stage.NEW) {
            return found.isEmpty()
                    ? create(name, saved.info().settings())
                    : settings(
                            new SettingsMerge(name, saved.info().settings(), isEmpty),
                            found.get().settings());
        }
        recovery.restored().add(name);
        compareSettings(saved, found.orElseThrow().settings());
        return true;
    }

    /** A restored or promoted bucket has the settings of its backup, or later ones. */
    private void compareSettings(BucketConfig saved, BucketSettings present) {
        BucketSettings exported = saved.info().settings();
        new SettingsMerge(saved.name(), exported, false)
                .differences(
                        present, present, "the bucket was restored or promoted, and takes no setting from the file")
                .forEach(one -> steps.report(one.action(), one.subject(), one.detail()));
        new TreeMap<>(RestorePlan.portable(present).notes()).forEach((note, value) -> {
            if (!exported.notes().containsKey(note) && !note.equals(LostHistory.NOTE)) {
                steps.report(
                        Action.KEEP,
                        RestorePlan.nameOf(note) + " of " + saved.name(),
                        "the file lacks it. If you have removed it at the other site, remove it here too. The bucket has: "
                                + value);
            }
        });
    }

    private boolean create(String name, BucketSettings wanted) throws IOException {
        String detail = Stream.concat(Stream.of("no files"), SettingsMerge.byName(wanted).keySet().stream())
                .collect(Collectors.joining(", "));
        // An application may have created the bucket a moment earlier, with other settings.
        return steps.add("bucket " + name, detail, () -> createOrFind(name, wanted))
                && (steps.isDryRun()
                        || settings(
                                new SettingsMerge(name, wanted, false),
                                cluster.bucketInfo(name).settings()));
    }

    private void createOrFind(String name, BucketSettings wanted) throws IOException {
        try {
            cluster.createBucket(name, wanted);
        } catch (PreconditionFailedException refused) {
            if (new RestoreDestination(cluster, name).find().isEmpty()) {
                throw refused;
            }
        }
    }

    private boolean settings(SettingsMerge merge, BucketSettings present) throws IOException {
        boolean isDone = steps.attempt(
                "settings of " + merge.bucket(),
                () -> new RestoreDestination(cluster, merge.bucket()).change(merge::into));
        if (isDone) {
            merge.differences(present, merge.into(present), "the bucket is in use, and this could open or expire files")
                    .forEach(one -> steps.report(one.action(), one.subject(), one.detail()));
        }
        return isDone;
    }

    private void quota(BucketConfig saved, Quota present, boolean wasPromoted) throws IOException {
        if (saved.quota().isNone() || saved.quota().equals(present)) {
            return;
        }
        String subject = "quota of " + saved.name();
        String value = UsageJson.QUOTA.text(saved.quota());
        if (present.isNone() && wasPromoted && isFilledByOldVersions(saved)) {
            steps.report(
                    Action.WAIT,
                    subject,
                    "old versions fill it, so it would refuse every write. Let them expire, or set a larger quota. The file has: "
                            + value);
        } else if (present.isNone()) {
            steps.add(subject, value, () -> ClusterAdmin.of(cluster).quotas().set(saved.name(), saved.quota()));
        } else {
            steps.report(Action.KEEP, subject, "the bucket has another one. The file has: " + value);
        }
    }

    /** A former target has a version for each copy that a mirror has replaced, even if the original kept none. */
    private boolean isFilledByOldVersions(BucketConfig saved) throws IOException {
        BucketUsage.Count used =
                ClusterAdmin.of(cluster).quotas().count(saved.name()).count().orElseThrow();
        long freeBytes = saved.quota().bytes().orElse(Long.MAX_VALUE) - used.bytes();
        long freeFiles = saved.quota().files().orElse(Long.MAX_VALUE) - used.files();
        return (freeBytes <= 0 || freeFiles <= 0)
                && freeBytes + used.olderBytes() > 0
                && freeFiles + used.olderVersions() > 0;
    }

    /** Returns whether it has added a mirror that runs. */
    private boolean follower(String bucket, Follower saved, Optional<BucketInfo> found) throws IOException {
        String subject = saved.rule().kind().word() + " of " + bucket + " to " + saved.target();
        Optional<String> promotion = found.map(info -> info.settings().notes().get(RestorePlan.PROMOTED));
        String mark = AppliedMarks.ofFollower(bucket, saved.target(), promotion);
        Optional<Follower> present = found.flatMap(info -> FollowRule.in(info.settings(), saved.target()))
                .map(Follower::of);
        boolean startsMirror = false;
        if (present.isEmpty()) {
            // A mirror may have been removed to keep a mistaken delete from the backup.
            // That of a promoted bucket waits for an adoption, because its target belongs to the other site.
            boolean isPaused =
                    saved.rule().paused() || (saved.isMirror() && (marks.has(mark) || promotion.isPresent()));
            Mirrors.Rule rule =
                    new Mirrors.Rule(saved.rule().kind(), isPaused, saved.rule().options());
            if (staysRemoved(subject, mark) || !addFollower(subject, bucket, new Follower(saved.target(), rule))) {
                return false;
            }
            startsMirror = saved.isMirror() && !isPaused;
        } else if (!present.get().equals(saved)) {
            steps.report(Action.KEEP, subject, "the bucket has another one. The file has: " + describe(saved.rule()));
        }
        steps.attempt(subject, () -> marks.add(mark));
        return startsMirror;
    }

    private boolean addFollower(String subject, String bucket, Follower wanted) throws IOException {
        if (steps.isDryRun() && !steps.isPreview() && !nodeTargets.has(wanted.target())) {
            // A spare node on which somebody only tests the file needs no targets.
            steps.report(
                    Action.ADD,
                    subject,
                    describe(wanted.rule()) + ". A real run would fail here, because "
                            + SystemBucket.withoutLease(wanted.target()));
            return true;
        }
        List<FollowerStatus> added = new ArrayList<>();
        boolean isDone = steps.add(
                subject,
                describe(wanted.rule()),
                () -> added.add(ClusterAdmin.of(cluster).mirrors().importRule(bucket, wanted.target(), wanted.rule())));
        added.stream()
                .filter(status -> !wanted.rule().paused() && status.state() == FollowerStatus.State.STOPPED)
                .forEach(status -> steps.report(Action.WAIT, subject, status.problem()));
        return isDone;
    }

    private void key(AccessKeys.Created saved, Optional<AccessKeys.Created> present, List<String> unready)
            throws IOException {
        AccessKey key = saved.key();
        String subject = "access key " + key.id();
        String mark = AppliedMarks.ofKey(key.id());
        if (present.isEmpty()) {
            if (staysRemoved(subject, mark)) {
                return;
            } else if (!unready.isEmpty()) {
                steps.report(Action.WAIT, subject, "the bucket " + unready.get(0) + " must be ready first");
                return;
            } else if (!steps.add(
                    subject,
                    describe(key),
                    () -> ClusterAdmin.of(cluster).accessKeys().importKey(key.id(), saved.secret(), optionsOf(key)))) {
                return;
            }
        } else if (!present.get().secret().equals(saved.secret())) {
            steps.report(
                    Action.KEEP,
                    subject,
                    "it has another secret in the cluster, so the secret of the file does not work");
        } else if (!optionsOf(present.get().key()).equals(optionsOf(key))) {
            steps.report(Action.KEEP, subject, "it differs in the cluster. The file has: " + describe(key));
        }
        steps.attempt(subject, () -> marks.add(mark));
    }

    /** The file does not tell a key that its cluster has revoked from one that it never had. So an operator decides. */
    private void reportUnsaved(AccessKey key) {
        if (!key.disabled()) {
            steps.report(
                    Action.KEEP,
                    "access key " + key.id(),
                    "the file lacks it. If you have revoked it at the other site, remove it here too. The cluster has: "
                            + describe(key));
        }
    }

    private boolean staysRemoved(String subject, String mark) {
        boolean stays = marks.has(mark) && !options.bringsBack();
        if (stays) {
            steps.report(Action.KEEP, subject, "it was removed from this cluster. --bring-back adds it again");
        }
        return stays;
    }

    static AccessKeyOptions optionsOf(AccessKey key) {
        return new AccessKeyOptions(
                Optional.of(key.name()),
                Optional.of(key.rights()),
                key.expiresAt(),
                Optional.of(key.disabled()),
                Optional.of(key.user()));
    }

    private static String describe(AccessKey key) {
        return "'" + key.name() + "' of user " + key.user().id()
                + key.rights().grants().stream()
                        .map(grant -> ", " + grant.right().word() + " " + grant.pattern())
                        .collect(Collectors.joining())
                + key.expiresAt().map(end -> ", until " + end).orElse("") + (key.disabled() ? ", disabled" : "");
    }

    private static String describe(Mirrors.Rule rule) {
        return (rule.paused() ? "paused " : "running ") + new TreeMap<>(rule.options());
    }
}
