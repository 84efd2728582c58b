package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.settings.Settings;
import io.keplerfs.text.PathText;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The actions of {@code kepler mirror} that talk to the target themselves: verify, adopt and restore. */
final class MirrorCopyActions {
    static final List<String> ACTIONS = List.of("verify", "adopt", "restore");

    /** More lines would push the summary off the screen. */
    private static final int MOST_LINES = 100;

    @Option(
            names = "--targets",
            paramLabel = "FILE",
            description = "For verify, adopt and restore: the file of targets. Default: TARGETS_FILE.")
    private Optional<Path> file = Optional.empty();

    @Option(names = "--bytes", description = "For verify: also read each copy, and check its SHA-256.")
    private boolean bytes;

    @Option(names = "--force", description = "For adopt: let the mirror delete or replace what only the target has.")
    private boolean force;

    @Option(
            names = "--to",
            paramLabel = "TIME",
            description = "For restore: take what the target had then, such as 2026-03-01T12:00Z or '2h ago'.")
    private Optional<String> to = Optional.empty();

    @Option(
            names = "--overwrite",
            description =
                    "For restore: also replace files that are newer than their copies, and accept the copy of another bucket.")
    private boolean overwrite;

    @Option(
            names = "--target-bucket",
            paramLabel = "BUCKET",
            description = "For restore: the bucket at the target. Default: the target's field 'bucket', else BUCKET.")
    private Optional<String> targetBucket = Optional.empty();

    @Option(
            names = "--max-age",
            paramLabel = "TIME",
            description =
                    "For restore: fail if the backup lacks more than this much of the latest changes, such as 24h.")
    private Optional<String> maxAge = Optional.empty();

    private long lines;

    /** Harmless findings are counted apart, so that they hide no lost file. */
    private long laterLines;

    /** The findings that are of the whole backup, and of no file. */
    private long gaps;

    /** The target of the call, once the node has answered. */
    private Optional<Target> called = Optional.empty();

    /** Refuses the flags of other actions. */
    void checkFlags(String action) {
        requireAction(action, bytes, "--bytes", "verify");
        requireAction(action, force, "--force", "adopt");
        requireAction(action, to.isPresent(), "--to", "restore");
        requireAction(action, maxAge.isPresent(), "--max-age", "restore");
        requireAction(action, overwrite, "--overwrite", "restore");
        requireAction(action, targetBucket.isPresent(), "--target-bucket", "restore");
        if (file.isPresent() && !ACTIONS.contains(action)) {
            throw new IllegalArgumentException(
                    "--targets is only for verify, adopt and restore. Nodes read TARGETS_FILE");
        }
    }

    private static void requireAction(String action, boolean isGiven, String flag, String needed) {
        if (isGiven && !action.equals(needed)) {
            throw new IllegalArgumentException(flag + " is only for 'kepler mirror " + needed + "'");
        }
    }

    private Target target(String name, CommandEnvironment environment) {
        String variable = Settings.TARGETS_FILE.variable();
        Path path = file.or(() -> Optional.ofNullable(environment.variables().get(variable))
                        .filter(text -> !Words.clean(text).isEmpty())
                        .map(text -> Words.named(variable, () -> PathText.setting(text))))
                .orElseThrow(() -> new IllegalArgumentException(
                        "this command talks to the target itself. Name the file of targets with --targets or "
                                + variable));
        Target target = MirrorCopy.target(path, name);
        return targetBucket.map(target::withBucket).orElse(target);
    }

    ExitCode run(String action, KeplerCluster cluster, String bucket, String name, ClientCommand command)
            throws IOException {
        Target target = target(name, command.environment());
        requireAnswer(cluster, bucket);
        called = Optional.of(target);
        Output output = command.output();
        Consumer<MirrorCopy.Finding> listener = finding -> print(finding, output);
        try (MirrorCopy copy = MirrorCopy.open(cluster, bucket, target)) {
            if (action.equals("adopt")) {
                copy.adopt(force, listener);
                output.result(() -> bucket + " has adopted its copy at " + target.name(), () -> names(bucket, target));
                return ExitCode.OK;
            }
            MirrorCopy.Report report = action.equals("verify")
                    ? copy.verify(bytes, listener)
                    : copy.restore(restoreOptions(output), listener);
            output.result(() -> bucket + "  " + asText(report), () -> asJson(report, names(bucket, target)));
            if (report.completeAt().isPresent()) {
                output.note("The backup is as of " + report.completeAt().get().truncatedTo(ChronoUnit.SECONDS));
            } else if (report.isClean()) {
                output.note("The backup has no index, so a restore cannot tell whether the target has lost files."
                        + " A mirror writes one from format level 3 on");
            }
            if (report.count(MirrorCopy.Outcome.KEPT) > 0) {
                output.note("--overwrite replaces the files that were kept");
            }
            return report.isClean() ? ExitCode.OK : ExitCode.FAILED;
        }
    }

