package io.keplerfs.client;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/**
 * Passes whole requests to a gateway, and changes their bodies and those of the responses. It corrects {@code Content-Length}, so HTTP
 * itself notices nothing. Like nginx, it answers {@code Expect} itself.
 */
final class DamagingProxy implements AutoCloseable {
    private static final Set<String> OF_ONE_HOP =
            Set.of("connection", "content-length", "expect", "host", "transfer-encoding");

    /** Gets each body that is not empty. */
    volatile UnaryOperator<byte[]> requests = UnaryOperator.identity();

    volatile UnaryOperator<byte[]> responses = UnaryOperator.identity();

    volatile UnaryOperator<Request.Builder> heads = UnaryOperator.identity();

    /** In lower case. */
    volatile String droppedResponseHeader = "";

    private final String gateway;
    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final OkHttpClient client =
            new OkHttpClient.Builder().readTimeout(Duration.ofMinutes(1)).build();

    DamagingProxy(String gateway) throws IOException {
        this.gateway = gateway;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::pass);
        server.setExecutor(threads);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    void heal() {
        requests = UnaryOperator.identity();
        responses = UnaryOperator.identity();
        heads = UnaryOperator.identity();
        droppedResponseHeader = "";
    }

    private void pass(HttpExchange exchange) throws IOException {
        try (exchange;
                Response response = client.newCall(requestOf(exchange)).execute()) {
            boolean isHead = exchange.getRequestMethod().equals("HEAD");
            for (String name : response.headers().names()) {
                String lower = name.toLowerCase(Locale.ROOT);
                if ((isHead || !OF_ONE_HOP.contains(lower)) && !lower.equals(droppedResponseHeader)) {
                    exchange.getResponseHeaders().put(name, response.headers(name));
                }
            }
            byte[] body = changed(response.body().bytes(), responses);
            exchange.sendResponseHeaders(response.code(), body.length == 0 ? -1 : body.length);
            if (body.length > 0) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    private Request requestOf(HttpExchange exchange) throws IOException {
        Request.Builder request = new Request.Builder().url(gateway + exchange.getRequestURI());
        exchange.getRequestHeaders().forEach((name, values) -> {
            if (!OF_ONE_HOP.contains(name.toLowerCase(Locale.ROOT))) {
                values.forEach(value -> request.addHeader(name, value));
            }
        });
        String method = exchange.getRequestMethod();
        byte[] body = changed(exchange.getRequestBody().readAllBytes(), requests);
        return heads.apply(request.method(method, method.startsWith("P") ? RequestBody.create(body) : null))
                .build();
    }

    private static byte[] changed(byte[] body, UnaryOperator<byte[]> change) {
        return body.length == 0 ? body : change.apply(body);
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        client.connectionPool().evictAll();
    }
}
