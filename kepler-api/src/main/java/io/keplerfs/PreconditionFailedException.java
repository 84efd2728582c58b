package io.keplerfs;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The condition of a put or delete does not hold: its etag, its fencing token, or that the file is absent. Nothing was
 * changed. HTTP status 412. Only {@link Bucket#move(String, String, PutOptions)} can throw it after a change.
 */
public final class PreconditionFailedException extends KeplerException {
    private final OptionalLong storedToken;

    /** @param message what happened, with which values, and what to do */
    public PreconditionFailedException(String message) {
        this(message, null);
    }

    /** @param message what happened, with which values, and what to do */
    public PreconditionFailedException(String message, @Nullable Throwable cause) {
        this(message, OptionalLong.empty(), cause);
    }

    /**
     * @param message what happened, with which values, and what to do
     * @param storedToken see {@link #storedToken()}
     */
    public PreconditionFailedException(String message, OptionalLong storedToken, @Nullable Throwable cause) {
        super(message, cause);
        this.storedToken = storedToken;
    }

    /**
     * The highest fencing token that is stored with the file, even after a delete. Empty if there is none or it is
     * unknown.
     */
    public OptionalLong storedToken() {
        return storedToken;
    }
}
