package io.keplerfs.inner;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.MoveNote;
import java.util.Map;

/** A change that a file system wants of the current version of a file, whichever that is. See {@link InnerBucket#changePath}. */
public sealed interface PathChange {
    /** Whether this failure of a change means that nothing has happened, and that the file system takes the single steps. */
    static boolean isDeclined(Throwable failure) {
        return failure instanceof PreconditionFailedException
                || failure instanceof ForbiddenException
                || failure instanceof InvalidRequestException
                || failure instanceof NotFoundException
                || failure instanceof CorruptFileException
                || isBlocked(failure);
    }

    /** Whether the route of a remote change leads to no node, as behind a proxy that does not pass it. Nothing has then happened. */
    static boolean isBlocked(Throwable failure) {
        // A blocking call throws a new exception, whose cause is that of the async call.
        return failure instanceof UnavailableException
                && failure.getCause() != null
                && (failure.getCause() instanceof UnsupportedOperationException || isBlocked(failure.getCause()));
    }

    /** @param replaces whether the target may exist */
    record Move(String targetKey, boolean replaces) implements PathChange {}

    record Delete() implements PathChange {}

    /** @param notes are added to those of the file, or replace their namesakes */
    record SetAttributes(Map<String, String> notes) implements PathChange {
        public SetAttributes {
            notes = Map.copyOf(notes);
            for (String name : notes.keySet()) {
                if (!AttributeNotes.isOfFileSystem(name) || name.equals(MoveNote.NAME)) {
                    throw new IllegalArgumentException("the note '" + name + "' is no attribute of a file system");
                }
            }
        }
    }
}
