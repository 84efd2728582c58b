package io.keplerfs.cli.admin;

import static io.keplerfs.cli.admin.FollowerCommand.names;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.cli.commands.BucketsCommand;
import io.keplerfs.cli.commands.FilePath;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.ExpiryWarning;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.inner.Remark;
import io.keplerfs.restore.ComparisonText;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.settings.Settings;
import io.keplerfs.text.PathText;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The actions of {@code kepler mirror} that talk to the target themselves: verify, adopt and restore. */
final class MirrorCopyActions {
    /** More lines would push the summary off the screen. */
    private static final int MOST_LINES = 100;

    private static final int MOST_REMARKS = 10;

    private static final Set<FollowerStatus.State> NOT_RUNNING =
            Set.of(FollowerStatus.State.PAUSED, FollowerStatus.State.STOPPED, FollowerStatus.State.UNATTENDED);

    private static final String ONLY_KEYS =
            " If clients use the bucket, name single files as BUCKET/KEY, or the files that they delete come back.";

    private boolean isDryRun;

    /** Each outcome is counted apart, so that harmless findings hide no lost file. */
    private final Map<MirrorCopy.Outcome, Long> lines = new EnumMap<>(MirrorCopy.Outcome.class);

    /** The findings that are of the whole backup, and of no file. */
    private long gaps;

    /** Files that are in order, and have a remark. */
    private long remarks;

    /** Encrypted copies that were accepted without a MAC. */
    private long withoutMac;

    /** Files that a restore has found equal without reading their copies. */
    private long unread;

    /** The target of the call, once the node has answered. */
    private Optional<Target> called = Optional.empty();

    static final class TargetsFlag {
        @Option(names = "--targets", paramLabel = "FILE", description = "The file of targets. Default: TARGETS_FILE.")
        private Optional<Path> file = Optional.empty();

        Target find(String name, CommandEnvironment environment) {
            String variable = Settings.TARGETS_FILE.variable();
            Path path = file.or(() -> Optional.ofNullable(
                                    environment.variables().get(variable))
                            .filter(text -> !Words.clean(text).isEmpty())
                            .map(text -> Words.named(variable, () -> PathText.setting(text))))
                    .orElseThrow(() -> new IllegalArgumentException(
                            "this command talks to the target itself. Name the file of targets with --targets or "
                                    + variable));
            return MirrorCopy.target(path, name);
        }

        /** The option for a command that a message advises. Empty if the environment has named the file. */
        String repeated() {
            return file.map(path -> " --targets \"" + Visible.name(path.toString()) + "\"")
                    .orElse("");
        }
    }

    static final class TargetBucketFlag {
        @Option(
                names = "--target-bucket",
                paramLabel = "BUCKET",
                description = "The bucket at the target. Default: the target's field 'bucket', else BUCKET.")
        private Optional<String> name = Optional.empty();

        Target applyTo(Target target) {
            return name.map(target::withBucket).orElse(target);
        }

        /** The option for a command that a message advises. */
        String repeated() {
            return name.map(bucket -> " --target-bucket " + bucket).orElse("");
        }
    }

    static final class RestoreFlags {
        @Option(
                names = "--to",
                paramLabel = "TIME",
                description = "Restore the files as they were at this time, such as 2026-03-01T12:00Z or '2h ago'.")
        private Optional<String> to = Optional.empty();

        @Option(
                names = "--overwrite",
                description =
                        "Also replace files that are newer than their copies. You also need it to restore the backup of another bucket into a bucket that has files.")
        private boolean overwrite;

        @Option(
                names = "--apply-settings",
                description =
                        "Give an existing bucket the settings of the backup, and files their ACLs and holds. That can make them public, or lock them for good.")
        private boolean applySettings;

        @Option(
                names = "--require-mac",
                description = "Refuse each copy that has no MAC against tampering. Only encrypted files have one.")
        private boolean requireMac;

        @Mixin
        private final TargetBucketFlag targetBucket = new TargetBucketFlag();

        @Option(
                names = "--from",
                paramLabel = "BUCKET",
                description = "The bucket whose backup to read, for a restore under another name.")
        private Optional<String> from = Optional.empty();

        @Option(
                names = "--max-age",
                paramLabel = "TIME",
                description = "Fail if the backup is older than this, such as 24h, or if its age is unknown.")
        private Optional<String> maxAge = Optional.empty();

