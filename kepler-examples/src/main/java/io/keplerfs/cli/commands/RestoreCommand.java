package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.ExpiryWarning;
import io.keplerfs.cli.console.FolderOutput;
import io.keplerfs.cli.console.FolderOutput.Verb;
import io.keplerfs.cli.console.Output;
import io.keplerfs.folder.FolderException;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.FolderReport;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Brings files back to the state of an earlier time: {@code kepler restore}. */
@Command(
        name = "restore",
        description =
                "Restores a bucket, a folder or a file to a point in time. It needs a bucket that keeps versions. "
                        + "It makes server-side copies, and no version is removed.",
        footer = {
            "",
            "Examples:",
            "  kepler restore reports/2026/ --to 2026-03-01T12:00Z --dry-run",
            "  kepler restore reports/q3.pdf --to '2h ago'",
            "  kepler restore reports --to 2026-03-01 --into reports-in-march",
            "'kepler mirror restore' brings files back from another site."
        })
public final class RestoreCommand extends ClientCommand {
    @Parameters(paramLabel = "BUCKET[/PREFIX]", description = "A bucket, a folder or a file.")
    private FilePath path = new FilePath("", "");

    @Option(
            names = "--to",
            required = true,
            paramLabel = "TIME",
            description = "Such as 2026-03-01T12:00+01:00, 2026-03-01 or '2h ago'. A time without a zone is in UTC. "
                    + "A time such as 12:00:05 includes all versions that were written during that second.")
    private String to = "";

    @Option(
            names = "--into",
            paramLabel = "BUCKET",
            description = "Write the files into this bucket, under the same keys. It is created if it is missing.")
    private Optional<FilePath> into = Optional.empty();

    @Option(
            names = "--delete-newer",
            description = "Delete the files that were created after that time. Their versions stay.")
    private boolean deleteNewer;

    @Option(
            names = "--apply-settings",
            description = "Give each file its ACL of that time, even with grants that the present file lacks.")
    private boolean applySettings;

    @Mixin
    private final FolderFlags folder = new FolderFlags();

    @Mixin
    private final MaxDeleteFlag maxDelete = new MaxDeleteFlag();

    @Mixin
    private final NoClobberFlag noClobber = new NoClobberFlag();

    private Instant begunAt = Instant.EPOCH;
    private Instant time = Instant.EPOCH;

    @Override
    public void check() {
        begunAt = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        time = Words.named("--to", () -> TimeText.restorePoint(to, begunAt));
        folder.check(true);
        maxDelete.check();
        folder.checkGlobsIn(path);
        if (into.isPresent() && !into.get().key().isEmpty()) {
            throw new IllegalArgumentException("--into takes a bucket, because the files keep their keys. Write --into "
                    + into.get().bucket());
        }
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        PastFolder past = PastFolder.of(cluster, path.bucket(), path.key(), time);
        FilePath target = new FilePath(into.orElse(path).bucket(), path.key());
        output.note("Restoring " + path + " as of " + time);
        JsonObject note = new JsonObject();
        note.addProperty("event", "restoring");
        note.addProperty("to", time.toString());
        output.jsonNote(note);
        long[] changed = new long[1];
        try {
            return folder.run(output, Verb.RESTORE, target.bucket() + "/" + target.key(), options -> {
                FolderOptions guarded =
                        noClobber.applyTo(maxDelete.applyTo(applySettings ? options.withApplySettings() : options));
                FolderReport report = past.restoreInto(
                        target.bucket(),
                        deleteNewer ? FolderOutput.warningOfUnmatchedGlobs(guarded.withDelete(), output) : guarded);
                changed[0] = report.transferred() + report.deleted();
                if (report.transferred() > 0 && !target.equals(path) && !folder.dryRun()) {
                    ExpiryWarning.print(cluster, target.bucket(), "restored", output);
                }
                return report;
            });
        } catch (FolderException incomplete) {
            changed[0] = incomplete.report().transferred() + incomplete.report().deleted();
            if (!folder.dryRun()) {
                // A time such as '2h ago' would have moved by then.
                output.note("The restore is incomplete, so " + target + " may mix files of that time with later ones."
                        + " Remove the cause, and run this command again with --to " + time);
            }
            throw incomplete;
        } finally {
            if (changed[0] > 0 && target.equals(path) && !folder.dryRun()) {
                // A whole second would include what this restore has written.
                output.note("The files that this restore has replaced or deleted are kept as older versions."
                        + " To take this back, run this command with --to "
                        + (begunAt.toEpochMilli() % 1000 == 0 ? begunAt.plus(1, ChronoUnit.MICROS) : begunAt));
            }
        }
    }
}
