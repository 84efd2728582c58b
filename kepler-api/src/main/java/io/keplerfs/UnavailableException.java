package io.keplerfs;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The cluster cannot serve the call now: too few nodes answer, a limit is reached, or disks are full. Nothing was
 * changed. Try again after {@link #retryAfter()}. HTTP status 503, or 507 if disks are full.
 *
 * <p>Orders to the members are an exception: a change of the view, of the format level or of repair jobs may still take effect. So
 * are the restores of the package {@code admin}, which keep the files that their listener has heard of. All these are safe to repeat.
 */
public final class UnavailableException extends KeplerException {
    private static final Duration DEFAULT_RETRY = Duration.ofSeconds(1);

    /** An operator has to delete files or add disks first. */
    private static final Duration RETRY_WHEN_FULL = Duration.ofSeconds(30);

    private final Duration retryAfter;
    private final Kind kind;

    private enum Kind {
        OUTAGE,
        NO_SPACE,
        CLOSED,
        IN_MOVE
    }

    /** @param message what happened, with which values, and what to do */
    public UnavailableException(String message) {
        this(message, DEFAULT_RETRY, null);
    }

    /** @param message what happened, with which values, and what to do */
    public UnavailableException(String message, @Nullable Throwable cause) {
        this(message, DEFAULT_RETRY, cause);
    }

    /**
     * @param message what happened, with which values, and what to do
     * @param retryAfter see {@link #retryAfter()}
     */
    public UnavailableException(String message, Duration retryAfter, @Nullable Throwable cause) {
        this(message, retryAfter, Kind.OUTAGE, cause);
    }

    private UnavailableException(String message, Duration retryAfter, Kind kind, @Nullable Throwable cause) {
        super(message, cause);
        this.retryAfter = retryAfter;
        this.kind = kind;
        super.fillInStackTrace();
    }

    private UnavailableException() {
        super("this node is overloaded: too many calls wait already. Nothing was changed");
        this.retryAfter = DEFAULT_RETRY;
        this.kind = Kind.OUTAGE;
    }

    /** Makes the exception for a call that an overloaded node refuses at once. It has no stack trace, which costs more than the refusal. */
    public static UnavailableException overloaded() {
        return new UnavailableException();
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        // The constructor of Throwable calls this before the kind is set.
        return kind == null ? this : super.fillInStackTrace();
    }

    /** Makes the exception for full disks: that of the answering node, or those of too many owners. */
    public static UnavailableException noSpace(String message, @Nullable Throwable cause) {
        return new UnavailableException(message, RETRY_WHEN_FULL, Kind.NO_SPACE, cause);
    }

    /** True if disks are full. Delete files, or add disks or nodes. */
    public boolean isNoSpace() {
        return kind == Kind.NO_SPACE;
    }

    /** Makes the exception for a call to a node or client that the application has closed. */
    public static UnavailableException closed(String message, @Nullable Throwable cause) {
        return new UnavailableException(message, DEFAULT_RETRY, Kind.CLOSED, cause);
    }

    /** True if the application has closed the node or client that it called. Another try through it cannot succeed. */
    public boolean isClosed() {
        return kind == Kind.CLOSED;
    }

    /**
     * Internal: makes the exception for a write that a move must precede.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public static UnavailableException inMove(String message) {
        return new UnavailableException(message, DEFAULT_RETRY, Kind.IN_MOVE, null);
    }

    /**
     * Internal: true for the exception of {@code inMove}.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag")
    public boolean isInMove() {
        return kind == Kind.IN_MOVE;
    }

    /** The same outcome with the stack of the caller. */
    UnavailableException again() {
        return new UnavailableException(String.valueOf(getMessage()), retryAfter, kind, this);
    }

    /** Time to wait before the next try. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
