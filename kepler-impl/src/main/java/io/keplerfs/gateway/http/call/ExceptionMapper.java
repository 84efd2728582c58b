package io.keplerfs.gateway.http.call;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps an exception to the problem that the client gets. */
public final class ExceptionMapper {
    private static final Logger log = LoggerFactory.getLogger(ExceptionMapper.class);

    private final String label;
    private final String startedAt;
    private final AtomicLong internalFailures = new AtomicLong();

    /** @param startedAtNanos start time, which makes the correlation ids of two runs of a node differ */
    ExceptionMapper(String label, long startedAtNanos) {
        this.label = label;
        this.startedAt = Long.toHexString(startedAtNanos);
    }

    /** @param call method and path of the request, for the log */
    Problem problem(String call, Throwable failure) {
        Throwable outcome = Objects.requireNonNull(CompletionFailures.unwrap(failure));
        if (outcome instanceof RefusedRequestException refusal) {
            return refusal.problem();
        } else if (outcome instanceof KeplerException known) {
            return known(known);
        } else if (outcome instanceof IllegalArgumentException wrong) {
            return Problem.invalid(String.valueOf(wrong.getMessage()));
        }
        return internal(call, outcome);
    }

    public static Problem known(KeplerException failure) {
        String detail = String.valueOf(failure.getMessage());
        if (failure instanceof NotFoundException) {
            return new Problem(HttpResponseStatus.NOT_FOUND, "not-found", "Not found", detail);
        } else if (failure instanceof PreconditionFailedException failed) {
            Problem problem = Problem.preconditionFailed(detail);
            return failed.storedToken().isEmpty()
                    ? problem
                    : problem.withHeader(
                            OptionsParser.FENCING_HEADER,
                            Long.toString(failed.storedToken().getAsLong()));
        } else if (failure instanceof UnavailableException unavailable) {
            long retrySeconds = ceilSeconds(unavailable.retryAfter());
            return unavailable.isNoSpace()
                    ? Problem.noSpace(detail, retrySeconds)
                    : Problem.unavailable(detail, retrySeconds);
        } else if (failure instanceof IndeterminateException maybe) {
            String version = maybe.version().toString();
            Problem problem = new Problem(
                            HttpResponseStatus.GATEWAY_TIMEOUT, "indeterminate", "It may still appear", detail)
                    .withHeader(OptionsParser.VERSION_HEADER, version)
                    .withField("versionId", version);
            return maybe.isForgotten() ? problem.withHeader("X-Kepler-Forgotten", "true") : problem;
        } else if (failure instanceof InvalidRequestException) {
            return Problem.invalid(detail);
        } else if (failure instanceof ForbiddenException forbidden) {
            return forbidden.isQuotaExceeded()
                    ? new Problem(HttpResponseStatus.FORBIDDEN, "quota-exceeded", "Quota exceeded", detail)
                    : Problem.forbidden(detail);
        } else if (failure instanceof CorruptFileException) {
            return new Problem(HttpResponseStatus.INTERNAL_SERVER_ERROR, "corrupt", "Corrupt", detail);
        }
        throw new AssertionError("this KeplerException has no HTTP status: " + failure.getClass(), failure);
    }

    /** Logs an unexpected failure. The client gets only the id of the log line, because the details are for operators. */
    private Problem internal(String call, Throwable failure) {
        String id = label + "-" + startedAt + "-" + internalFailures.incrementAndGet();
        log.error("{} failed unexpectedly (correlation id {})", call, id, failure);
        return new Problem(
                        HttpResponseStatus.INTERNAL_SERVER_ERROR,
                        "internal",
                        "Internal failure",
                        "node " + label + " failed unexpectedly. Its log has the cause under " + id)
                .withField("correlationId", id);
    }

    private static long ceilSeconds(Duration duration) {
        return duration.getSeconds() + (duration.getNano() > 0 ? 1 : 0);
    }
}
