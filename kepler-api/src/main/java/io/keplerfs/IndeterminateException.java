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
        super(message, cause);
        this.version = version;
    }

    /** The id of the write that may still appear. */
    public VersionId version() {
        return version;
    }
}
