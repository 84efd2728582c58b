package io.keplerfs.follow.config;

import com.google.common.collect.Maps;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.ConfigBackup.Difference;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.config.ClusterConfig.BucketConfig;
import io.keplerfs.follow.config.ClusterConfig.Follower;
import io.keplerfs.json.UsageJson;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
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
 * last, so that no client meets a half-restored bucket.
 */
record ConfigApply(
        KeplerCluster cluster,
        ConfigBackup.ApplyOptions options,
        AppliedMarks marks,
        BucketRecovery recovery,
        ApplySteps steps) {

    static List<Difference> run(
            ClusterConfig config,
            KeplerCluster cluster,
            ConfigBackup.ApplyOptions options,
            SavedConfig.CopyOpener copies,
            ApplySteps steps)
            throws IOException {
        // An unknown target and a caller with too few rights fail here, before any change.
        BucketRecovery recovery = new BucketRecovery(cluster, copies, targetsOf(config, options), steps);
        Map<String, AccessKeys.Created> keys = Maps.uniqueIndex(
                ClusterAdmin.of(cluster).accessKeys().export(), one -> one.key().id());
        Map<String, Quota> quotas = ClusterConfig.quotasOf(cluster);
        ConfigApply apply = new ConfigApply(cluster, options, AppliedMarks.read(cluster, config), recovery, steps);
        for (BucketConfig bucket : config.buckets()) {
            apply.bucket(bucket, quotas.getOrDefault(bucket.name(), Quota.NONE));
        }
        for (AccessKeys.Created key : config.keys()) {
            apply.key(key, Optional.ofNullable(keys.get(key.key().id())));
        }
        return steps.differences();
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

    private void bucket(BucketConfig saved, Quota quota) throws IOException {
        String subject = "bucket " + saved.name();
        String mark = AppliedMarks.ofBucket(saved.name());
        Optional<BucketInfo> found = new RestoreDestination(cluster, saved.name()).find();
        if ((found.isEmpty() && staysRemoved(subject, mark)) || !filesAndSettings(saved, found)) {
            return;
        }
        steps.attempt(subject, () -> marks.add(mark));
        quota(saved, quota);
        for (Follower follower : saved.followers()) {
            follower(saved.name(), follower, found);
        }
    }

    /** Returns whether the bucket is ready for its quota, mirrors and webhooks. */
    private boolean filesAndSettings(BucketConfig saved, Optional<BucketInfo> found) throws IOException {
        String name = saved.name();
        BucketSettings wanted = saved.info().settings();
        List<Follower> mirrors =
                saved.followers().stream().filter(Follower::isMirror).toList();
        boolean isOriginal = marks.isOrigin()
                && found.map(BucketInfo::createdAt)
                        .equals(Optional.of(saved.info().createdAt()));
        boolean needsFiles = options.needsFiles() && !mirrors.isEmpty() && !isOriginal;
        if (needsFiles && options.targets().isPresent()) {
            Optional<BucketSettings> restored = recovery.run(name, mirrors);
            return restored.isPresent() && settings(new SettingsMerge(name, wanted, false), restored.get());
        }
        boolean isUnused = found.isEmpty()
                || !(marks.has(AppliedMarks.ofBucket(name)) || new RestoreDestination(cluster, name).hasFiles(""));
        boolean isHalfRestored = found.filter(info -> info.settings().notes().containsKey(RestorePlan.RESTORING))
                .isPresent();
        if ((needsFiles && isUnused) || (options.needsFiles() && isHalfRestored)) {
            steps.report(
                    Action.WAIT,
                    "bucket " + name,
                    "its files must be restored first. --restore fetches them from its mirror, and --without-files goes on without them");
            return false;
        } else if (found.isPresent()) {
            return settings(
                    new SettingsMerge(name, wanted, isUnused), found.get().settings());
        }
        String detail = Stream.concat(Stream.of("no files"), SettingsMerge.byName(wanted).keySet().stream())
                .collect(Collectors.joining(", "));
        // An application may have created the bucket a moment earlier, with other settings.
        return steps.add("bucket " + name, detail, () -> cluster.createBucket(name, wanted))
                && (steps.isDryRun()
                        || settings(
                                new SettingsMerge(name, wanted, false),
                                cluster.bucketInfo(name).settings()));
    }

    private boolean settings(SettingsMerge merge, BucketSettings present) throws IOException {
        boolean isDone = steps.attempt(
                "settings of " + merge.bucket(),
                () -> new RestoreDestination(cluster, merge.bucket()).change(merge::into));
        if (isDone) {
            merge.differences(present).forEach(one -> steps.report(one.action(), one.subject(), one.detail()));
        }
        return isDone;
    }

    private void quota(BucketConfig saved, Quota present) throws IOException {
        if (saved.quota().isNone() || saved.quota().equals(present)) {
            return;
        }
        String subject = "quota of " + saved.name();
        String value = UsageJson.QUOTA.text(saved.quota());
        if (present.isNone()) {
            steps.add(subject, value, () -> ClusterAdmin.of(cluster).quotas().set(saved.name(), saved.quota()));
        } else {
            steps.report(Action.KEEP, subject, "the bucket has another one. The file has: " + value);
        }
    }

    private void follower(String bucket, Follower saved, Optional<BucketInfo> found) throws IOException {
        String subject = saved.rule().kind().word() + " of " + bucket + " to " + saved.target();
        String mark = AppliedMarks.ofFollower(bucket, saved.target());
        Optional<Follower> present = found.flatMap(info -> FollowRule.in(info.settings(), saved.target()))
                .map(Follower::of);
        if (present.isEmpty()) {
            // A mirror may have been removed to keep a mistaken delete from the backup.
            boolean isPaused = saved.rule().paused() || (saved.isMirror() && marks.has(mark));
            Mirrors.Rule rule =
                    new Mirrors.Rule(saved.rule().kind(), isPaused, saved.rule().options());
            if (staysRemoved(subject, mark) || !addFollower(subject, bucket, new Follower(saved.target(), rule))) {
                return;
            }
        } else if (!present.get().equals(saved)) {
            steps.report(Action.KEEP, subject, "the bucket has another one. The file has: " + describe(saved.rule()));
        }
        steps.attempt(subject, () -> marks.add(mark));
    }

    private boolean addFollower(String subject, String bucket, Follower wanted) throws IOException {
        List<FollowerStatus> added = new ArrayList<>();
        boolean isDone = steps.add(
                subject,
                describe(wanted.rule()),
                () -> added.add(ClusterAdmin.of(cluster).mirrors().importRule(bucket, wanted.target(), wanted.rule())));
        added.stream()
                .filter(status -> status.state() == FollowerStatus.State.STOPPED)
                .forEach(status -> steps.report(Action.WAIT, subject, status.problem()));
        return isDone;
    }

    private void key(AccessKeys.Created saved, Optional<AccessKeys.Created> present) throws IOException {
        AccessKey key = saved.key();
        String subject = "access key " + key.id();
        String mark = AppliedMarks.ofKey(key.id());
        if (present.isEmpty()) {
            if (staysRemoved(subject, mark)
                    || !steps.add(
                            subject,
                            describe(key),
                            () -> ClusterAdmin.of(cluster)
                                    .accessKeys()
                                    .importKey(key.id(), saved.secret(), optionsOf(key)))) {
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

    private boolean staysRemoved(String subject, String mark) {
        boolean stays = marks.has(mark) && !options.bringsBack();
        if (stays) {
            steps.report(Action.KEEP, subject, "it was removed from this cluster. --bring-back adds it again");
        }
        return stays;
    }

    private static AccessKeyOptions optionsOf(AccessKey key) {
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
