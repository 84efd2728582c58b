package io.keplerfs.cli.console;

import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.util.Optional;

/**
 * Records what one command has changed so far. An exception describes only the step that failed, so the report of a failure asks
 * here before it says that nothing changed. Thread-safe.
 */
public final class Changes {
    private long count;
    private String first = "";
    private boolean ordered;

    /**
     * Records a step that stays done if a later one fails.
     *
     * @param step in the past tense, such as "deleted photos/a"
     */
    public synchronized void add(String step) {
        if (count++ == 0) {
            first = step;
        }
    }

    /** Call this before an order to the members. They may follow it although the node reports that too few of them answer. */
    public synchronized void beginOrder() {
        ordered = true;
    }

    /** The exit code of a command that has made these changes, and then failed. */
    synchronized ExitCode exitCode(Throwable failure) {
        ExitCode ofStep = ExitCode.of(failure);
        if (count > 0 && ofStep.meansNoChange()) {
            return ExitCode.FAILED;
        }
        return leavesOrderOpen(failure) ? ExitCode.INDETERMINATE : ofStep;
    }

    /** An order that has reached no node is not open. */
    synchronized boolean leavesOrderOpen(Throwable failure) {
        return ordered
                && failure instanceof UnavailableException
                && !ErrorReport.isCausedBy(failure, IOException.class)
                && !ErrorReport.isCausedBy(failure, UnsupportedOperationException.class);
    }

    /** Says what stays done. Empty if nothing has changed. */
    synchronized Optional<String> summary() {
        String more = count > 1 ? ", and made " + Amounts.of(count - 1, "more change", "more changes") : "";
        return count == 0 ? Optional.empty() : Optional.of("The command has already " + first + more + ".");
    }
}
