package io.keplerfs.backup.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.text.Xml;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** The bucket {@code photos} at an S3 server with faults that no real one shows on demand. It lists two keys on a page. */
final class SourceMock implements AutoCloseable {
    /** How a server changes the encoding of what it sends. Each one unpacks gzip for a request that does not accept it. */
    enum Transcoding {
        /** Tells how the object is stored, and refuses a signed Accept-Encoding (rclone issues 2658 and 6670). */
        GOOGLE,
        /** Packs the other objects for a request that accepts gzip (rclone issues 6533 and 8137). */
        R2,
        /** As R2, and tells the length of what it has unpacked. */
        BUFFERING,
        /** As R2, and tells no length at all (rclone issue 8500). */
        CHUNKING
    }

    static final class Stored {
        volatile byte[] bytes;
        volatile String etag;
        volatile Instant date = Instant.EPOCH;
        volatile Map<String, String> headers = Map.of();
        volatile Map<String, String> tags = Map.of();
        volatile boolean breaksOnce;
        volatile String refusal = "";
        volatile Callable<?> beforeGet = () -> null;

        /** Stands for an overwrite since the listing. */
        volatile Optional<String> listedEtag = Optional.empty();
    }

    final Map<String, Stored> objects = new ConcurrentHashMap<>();

    /** Such as {@code GET /photos/a?tagging=}. */
    final List<String> requests = Collections.synchronizedList(new ArrayList<>());

    volatile Comparator<String> order = Comparator.naturalOrder();
    volatile String name = "MinIO";
    volatile boolean deniesTags;
    volatile boolean hasObjectLock;

    /** As for a key that may only list and get. */
    volatile boolean hidesLocks;

    volatile int pageKeys = 2;
    volatile boolean isDown;
    volatile Optional<Transcoding> transcoding = Optional.empty();

    /** The status and the code with which a server without tags answers. With 200, it sends the object. */
    volatile String withoutTags = "";

    /** What the listing makes of a key. */
    volatile UnaryOperator<String> listedAs = key -> key;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    SourceMock() throws IOException {
        server.createContext("/", exchange -> {
            try (exchange) {
                serve(exchange);
            } catch (Exception failure) {
                throw new IOException(failure);
            }
        });
        server.setExecutor(threads);
        server.start();
    }

    Target target() {
        return Target.s3("old", "http://127.0.0.1:" + server.getAddress().getPort(), "id", "secret");
    }

    Stored put(String key, String text) {
        return put(key, text.getBytes(UTF_8));
    }

    @SuppressWarnings("deprecation")
    Stored put(String key, byte[] bytes) {
        Stored object = new Stored();
        object.bytes = bytes;
        object.etag = Hashing.md5().hashBytes(bytes).toString();
        objects.put(key, object);
        return object;
    }

    private void serve(HttpExchange exchange) throws Exception {
        requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
        exchange.getResponseHeaders().set("Server", name);
        exchange.getResponseHeaders().set("Connection", "close"); // or each answer waits for a delayed ack
        Map<String, String> query = new HashMap<>();
        for (String pair :
                String.valueOf(exchange.getRequestURI().getRawQuery()).split("&")) {
            query.put(pair.replaceFirst("=.*", ""), URLDecoder.decode(pair.replaceFirst("[^=]*=?", ""), UTF_8));
        }
        String path = exchange.getRequestURI().getPath();
        String key = path.replaceFirst("^/photos/?", "").replace("//", "/");
        Stored object = objects.get(key);
        if (isDown) {
            refuse(exchange, 503, "ServiceUnavailable");
        } else if (!path.startsWith("/photos")) {
            refuse(exchange, 404, "NoSuchBucket");
        } else if (!Collections.disjoint(query.keySet(), List.of("object-lock", "retention", "legal-hold"))) {
            serveLock(exchange, key);
        } else if (key.isEmpty()) {
            reply(
                    exchange,
                    200,
                    (query.containsKey("versioning") ? Xml.of("VersioningConfiguration") : list(query)).toDocument());
        } else if (object == null) {
            refuse(exchange, 404, "NoSuchKey");
        } else if (query.containsKey("tagging") && deniesTags) {
            refuse(exchange, 403, "AccessDenied");
        } else if (query.containsKey("tagging") && withoutTags.equals("200")) {
            read(exchange, object);
        } else if (query.containsKey("tagging") && !withoutTags.isEmpty()) {
            refuse(exchange, Integer.parseInt(withoutTags.substring(0, 3)), withoutTags.substring(4));
        } else if (query.containsKey("tagging")) {
            List<Xml> tags = object.tags.entrySet().stream()
                    .map(tag -> Xml.of("Tag").with("Key", tag.getKey()).with("Value", tag.getValue()))
                    .toList();
            reply(exchange, 200, Xml.of("Tagging", Xml.of("TagSet", tags)).toDocument());
        } else {
            object.beforeGet.call();
            read(exchange, objects.get(key));
        }
    }

    /** The hold of an object is in its headers, so only one without a hold is asked for it. */
    private void serveLock(HttpExchange exchange, String key) throws IOException {
        if (hidesLocks) {
            refuse(exchange, 403, "AccessDenied");
        } else if (!key.isEmpty()) {
            refuse(exchange, 404, "NoSuchObjectLockConfiguration");
        } else if (hasObjectLock) {
            Xml enabled = Xml.of("ObjectLockConfiguration").with("ObjectLockEnabled", "Enabled");
            reply(exchange, 200, enabled.toDocument());
        } else {
            refuse(exchange, 404, "ObjectLockConfigurationNotFoundError");
        }
    }

