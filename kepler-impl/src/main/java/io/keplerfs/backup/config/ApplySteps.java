package io.keplerfs.backup.config;

import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.ConfigBackup.Difference;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.restore.InnerConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs and records the steps of one apply. Every write passes here, so a dry run shares all other code. One thread at a time uses it. */
final class ApplySteps {
    enum Mode {
        /** Assumes that each write succeeds. */
        PREVIEW,
        /** Checks whether a write would be refused. */
        DRY_RUN,
        APPLY
    }

    private final Mode mode;
    private final Consumer<Difference> listener;
    private final List<Difference> differences = new ArrayList<>();
    private final List<Difference> ofSettings = new ArrayList<>();
    private final Map<MirrorCopy.Outcome, Long> files = new EnumMap<>(MirrorCopy.Outcome.class);
    private long bytes;
    private boolean hasRestored;

    interface Write {
        void run() throws IOException;
    }

    ApplySteps(Mode mode, Consumer<Difference> listener) {
        this.mode = mode;
        this.listener = listener;
    }

    boolean isDryRun() {
        return mode != Mode.APPLY;
    }

    boolean isPreview() {
        return mode == Mode.PREVIEW;
    }

    /** Returns false if the write was refused. */
    boolean add(String subject, String detail, Write write) throws IOException {
        return add(subject, detail, () -> {}, write);
    }

    /** @param check takes the place of the write in a dry run */
    boolean add(String subject, String detail, Write check, Write write) throws IOException {
        boolean isDone = isPreview() || run(subject, isDryRun() ? check : write);
        if (isDone) {
            report(Action.ADD, subject, detail);
        }
        return isDone;
    }

    /** Reports only a refusal. An unavailable cluster ends the run, because each later step would wait for it too. */
    boolean attempt(String subject, Write write) throws IOException {
        return isDryRun() || run(subject, write);
    }

    private boolean run(String subject, Write step) throws IOException {
        try {
            step.run();
            return true;
        } catch (InvalidRequestException
                | PreconditionFailedException
                | NotFoundException
                | ForbiddenException refused) {
            fail(Action.FAIL, subject, refused);
            return false;
        }
    }

    void fail(Action action, String subject, IOException failure) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw failure;
        }
        report(action, subject, String.valueOf(failure.getMessage()));
    }

    void report(Action action, String subject, String detail) {
        Difference difference = new Difference(action, subject, detail);
        ofSettings.add(difference);
        tell(difference);
    }

    /** For a line that names one file, or counts the files that are not named. */
    void reportFiles(Action action, String subject, String detail) {
        tell(new Difference(action, subject, detail));
    }

    /** Returns a listener for the findings of one restore, which the summary counts. */
    Consumer<MirrorCopy.Finding> counterOfFiles() {
        hasRestored = true;
        return finding -> {
            if (!finding.ofBackup()) {
                files.merge(finding.outcome(), 1L, Long::sum);
                bytes += finding.sizeBytes();
            }
        };
    }

    private void tell(Difference difference) {
        differences.add(difference);
        listener.accept(difference);
    }

    InnerConfig.Applied result() {
        return new InnerConfig.Applied(
                List.copyOf(differences),
                List.copyOf(ofSettings),
                Optional.of(new MirrorCopy.Report(files, bytes, Optional.empty(), Map.of(), List.of()))
                        .filter(any -> hasRestored));
    }
}
