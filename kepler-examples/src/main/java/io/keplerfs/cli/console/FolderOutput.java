package io.keplerfs.cli.console;

import com.google.gson.JsonObject;
import io.keplerfs.folder.FileResult;
import io.keplerfs.folder.FileResult.Action;
import io.keplerfs.folder.FolderException;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.FolderProgress;
import io.keplerfs.folder.FolderReport;
import java.io.IOException;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Shows one call of a folder: one progress bar, the files that need a look, and a summary. A dry run and --json list each file that
 * changes. The library calls the listeners one at a time.
 */
public final class FolderOutput {
    private final Output output;
    private final Verb verb;
    private final String folder;
    private final boolean dryRun;
    private @Nullable Progress progress;
    private long shownBytes;

    /** What a call does with a file. */
    public enum Verb {
        UPLOAD("uploaded"),
        DOWNLOAD("downloaded"),
        COPY("copied"),
        MOVE("moved"),
        RESTORE("restored"),
        DELETE("deleted");

        private final String past;

        Verb(String past) {
            this.past = past;
        }
    }

    /** A call of a folder. */
    public interface Call {
        FolderReport run(FolderOptions options) throws IOException;
    }

    public FolderOutput(Output output, Verb verb, String folder, boolean dryRun) {
        this.output = output;
        this.verb = verb;
        this.folder = folder;
        this.dryRun = dryRun;
    }

    /** For a call that deletes, where a mistyped exclude protects nothing. The warning is also printed with --quiet. */
    public static FolderOptions warningOfUnmatchedGlobs(FolderOptions options, Output output) {
        return options.withUnmatchedGlobs(
                glob -> output.warning("Warning: the pattern '" + Visible.name(glob) + "' matches no file"));
    }

    /** Runs the call. The summary is also printed if it ends with a {@link FolderException}. */
    public void show(FolderOptions options, Call call) throws IOException {
        FolderOptions heard = options.withResults(this::print);
        try {
            summarize(withProgress(heard, call));
        } catch (FolderException incomplete) {
            summarize(incomplete.report());
            throw incomplete;
        }
    }

    private FolderReport withProgress(FolderOptions options, Call call) throws IOException {
        try {
            return call.run(output.json() || output.quiet() || dryRun ? options : options.withProgress(this::advance));
        } finally {
            if (progress != null) {
                progress.close();
            }
        }
    }

    private void advance(FolderProgress now) {
        if (progress == null) {
            progress = output.progress(JsonShapes.word(verb), now.totalBytes());
        }
        progress.remark(now.doneFiles() + (now.totalFiles() < 0 ? "" : " of " + now.totalFiles()) + " files");
        progress.moved(now.doneBytes() - shownBytes);
        shownBytes = now.doneBytes();
    }

    private void print(FileResult file) {
        if (file.action() == Action.UNCHANGED) {
            return;
        } else if (output.json() || (dryRun && file.reason().isEmpty())) {
            Verb done = file.action() == Action.DELETED ? Verb.DELETE : verb;
            output.result(() -> "would " + JsonShapes.word(done) + " " + Visible.name(file.name()), () -> asJson(file));
        } else if (file.action() == Action.FAILED || (!file.reason().isEmpty() && !output.quiet())) {
            if (progress != null) {
                progress.clearLine();
            }
            output.warning(Visible.name(JsonShapes.word(file.action()) + " " + file.name() + ": " + file.reason()));
        }
    }

    private static JsonObject asJson(FileResult file) {
        JsonObject object = new JsonObject();
        object.addProperty("name", file.name());
        object.addProperty("action", JsonShapes.word(file.action()));
        object.addProperty("sizeBytes", file.sizeBytes());
        if (!file.reason().isEmpty()) {
            object.addProperty("reason", file.reason());
        }
        return object;
    }

    private void summarize(FolderReport report) {
        long changed = dryRun ? 0 : report.transferred() + report.deleted();
        if (changed > 0) {
            output.changes().add("changed " + Amounts.of(changed, "file", "files") + " in " + folder);
        }
        output.result(() -> Visible.name(folder) + "  " + asText(report), () -> asJson(report));
    }

    private String asText(FolderReport report) {
        StringJoiner text = new StringJoiner(", ", dryRun ? "dry run: " : "", "");
        if (verb == Verb.DELETE) {
            text.add(report.deleted() + " deleted");
        } else {
            text.add(report.transferred() + " " + verb.past + " (" + Amounts.bytes(report.transferredBytes()) + ")");
            addIfAny(text, report.unchanged(), "unchanged");
            addIfAny(text, report.deleted(), "deleted");
        }
        addIfAny(text, report.skipped(), "skipped");
        addIfAny(text, report.failed(), "failed");
        return text.toString();
    }

    private static void addIfAny(StringJoiner text, long count, String word) {
        if (count > 0) {
            text.add(count + " " + word);
        }
    }

    private JsonObject asJson(FolderReport report) {
        JsonObject object = new JsonObject();
        object.addProperty("folder", folder);
        object.addProperty("dryRun", dryRun);
        object.addProperty("transferred", report.transferred());
        object.addProperty("transferredBytes", report.transferredBytes());
        object.addProperty("unchanged", report.unchanged());
        object.addProperty("deleted", report.deleted());
        object.addProperty("skipped", report.skipped());
        object.addProperty("failed", report.failed());
        return object;
    }
}