        @Option(names = "--dry-run", description = "List what would be restored, and change nothing.")
        private boolean dryRun;

        @Option(
                names = "--require-files",
                description = "Change nothing, and fail, if the backup has only deleted files.")
        private boolean requireFiles;

        @Option(
                names = "--allow-empty",
                description = "Only warn if the backup has only deleted files. That is the default.")
        private boolean allowEmpty;

        private InnerCopy chosenIn(InnerCopy copy) {
            return from.map(copy::ofOriginal).orElse(copy);
        }

        private MirrorCopy.RestoreOptions restoreOptions(Output output) {
            MirrorCopy.RestoreOptions plain = MirrorCopy.RestoreOptions.defaults()
                    .withOverwrite(overwrite)
                    .withDryRun(dryRun)
                    .withRequireFiles(requireFiles && !allowEmpty)
                    .withApplySettings(applySettings)
                    .withRequireMac(requireMac);
            MirrorCopy.RestoreOptions options = maxAge.map(
                            text -> Words.named("--max-age", () -> plain.withMaxAge(TimeText.duration(text))))
                    .orElse(plain);
            Optional<Instant> time =
                    to.map(text -> Words.named("--to", () -> TimeText.restorePoint(text, Instant.now())));
            time.ifPresent(then -> output.note(
                    "Restoring what the target had at " + then + ", without its expiry and lifecycle rules"));
            return time.map(options::withTime).orElse(options);
        }
    }

    void adopt(KeplerCluster cluster, String bucket, Target named, TargetBucketFlag place, boolean force, Output output)
            throws IOException {
        Target target = place.applyTo(named);
        try (BackupOutput shown = new BackupOutput(output);
                InnerCopy copy = ((InnerCopy) open(cluster, bucket, target)).withProgress(shown::advance)) {
            String ofMirror = named.bucket().orElse(bucket);
            if (!target.bucket().orElse(bucket).equals(ofMirror) && !copy.hasCatalog()) {
                throw new IllegalArgumentException("--target-bucket names a bucket without a catalog. A mirror of "
                        + bucket + " writes to bucket '" + ofMirror + "', so it can adopt only the copies there");
            }
            JsonObject json = names(bucket, target.name());
            copy.adopt(
                    force ? InnerCopy.Adoption.FORCED : InnerCopy.Adoption.CHECKED,
                    finding -> {
                        boolean goesOn = force
                                || finding.outcome() == MirrorCopy.Outcome.KEPT
                                || finding.outcome() == MirrorCopy.Outcome.MISSING;
                        if (goesOn && output.json()) {
                            // A program reads the result of an adoption as one object.
                            output.jsonNote(asJson(finding));
                        } else {
                            print(finding, output, shown);
                        }
                    },
                    report -> {
                        shown.repeatFailures();
                        addComparison(report, json);
                        showComparison(report, output);
                    });
            output.result(() -> bucket + " has adopted its copy at " + target.name(), () -> json);
            // A mirror reports its old stop for a moment longer.
            warnWithoutMirror(cluster, bucket, Set.of(FollowerStatus.State.PAUSED), output);
        }
    }

    /** @param idle the states in which a mirror does not count */
    private static void warnWithoutMirror(
            KeplerCluster cluster, String bucket, Set<FollowerStatus.State> idle, Output output) {
        try {
            if (ClusterAdmin.of(cluster).mirrors().list().stream()
                    .noneMatch(one -> one.bucket().equals(bucket)
                            && one.kind() == FollowerStatus.Kind.MIRROR
                            && !idle.contains(one.state())
                            // What is left of the mirror of a deleted bucket is stopped, and has no options.
                            && (one.state() != FollowerStatus.State.STOPPED
                                    || one.options().isPresent()))) {
                note(ComparisonText.withoutMirror(bucket), output);
            }
        } catch (KeplerException unknown) {
            note("It is unknown whether " + bucket + " has a mirror that runs: " + unknown.getMessage(), output);
        }
    }

    private static void note(String text, Output output) {
        output.note(text);
        output.jsonNote(BucketsCommand.named("warning", text));
    }

