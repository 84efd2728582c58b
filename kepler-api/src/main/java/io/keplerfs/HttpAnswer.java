package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.text.BodyParts;
import io.keplerfs.text.ByteRange;
import io.keplerfs.text.EntityTag;
import io.keplerfs.text.HttpDate;
import io.keplerfs.text.RangeRequest;
import io.keplerfs.text.ReadConditions;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The response to a GET or HEAD of a file, for any web framework. It follows the conditions and ranges of the request (RFC 9110).
 * Headers and bytes are of one version. Immutable, and holds no resource.
 *
 * <pre>{@code
 * HttpAnswer answer = HttpAnswer.of(snapshot, request.getMethod(), request::getHeader);
 * response.setStatus(answer.status());
 * answer.headers().forEach(response::setHeader);
 * answer.writeTo(response.getOutputStream());
 * }</pre>
 *
 * <p>The response has the stored content type. It also has {@code Content-Security-Policy: sandbox}, so that an uploaded page or
 * picture runs no script in the origin of the application.
 */
public final class HttpAnswer {
    /** A request for more ranges gets the whole file, because each can cost the read of a whole chunk. */
    public static final int MAX_RANGES = 4;

    /** Whoever uploads a file chooses its type, so that may be any text. */
    private static final Pattern MEDIA_TYPE = Pattern.compile("[\\w!#$%&'+.^`|~-]+/[\\w!#$%&'+.^`|~-]+ *(;[ -~]*)?");

    private static final BodyParts NO_BODY = new BodyParts(List.of(), new byte[0], 0);

    private final FileSnapshot snapshot;
    private final int status;
    private final Map<String, String> headers;
    private final BodyParts body;

    private HttpAnswer(FileSnapshot snapshot, int status, Map<String, String> headers, BodyParts body) {
        this.snapshot = snapshot;
        this.status = status;
        this.headers = Collections.unmodifiableMap(headers);
        this.body = body;
    }

    /**
     * Decides the response. Does no I/O.
     *
     * @param method {@code HEAD} gets no body. Every other method is answered as {@code GET} is
     * @param header returns the value of a header of the request, or null if it has none
     */
    public static HttpAnswer of(FileSnapshot snapshot, String method, Function<String, @Nullable String> header) {
        FileInfo file = snapshot.info();
        ReadConditions conditions = new ReadConditions(
                name -> Stream.ofNullable(header.apply(name)).toList(), file.etag(), file.modifiedAt());
        return switch (conditions.verdict()) {
            case FAILED -> new HttpAnswer(snapshot, 412, Map.of(), NO_BODY);
            case NOT_MODIFIED -> new HttpAnswer(snapshot, 304, validators(file), NO_BODY);
            case SEND -> {
                boolean isHead = method.equalsIgnoreCase("HEAD");
                boolean mayCut = !isHead && file.sizeBytes() > 0 && conditions.rangeApplies();
                RangeRequest asked = RangeRequest.parse(mayCut ? header.apply("Range") : null, file.sizeBytes());
                yield asked.partial() && asked.ranges().size() <= MAX_RANGES
                        ? partial(snapshot, asked.ranges())
                        : whole(snapshot, isHead);
            }
        };
    }

    private static HttpAnswer whole(FileSnapshot snapshot, boolean isHead) {
        long size = snapshot.info().sizeBytes();
        BodyParts body = isHead || size == 0 ? NO_BODY : BodyParts.of(new ByteRange(0, size));
        return new HttpAnswer(snapshot, 200, description(snapshot.info(), size), body);
    }

    private static HttpAnswer partial(FileSnapshot snapshot, List<ByteRange> ranges) {
        FileInfo file = snapshot.info();
        if (ranges.isEmpty()) {
            return new HttpAnswer(snapshot, 416, Map.of("Content-Range", "bytes */" + file.sizeBytes()), NO_BODY);
        } else if (ranges.size() == 1) {
            Map<String, String> headers = description(file, ranges.get(0).length());
            headers.put("Content-Range", ranges.get(0).contentRange(file.sizeBytes()));
            return new HttpAnswer(snapshot, 206, headers, BodyParts.of(ranges.get(0)));
        }
        // Only a writer that chooses its version id can put the boundary into a file, and spoils only that one.
        String boundary = "kepler-" + file.etag();
        BodyParts body = BodyParts.multipart(boundary, ranges, contentType(file), file.sizeBytes());
        Map<String, String> headers = description(file, body.length());
        headers.put("Content-Type", "multipart/byteranges; boundary=" + boundary);
        return new HttpAnswer(snapshot, 206, headers, body);
    }

    private static Map<String, String> validators(FileInfo file) {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put("ETag", EntityTag.quoted(file.etag()));
        headers.put("Last-Modified", HttpDate.format(file.modifiedAt()));
        headers.put("Cache-Control", "no-cache");
        return headers;
    }

    private static Map<String, String> description(FileInfo file, long length) {
        String name = URLEncoder.encode(file.key().substring(file.key().lastIndexOf('/') + 1), UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A");
        Map<String, String> headers = validators(file);
        headers.put("Content-Type", contentType(file));
        headers.put("Content-Length", Long.toString(length));
        headers.put("Accept-Ranges", "bytes");
        headers.put("Content-Disposition", "inline; filename*=UTF-8''" + name);
        headers.put("Content-Security-Policy", "sandbox");
        headers.put("X-Content-Type-Options", "nosniff");
        return headers;
    }

    private static String contentType(FileInfo file) {
        return MEDIA_TYPE.matcher(file.contentType()).matches() ? file.contentType() : FileInfo.DEFAULT_CONTENT_TYPE;
    }

    /** 200, 206, 304, 412 or 416. */
    public int status() {
        return status;
    }

    /** The headers of the response by name. Those of a 200 or 206 include {@code Content-Length}. */
    public Map<String, String> headers() {
        return headers;
    }

    /** The number of bytes that {@link #writeTo} writes. It is 0 if the response has no body, as for a HEAD. */
    public long bodyBytes() {
        return body.length();
    }

    /**
     * Writes the body, if there is one. Blocks, and reads only the chunks that it needs. The stream is not closed.
     *
     * @throws IOException if the file cannot be read or the stream written. Break the connection then
     */
    public void writeTo(OutputStream out) throws IOException {
        for (BodyParts.Part part : body.parts()) {
            try (InputStream range =
                    snapshot.stream(part.range().first(), part.range().length())) {
                writeText(out, part.prefix());
                range.transferTo(out);
            }
        }
        writeText(out, body.suffix());
    }

    /** Some servers refuse even an empty write to a response without a body. */
    private static void writeText(OutputStream out, byte[] text) throws IOException {
        if (text.length > 0) {
            out.write(text);
        }
    }
}
