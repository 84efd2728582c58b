package io.keplerfs.cli.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An S3 server in memory that can misbehave. It sends bodies in chunks, and three names on a page. It also lists as a filer. */
final class FakeS3 implements AutoCloseable {
    /** Buckets and files by their paths. */
    final NavigableMap<String, byte[]> stored = new ConcurrentSkipListMap<>();

    final Set<String> authorizations = ConcurrentHashMap.newKeySet();
    volatile UnaryOperator<byte[]> onGet = UnaryOperator.identity();
    volatile UnaryOperator<List<String>> onList = UnaryOperator.identity();

    /** This many puts of files take effect and are answered with 503. */
    final AtomicInteger failingPuts = new AtomicInteger();

    final AtomicInteger copies = new AtomicInteger();
    final List<Integer> filerPageSizes = new CopyOnWriteArrayList<>();
    volatile String copyAnswer = "<CopyObjectResult/>";

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    FakeS3() throws IOException {
        server.createContext("/", this::handle);
        server.start();
    }

    String target() {
        return "s3 url=http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void handle(HttpExchange exchange) throws IOException {
        authorizations.addAll(exchange.getRequestHeaders().getOrDefault("Authorization", List.of()));
        String path = exchange.getRequestURI().getPath();
        String query = exchange.getRequestURI().getQuery();
        byte[] body = exchange.getRequestBody().readAllBytes();
        String source = exchange.getRequestHeaders().getFirst("x-amz-copy-source");
        switch (source == null ? exchange.getRequestMethod() : "COPY") {
            case "COPY" -> {
                stored.put(path, stored.get(source));
                copies.incrementAndGet();
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(copyAnswer.getBytes(UTF_8));
            }
            case "PUT" -> {
                stored.put(path, body);
                exchange.sendResponseHeaders(body.length > 0 && failingPuts.getAndDecrement() > 0 ? 503 : 200, -1);
            }
            case "DELETE" -> {
                stored.remove(path);
                exchange.sendResponseHeaders(204, -1);
            }
            default -> {
                exchange.sendResponseHeaders(200, 0);
                if (query == null) {
                    exchange.getResponseBody()
                            .write(onGet.apply(stored.get(path).clone()));
                } else {
                    exchange.getResponseBody()
                            .write(path.endsWith("/") ? listAsFiler(path, query) : list(path + "/", query));
                }
            }
        }
        exchange.close();
    }

    private byte[] listAsFiler(String directory, String query) {
        List<String> rest = List.copyOf(stored.tailMap(directory + query.replaceAll(".*lastFileName=", ""), false)
                .keySet());
        List<String> page = rest.stream().limit(3).toList();
        filerPageSizes.add(page.size());
        String entries =
                page.stream().map(path -> "{\"FullPath\":\"" + path + "\"}").collect(Collectors.joining(","));
        return "{\"Entries\":[%s],\"LastFileName\":\"%s\",\"ShouldDisplayLoadMore\":%s}"
                .formatted(entries, page.get(page.size() - 1).substring(directory.length()), rest.size() > page.size())
                .getBytes(UTF_8);
    }

    private byte[] list(String bucket, String query) {
        Map<String, String> parameters = Stream.of(query.split("&"))
                .map(pair -> pair.split("="))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        List<String> keys =
                stored.tailMap(bucket + parameters.getOrDefault("continuation-token", ""), false).keySet().stream()
                        .filter(path -> path.startsWith(bucket + parameters.get("prefix")))
                        .map(path -> path.substring(bucket.length()))
                        .limit(3)
                        .toList();
        String next = keys.size() < 3 ? "" : "<NextContinuationToken>" + keys.get(2) + "</NextContinuationToken>";
        return onList.apply(keys).stream()
                .map(key -> "<Key>" + key + "</Key>")
                .collect(Collectors.joining("", next, ""))
                .getBytes(UTF_8);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
