package io.keplerfs.cli.admin;

import io.keplerfs.admin.BackupProgress;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Progress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Shows the progress of a restore, an adoption or an apply, and repeats its failures at the end. All of that goes to stderr. The
 * library calls the listeners one at a time.
 */
@NullMarked
final class BackupOutput implements AutoCloseable {
    /** So many lines stay on one screen with the summary. */
    private static final int MOST_REPEATED = 10;

    private final Output output;
    private final List<String> firstFailures = new ArrayList<>();
    private long failures;
    private long routineLines;
    private String task = "";
    private Progress progress = Progress.NONE;
    private long shownFiles;
    private long shownBytes;

    BackupOutput(Output output) {
        this.output = output;
    }

    void advance(BackupProgress now) {
        if (!now.task().equals(task) || now.doneFiles() < shownFiles) {
            endProgress();
            task = now.task();
            progress = output.progress(task, -1);
        }
        progress.remark(now.files());
        progress.moved(now.movedBytes() - shownBytes);
        shownFiles = now.doneFiles();
        shownBytes = now.movedBytes();
    }

    /** Call it before a line that needs no action. */
    void beforeRoutineLine() {
        progress.clearLine();
        routineLines++;
    }

    /** Call it before a line that needs an action. */
    void beforeFailure(String line) {
        progress.clearLine();
        if (failures++ < MOST_REPEATED) {
            firstFailures.add(line);
        }
    }

    /** Also ends the progress. Among a few lines, a failure shows by itself. */
    void repeatFailures() {
        endProgress();
        if (failures > 0 && routineLines > MOST_REPEATED) {
            output.note(Amounts.of(failures, "line above needs", "lines above need") + " a look"
                    + (failures > MOST_REPEATED ? ", beginning with:" : ":"));
            firstFailures.forEach(line -> output.note("  " + line));
        }
    }

    @Override
    public void close() {
        endProgress();
    }

    void endProgress() {
        progress.close();
        progress = Progress.NONE;
        task = "";
        shownFiles = 0;
        shownBytes = 0;
    }
}
