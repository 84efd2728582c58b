package io.keplerfs.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParseException;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.json.NotesJson;
import io.keplerfs.text.ContentHeaders;
import io.keplerfs.values.VersionId;
import java.net.ProtocolException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import okhttp3.Headers;
import okhttp3.Response;

/** Reads the properties of a file from response headers, and writes its metadata to request headers. */
final class FileHeaders {
    private static final String META = "X-Kepler-Meta-";

    private FileHeaders() {}

    /** Reads the properties of a file from the response to a HEAD, or to a GET of the whole file. */
    static FileInfo read(String bucket, String key, Response response) throws ProtocolException {
        try {
            return new FileInfo(
                    bucket,
                    key,
                    Long.parseLong(required(response, "Content-Length")),
                    version(response),
                    required(response, "Content-Type"),
                    metadata(response.headers()),
                    Instant.parse(required(response, "X-Kepler-Modified-At")),
                    Optional.empty(),
                    notes(response),
                    "true".equals(response.header("X-Kepler-Versioned")),
                    Optional.ofNullable(response.header("X-Kepler-File-Id"))
                            .map(VersionId::parse)
                            .orElseGet(() -> version(response)));
        } catch (IllegalArgumentException | IllegalStateException | JsonParseException | DateTimeException wrong) {
            throw malformed(response, String.valueOf(wrong.getMessage()));
        }
    }

    /** Reads the {@link ContentHeaders}. OkHttp takes their bytes for UTF-8, but servers want one character for each byte. */
    static Map<String, String> ofContent(Response response) {
        return ContentHeaders.of(name -> Optional.ofNullable(response.header(name))
                .map(value -> new String(value.getBytes(UTF_8), ISO_8859_1))
                .orElse(null));
    }

    /** Whether the file has notes that are too long for a header. {@link #read} gives it none. */
    static boolean omitNotes(Response response) {
        return NotesJson.OMITTED.equals(response.header(NotesJson.HEADER));
    }

    private static Notes notes(Response response) {
        String json = response.header(NotesJson.HEADER);
        return json == null || omitNotes(response)
                ? Notes.NONE
                : NotesJson.notes(StrictJson.parse(PercentEncoding.decode(json)).getAsJsonObject());
    }

    /** Checks that a response contains exactly these bytes of this version. */
    static void checkRange(FileInfo file, long first, long last, Response response) throws ProtocolException {
        String expected = "bytes " + first + "-" + last + "/" + file.sizeBytes();
        String actual = response.header("Content-Range");
        if (response.code() != 206 || !expected.equals(actual)) {
            throw malformed(
                    response,
                    "status " + response.code() + " with '" + actual + "' instead of 206 with '" + expected + "'");
        }
        try {
            if (!file.version().equals(version(response))) {
                throw malformed(response, "it is version " + version(response) + " instead of " + file.version());
            }
        } catch (IllegalArgumentException wrong) {
            throw malformed(response, String.valueOf(wrong.getMessage()));
        }
    }

    /** Adds metadata as headers. Throws IllegalArgumentException for text that has no UTF-8 form. */
    static void addMetadata(Map<String, String> metadata, Headers.Builder headers) {
        metadata.forEach((name, value) -> headers.add(
                META + PercentEncoding.HEADER_NAME.encode(name), PercentEncoding.HEADER_VALUE.encode(value)));
    }

    private static Map<String, String> metadata(Headers headers) {
        Map<String, String> metadata = new LinkedHashMap<>();
        for (String name : headers.names()) {
            if (name.regionMatches(true, 0, META, 0, META.length())) {
                String decoded = PercentEncoding.decode(name.substring(META.length()));
                metadata.put(decoded.toLowerCase(Locale.ROOT), PercentEncoding.decode(required(headers, name)));
            }
        }
        return metadata;
    }

    private static VersionId version(Response response) {
        String etag = required(response, "ETag");
        if (etag.length() < 2 || !etag.startsWith("\"") || !etag.endsWith("\"")) {
            throw new IllegalArgumentException("the ETag " + etag + " is not a quoted version id");
        }
        return VersionId.parse(etag.substring(1, etag.length() - 1));
    }

    private static String required(Response response, String name) {
        return required(response.headers(), name);
    }

    private static String required(Headers headers, String name) {
        String value = headers.get(name);
        if (value == null) {
            throw new IllegalArgumentException("the header " + name + " is missing");
        }
        return value;
    }

    static ProtocolException malformed(Response response, String why) {
        return new ProtocolException("the response to " + response.request().method() + " "
                + response.request().url() + " is not what docs/reference/http.md says: " + why);
    }
}