    int promote(KeplerCluster cluster, String bucket, boolean force, Output output) throws IOException {
        BackupOutput shown = new BackupOutput(output);
        MirrorCopy.Report report;
        try {
            report = MirrorCopy.promote(cluster, bucket, force, finding -> print(finding, output, shown));
        } finally {
            shown.repeatFailures();
        }
        boolean isLive = force || report.isClean();
        JsonObject json = new JsonObject();
        json.addProperty("bucket", bucket);
        json.addProperty("promoted", isLive);
        output.result(
                () -> bucket
                        + (isLive
                                ? " is promoted, and applications can use it"
                                : " is not promoted yet. Remove the causes above, and run this command again"),
                () -> asJson(report, json));
        showComparison(report, output);
        warnWithoutMirror(cluster, bucket, NOT_RUNNING, output);
        return exitCodeOf(report);
    }

    int verify(KeplerCluster cluster, String bucket, Target target, boolean bytes, Output output) throws IOException {
        try (MirrorCopy copy = open(cluster, bucket, target)) {
            BackupOutput shown = new BackupOutput(output);
            MirrorCopy.Report report = copy.verify(bytes, finding -> print(finding, output, shown));
            shown.repeatFailures();
            int exitCode = show(report, bucket, target, output);
            warnWithoutMirror(cluster, bucket, NOT_RUNNING, output);
            return exitCode;
        }
    }

    int restore(
            KeplerCluster cluster, FilePath path, Target named, TargetsFlag targets, RestoreFlags flags, Output output)
            throws IOException {
        String bucket = path.bucket();
        isDryRun = flags.dryRun;
        Target target = flags.targetBucket.applyTo(named);
        try (BackupOutput shown = new BackupOutput(output);
                InnerCopy copy = flags.chosenIn((InnerCopy) open(cluster, bucket, target))
                        .withProgress(shown::advance)) {
            InnerCopy.Restored restored = restorePath(copy, path.key(), flags.restoreOptions(output), output, shown);
            shown.repeatFailures();
            MirrorCopy.Report report = restored.report();
            int exitCode = show(report, bucket, target, output);
            if (!restored.original().equals(bucket)) {
                output.note(
                        "This is the backup of the bucket " + restored.original() + ". --from chooses another one.");
            }
            if (restored.canApplySettings() && !flags.applySettings) {
                output.note(
                        "The settings above differ from the backup, so the files may be less protected than they were."
                                + (restored.original().equals(bucket) ? "" : " That is normal in a drill.")
                                + " To take the settings of the backup, run this command again with --apply-settings."
                                + " The files then get the holds of their copies too, and nobody can end one in the mode COMPLIANCE. "
                                + RestorePlan.RISK_OF_APPLYING + "." + ONLY_KEYS);
            }
            if (report.count(MirrorCopy.Outcome.RESTORED) > 0 && !isDryRun) {
                ExpiryWarning.print(cluster, bucket, "restored", output);
            }
            if (!path.key().isEmpty() && flags.to.isEmpty() && report.count(MirrorCopy.Outcome.RESTORED) == 0) {
                output.note(
                        "A mirror also copies deletes and overwrites. To undo one, add --to with a time before it.");
            }
            advise(restored, path, target.name(), targets.repeated() + flags.targetBucket.repeated(), output);
            if (!isDryRun && !path.key().isEmpty()) {
                warnWithoutMirror(cluster, bucket, NOT_RUNNING, output);
            }
            return exitCode;
        }
    }

    /** A path without a slash at its end names a file, or else a folder. */
    private InnerCopy.Restored restorePath(
            InnerCopy copy, String path, MirrorCopy.RestoreOptions options, Output output, BackupOutput shown)
            throws IOException {
        Consumer<MirrorCopy.Finding> printer = finding -> print(finding, output, shown);
        Consumer<String> warnings = text -> {
            shown.beforeRoutineLine();
            JsonObject json = new JsonObject();
            json.addProperty("warning", text);
            output.warning(output.json() ? json.toString() : "Warning: " + text);
        };
        if (path.isEmpty() || path.endsWith("/")) {
            return copy.restoreWithAdvice(path.isEmpty() ? options : options.withPrefix(path), printer, warnings);
        }
        try {
            return copy.restoreWithAdvice(options.withKey(path), printer, warnings);
        } catch (NotFoundException noFile) {
            gaps = 0;
            try {
                return copy.restoreWithAdvice(options.withPrefix(path + "/"), printer, warnings);
            } catch (NotFoundException noFolder) {
                noFile.addSuppressed(noFolder);
                throw noFile;
            }
        }
    }

