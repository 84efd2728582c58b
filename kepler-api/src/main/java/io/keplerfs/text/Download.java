package io.keplerfs.text;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;

/**
 * The response to a GET or HEAD of a file (RFC 9110). {@link #answer} decides it for the gateway, its links, {@code HttpAnswer} and
 * Spring, which only send it.
 *
 * @param status 200, 206, 304, 412 or 416
 * @param headers those of a 200 or 206 include {@code Content-Length}
 * @param body empty for a HEAD
 */
public record Download(int status, Map<String, String> headers, BodyParts body) {
    /** The {@link Request#accessSeconds} of a caller whose access has no known end. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    private static final BodyParts NO_BODY = new BodyParts(List.of(), new byte[0], 0);

    /**
     * The version of a file that is sent.
     *
     * @param contentType valid as the value of a header
     * @param contentHeaders see {@link ContentHeaders}
     */
    public record Source(
            String etag, Instant modifiedAt, long sizeBytes, String contentType, Map<String, String> contentHeaders) {}

    /**
     * What is asked, and under which circumstances.
     *
     * @param headers returns all values of a header of the request
     * @param maxRanges a request for more ranges gets the whole file
     * @param accessSeconds how long the caller may still read the file, and so how long its cache may answer without asking
     * @param salt a number that the writer of the file could not foresee. It keeps the boundary between ranges out of the content
     */
    public record Request(
            boolean isHead,
            Function<String, List<String>> headers,
            int maxRanges,
            Instant now,
            long accessSeconds,
            long salt) {}

    /** Decides the response. Does no I/O. */
    public static Download answer(Source file, Request request) {
        ReadConditions conditions = new ReadConditions(request.headers, file.etag, file.modifiedAt);
        return switch (conditions.verdict()) {
            case FAILED -> new Download(412, Map.of(), NO_BODY);
            case NOT_MODIFIED -> new Download(304, forCaches(file, request), NO_BODY);
            case SEND -> {
                RangeRequest asked = RangeRequest.parse(range(file, request, conditions), file.sizeBytes);
                yield asked.partial() && asked.ranges().size() <= request.maxRanges
                        ? partial(file, request, asked.ranges())
                        : whole(file, request);
            }
        };
    }

    /**
     * The Range header, or an empty text if none applies. A list does not apply to an encoded file, because a client would try to
     * decode the text around the ranges.
     */
    private static String range(Source file, Request request, ReadConditions conditions) {
        List<String> values = request.headers.apply("Range");
        if (request.isHead || values.isEmpty() || !conditions.rangeApplies()) {
            return "";
        }
        boolean isEncoded = file.contentHeaders.containsKey(ContentHeaders.ENCODING);
        return isEncoded && values.get(0).contains(",") ? "" : values.get(0);
    }

    private static Download whole(Source file, Request request) {
        long size = file.sizeBytes;
        BodyParts body = request.isHead || size == 0 ? NO_BODY : BodyParts.of(new ByteRange(0, size));
        return new Download(200, description(file, request, size), body);
    }

    private static Download partial(Source file, Request request, List<ByteRange> ranges) {
        if (ranges.isEmpty()) {
            return new Download(416, Map.of("Content-Range", "bytes */" + file.sizeBytes), NO_BODY);
        } else if (ranges.size() == 1) {
            Map<String, String> headers =
                    description(file, request, ranges.get(0).length());
            headers.put("Content-Range", ranges.get(0).contentRange(file.sizeBytes));
            return new Download(206, headers, BodyParts.of(ranges.get(0)));
        }
        String boundary = "kepler-" + file.etag + "-" + Long.toHexString(request.salt);
        BodyParts body = BodyParts.multipart(boundary, ranges, file.contentType, file.sizeBytes);
        Map<String, String> headers = description(file, request, body.length());
        headers.put("Content-Type", "multipart/byteranges; boundary=" + boundary);
        return new Download(206, headers, body);
    }

    private static Map<String, String> description(Source file, Request request, long length) {
        Map<String, String> headers = forCaches(file, request);
        headers.put("Content-Type", file.contentType);
        headers.put("Content-Length", Long.toString(length));
        headers.put("Accept-Ranges", "bytes");
        headers.put("Content-Security-Policy", sandboxFor(file.contentType));
        headers.put("X-Content-Type-Options", "nosniff");
        file.contentHeaders.forEach(headers::putIfAbsent);
        return headers;
    }

    /**
     * A stored page must not run with the origin of the server. The player that Chromium builds for a link to audio or video fetches the
     * file again, which fails from an opaque origin. Neither policy lets a script run.
     */
    private static String sandboxFor(String contentType) {
        String type = contentType.toLowerCase(Locale.ROOT);
        // Of a list of types, a browser takes the last.
        boolean isOneType = type.indexOf('/') == type.lastIndexOf('/');
        return isOneType && (type.startsWith("audio/") || type.startsWith("video/"))
                ? "sandbox allow-same-origin"
                : "sandbox";
    }

    private static Map<String, String> forCaches(Source file, Request request) {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put("ETag", EntityTag.quoted(file.etag));
        // The clock of the writer may have been ahead, but HTTP forbids a date in the future.
        headers.put(
                "Last-Modified", HttpDate.format(file.modifiedAt.isAfter(request.now) ? request.now : file.modifiedAt));
        headers.put(
                ContentHeaders.CACHE_CONTROL,
                ContentHeaders.privateCaching(
                        file.contentHeaders.get(ContentHeaders.CACHE_CONTROL), request.accessSeconds));
        return headers;
    }
}
