package io.keplerfs.cli.console;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.folder.FolderException;

/** Exit code of a command. Each type of {@link io.keplerfs.KeplerException} has its own. */
public enum ExitCode {
    OK(0, "Success"),
    FAILED(1, "Failure, explained in the message"),
    USAGE(2, "Invalid command line, setting or name"),
    NOT_FOUND(3, "File or bucket not found"),
    PRECONDITION(4, "A condition does not hold (etag, absence, fencing token, empty bucket), or a lock was lost"),
    UNAVAILABLE(5, "Too few nodes answer, or disks are full. Nothing changed, try again later"),
    INDETERMINATE(6, "Unknown outcome: a change was not acknowledged in time, or is half done. It may still appear"),
    CORRUPT(7, "Damaged file: no node has a good copy of some part"),
    FORBIDDEN(8, "The key is missing or invalid, it lacks a right, or a hold forbids it. Nothing changed"),
    OUT_OF_MEMORY(70, "The node ran out of memory. Start it again");

    private final int code;
    private final String meaning;

    ExitCode(int code, String meaning) {
        this.code = code;
        this.meaning = meaning;
    }

    /** Returns the exit status of the process. */
    public int code() {
        return code;
    }

    /** Returns the text for help and README. */
    public String meaning() {
        return meaning;
    }

    /** Whether scripts take this code of a failed call to say that the command has changed nothing. */
    boolean meansNoChange() {
        return this == PRECONDITION || this == UNAVAILABLE || this == FORBIDDEN;
    }

    /** Returns the exit code for a failure of the first step of a command. */
    public static ExitCode of(Throwable failure) {
        if (failure instanceof FolderException folder) {
            // The other codes say that nothing has changed.
            boolean refused = folder.stoppedEarly()
                    && folder.report().transferred() + folder.report().deleted() == 0;
            ExitCode ofCause = refused && folder.getCause() != null ? of(folder.getCause()) : FAILED;
            return ofCause.meansNoChange() && isInDoubt(folder) ? INDETERMINATE : ofCause;
        } else if (failure instanceof NotFoundException) {
            return NOT_FOUND;
        } else if (failure instanceof PreconditionFailedException) {
            return PRECONDITION;
        } else if (failure instanceof UnavailableException) {
            return UNAVAILABLE;
        } else if (failure instanceof IndeterminateException) {
            return INDETERMINATE;
        } else if (failure instanceof CorruptFileException) {
            return CORRUPT;
        } else if (failure instanceof ForbiddenException) {
            return FORBIDDEN;
        } else if (failure instanceof InvalidRequestException || failure instanceof IllegalArgumentException) {
            return USAGE;
        }
        return FAILED;
    }

    /** A call that stops interrupts its running writes. They may still appear, unless the key may not write at all. */
    private static boolean isInDoubt(FolderException folder) {
        boolean lacksRight = folder.getCause() instanceof ForbiddenException refusal && !refusal.isQuotaExceeded();
        return folder.report().failures().stream()
                .flatMap(file -> file.failure().stream())
                .filter(IndeterminateException.class::isInstance)
                .anyMatch(unknown -> !lacksRight || !ErrorReport.isCausedBy(unknown, InterruptedException.class));
    }
}
