package io.keplerfs.gateway.web.message;

import com.google.gson.JsonObject;
import io.keplerfs.text.Excerpt;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * An error response in the format of RFC 9457.
 *
 * @param status HTTP status
 * @param type end of the type URN, by which clients tell errors apart
 * @param title the type in words
 * @param detail what happened, with which values, and what to do
 * @param headers headers of the response
 * @param fields further JSON fields
 */
public record Problem(
        HttpResponseStatus status,
        String type,
        String title,
        String detail,
        Map<String, String> headers,
        Map<String, String> fields) {
    private static final String TYPE_PREFIX = "urn:keplerfs:problem:";
    private static final String CONTENT_TYPE = "application/problem+json";

    public Problem(HttpResponseStatus status, String type, String title, String detail) {
        this(status, type, title, detail, Map.of(), Map.of());
    }

    public static Problem invalid(String detail) {
        return new Problem(HttpResponseStatus.BAD_REQUEST, "invalid-request", "Invalid request", detail);
    }

    public static Problem unauthorized(String detail) {
        return new Problem(HttpResponseStatus.UNAUTHORIZED, "unauthorized", "Unauthorized", detail)
                .withHeader("WWW-Authenticate", "Basic realm=\"keplerfs\", Bearer");
    }

    public static Problem forbidden(String detail) {
        return new Problem(HttpResponseStatus.FORBIDDEN, "forbidden", "Forbidden", detail);
    }

    public static Problem preconditionFailed(String detail) {
        return new Problem(
                HttpResponseStatus.PRECONDITION_FAILED, "precondition-failed", "Precondition failed", detail);
    }

    public static Problem tooLarge(HttpResponseStatus status, String detail) {
        return new Problem(status, "too-large", "Too large", detail);
    }

    public static Problem unavailable(String detail, long retryAfterSeconds) {
        return new Problem(HttpResponseStatus.SERVICE_UNAVAILABLE, "unavailable", "Unavailable", detail)
                .withHeader("Retry-After", Long.toString(Math.max(1, retryAfterSeconds)));
    }

    public static Problem noSpace(String detail, long retryAfterSeconds) {
        return new Problem(HttpResponseStatus.INSUFFICIENT_STORAGE, "no-space", "Disks are full", detail)
                .withHeader("Retry-After", Long.toString(Math.max(1, retryAfterSeconds)));
    }

    public static Problem notSupported(HttpResponseStatus status, String detail) {
        return new Problem(status, "not-supported", "Not supported", detail);
    }

    public Problem withHeader(String name, String value) {
        return new Problem(status, type, title, detail, with(headers, name, value), fields);
    }

    public Problem withField(String name, String value) {
        return new Problem(status, type, title, detail, headers, with(fields, name, value));
    }

    public JsonObject toJson() {
        JsonObject json = new JsonObject();
        json.addProperty("type", TYPE_PREFIX + type);
        json.addProperty("title", title);
        json.addProperty("status", status.code());
        json.addProperty("detail", status.code() < 500 ? Excerpt.ofMessage(detail) : detail);
        fields.forEach(json::addProperty);
        return json;
    }

    public Reply reply() {
        Reply reply = Reply.text(status, CONTENT_TYPE, toJson() + "\n");
        headers.forEach(reply.headers()::set);
        return reply;
    }

    private static Map<String, String> with(Map<String, String> entries, String name, String value) {
        Map<String, String> more = new LinkedHashMap<>(entries);
        more.put(name, value);
        return more;
    }
}
