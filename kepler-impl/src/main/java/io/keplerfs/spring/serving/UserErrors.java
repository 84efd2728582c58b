package io.keplerfs.spring.serving;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says what the user of an application may learn of a failure. The message of a {@link KeplerException} names nodes, addresses and files,
 * and many applications send the message of any exception to their users.
 */
public final class UserErrors {
    private static final Logger log = LoggerFactory.getLogger(UserErrors.class);

    private UserErrors() {}

    public static String describe(KeplerException failure) {
        if (failure instanceof NotFoundException) {
            return "The file does not exist.";
        } else if (failure instanceof PreconditionFailedException) {
            return "The file is not in the expected state. Nothing was changed.";
        } else if (failure instanceof InvalidRequestException) {
            return "The name of the file or another value is not allowed.";
        } else if (failure instanceof IndeterminateException) {
            return "The change was not confirmed in time. It may still appear.";
        } else if (failure instanceof UnavailableException unavailable) {
            return unavailable.isNoSpace()
                    ? "There is no room for the file."
                    : "Files are not available now. Try again later.";
        } else if (failure instanceof ForbiddenException forbidden && forbidden.isQuotaExceeded()) {
            return "There is no room for the file.";
        }
        return "The file cannot be read or written.";
    }

    /** Returns the same outcome with a message for users, and the given one as its cause. It logs that, because a handler may not. */
    public static KeplerException conceal(KeplerException failure) {
        String message = describe(failure);
        if (message.equals(failure.getMessage())) {
            return failure;
        } else if (failure instanceof NotFoundException) {
            log.debug("a request for a file has failed: {}", failure.toString());
        } else {
            log.warn("a request for a file has failed: {}", failure.toString());
        }
        return withMessage(message, failure);
    }

    /** An exception that is not of KeplerFS stays as it is. */
    public static UncheckedIOException unchecked(IOException failure) {
        return new UncheckedIOException(failure instanceof KeplerException outcome ? conceal(outcome) : failure);
    }

    private static KeplerException withMessage(String message, KeplerException cause) {
        if (cause instanceof NotFoundException) {
            return new NotFoundException(message, cause);
        } else if (cause instanceof PreconditionFailedException refused) {
            return new PreconditionFailedException(message, refused.storedToken(), cause);
        } else if (cause instanceof InvalidRequestException) {
            return new InvalidRequestException(message, cause);
        } else if (cause instanceof IndeterminateException unknown) {
            return new IndeterminateException(message, unknown.version(), cause);
        } else if (cause instanceof UnavailableException unavailable) {
            if (unavailable.isNoSpace()) {
                return UnavailableException.noSpace(message, cause);
            }
            return unavailable.isClosed()
                    ? UnavailableException.closed(message, cause)
                    : new UnavailableException(message, unavailable.retryAfter(), cause);
        } else if (cause instanceof ForbiddenException forbidden) {
            return forbidden.isQuotaExceeded()
                    ? ForbiddenException.quotaExceeded(message, cause)
                    : new ForbiddenException(message, cause);
        }
        return new CorruptFileException(message, cause);
    }

    /** The first read of a response can fail while the application's handler can still answer. */
    public static InputStream concealing(InputStream content) {
        return new WatchedStream(
                content, failure -> failure instanceof KeplerException outcome ? conceal(outcome) : failure);
    }
}
