package io.keplerfs.client;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.access.AccessJson;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.inner.PathChange;
import io.keplerfs.json.DeletionJson;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;
import okhttp3.Request;
import okhttp3.Response;

/**
 * An error response, from which the exception for the caller is made.
 *
 * <p>The body is {@code application/problem+json} (RFC 9457). The response to a HEAD has none, so its status alone decides.
 *
 * @param fromGateway whether KeplerFS has written it, and no proxy
 * @param type last part of the problem type, such as {@code not-found}, or empty without a body
 * @param detail what happened, as the gateway reports it, or empty without a body
 */
record ProblemResponse(boolean fromGateway, String type, String detail) {
    /** Problems have a few hundred bytes. A longer body is something else. */
    private static final long MAX_PROBLEM_BYTES = 64 * 1024;

    private static final int MAX_RETRY_SECONDS = 3600;
    private static final String TYPE_PREFIX = "urn:keplerfs:problem:";
    private static final String NOT_FROM_A_NODE = "a proxy or another server has answered in place of KeplerFS";
    private static final String S3_PORT = "s3-port";
    private static final String FROM_S3 =
            "the address is an S3 endpoint. This client needs the HTTP port of a node (HTTP_PORT, httpPort)";
    private static final Set<Integer> BLOCKED_ROUTE = Set.of(403, 404, 405);
    private static final Pattern EARLIER_BYTES = Pattern.compile("[1-9][0-9]* ?[,:]");

    private static final ProblemResponse FOREIGN = new ProblemResponse(false, "", "");

    /**
     * Whether a proxy has sent the request to another node before the one that has answered. Its header lists the bytes that each node has
     * got, as in {@code 0, 312, 0}. A node that was not reached has 0, and nginx has yet to count the last one.
     */
    static boolean wasRepeatedByProxy(Response response) {
        return response.headers("X-Kepler-Upstream-Bytes").stream().anyMatch(EARLIER_BYTES.asPredicate());
    }

    /** Reads and closes the response. */
    static ProblemResponse read(Response response) {
        try (response) {
            String mediaType = response.header("Content-Type", "");
            if (mediaType == null || !mediaType.startsWith("application/problem+json")) {
                // A proxy may pass only the routes that it was told of. The client can do without these.
                if (hasFallback(response.request()) && BLOCKED_ROUTE.contains(response.code())) {
                    return new ProblemResponse(true, "no-such-route", NOT_FROM_A_NODE);
                }
                return response.header("x-amz-request-id") == null
                        ? FOREIGN
                        : new ProblemResponse("KeplerFS".equals(response.header("Server")), S3_PORT, FROM_S3);
            }
            return response.request().method().equals("HEAD") ? new ProblemResponse(true, "", "") : parsed(response);
        }
    }

    /** Whether the client can do without the route of this request. */
    static boolean hasFallback(Request request) {
        return request.tag(PathChange.class) != null;
    }

    /**
     * Whether this answer leaves open what became of a write. A proxy may have passed it on, and then have lost or blocked the response.
     * Only these statuses say that it has refused the head or the size of the request, which it does before it passes all of it on.
     */
    boolean leavesOpen(int status) {
        return !fromGateway
                && switch (status) {
                    case 401, 407, 411, 413, 414, 417, 421, 431 -> false;
                    default -> true;
                };
    }

    /** The exception for the caller. */
    KeplerException toException(GatewayRequest request, Gateway gateway, Response response) {
        String text = text(request, response.code());
        Target target = response.request().tag(Target.class);
        if (target != null) {
            // Whoever reads the problem of a mirror has not made the call, and has two clusters to suspect.
            text = "target " + target.name() + ": " + (text.startsWith(request.what()) ? "" : request.what() + ": ")
                    + text;
        }
        return outcome(request, response, text + " (status " + response.code() + " from " + gateway + ")");
    }