    /** Says what is at risk after a restore, and what to do next. */
    private void advise(InnerCopy.Restored restored, FilePath path, String target, String flags, Output output) {
        MirrorCopy.Report report = restored.report();
        String bucket = path.bucket();
        if (report.count(MirrorCopy.Outcome.KEPT) > 0) {
            output.note("The files that are listed as 'kept' differ from their copies, and were left alone."
                    + " To replace them, run this command again with --overwrite." + ONLY_KEYS);
        }
        if (isDryRun) {
            output.note(
                    "This was a dry run, so nothing was changed. It has not read the content of the copies that it would restore.");
        } else if (report.isClean() && path.key().isEmpty()) {
            output.note("The restore has finished." + nextSteps(restored.role(), bucket, target, flags));
        } else if (report.counts().keySet().stream()
                .anyMatch(outcome ->
                        outcome.needsALook() && outcome != MirrorCopy.Outcome.KEPT && report.count(outcome) > 0)) {
            output.note(
                    "The restore is incomplete, so " + bucket + " may lack files or have wrong versions of them."
                            + " Remove the causes that are listed above, and run this command again." + ONLY_KEYS
                            + " If a copy is lost or damaged, add --to TIME to try an earlier one."
                            + " Until then, do not run 'kepler mirror adopt --force', which deletes the copies that the bucket lacks.");
        }
    }

    private static String nextSteps(InnerCopy.Role role, String bucket, String target, String flags) {
        return switch (role) {
            case OWNER -> "";
            case DRILL -> " The backup stays that of its original bucket, and gets no writes to this one.";
            case SUCCESSOR ->
                " If " + bucket + " replaces a lost bucket, new writes are not backed up"
                        + " until you run 'kepler mirror adopt " + bucket + " " + target + flags
                        + "' and 'kepler mirror add " + bucket + " " + target
                        + "'. Run neither for a test or for staging, because the mirror of the original would stop."
                        + " This command restores no access keys, quotas or webhooks, so create those again, or run 'kepler config apply'.";
        };
    }

    /** Every action ends its findings with these lines. */
    private void showComparison(MirrorCopy.Report report, Output output) {
        if (remarks > MOST_REMARKS) {
            output.note("Files with further remarks: " + (remarks - MOST_REMARKS) + ". --json lists all");
        }
        if (!report.appliedSettings().isEmpty()) {
            output.line((isDryRun ? "would be " : "") + "set as in the backup: "
                    + Visible.name(String.join(", ", report.appliedSettings())));
        }
        ComparisonText.settings(report).forEach(line -> output.line(Visible.name(line)));
        output.note(ComparisonText.age(report.completeAt()));
    }

    /** Returns the exit code. */
    private int show(MirrorCopy.Report report, String bucket, Target target, Output output) {
        output.result(
                () -> bucket + "  " + asText(report),
                () -> markingDryRun(asJson(report, names(bucket, target.name()))));
        showComparison(report, output);
        if (unread > 0) {
            output.note("Copies that were not read, because the bucket has their files: " + unread
                    + ". 'kepler mirror verify --bytes' reads them, and so does a restore with --max-age");
        }
        if (withoutMac > 0) {
            output.note("Encrypted copies without a checked MAC: " + withoutMac
                    + ". Tampering with them would not show. 'kepler mirror resume BUCKET " + target.name()
                    + " --from all' adds missing MACs, and a restore with --require-mac refuses such copies");
        }
        return exitCodeOf(report);
    }

    private int exitCodeOf(MirrorCopy.Report report) {
        boolean hasLostHolds = !isDryRun && report.differingSettings().containsKey(ComparisonText.HOLDS);
        return (report.isClean() && !hasLostHolds ? ExitCode.OK : ExitCode.FAILED).code();
    }

    /** A wrong address or key of the node fails here, and gets the usual advice. */
    private MirrorCopy open(KeplerCluster cluster, String bucket, Target target) throws IOException {
        try {
            cluster.bucketInfo(bucket);
        } catch (NotFoundException absent) {
            // That is an answer too, and a restore makes the bucket.
        }
        called = Optional.of(target);
        return MirrorCopy.open(cluster, bucket, target);
    }

    Optional<String> advice(Throwable failure) {
        if (failure instanceof UnavailableException
                || (failure instanceof ForbiddenException forbidden && !forbidden.isQuotaExceeded())) {
            return called.map(
                    target -> "The command talks to the node and to target " + target + ". It is safe to repeat it.");
        }
        return failure instanceof NotFoundException ? called.map(target -> "") : Optional.empty();
    }