    private void read(HttpExchange exchange, Stored object) throws IOException {
        if (object == null) {
            refuse(exchange, 404, "NoSuchKey");
            return;
        } else if (!object.refusal.isEmpty()) {
            refuse(
                    exchange,
                    Map.of("InvalidRequest", 400, "InternalError", 500).getOrDefault(object.refusal, 403),
                    object.refusal);
            return;
        }
        object.headers.forEach(exchange.getResponseHeaders()::set);
        if (hasObjectLock) {
            exchange.getResponseHeaders().set("x-amz-version-id", "1");
        }
        if (hidesLocks) {
            exchange.getResponseHeaders().keySet().removeIf(header -> header.contains("-object-lock-"));
        }
        exchange.getResponseHeaders().set("ETag", '"' + object.etag + '"');
        if (transcoding.isPresent() && transcode(exchange, object, transcoding.get())) {
            return;
        }
        exchange.getResponseHeaders().set("Content-Length", "" + object.bytes.length);
        if (!object.tags.isEmpty() && name.equals("MinIO")) {
            exchange.getResponseHeaders().set("x-amz-tagging-count", "" + object.tags.size());
        }
        String range = exchange.getRequestHeaders().getFirst("Range");
        if (object.breaksOnce) {
            object.breaksOnce = false;
            exchange.sendResponseHeaders(200, object.bytes.length);
            exchange.getResponseBody().write(object.bytes, 0, object.bytes.length / 2);
            exchange.getResponseBody().flush();
            throw new IOException("the connection breaks");
        } else if (range != null) {
            int from = Integer.parseInt(range.replaceAll("bytes=|-.*", ""));
            exchange.getResponseHeaders().set("Content-Range", range.replace('=', ' ') + "/" + object.bytes.length);
            exchange.sendResponseHeaders(206, object.bytes.length - from);
            exchange.getResponseBody().write(object.bytes, from, object.bytes.length - from);
        } else {
            reply(exchange, 200, object.bytes);
        }
    }

    /** Returns whether it has answered. */
    private static boolean transcode(HttpExchange exchange, Stored object, Transcoding kind) throws IOException {
        boolean isPacked = object.headers.containsKey("Content-Encoding");
        boolean accepts = String.valueOf(exchange.getRequestHeaders().getFirst("Accept-Encoding"))
                .contains("gzip");
        Headers headers = exchange.getResponseHeaders();
        byte[] body = object.bytes;
        if (kind == Transcoding.GOOGLE) {
            headers.set("x-goog-stored-content-encoding", isPacked ? "gzip" : "identity");
            headers.set("x-goog-stored-content-length", "" + body.length);
            if (exchange.getRequestHeaders().getFirst("Authorization").contains("accept-encoding")) {
                refuse(exchange, 403, "SignatureDoesNotMatch");
                return true;
            }
        }
        if (isPacked && !accepts) {
            body = new GZIPInputStream(new ByteArrayInputStream(body)).readAllBytes();
            headers.remove("Content-Encoding");
        } else if (!isPacked && accepts && kind != Transcoding.GOOGLE) {
            body = gzip(body);
            headers.set("Content-Encoding", "gzip");
        } else if (kind != Transcoding.CHUNKING) {
            return false;
        }
        headers.set("ETag", "W/" + headers.getFirst("ETag"));
        if (kind == Transcoding.BUFFERING || exchange.getRequestMethod().equals("HEAD")) {
            reply(exchange, 200, body);
        } else {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(body);
        }
        return true;
    }

    static byte[] gzip(byte[] bytes) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
            out.write(bytes);
        }
        return packed.toByteArray();
    }

    private Xml list(Map<String, String> query) {
        String after = query.get("continuation-token");
        Map<String, Stored> now = new HashMap<>(objects);
        List<String> rest = now.keySet().stream()
                .filter(key -> key.startsWith(query.getOrDefault("prefix", "")))
                .filter(key -> after == null || order.compare(key, after) > 0)
                .sorted(order)
                .toList();
        int most = Math.min(pageKeys, Integer.parseInt(query.get("max-keys")));
        Xml page = Xml.of("ListBucketResult").with("IsTruncated", rest.size() > most);
        for (String key : rest.subList(0, Math.min(most, rest.size()))) {
            Stored object = now.get(key);
            page = page.with(Xml.of("Contents")
                    .with("Key", listedAs.apply(key))
                    .with("Size", object.bytes.length)
                    .with("ETag", '"' + object.listedEtag.orElse(object.etag) + '"')
                    .with("LastModified", Xml.time(object.date)));
        }
        return rest.size() > most ? page.with("NextContinuationToken", rest.get(most - 1)) : page;
    }

    private static void refuse(HttpExchange exchange, int status, String code) throws IOException {
        reply(exchange, status, Xml.of("Error").with("Code", code).toDocument());
    }

    private static void reply(HttpExchange exchange, int status, byte[] body) throws IOException {
        boolean hasBody = body.length > 0 && !exchange.getRequestMethod().equals("HEAD");
        exchange.sendResponseHeaders(status, hasBody ? body.length : -1);
        if (hasBody) {
            exchange.getResponseBody().write(body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
