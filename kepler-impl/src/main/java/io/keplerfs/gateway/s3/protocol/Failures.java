package io.keplerfs.gateway.s3.protocol;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.base.Throwables;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.text.MalformedXmlException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Says in the words of S3 why the store or the connection has refused a request. A handler that knows better says so itself. */
public final class Failures {
    private Failures() {}

    /** Empty for a failure that nobody has expected. */
    public static Optional<S3Exception> explain(Throwable failure) {
        // The store wraps what the stream of a body throws.
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            if (cause instanceof S3Exception refusal) {
                return Optional.of(refusal);
            } else if (cause instanceof MalformedXmlException malformed) {
                return Optional.of(
                        new S3Exception(S3Error.MALFORMED_XML, String.valueOf(malformed.getMessage()), malformed));
            }
        }
        Throwable outcome = Objects.requireNonNull(CompletionFailures.unwrap(failure));
        if (outcome instanceof RefusedRequestException refused) {
            return Optional.of(explain(refused.problem()));
        } else if (outcome instanceof UnavailableException unavailable) {
            return Optional.of(later(unavailable));
        }
        return errorOf(outcome).map(error -> new S3Exception(error, String.valueOf(outcome.getMessage()), outcome));
    }

    private static Optional<S3Error> errorOf(Throwable outcome) {
        if (outcome instanceof PreconditionFailedException) {
            return Optional.of(S3Error.PRECONDITION_FAILED);
        } else if (outcome instanceof ForbiddenException forbidden) {
            return Optional.of(forbidden.isQuotaExceeded() ? S3Error.QUOTA_EXCEEDED : S3Error.ACCESS_DENIED);
        } else if (outcome instanceof InvalidRequestException || outcome instanceof IllegalArgumentException) {
            return Optional.of(S3Error.INVALID_ARGUMENT);
        }
        // SDKs repeat a request after this error, which is right for a write that may still appear.
        return outcome instanceof KeplerException ? Optional.of(S3Error.INTERNAL_ERROR) : Optional.empty();
    }

    private static S3Exception later(UnavailableException failure) {
        long seconds = Math.max(1, failure.retryAfter().plusMillis(999).toSeconds());
        return (failure.isNoSpace() ? S3Error.INSUFFICIENT_STORAGE : S3Error.SLOW_DOWN)
                .because(String.valueOf(failure.getMessage()))
                .withHeader("Retry-After", Long.toString(seconds));
    }

    public static S3Exception explain(Problem problem) {
        S3Error error = switch (problem.status().code()) {
            case 408 -> S3Error.REQUEST_TIMEOUT;
            case 411 -> S3Error.MISSING_CONTENT_LENGTH;
            case 413 -> S3Error.MAX_MESSAGE_LENGTH_EXCEEDED;
            case 414 -> S3Error.INVALID_URI;
            case 431 -> S3Error.REQUEST_HEADER_SECTION_TOO_LARGE;
            case 501, 505 -> S3Error.NOT_IMPLEMENTED;
            case 503 -> S3Error.SLOW_DOWN;
            default -> S3Error.BAD_REQUEST;
        };
        S3Exception refusal = error.because(problem.detail());
        String retryAfter = problem.headers().get("Retry-After");
        return retryAfter == null ? refusal : refusal.withHeader("Retry-After", retryAfter);
    }

    /** A ledger keeps only the kind of a refusal, which tells its status. */
    public static KeplerException asOutcome(S3Exception refused) {
        return switch (refused.error().status()) {
            case 403 -> new ForbiddenException(refused.getMessage());
            case 404 -> new NotFoundException(refused.getMessage());
            case 412 -> new PreconditionFailedException(refused.getMessage());
            default -> new InvalidRequestException(refused.getMessage());
        };
    }

    /** The error for a request of which the store has found the bucket, but not the rest. */
    public static S3Exception missing(S3Request request) {
        if (request.key().isEmpty()) {
            return S3Error.NO_SUCH_BUCKET.because("the bucket was deleted meanwhile");
        } else if (request.hasParameter("uploadId")) {
            return S3Error.NO_SUCH_UPLOAD.because("the upload does not exist. It may have been completed or aborted");
        }
        return request.hasParameter("versionId")
                ? S3Error.NO_SUCH_VERSION.because("the version does not exist")
                : S3Error.NO_SUCH_KEY.because("the key does not exist");
    }

    /** For {@link CompletableFuture#exceptionallyCompose}: reacts to one type of failure, and leaves the others as they are. */
    public static <T, E extends Throwable> Function<Throwable, CompletableFuture<T>> on(
            Class<E> type, Function<E, CompletableFuture<T>> reaction) {
        return failure -> {
            Throwable outcome = CompletionFailures.unwrap(failure);
            return type.isInstance(outcome) ? reaction.apply(type.cast(outcome)) : failedFuture(failure);
        };
    }

    /** As {@link #on}, for a failure that means this error in one step of a handler. */
    public static <T> Function<Throwable, CompletableFuture<T>> as(
            Class<? extends Throwable> type, S3Error error, String message) {
        return on(type, outcome -> failedFuture(new S3Exception(error, message, outcome)));
    }
}