    private void print(MirrorCopy.Finding finding, Output output, BackupOutput shown) {
        boolean isPlanned = isDryRun && finding.outcome() == MirrorCopy.Outcome.RESTORED;
        if (finding.outcome() == MirrorCopy.Outcome.RESTORED && !isDryRun) {
            output.changes().add("restored " + finding.key());
        }
        unread += finding.isUnread() ? 1 : 0;
        withoutMac += finding.lacksMac() ? 1 : 0;
        boolean isLater = finding.outcome() == MirrorCopy.Outcome.LATER;
        if (!finding.outcome().needsALook() && !isLater && !isPlanned) {
            boolean hasRemark = finding.outcome() != MirrorCopy.Outcome.CHANGING && finding.hasRemark();
            if (hasRemark && output.json()) {
                output.jsonNote(asJson(finding));
            } else if (hasRemark && (Remark.UNDONE_DELETE.isIn(finding.detail()) || ++remarks <= MOST_REMARKS)) {
                shown.beforeRoutineLine();
                output.note(Visible.name(finding.key() + ": " + finding.detail()));
            }
        } else if (!output.json() && finding.ofBackup()) {
            gaps++;
            shown.beforeFailure(finding.detail());
            output.line(finding.detail());
        } else if (output.json() || isPlanned || lines.merge(finding.outcome(), 1L, Long::sum) <= MOST_LINES) {
            String line = (isPlanned ? "would restore" : JsonShapes.word(finding.outcome())) + " "
                    + Visible.name(finding.key() + (finding.detail().isEmpty() ? "" : ": ") + finding.detail());
            if (isPlanned || isLater || finding.outcome() == MirrorCopy.Outcome.KEPT) {
                shown.beforeRoutineLine();
            } else {
                shown.beforeFailure(line);
            }
            output.result(() -> line, () -> asJson(finding));
        } else if (lines.getOrDefault(finding.outcome(), 0L) == MOST_LINES + 1) {
            shown.beforeRoutineLine();
            output.line("and more. --json lists all");
        }
    }

    private JsonObject markingDryRun(JsonObject json) {
        if (isDryRun) {
            json.addProperty("dryRun", true);
        }
        return json;
    }

    private String asText(MirrorCopy.Report report) {
        ToLongFunction<MirrorCopy.Outcome> files =
                outcome -> report.count(outcome) - (outcome == MirrorCopy.Outcome.MISSING ? gaps : 0);
        String counts = Stream.of(MirrorCopy.Outcome.values())
                .filter(outcome -> files.applyAsLong(outcome) > 0)
                .map(outcome -> files.applyAsLong(outcome) + " "
                        + (isDryRun && outcome == MirrorCopy.Outcome.RESTORED
                                ? "to restore"
                                : JsonShapes.word(outcome)))
                .collect(Collectors.joining(", "));
        return counts.isEmpty()
                ? "no files"
                : counts + " (" + Amounts.bytes(report.bytes()) + (isDryRun ? ")" : " intact)");
    }

    private JsonObject asJson(MirrorCopy.Finding finding) {
        JsonObject json = BucketsCommand.named("key", finding.key());
        json.addProperty("outcome", JsonShapes.word(finding.outcome()));
        json.addProperty("detail", finding.detail());
        return markingDryRun(json);
    }

    private JsonObject asJson(MirrorCopy.Report report, JsonObject json) {
        for (MirrorCopy.Outcome outcome : MirrorCopy.Outcome.values()) {
            json.addProperty(JsonShapes.word(outcome), report.count(outcome));
        }
        json.addProperty("bytes", report.bytes());
        if (unread > 0) {
            json.addProperty("unread", unread);
        }
        if (withoutMac > 0) {
            json.addProperty("withoutMac", withoutMac);
        }
        addComparison(report, json);
        return json;
    }

    private static void addComparison(MirrorCopy.Report report, JsonObject json) {
        report.completeAt().ifPresent(time -> json.addProperty("completeAt", time.toString()));
        if (!report.differingSettings().isEmpty()) {
            json.add("differingSettings", new Gson().toJsonTree(report.differingSettings()));
        }
        if (!report.appliedSettings().isEmpty()) {
            json.add("appliedSettings", new Gson().toJsonTree(report.appliedSettings()));
        }
    }
}
