package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.ConfigBackup.Difference;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.cli.commands.BucketsCommand;
import io.keplerfs.cli.commands.ClusterCommand;
import io.keplerfs.cli.commands.ConfirmationFlag;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.restore.InnerConfig;
import io.keplerfs.text.TextFile;
import io.keplerfs.text.Words;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Backs up the configuration of a cluster, and applies such a backup: {@code kepler config}. */
@Command(
        name = "config",
        description =
                "Backs up buckets with their settings, quotas, access keys, mirrors and webhooks, and applies that backup.",
        footer = {
            "",
            "Both actions need CLUSTER_SECRET, or without a secret the machine of a node. An access key is not enough.",
            "",
            "  kepler config export site.config --passphrase-file passphrase",
            "  kepler config apply site.config --passphrase-file passphrase --dry-run",
            "  kepler config apply site.config --passphrase-file passphrase --restore --targets targets.json"
        })
public final class ConfigCommand extends ClusterCommand {

    static final class SealedFile {
        @Parameters(index = "0", paramLabel = "FILE", description = "The backup of the configuration, on this machine.")
        private Path path = Path.of("");

        @Option(
                names = "--passphrase-file",
                required = true,
                paramLabel = "FILE",
                description = "A file with one line of at least 16 characters, with which the backup is encrypted.")
        private Path passphraseFile = Path.of("");

        /** An argument that names no file may be the passphrase itself, so no message repeats it. */
        String passphraseText() {
            require(
                    Files.isReadable(passphraseFile) && !Files.isDirectory(passphraseFile),
                    "--passphrase-file names no file that this user can read");
            try {
                return TextFile.read(passphraseFile);
            } catch (IOException unreadable) {
                throw new IllegalArgumentException(
                        "--passphrase-file " + passphraseFile + ": " + unreadable.getMessage(), unreadable);
            }
        }

        static String lineOf(String text) {
            List<String> lines = text.lines()
                    .map(Words::trim)
                    .filter(line -> !line.isEmpty())
                    .toList();
            List<String> meant = lines.size() > 1 ? TextFile.withoutComments(lines) : lines;
            require(
                    meant.size() == 1,
                    "--passphrase-file needs a file with one line, and this one has " + meant.size());
            return meant.get(0);
        }

        /** A program may have exported with the whole text, even if that has several lines. */
        ConfigBackup read() throws IOException {
            String text = passphraseText();
            try {
                return ConfigBackup.read(path, text);
            } catch (InvalidRequestException refused) {
                // A wrong number of lines is the better explanation.
                String unused = lineOf(text);
                throw refused;
            }
        }
    }

    static final class ApplyFlags {
        @Option(names = "--dry-run", description = "Only show the differences.")
        private boolean dryRun;

        @Option(
                names = {"-y", "--yes"},
                description = "Do not ask on a terminal.")
        private boolean yes;

        @Option(
                names = "--restore",
                description =
                        "First restore each lost bucket from its mirror, and adopt that backup. The mirror of the old cluster stops.")
        private boolean restore;

        @Option(
                names = "--without-files",
                description = "Set up buckets that had a mirror although their files are not restored.")
        private boolean withoutFiles;

        @Option(
                names = "--bring-back",
                description =
                        "Also add the buckets, access keys, mirrors and webhooks that were removed from this cluster.")
        private boolean bringBack;

        ConfigBackup.ApplyOptions options(Function<String, Target> targets) {
            require(!restore || !withoutFiles, "give --restore or --without-files, but not both");
            ConfigBackup.ApplyOptions options =
                    ConfigBackup.ApplyOptions.defaults().withBringBack(bringBack);
            return restore ? options.withRestore(targets) : withoutFiles ? options.withoutFiles() : options;
        }
    }

    @Command(
            name = "export",
            description =
                    "Writes the configuration to an encrypted file. It replaces only an export of the same cluster.")
    int export(@Mixin SealedFile file) throws IOException {
        String passphrase = SealedFile.lineOf(file.passphraseText());
        return connected(cluster -> {
            ConfigBackup backup = ConfigBackup.of(cluster);
            backup.write(file.path, passphrase);
            JsonObject json = BucketsCommand.named("file", file.path.toString());
            json.addProperty("buckets", backup.buckets().size());
            json.addProperty("accessKeys", backup.accessKeyIds().size());
            output().result(() -> file.path + ": " + contentOf(backup), () -> json);
        });
    }

