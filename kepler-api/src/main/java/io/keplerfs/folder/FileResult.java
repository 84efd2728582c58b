package io.keplerfs.folder;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/**
 * Says what a call of a {@link Folder} has done with one file, or would do in a dry run.
 *
 * @param name the key without the prefix of the folder. For a local name that cannot be decoded, it only resembles that name
 * @param action what was done
 * @param sizeBytes length of the file. 0 if it was skipped or has failed, or if the call has not seen it
 * @param reason why it was skipped or has failed, or what a restore has left out, as a sentence for people. Otherwise empty
 * @param failure present if it has failed
 */
public record FileResult(String name, Action action, long sizeBytes, String reason, Optional<IOException> failure) {
    /** What was done with a file. */
    public enum Action {
        /** It was uploaded, downloaded, copied, moved or restored. */
        TRANSFERRED,
        /** The target was already as it should be. */
        UNCHANGED,
        /** It was deleted. */
        DELETED,
        /** It was left out on purpose, for example because it is a link. An excluded file has no result at all. */
        SKIPPED,
        /** The call could not do what it should. */
        FAILED
    }

    static FileResult of(String name, Action action, long sizeBytes) {
        return new FileResult(name, action, sizeBytes, "", Optional.empty());
    }

    static FileResult skipped(String name, String reason) {
        return new FileResult(name, Action.SKIPPED, 0, reason, Optional.empty());
    }

    static FileResult targetExists(String name) {
        return skipped(name, "the target exists");
    }

    static FileResult failed(String name, IOException failure) {
        return new FileResult(name, Action.FAILED, 0, reasonOf(failure), Optional.of(failure));
    }

    /** The JDK leaves the reason out where the type tells it. */
    static String reasonOf(IOException failure) {
        if (failure instanceof FileSystemException local && local.getReason() != null) {
            return local.getReason();
        } else if (failure instanceof AccessDeniedException) {
            return "permission denied";
        } else if (failure instanceof NoSuchFileException) {
            return "no such file";
        }
        return failure instanceof FileSystemException || failure.getMessage() == null
                ? failure.toString()
                : failure.getMessage();
    }
}
