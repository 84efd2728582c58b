package io.keplerfs;

import io.keplerfs.text.Escapes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A call to the cluster failed. The subtype says what is true now, and whether to repeat the call. */
public abstract sealed class KeplerException extends IOException
        permits CorruptFileException,
                ForbiddenException,
                IndeterminateException,
                InvalidRequestException,
                NotFoundException,
                PreconditionFailedException,
                UnavailableException {
    KeplerException(String message, @Nullable Throwable cause) {
        // Messages name files, and end up in the log of an application.
        super(Escapes.visible(String.valueOf(message)), cause);
    }

    /** For a constant message, which needs no check. */
    KeplerException(String constant) {
        super(constant, null);
    }
}
