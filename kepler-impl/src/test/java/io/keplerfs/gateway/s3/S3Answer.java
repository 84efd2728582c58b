package io.keplerfs.gateway.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.Xml;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A response with its whole body, and assertions about it. A path such as {@code Contents/Key} names elements below the root.
 *
 * @param headers by their names as they were spelled
 */
public record S3Answer(int status, Map<String, String> headers, byte[] body) {
    public static S3Answer read(InputStream in, boolean mayHaveBody) throws IOException {
        int status = Integer.parseInt(line(in).substring("HTTP/1.1 ".length(), "HTTP/1.1 200".length()));
        Map<String, String> headers = new LinkedHashMap<>();
        for (String line = line(in); !line.isEmpty(); line = line(in)) {
            int colon = line.indexOf(':');
            headers.merge(
                    line.substring(0, colon), line.substring(colon + 1).strip(), (first, next) -> first + "," + next);
        }
        if (!mayHaveBody || status == 100 || status == 204 || status == 304) {
            return new S3Answer(status, headers, new byte[0]);
        }
        String length = headers.get("Content-Length");
        return new S3Answer(
                status, headers, length == null ? in.readAllBytes() : in.readNBytes(Integer.parseInt(length)));
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the connection ended after '" + line + "'");
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    public String text() {
        return new String(body, UTF_8);
    }

    public Xml xml() {
        return Xml.parse(body);
    }

    /** The header that is spelled exactly so. It must be there. */
    public String header(String name) {
        assertThat(headers).as(toString()).containsKey(name);
        return Objects.requireNonNull(headers.get(name));
    }

    /** The texts of all elements with this path. */
    public List<String> texts(String path) {
        Stream<Xml> found = Stream.of(xml());
        for (String name : Splitter.on('/').split(path)) {
            found = found.flatMap(parent -> parent.children(name).stream());
        }
        return found.map(Xml::text).toList();
    }

    /** The text of the one element with this path. */
    public String text(String path) {
        assertThat(texts(path)).as("%s in %s", path, this).hasSize(1);
        return texts(path).get(0);
    }

    @CanIgnoreReturnValue
    public S3Answer isOk() {
        return hasStatus(200);
    }

    @CanIgnoreReturnValue
    public S3Answer hasStatus(int expected) {
        assertThat(status).as(toString()).isEqualTo(expected);
        return this;
    }

    /** Checks status and code. The answer to a HEAD has no code, so it needs {@link #hasStatus}. */
    @CanIgnoreReturnValue
    public S3Answer isError(S3Error error) {
        return hasStatus(error.status()).has("Code", error.code());
    }

    @CanIgnoreReturnValue
    public S3Answer hasHeader(String name, String value) {
        assertThat(header(name)).as(name).isEqualTo(value);
        return this;
    }

    @CanIgnoreReturnValue
    public S3Answer lacksHeader(String name) {
        assertThat(headers.keySet()).noneMatch(name::equalsIgnoreCase);
        return this;
    }

    @CanIgnoreReturnValue
    public S3Answer hasBody(String expected) {
        assertThat(text()).isEqualTo(expected);
        return this;
    }

    /** Checks the texts of all elements with this path, in their order. Without texts, there must be no such element. */
    @CanIgnoreReturnValue
    public S3Answer has(String path, String... expected) {
        assertThat(texts(path)).as("%s in %s", path, this).containsExactly(expected);
        return this;
    }

    @Override
    public String toString() {
        return status + " " + headers + " " + new String(body, 0, Math.min(body.length, 2000), UTF_8);
    }
}
