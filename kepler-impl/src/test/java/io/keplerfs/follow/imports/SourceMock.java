package io.keplerfs.follow.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.base.wire.Xml;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The bucket {@code photos} at an S3 server with faults that no real one shows on demand. It lists two keys on a page. */
final class SourceMock implements AutoCloseable {
    static final class Stored {
        volatile byte[] bytes;
        volatile String etag;
        volatile Instant date = Instant.EPOCH;
        volatile Map<String, String> headers = Map.of();
        volatile Map<String, String> tags = Map.of();
        volatile boolean breaksOnce;
        volatile String refusal = "";
        volatile Callable<?> beforeGet = () -> null;
    }

    final Map<String, Stored> objects = new ConcurrentHashMap<>();

    /** Such as {@code GET /photos/a?tagging=}. */
    final List<String> requests = new CopyOnWriteArrayList<>();

    volatile Comparator<String> order = Comparator.naturalOrder();
    volatile String name = "MinIO";
    volatile boolean deniesTags;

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
        if (!path.startsWith("/photos")) {
            refuse(exchange, 404, "NoSuchBucket");
        } else if (key.isEmpty()) {
            reply(
                    exchange,
                    200,
                    (query.containsKey("versioning") ? Xml.of("VersioningConfiguration") : list(query)).toDocument());
        } else if (object == null) {
            refuse(exchange, 404, "NoSuchKey");
        } else if (query.containsKey("tagging") && deniesTags) {
            refuse(exchange, 403, "AccessDenied");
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

    private void read(HttpExchange exchange, Stored object) throws IOException {
        if (object == null) {
            refuse(exchange, 404, "NoSuchKey");
            return;
        } else if (!object.refusal.isEmpty()) {
            refuse(exchange, object.refusal.equals("InvalidRequest") ? 400 : 403, object.refusal);
            return;
        }
        object.headers.forEach(exchange.getResponseHeaders()::set);
        exchange.getResponseHeaders().set("ETag", '"' + object.etag + '"');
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

    private Xml list(Map<String, String> query) {
        String after = query.get("continuation-token");
        List<String> rest = objects.keySet().stream()
                .filter(key -> key.startsWith(query.getOrDefault("prefix", "")))
                .filter(key -> after == null || order.compare(key, after) > 0)
                .sorted(order)
                .toList();
        Xml page = Xml.of("ListBucketResult").with("IsTruncated", rest.size() > 2);
        for (String key : rest.subList(0, Math.min(2, rest.size()))) {
            Stored object = objects.get(key);
            page = page.with(Xml.of("Contents")
                    .with("Key", key)
                    .with("Size", object.bytes.length)
                    .with("ETag", '"' + object.etag + '"')
                    .with("LastModified", Xml.time(object.date)));
        }
        return rest.size() > 2 ? page.with("NextContinuationToken", rest.get(1)) : page;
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