    @Command(
            name = "apply",
            description =
                    "Shows the differences, and then adds what the cluster lacks. It deletes and replaces nothing.")
    int apply(@Mixin SealedFile file, @Mixin ApplyFlags flags, @Mixin MirrorCopyActions.TargetsFlag targets)
            throws IOException {
        ConfigBackup.ApplyOptions options = flags.options(name -> targets.find(name, environment()));
        InnerConfig backup = (InnerConfig) file.read();
        output().note("The file is as of " + backup.createdAt() + ", and has " + contentOf(backup));
        return exitCodeOf(cluster -> {
            // Only the question needs a preview, which reads the files of a live bucket once more.
            boolean asks = !flags.dryRun && !flags.yes && environment().terminal();
            List<Difference> planned = asks ? preview(backup, cluster, options) : List.of();
            if (count(planned, Action.ADD) > 0 && !ConfirmationFlag.ask("Apply these changes?", environment())) {
                output().note("Nothing was changed.");
                return ExitCode.FAILED.code();
            }
            return summarize(run(backup, cluster, options, flags.dryRun, Set.copyOf(planned)), flags.dryRun);
        });
    }

    private List<Difference> preview(InnerConfig backup, KeplerCluster cluster, ConfigBackup.ApplyOptions options)
            throws IOException {
        try (BackupOutput shown = new BackupOutput(output())) {
            List<Difference> planned = backup.preview(cluster, options.withProgress(shown::advance));
            shown.endProgress();
            planned.forEach(difference -> print(difference, shown));
            shown.repeatFailures();
            return planned;
        }
    }

    /** @param printed the differences that the preview has shown */
    private InnerConfig.Applied run(
            InnerConfig backup,
            KeplerCluster cluster,
            ConfigBackup.ApplyOptions options,
            boolean isDryRun,
            Set<Difference> printed)
            throws IOException {
        try (BackupOutput shown = new BackupOutput(output())) {
            InnerConfig.Applied applied =
                    backup.run(cluster, options.withProgress(shown::advance), isDryRun, difference -> {
                        if (difference.action() == Action.ADD && !isDryRun) {
                            output().changes().add("added " + difference.subject());
                        }
                        if (!printed.contains(difference)) {
                            print(difference, shown);
                        }
                    });
            shown.repeatFailures();
            return applied;
        }
    }

    private void print(Difference difference, BackupOutput shown) {
        String action = JsonShapes.word(difference.action());
        String line = action + " " + Visible.name(difference.subject() + ": " + difference.detail());
        if (difference.needsALook()) {
            shown.beforeFailure(line);
        } else {
            shown.beforeRoutineLine();
        }
        JsonObject json = BucketsCommand.named("action", action);
        json.addProperty("subject", difference.subject());
        json.addProperty("detail", difference.detail());
        output().result(() -> line, () -> json);
    }

    /** Returns the exit code. The counts at the top of the JSON are those of the lines, whatever they are about. */
    private int summarize(InnerConfig.Applied applied, boolean isDryRun) {
        List<Difference> settings = applied.ofSettings();
        JsonObject json = new JsonObject();
        JsonObject ofSettings = new JsonObject();
        json.addProperty("dryRun", isDryRun);
        for (Action action : Action.values()) {
            json.addProperty(JsonShapes.word(action), count(applied.differences(), action));
            ofSettings.addProperty(JsonShapes.word(action), count(settings, action));
        }
        json.add("settings", ofSettings);
        applied.files().ifPresent(files -> json.add("files", summarizeFiles(files, isDryRun)));
        output().result(
                        () -> count(settings, Action.ADD) + (isDryRun ? " to add, " : " added, ")
                                + count(settings, Action.KEEP) + " kept, " + count(settings, Action.WAIT) + " waiting, "
                                + count(settings, Action.FAIL) + " failed",
                        () -> json);
        if (applied.differences().stream().noneMatch(Difference::needsALook)) {
            return ExitCode.OK.code();
        }
        output().note("Do what the lines with 'wait' and 'fail' say, and run this command again, which is safe.");
        return ExitCode.FAILED.code();
    }

    /** Prints the line of the files, and returns the same for programs. */
    private JsonObject summarizeFiles(MirrorCopy.Report restored, boolean isDryRun) {
        JsonObject json = new JsonObject();
        StringJoiner text = new StringJoiner(", ", "files: ", "");
        for (MirrorCopy.Outcome outcome : MirrorCopy.Outcome.values()) {
            long files = restored.count(outcome);
            boolean isRestored = outcome == MirrorCopy.Outcome.RESTORED;
            json.addProperty(JsonShapes.word(outcome), files);
            if (files > 0 || isRestored) {
                text.add(files + " " + (isRestored && isDryRun ? "to restore" : JsonShapes.word(outcome)));
            }
        }
        json.addProperty("bytes", restored.bytes());
        output().line(text + " (" + Amounts.bytes(restored.bytes()) + ")");
        return json;
    }

    private static long count(List<Difference> all, Action action) {
        return all.stream().filter(difference -> difference.action() == action).count();
    }

    private static String contentOf(ConfigBackup backup) {
        return Amounts.of(backup.buckets().size(), "bucket", "buckets") + " and "
                + Amounts.of(backup.accessKeyIds().size(), "access key", "access keys");
    }
}
