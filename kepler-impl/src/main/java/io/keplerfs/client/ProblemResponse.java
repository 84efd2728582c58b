package io.keplerfs.client;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalLong;
import okhttp3.Response;
import okio.BufferedSource;

/**
 * An error response of a gateway, from which the exception for the caller is made.
 *
 * <p>The body is {@code application/problem+json} (RFC 9457). The response to a HEAD has none, so its status alone decides.
 *
 * @param type last part of the problem type, such as {@code not-found}, or empty without a body
 * @param detail what happened, as the gateway reports it, or empty without a body
 */
record ProblemResponse(String type, String detail) {
    /** Problems have a few hundred bytes. A longer body is something else. */
    private static final long MAX_PROBLEM_BYTES = 64 * 1024;

    private static final int MAX_RETRY_SECONDS = 3600;
    private static final ProblemResponse EMPTY = new ProblemResponse("", "");

    /** Reads and closes the response, and returns the exception for the caller. */
    static KeplerException of(GatewayRequest request, Gateway gateway, Response response) {
        try (response) {
            boolean fromGateway = isProblem(response);
            ProblemResponse problem = fromGateway ? parsed(response) : EMPTY;
            String text =
                    problem.detail().isEmpty() ? request.what() + ": " + meaning(response.code()) : problem.detail();
            String message = text + " (status " + response.code() + " from " + gateway + ")";
            return problem.outcome(request, response, fromGateway, message);
        }
    }

    /** Whether KeplerFS has written this error, and no proxy. Leaves the body unread. */
    static boolean isFromGateway(Response response) {
        try {
            return isProblem(response)
                    && response.peekBody(MAX_PROBLEM_BYTES).string().contains("\"urn:keplerfs:problem:");
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** Describes a status that came without a text. */
    private static String meaning(int status) {
        return switch (status) {
            case 401 -> "the key is missing or not valid";
            case 403 -> "the key lacks the right for this call";
            case 421 -> "the node does not answer to this name. Add it to HTTP_HOSTS";
            case 404 -> "there is no such file or bucket";
            case 412 -> "the condition does not hold";
            case 503 -> "too few nodes answer";
            case 507 -> "disks are full";
            default -> "refused";
        };
    }

    /** Only a gateway can report a missing file or a failed condition. The 404 of a proxy says nothing about a file. */
    private KeplerException outcome(GatewayRequest request, Response response, boolean fromGateway, String message) {
        boolean fileOrBucket = fromGateway && !type.equals("no-such-route");
        return switch (response.code()) {
            case 401, 403, 421 -> new ForbiddenException(message);
            case 404 -> fileOrBucket ? new NotFoundException(message) : otherError(request, response, message);
            case 412 ->
                fromGateway
                        ? new PreconditionFailedException(message, storedToken(response), null)
                        : otherError(request, response, message);
            case 400, 409, 411, 413, 414, 415, 416, 417, 431 -> new InvalidRequestException(message);
            case 503 -> new UnavailableException(message, retryAfter(response), null);
            case 507 ->
                fromGateway ? UnavailableException.noSpace(message, null) : otherError(request, response, message);
            default -> otherError(request, response, message);
        };
    }

    /** Any other error. After a write it is indeterminate, because the server may have changed something before it failed. */
    private KeplerException otherError(GatewayRequest request, Response response, String message) {
        if (type.equals("corrupt")) {
            return new CorruptFileException(message);
        }
        if (response.code() >= 500 && request.write().isPresent()) {
            return new IndeterminateException(
                    message, version(response, request.write().get()));
        }
        return new UnavailableException(message);
    }

    private static boolean isProblem(Response response) {
        String mediaType = response.header("Content-Type", "");
        return mediaType != null && mediaType.startsWith("application/problem+json");
    }

    private static ProblemResponse parsed(Response response) {
        try {
            BufferedSource body = response.body().source();
            body.request(MAX_PROBLEM_BYTES);
            long length = Math.min(body.getBuffer().size(), MAX_PROBLEM_BYTES);
            if (length == 0) {
                return EMPTY;
            }
            JsonObject problem =
                    JsonParser.parseString(body.getBuffer().readUtf8(length)).getAsJsonObject();
            String type = problem.has("type") ? problem.get("type").getAsString() : "";
            String detail = problem.has("detail") ? problem.get("detail").getAsString() : "";
            return new ProblemResponse(type.substring(type.lastIndexOf(':') + 1), detail);
        } catch (IOException | JsonParseException | IllegalStateException | UnsupportedOperationException unreadable) {
            return new ProblemResponse("", "the reason could not be read: " + unreadable.getMessage());
        }
    }

    private static Duration retryAfter(Response response) {
        try {
            int seconds = Integer.parseInt(String.valueOf(response.header("Retry-After")));
            return Duration.ofSeconds(Math.max(0, Math.min(seconds, MAX_RETRY_SECONDS)));
        } catch (NumberFormatException absentOrDate) {
            return Duration.ofSeconds(1);
        }
    }

    private static OptionalLong storedToken(Response response) {
        try {
            String header = response.header("X-Kepler-Fencing-Token");
            return header == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(header));
        } catch (NumberFormatException malformed) {
            return OptionalLong.empty();
        }
    }

    private static VersionId version(Response response, VersionId sent) {
        try {
            String header = response.header("X-Kepler-Version-Id");
            return header == null ? sent : VersionId.parse(header);
        } catch (IllegalArgumentException malformed) {
            return sent;
        }
    }
}
