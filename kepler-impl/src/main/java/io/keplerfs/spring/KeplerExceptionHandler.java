package io.keplerfs.spring;

import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.spring.serving.UserErrors;
import java.io.FileNotFoundException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;

/**
 * Answers a {@link KeplerException} that no handler of the application takes with problem details (RFC 9457). The message of the
 * exception names nodes, buckets and paths, so only the log gets it. An advice of the application without an order comes first too,
 * because it is declared earlier.
 */
@ControllerAdvice
@Order(Ordered.LOWEST_PRECEDENCE)
final class KeplerExceptionHandler {
    /** These only carry a cause. With any other exception around it, the application has given the failure a meaning of its own. */
    private static final Set<Class<?>> CARRIERS = Set.of(
            UncheckedIOException.class,
            CompletionException.class,
            ExecutionException.class,
            FileNotFoundException.class);

    private static final Logger log = LoggerFactory.getLogger(KeplerExceptionHandler.class);

    /** @throws Exception the given one, if it is not ours to answer. Spring then goes on as if there were no handler */
    @ExceptionHandler(KeplerException.class)
    ResponseEntity<ProblemDetail> handle(Exception thrown) throws Exception {
        Throwable cause = thrown;
        while (cause != null && CARRIERS.contains(cause.getClass())) {
            cause = cause.getCause();
        }
        if (!(cause instanceof KeplerException failure)) {
            throw thrown;
        }
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(statusOf(failure), UserErrors.describe(failure));
        if (problem.getStatus() >= HttpStatus.INTERNAL_SERVER_ERROR.value()) {
            log.warn("a request ends with status {}: {}", problem.getStatus(), failure.toString());
        } else {
            log.debug("a request ends with status {}: {}", problem.getStatus(), failure.toString());
        }
        ResponseEntity.BodyBuilder response =
                ResponseEntity.status(problem.getStatus()).contentType(MediaType.APPLICATION_PROBLEM_JSON);
        if (failure instanceof UnavailableException unavailable) {
            response.header(
                    HttpHeaders.RETRY_AFTER,
                    Long.toString(unavailable.retryAfter().plusMillis(999).toSeconds()));
        }
        return response.body(problem);
    }

    private static HttpStatus statusOf(KeplerException failure) {
        if (failure instanceof NotFoundException) {
            return HttpStatus.NOT_FOUND;
        } else if (failure instanceof PreconditionFailedException) {
            return HttpStatus.PRECONDITION_FAILED;
        } else if (failure instanceof InvalidRequestException) {
            return HttpStatus.BAD_REQUEST;
        } else if (failure instanceof IndeterminateException) {
            return HttpStatus.GATEWAY_TIMEOUT;
        } else if (failure instanceof UnavailableException unavailable) {
            return unavailable.isNoSpace() ? HttpStatus.INSUFFICIENT_STORAGE : HttpStatus.SERVICE_UNAVAILABLE;
        } else if (failure instanceof ForbiddenException forbidden && forbidden.isQuotaExceeded()) {
            return HttpStatus.INSUFFICIENT_STORAGE;
        }
        // A damaged file, or the key of the application lacks a right. Neither is the fault of the caller.
        return HttpStatus.INTERNAL_SERVER_ERROR;
    }
}