    /** The exception for one item of a bulk request. Its error has the status and the headers of a response as fields. */
    static KeplerException ofItem(GatewayRequest request, Response whole, JsonObject error) {
        Response.Builder alone = whole.newBuilder().code(error.get("status").getAsInt());
        DeletionJson.HEADERS_OF_ERROR.forEach(
                (header, field) -> AccessJson.text(error, field).ifPresent(value -> alone.header(header, value)));
        String type = AccessJson.required(error, "type").replace(TYPE_PREFIX, "");
        String detail = AccessJson.required(error, "detail");
        return new ProblemResponse(true, type, detail).outcome(request, alone.build(), detail);
    }

    /** Whether the gateway has no such call. One of a newer release may have it. */
    boolean lacksRoute() {
        return type.equals("no-such-route");
    }

    /** Whether the body of the request was damaged on its way. Nothing was changed then. */
    boolean wasDamaged() {
        return type.equals("bad-digest");
    }

    private String text(GatewayRequest request, int status) {
        if (lacksRoute()) {
            return request.what()
                    + ": the gateway does not know this call. Probably its release is older than this client, "
                    + "so update that node or call another one. It says: " + detail;
        }
        return detail.isEmpty() ? request.what() + ": " + (fromGateway ? meaning(status) : NOT_FROM_A_NODE) : detail;
    }

    /** Describes a status of a gateway that came without a text. */
    private static String meaning(int status) {
        return switch (status) {
            case 401 -> "the key is missing or not valid";
            case 403 -> "the key lacks the right for this call, or the policy of the bucket denies it";
            case 421 -> "the node does not answer to this name. Add it to HTTP_HOSTS";
            case 404 -> "there is no such file or bucket";
            case 412 -> "the condition does not hold";
            case 503 -> "too few nodes answer";
            case 507 -> "disks are full";
            default -> "refused";
        };
    }

    /** Only a gateway can report a missing file or a failed condition. The 404 of a proxy says nothing about a file. */
    private KeplerException outcome(GatewayRequest request, Response response, String message) {
        if (type.equals(S3_PORT)) {
            return new InvalidRequestException(message);
        } else if (wasDamaged()) {
            return new UnavailableException(message);
        } else if (lacksRoute()) {
            return otherError(request, response, message);
        }
        return switch (response.code()) {
            case 401, 403, 421 ->
                type.equals("quota-exceeded")
                        ? ForbiddenException.quotaExceeded(message, null)
                        : new ForbiddenException(message);
            case 404 -> fromGateway ? new NotFoundException(message) : otherError(request, response, message);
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
            VersionId write = version(response, request.write().get());
            return "true".equals(response.header("X-Kepler-Forgotten"))
                    ? IndeterminateException.forgotten(message, write)
                    : new IndeterminateException(message, write);
        }
        return new UnavailableException(message, lacksRoute() ? new UnsupportedOperationException(detail) : null);
    }

    private static ProblemResponse parsed(Response response) {
        String body = "";
        try {
            body = response.peekBody(MAX_PROBLEM_BYTES).string();
            JsonObject problem = StrictJson.parse(body).getAsJsonObject();
            String type = problem.has("type") ? problem.get("type").getAsString() : "";
            String detail = problem.has("detail") ? problem.get("detail").getAsString() : "";
            return type.startsWith(TYPE_PREFIX)
                    ? new ProblemResponse(true, type.substring(TYPE_PREFIX.length()), detail)
                    : new ProblemResponse(false, "", detail);
        } catch (IOException | JsonParseException | IllegalStateException | UnsupportedOperationException unreadable) {
            // A gateway writes the type first, so a problem that is cut off still tells its author.
            return new ProblemResponse(
                    body.contains('"' + TYPE_PREFIX), "", "the reason could not be read: " + unreadable.getMessage());
        }
    }

    private static Duration retryAfter(Response response) {
        try {
            int seconds = Integer.parseInt(String.valueOf(response.header(Connections.RETRY_AFTER)));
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
