package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.text.Normalizer;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * The bucket {@code copy} at a provider, as its documents and the reports of its users describe it. It checks no signature.
 *
 * <ul>
 *   <li>Google lists generations, the oldest first and without delete markers. It ignores conditions of writes, and refuses them in a
 *       multipart upload.
 *   <li>R2 has no versions, denies GetBucketVersioning to a token for objects, normalizes names to NFC, and may send weak ETags.
 * </ul>
 */
final class ProviderMock implements AutoCloseable {
    enum Cloud {
        GOOGLE,
        R2
    }

    record Arrived(String method, String uri, String name, Headers headers) {}

    private static final class Stored {
        String name;
        byte[] bytes;
        Map<String, String> headers;
        int generation;
        Instant createdAt;
        Instant deletedAt;
    }

    final List<Arrived> requests = new CopyOnWriteArrayList<>();
    volatile Predicate<Arrived> denies = request -> false;

    private final Cloud provider;
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final List<Stored> objects = new ArrayList<>();
    private final Map<String, Stored> uploads = new HashMap<>();
    private int step;

    ProviderMock(Cloud provider) throws IOException {
        this.provider = provider;
        server.createContext("/", this::serve);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Each write takes a minute. */
    synchronized Instant now() {
        return Instant.parse("2026-01-01T00:00:00Z").plusSeconds(60L * step);
    }

    synchronized List<String> currentNames() {
        return objects.stream()
                .filter(object -> object.deletedAt == null)
                .map(object -> object.name)
                .toList();
    }

    /** Adds empty objects without a request. */
    synchronized void fill(List<String> names) {
        for (String name : names) {
            Stored object = new Stored();
            object.name = name;
            object.bytes = new byte[0];
            object.headers = Map.of();
            object.generation = ++step;
            object.createdAt = now();
            objects.add(object);
        }
    }

    private synchronized void serve(HttpExchange exchange) throws IOException {
        byte[] body = exchange.getRequestBody().readAllBytes();
        Map<String, String> query = new HashMap<>();
        for (String pair :
                String.valueOf(exchange.getRequestURI().getRawQuery()).split("&")) {
            query.put(pair.replaceFirst("=.*", ""), URLDecoder.decode(pair.replaceFirst("[^=]*=?", ""), UTF_8));
        }
        String name = exchange.getRequestURI().getPath().replaceFirst("^/copy/?", "");
        Arrived request = new Arrived(
                exchange.getRequestMethod(), exchange.getRequestURI().toString(), name, exchange.getRequestHeaders());
        requests.add(request);
        if (denies.test(request) || (provider == Cloud.R2 && query.containsKey("versioning"))) {
            refuse(exchange, 403, "AccessDenied");
        } else if (provider == Cloud.R2 && query.containsKey("versions")) {
            refuse(exchange, 501, "NotImplemented");
        } else if (query.containsKey("versioning")) {
            reply(
                    exchange,
                    200,
                    Xml.of("VersioningConfiguration").with("Status", "Enabled").toDocument());
        } else if (name.isEmpty()) {
            reply(exchange, 200, list(query).toDocument());
        } else if (request.method().matches("GET|HEAD")) {
            read(exchange, name, query);
        } else if (provider == Cloud.GOOGLE && name.startsWith(".well-known/acme-challenge/")) {
            refuse(exchange, 400, "InvalidObjectName");
        } else if (query.containsKey("uploads") || query.containsKey("uploadId")) {
            multipart(exchange, name, query.get("uploadId"), body);
        } else {
            replace(name, request.method().equals("PUT") ? stored(exchange, name, body) : null);
            reply(exchange, 200, new byte[0]);
        }
    }

    private void multipart(HttpExchange exchange, String name, String id, byte[] body) throws IOException {
        Xml answer = Xml.of("CompleteMultipartUploadResult");
        if (id == null) {
            String begun = "u" + requests.size();
            uploads.put(begun, stored(exchange, name, body));
            answer = Xml.of("InitiateMultipartUploadResult").with("UploadId", begun);
        } else if (exchange.getRequestMethod().equals("PUT")) {
            Stored upload = uploads.get(id);
            upload.bytes = (new String(upload.bytes, UTF_8) + new String(body, UTF_8)).getBytes(UTF_8);
        } else if (exchange.getRequestMethod().equals("DELETE")) {
            uploads.remove(id);
        } else if (provider == Cloud.GOOGLE && exchange.getRequestHeaders().containsKey("If-None-Match")) {
            refuse(exchange, 400, "NotImplemented");
            return;
        } else {
            replace(name, uploads.remove(id));
        }
        reply(exchange, 200, answer.toDocument());
    }

    private static Stored stored(HttpExchange exchange, String name, byte[] body) {
        Stored object = new Stored();
        object.name = name;
        object.bytes = body;
        object.headers = new HashMap<>();
        exchange.getRequestHeaders().forEach((header, values) -> {
            if (header.matches("(?i)x-amz-(meta-.*|storage-class)")) {
                object.headers.put(header.toLowerCase(Locale.ROOT), values.get(0));
            }
        });
        return object;
    }

    private void replace(String name, Stored next) {
        step++;
        live(name).ifPresent(old -> old.deletedAt = now());
        if (next != null) {
            next.generation = step;
            next.createdAt = now();
            objects.add(next);
        }
    }

    private String identity(String name) {
        return provider == Cloud.R2 ? Normalizer.normalize(name, Normalizer.Form.NFC) : name;
    }

    private Optional<Stored> live(String name) {
        return objects.stream()
                .filter(one -> one.deletedAt == null && identity(one.name).equals(identity(name)))
                .findAny();
    }

    private void read(HttpExchange exchange, String name, Map<String, String> query) throws IOException {
        Optional<Stored> found = query.containsKey("generation")
                ? objects.stream()
                        .filter(one -> query.get("generation").equals("" + one.generation))
                        .findAny()
                : live(name);
        boolean isGet = exchange.getRequestMethod().equals("GET");
        if (found.isEmpty()) {
            refuse(exchange, 404, "NoSuchKey");
        } else if (isGet && "GLACIER".equals(found.get().headers.get("x-amz-storage-class"))) {
            refuse(exchange, 403, "InvalidObjectState");
        } else {
            Headers headers = exchange.getResponseHeaders();
            found.get().headers.forEach(headers::set);
            headers.set("ETag", (provider == Cloud.R2 && isGet ? "W/" : "") + "\"e" + found.get().generation + "\"");
            headers.set(
                    "Last-Modified",
                    DateTimeFormatter.RFC_1123_DATE_TIME.format(
                            found.get().createdAt.atOffset(ZoneOffset.UTC)));
            headers.set("Content-Length", "" + found.get().bytes.length);
            reply(exchange, 200, found.get().bytes);
        }
    }

    private Xml list(Map<String, String> query) {
        boolean ofVersions = query.containsKey("versions");
        String after = ofVersions
                ? query.getOrDefault("marker", "")
                : query.getOrDefault("continuation-token", query.getOrDefault("start-after", ""));
        int generation = Integer.parseInt(query.getOrDefault("generation-marker", "" + Integer.MAX_VALUE));
        List<Stored> rest = objects.stream()
                .filter(one -> ofVersions || one.deletedAt == null)
                .filter(one -> identity(one.name).startsWith(identity(query.getOrDefault("prefix", ""))))
                .filter(one -> one.name.compareTo(after) > 0 || (one.name.equals(after) && one.generation > generation))
                .sorted(Comparator.comparing(one -> one.name.getBytes(UTF_8), Arrays::compareUnsigned))
                .toList();
        List<Stored> page = rest.subList(0, Math.min(rest.size(), Integer.parseInt(query.get("max-keys"))));
        Xml result =
                Xml.of("ListBucketResult").with("EncodingType", "url").with("IsTruncated", page.size() < rest.size());
        if (page.size() < rest.size()) {
            Stored last = page.get(page.size() - 1);
            result = ofVersions
                    ? result.with("NextMarker", URLEncoder.encode(last.name, UTF_8))
                            .with("NextGenerationMarker", last.generation)
                    : result.with("NextContinuationToken", last.name);
        }
        for (Stored one : page) {
            Xml line = Xml.of(ofVersions ? "Version" : "Contents")
                    .with("Key", URLEncoder.encode(one.name, UTF_8))
                    .with("Generation", one.generation)
                    .with("LastModified", one.createdAt)
                    .with("Size", one.bytes.length);
            result = result.with(
                    ofVersions
                            ? line.with("IsLatest", one.deletedAt == null)
                                    .with("DeletedTime", one.deletedAt == null ? "" : one.deletedAt)
                            : line);
        }
        return result;
    }

    private static void refuse(HttpExchange exchange, int status, String code) throws IOException {
        reply(exchange, status, Xml.of("Error").with("Code", code).toDocument());
    }

    private static void reply(HttpExchange exchange, int status, byte[] body) throws IOException {
        boolean isEmpty = body.length == 0 || exchange.getRequestMethod().equals("HEAD");
        exchange.sendResponseHeaders(status, isEmpty ? -1 : body.length);
        if (!isEmpty) {
            exchange.getResponseBody().write(body);
        }
        exchange.close();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
