package io.keplerfs;

import org.jspecify.annotations.Nullable;

/**
 * The key of a remote client is missing or invalid, it lacks a right, or a {@link Hold} forbids the call. Nothing was changed. HTTP
 * status 401 or 403.
 */
public final class ForbiddenException extends KeplerException {
    /** @param message what happened, with which values, and what to do */
    public ForbiddenException(String message) {
        this(message, null);
    }

    /** @param message what happened, with which values, and what to do */
    public ForbiddenException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
