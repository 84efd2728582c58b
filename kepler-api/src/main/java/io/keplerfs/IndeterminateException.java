package io.keplerfs;

import io.keplerfs.values.VersionId;
import org.jspecify.annotations.Nullable;

/**
 * A write was sent, but too few nodes acknowledged it in time. It may still appear. {@link PutOptions#retryOf} and
 * {@link DeleteOptions#retryOf} with the {@link #version()} of this exception repeat it safely. HTTP status 504.
 *
 * <p>A move that has written its target, and cannot delete its source, also ends with this exception.
 */
public final class IndeterminateException extends KeplerException {
    private final VersionId version;
    private final boolean isForgotten;

    /**
     * @param message what happened, with which values, and what to do
     * @param version the id of the write
     */
    public IndeterminateException(String message, VersionId version) {
        this(message, version, null);
    }

    /**
     * @param message what happened, with which values, and what to do
     * @param version the id of the write
     */
    public IndeterminateException(String message, VersionId version, @Nullable Throwable cause) {
        this(message, version, false, cause);
    }

    private IndeterminateException(String message, VersionId version, boolean isForgotten, @Nullable Throwable cause) {
        super(message, cause);
        this.version = version;
        this.isForgotten = isForgotten;
    }

    /**
     * Internal: makes the exception for a write whose owners have answered, and no longer know its outcome.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public static IndeterminateException forgotten(String message, VersionId version) {
        return new IndeterminateException(message, version, true, null);
    }

    /**
     * Internal: true for the exception of {@code forgotten}, and false after any timeout.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag")
    public boolean isForgotten() {
        return isForgotten;
    }

    /** The same outcome with the stack of the caller. */
    IndeterminateException again() {
        return new IndeterminateException(String.valueOf(getMessage()), version, isForgotten, this);
    }

    /** The id of the write that may still appear. */
    public VersionId version() {
        return version;
    }
}
