package io.keplerfs.gateway.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Joiner;
import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.KeplerNode;
import io.keplerfs.base.wire.PercentEncoding;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * Sends requests with Signature V4 over plain sockets, so that a test decides on every byte. It shares no code with the endpoint's
 * own signatures.
 *
 * <p>A target is {@code bucket/key?name=value&name}, not encoded. {@link Request#query} takes values with any characters.
 *
 * @param keyId empty for an anonymous client
 */
public record S3Client(URI endpoint, String keyId, String secret) {
    private static final AtomicInteger BUCKETS = new AtomicInteger();
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    public S3Client withKey(String otherId, String otherSecret) {
        return new S3Client(endpoint, otherId, otherSecret);
    }

    public S3Client at(KeplerNode node) {
        return new S3Client(node.s3Uri().orElseThrow(), keyId, secret);
    }

    public static String newBucketName() {
        return "bucket-" + BUCKETS.incrementAndGet();
    }

    /** @param headers names and values in turn */
    public String newBucket(String... headers) {
        String name = newBucketName();
        put(name).headers(headers).send().isOk();
        return name;
    }

    public String newVersionedBucket() {
        String name = newBucket();
        put(name + "?versioning")
                .body("<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
                .send()
                .isOk();
        return name;
    }

    public Request get(String target) {
        return request("GET", target);
    }

    public Request head(String target) {
        return request("HEAD", target);
    }

    public Request put(String target) {
        return request("PUT", target).body("");
    }

    public Request post(String target) {
        return request("POST", target).body("");
    }

    public Request delete(String target) {
        return request("DELETE", target);
    }

    /** For a key that may hold a question mark. */
    public Request object(String method, String bucket, String key) {
        return new Request(this, method, bucket + "/" + key);
    }

    public Request request(String method, String target) {
        int mark = target.indexOf('?');
        Request request = new Request(this, method, mark < 0 ? target : target.substring(0, mark));
        for (String pair : Splitter.on('&').omitEmptyStrings().split(mark < 0 ? "" : target.substring(mark + 1))) {
            List<String> parts = Splitter.on('=').limit(2).splitToList(pair);
            request.query(parts.get(0), parts.size() > 1 ? parts.get(1) : "");
        }
        return request;
    }

    /** Opens a connection on which a test sends any bytes. */
    public Connection connect() {
        try {
            Socket socket = new Socket(endpoint.getHost(), endpoint.getPort());
            socket.setSoTimeout(60_000);
            socket.setTcpNoDelay(true);
            return new Connection(socket, new BufferedInputStream(socket.getInputStream()));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    public record Connection(Socket socket, InputStream in) implements AutoCloseable {
        @CanIgnoreReturnValue
        public Connection say(String text) throws IOException {
            socket.getOutputStream().write(text.getBytes(ISO_8859_1));
            return this;
        }

        public S3Answer answer() throws IOException {
            return S3Answer.read(in, true);
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    /** Every header is signed. A test may replace those that are set by default. */
    public static final class Request {
        private final S3Client client;
        private final String method;
        private final String path;
        private final Map<String, String> query = new TreeMap<>();
        private final Map<String, String> headers = new TreeMap<>();
        private byte[] body = {};

        private Request(S3Client client, String method, String path) {
            this.client = client;
            this.method = method;
            this.path = "/" + PercentEncoding.PATH.encode(path);
            headers.put("host", client.endpoint.getAuthority());
        }

        @CanIgnoreReturnValue
        public Request query(String name, String value) {
            query.put(PercentEncoding.COMPONENT.encode(name), PercentEncoding.COMPONENT.encode(value));
            return this;
        }

        @CanIgnoreReturnValue
        public Request header(String name, String value) {
            headers.put(name.toLowerCase(Locale.ROOT), value);
            return this;
        }

        /** Names and values in turn. */
        @CanIgnoreReturnValue
        public Request headers(String... pairs) {
            for (int i = 0; i < pairs.length; i += 2) {
                header(pairs[i], pairs[i + 1]);
            }
            return this;
        }

        @CanIgnoreReturnValue
        public Request without(String header) {
            headers.remove(header.toLowerCase(Locale.ROOT));
            return this;
        }

        @CanIgnoreReturnValue
        public Request body(String text) {
            return body(text.getBytes(UTF_8));
        }

        @CanIgnoreReturnValue
        public Request body(byte[] bytes) {
            body = bytes;
            return header("Content-Length", Integer.toString(bytes.length));
        }

        /** Sends the request on a connection of its own. */
        public S3Answer send() {
            try (Connection connection = client.connect()) {
                connection.say(head()).socket().getOutputStream().write(body);
                return S3Answer.read(connection.in(), !method.equals("HEAD"));
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }

        /** The signed head as it is sent, with its empty line. */
        public String head() {
            String parameters = Joiner.on('&').withKeyValueSeparator('=').join(query);
            String authorization = client.keyId.isEmpty() ? "" : "Authorization: " + sign(parameters) + "\r\n";
            return method + " " + path + (parameters.isEmpty() ? "" : "?" + parameters) + " HTTP/1.1\r\n"
                    + authorization
                    + Joiner.on("\r\n").withKeyValueSeparator(": ").join(headers) + "\r\n\r\n";
        }

        private String sign(String parameters) {
            String time = headers.computeIfAbsent("x-amz-date", absent -> TIME.format(Instant.now()));
            String payload = headers.computeIfAbsent(
                    "x-amz-content-sha256",
                    absent -> Hashing.sha256().hashBytes(body).toString());
            String names = String.join(";", headers.keySet());
            String lines = headers.entrySet().stream()
                    .map(header ->
                            header.getKey() + ":" + header.getValue().strip().replaceAll(" +", " ") + "\n")
                    .collect(Collectors.joining());
            String canonical = String.join("\n", method, path, parameters, lines, names, payload);
            List<String> scope = List.of(time.substring(0, 8), "us-east-1", "s3", "aws4_request");
            byte[] key = ("AWS4" + client.secret).getBytes(UTF_8);
            for (String part : scope) {
                key = Hashing.hmacSha256(key).hashString(part, UTF_8).asBytes();
            }
            String signed = String.join(
                    "\n",
                    "AWS4-HMAC-SHA256",
                    time,
                    String.join("/", scope),
                    Hashing.sha256().hashString(canonical, ISO_8859_1).toString());
            return "AWS4-HMAC-SHA256 Credential=" + client.keyId + "/" + String.join("/", scope) + ", SignedHeaders="
                    + names + ", Signature=" + Hashing.hmacSha256(key).hashString(signed, UTF_8);
        }
    }
}
