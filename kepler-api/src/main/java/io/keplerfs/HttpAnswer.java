package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.text.BodyParts;
import io.keplerfs.text.ContentHeaders;
import io.keplerfs.text.Download;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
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
 * try {
 *     answer.writeTo(response.getOutputStream());
 * } catch (IOException broken) {
 *     if (response.isCommitted() && response.containsHeader("Content-Length")) {
 *         response.getOutputStream().close(); // or the error page of the server becomes part of the file
 *     }
 *     throw broken;
 * }
 * }</pre>
 *
 * <p>The response has the stored content type, and the {@code Content-Encoding}, {@code Content-Disposition}, {@code Content-Language}
 * and {@code Cache-Control} that an S3 client has stored. {@code Cache-Control} is always {@code private}: replace it for a file that
 * anybody may read. {@code Content-Security-Policy: sandbox} keeps an uploaded page or picture from running a script in the origin
 * of the application.
 */
public final class HttpAnswer {
    /** A request for more ranges gets the whole file, because each can cost the read of a whole chunk. */
    public static final int MAX_RANGES = 4;

    /** Whoever uploads a file chooses its type, so that may be any text. */
    private static final Pattern MEDIA_TYPE = Pattern.compile("[\\w!#$%&'+.^`|~-]+/[\\w!#$%&'+.^`|~-]+ *(;[ -~]*)?");

    private final FileSnapshot snapshot;
    private final Download download;

    private HttpAnswer(FileSnapshot snapshot, Download download) {
        this.snapshot = snapshot;
        this.download = download;
    }

    /**
     * Decides the response. Does no I/O.
     *
     * @param method {@code HEAD} gets no body. Every other method is answered as {@code GET} is
     * @param header returns the value of a header of the request, or null if it has none
     */
    public static HttpAnswer of(FileSnapshot snapshot, String method, Function<String, @Nullable String> header) {
        FileInfo file = snapshot.info();
        Download.Source source = new Download.Source(
                file.etag(), file.modifiedAt(), file.sizeBytes(), contentType(file), contentHeaders(snapshot));
        // No range of an empty file can be satisfied, so it is sent whole.
        Function<String, List<String>> headers = name -> file.sizeBytes() == 0 && name.equals("Range")
                ? List.of()
                : Stream.ofNullable(header.apply(name)).toList();
        Download.Request request = new Download.Request(
                method.equalsIgnoreCase("HEAD"),
                headers,
                MAX_RANGES,
                Instant.now(),
                Download.UNLIMITED,
                ThreadLocalRandom.current().nextLong());
        return new HttpAnswer(snapshot, Download.answer(source, request));
    }

    /** The address of an application need not end in the name of the file, so a header names it. */
    private static Map<String, String> contentHeaders(FileSnapshot snapshot) {
        FileInfo file = snapshot.info();
        Map<String, String> headers = new LinkedHashMap<>(
                snapshot instanceof ContentHeaders.Holder holder
                        ? holder.contentHeaders()
                        : ContentHeaders.inNotes(file.notes().pairs()));
        String name = URLEncoder.encode(ContentHeaders.fileName(file.key(), file.metadata()), UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A");
        headers.putIfAbsent(ContentHeaders.DISPOSITION, "inline; filename*=UTF-8''" + name);
        return headers;
    }

    private static String contentType(FileInfo file) {
        return MEDIA_TYPE.matcher(file.contentType()).matches() ? file.contentType() : FileInfo.DEFAULT_CONTENT_TYPE;
    }

    /** 200, 206, 304, 412 or 416. */
    public int status() {
        return download.status();
    }

    /** The headers of the response by name. Those of a 200 or 206 include {@code Content-Length}. */
    public Map<String, String> headers() {
        return Collections.unmodifiableMap(download.headers());
    }

    /** The number of bytes that {@link #writeTo} writes. It is 0 if the response has no body, as for a HEAD. */
    public long bodyBytes() {
        return download.body().length();
    }

    /**
     * Writes the body, if there is one. Blocks, and reads only the chunks that it needs. The stream is not closed.
     *
     * @throws IOException if the file cannot be read or the stream written. Break the connection then
     */
    public void writeTo(OutputStream out) throws IOException {
        for (BodyParts.Part part : download.body().parts()) {
            try (InputStream range =
                    snapshot.stream(part.range().first(), part.range().length())) {
                writeText(out, part.prefix());
                range.transferTo(out);
            }
        }
        writeText(out, download.body().suffix());
    }

    /** Some servers refuse even an empty write to a response without a body. */
    private static void writeText(OutputStream out, byte[] text) throws IOException {
        if (text.length > 0) {
            out.write(text);
        }
    }

    @Override
    public String toString() {
        return "HttpAnswer[" + status() + ", " + snapshot.info().bucket() + "/"
                + snapshot.info().key() + "]";
    }
}