    /** A wrong address or key of the node fails here, and gets the usual advice. */
    private static void requireAnswer(KeplerCluster cluster, String bucket) throws IOException {
        try {
            cluster.bucketInfo(bucket);
        } catch (NotFoundException absent) {
            // That is an answer too, and a restore makes the bucket.
        }
    }

    Optional<String> advice(Throwable failure) {
        if (failure instanceof UnavailableException
                || (failure instanceof ForbiddenException forbidden && !forbidden.isQuotaExceeded())) {
            return called.map(
                    target -> "The command talks to the node and to target " + target + ". It is safe to repeat it.");
        }
        return failure instanceof NotFoundException ? called.map(target -> "") : Optional.empty();
    }

    private MirrorCopy.RestoreOptions restoreOptions(Output output) {
        MirrorCopy.RestoreOptions plain = MirrorCopy.RestoreOptions.defaults().withOverwrite(overwrite);
        MirrorCopy.RestoreOptions options = maxAge.map(
                        text -> Words.named("--max-age", () -> plain.withMaxAge(TimeText.duration(text))))
                .orElse(plain);
        Optional<Instant> time = to.map(text -> Words.named("--to", () -> TimeText.restorePoint(text, Instant.now())));
        time.ifPresent(then -> output.note("Restoring what the target had at " + then));
        return time.map(options::withTime).orElse(options);
    }

    private void print(MirrorCopy.Finding finding, Output output) {
        if (finding.outcome() == MirrorCopy.Outcome.RESTORED) {
            output.changes().add("restored " + finding.key());
        }
        boolean isLater = finding.outcome() == MirrorCopy.Outcome.LATER;
        if (!finding.outcome().needsALook() && !isLater) {
            return;
        } else if (!output.json()
                && finding.key().equals(".kepler/claim")
                && finding.detail().startsWith("the backup ")) {
            gaps++;
            output.line(finding.detail());
        } else if (output.json() || (isLater ? ++laterLines : ++lines) <= MOST_LINES) {
            output.result(
                    () -> word(finding.outcome()) + " " + Visible.name(finding.key() + ": " + finding.detail()), () -> {
                        JsonObject json = new JsonObject();
                        json.addProperty("key", finding.key());
                        json.addProperty("outcome", word(finding.outcome()));
                        json.addProperty("detail", finding.detail());
                        return json;
                    });
        } else if ((isLater ? laterLines : lines) == MOST_LINES + 1) {
            output.line("and more. --json lists all");
        }
    }

    private String asText(MirrorCopy.Report report) {
        ToLongFunction<MirrorCopy.Outcome> files =
                outcome -> report.count(outcome) - (outcome == MirrorCopy.Outcome.MISSING ? gaps : 0);
        String counts = Stream.of(MirrorCopy.Outcome.values())
                .filter(outcome -> files.applyAsLong(outcome) > 0)
                .map(outcome -> files.applyAsLong(outcome) + " " + word(outcome))
                .collect(Collectors.joining(", "));
        return counts.isEmpty() ? "no files" : counts + " (" + Amounts.bytes(report.bytes()) + " in order)";
    }

    private static JsonObject asJson(MirrorCopy.Report report, JsonObject json) {
        for (MirrorCopy.Outcome outcome : MirrorCopy.Outcome.values()) {
            json.addProperty(word(outcome), report.count(outcome));
        }
        json.addProperty("bytes", report.bytes());
        report.completeAt().ifPresent(time -> json.addProperty("completeAt", time.toString()));
        return json;
    }

    private static JsonObject names(String bucket, Target target) {
        JsonObject json = new JsonObject();
        json.addProperty("bucket", bucket);
        json.addProperty("target", target.name());
        return json;
    }

    private static String word(MirrorCopy.Outcome outcome) {
        return outcome.name().toLowerCase(Locale.ROOT);
    }
}
