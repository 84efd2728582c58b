package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** The bucket {@code copy} with versions, which stays fast with very many of them. It checks no signature and no condition. */
final class HistoryMock implements AutoCloseable {
    private record Version(String key, int id, boolean isMarker, byte[] bytes, Map<String, String> headers) {}

    private static final byte[] EMPTY = {};

    /** The method and the address of each request. */
    final List<String> requests = new CopyOnWriteArrayList<>();

    volatile Map<String, String> ownHeaders = Map.of();

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    /** The newest version of each key comes first. */
    private final NavigableMap<String, Deque<Version>> versions = new TreeMap<>();

    private int lastId;

    HistoryMock() throws IOException {
        server.createContext("/", this::serve);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Adds an empty version or a delete marker without a request. */
    synchronized void add(String key, boolean isMarker) {
        add(new Version(key, ++lastId, isMarker, EMPTY, Map.of()));
    }

    private void add(Version version) {
        versions.computeIfAbsent(version.key, key -> new ArrayDeque<>(2)).addFirst(version);
    }

    private synchronized void serve(HttpExchange exchange) throws IOException {
        String method = exchange.getRequestMethod();
        requests.add(method + " " + exchange.getRequestURI());
        byte[] body = exchange.getRequestBody().readAllBytes();
        Map<String, String> query = new HashMap<>();
        for (String pair :
                Splitter.on('&').split(String.valueOf(exchange.getRequestURI().getRawQuery()))) {
            query.put(pair.replaceFirst("=.*", ""), URLDecoder.decode(pair.replaceFirst("[^=]*=?", ""), UTF_8));
        }
        String key = exchange.getRequestURI().getPath().replaceFirst("^/copy/?", "");
        ownHeaders.forEach(exchange.getResponseHeaders()::set);
        if (query.containsKey("versioning")) {
            reply(
                    exchange,
                    200,
                    Xml.of("VersioningConfiguration").with("Status", "Enabled").toDocument());
        } else if (key.isEmpty()) {
            reply(exchange, 200, list(query).toDocument());
        } else if (method.equals("POST") || query.containsKey("versionId")) {
            reply(exchange, 501, EMPTY);
        } else if (method.equals("PUT") || method.equals("DELETE")) {
            Map<String, String> headers = new HashMap<>(Map.of("ETag", "\"" + ++lastId + "\""));
            exchange.getRequestHeaders().forEach((name, values) -> {
                if (Ascii.toLowerCase(name).startsWith("x-amz-meta-")) {
                    headers.put(name, values.get(0));
                }
            });
            add(new Version(key, lastId, method.equals("DELETE"), body, headers));
            headers.forEach(exchange.getResponseHeaders()::set);
            reply(exchange, 200, EMPTY);
        } else if (versions.containsKey(key) && !versions.get(key).getFirst().isMarker) {
            Version current = versions.get(key).getFirst();
            current.headers.forEach(exchange.getResponseHeaders()::set);
            exchange.getResponseHeaders().set("Content-Length", "" + current.bytes.length);
            reply(exchange, 200, current.bytes);
        } else {
            reply(exchange, 404, Xml.of("Error").with("Code", "NoSuchKey").toDocument());
        }
    }

    private Xml list(Map<String, String> query) {
        boolean ofVersions = query.containsKey("versions");
        int most = Integer.parseInt(query.get("max-keys"));
        List<Version> lines = linesOf(query, ofVersions, most + 1);
        List<Xml> page = new ArrayList<>();
        for (Version line : lines.subList(0, Math.min(most, lines.size()))) {
            page.add(Xml.of(!ofVersions ? "Contents" : line.isMarker ? "DeleteMarker" : "Version")
                    .with("Key", line.key)
                    .with("VersionId", line.id)
                    .with("IsLatest", versions.get(line.key).getFirst().id == line.id)
                    .with("LastModified", Instant.EPOCH)
                    .with("Size", line.bytes.length));
        }
        Xml result = Xml.of(ofVersions ? "ListVersionsResult" : "ListBucketResult", page)
                .with("IsTruncated", lines.size() > most);
        return lines.size() <= most
                ? result
                : result.with(ofVersions ? "NextKeyMarker" : "NextContinuationToken", lines.get(most - 1).key)
                        .with("NextVersionIdMarker", lines.get(most - 1).id);
    }

    private List<Version> linesOf(Map<String, String> query, boolean ofVersions, int most) {
        String prefix = query.getOrDefault("prefix", "");
        String after = query.getOrDefault(
                "continuation-token", query.getOrDefault("key-marker", query.getOrDefault("start-after", "")));
        int afterId = Integer.parseInt(query.getOrDefault("version-id-marker", "0"));
        List<Version> lines = new ArrayList<>();
        for (Deque<Version> ofKey :
                versions.tailMap(after.compareTo(prefix) > 0 ? after : prefix).values()) {
            if (lines.size() == most || !ofKey.getFirst().key.startsWith(prefix)) {
                break;
            }
            (ofVersions ? ofKey.stream() : ofKey.stream().limit(1).filter(one -> !one.isMarker))
                    .filter(one -> !one.key.equals(after) || one.id < afterId)
                    .limit(most - lines.size())
                    .forEach(lines::add);
        }
        return lines;
    }

    private static void reply(HttpExchange exchange, int status, byte[] body) throws IOException {
        boolean isEmpty = body.length == 0 || exchange.getRequestMethod().equals("HEAD");
        exchange.getResponseHeaders().set("Connection", "close"); // or each answer waits for a delayed ack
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
