package io.keplerfs.follow.config;

import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.ConfigBackup.Difference;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Runs and records the steps of one apply. Every write passes here, so a dry run shares all other code. One thread uses it. */
final class ApplySteps {
    private final boolean isDryRun;
    private final Consumer<Difference> listener;
    private final List<Difference> differences = new ArrayList<>();

    interface Write {
        void run() throws IOException;
    }

    ApplySteps(boolean isDryRun, Consumer<Difference> listener) {
        this.isDryRun = isDryRun;
        this.listener = listener;
    }

    boolean isDryRun() {
        return isDryRun;
    }

    /** Returns false if the write was refused. */
    boolean add(String subject, String detail, Write write) throws IOException {
        boolean isDone = attempt(subject, write);
        if (isDone) {
            report(Action.ADD, subject, detail);
        }
        return isDone;
    }

    /** Reports only a refusal. An unavailable cluster ends the run, because each later step would wait for it too. */
    boolean attempt(String subject, Write write) throws IOException {
        try {
            if (!isDryRun) {
                write.run();
            }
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
        differences.add(difference);
        listener.accept(difference);
    }

    List<Difference> differences() {
        return List.copyOf(differences);
    }
}
