package com.example.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariDataSource;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;

/** Serves files on one port of this machine, with a node that runs on all four plug-ins. */
public final class Main {
    private static final String FILES = "/files/";

    private Main() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        if (args.length != 3) {
            System.err.println("arguments: LABEL PORT JDBC_URL");
            System.exit(2);
        }
        String label = args[0];
        HttpServer web = webServer(Integer.parseInt(args[1]));
        HikariDataSource database = pool(args[2]);
        SimpleMeterRegistry meters = new SimpleMeterRegistry();

        KeplerOptions.Builder options = KeplerOptions.builder()
                .label(label)
                .dataDirectory(Path.of("data", label))
                .expectedNodes(3)
                .wrapStore(store -> new MeteredStore(store, meters))
                .chunkStorage(JdbcChunkStorage.open(database, label))
                .membership(() -> new RegistryMembership(database))
                .transport(() -> new HttpTransport(web));
        Optional.ofNullable(System.getenv("CLUSTER_SECRET")).ifPresent(options::clusterSecret);
        KeplerNode node = KeplerNode.start(options.buckets(List.of("files")).build());

        Bucket files = node.cluster().bucket("files");
        web.createContext(FILES, exchange -> serve(files, exchange));
        web.createContext(
                "/metrics",
                exchange -> respond(exchange, 200, meters.getMetersAsString().getBytes(UTF_8)));
        web.start();

        // The node ends first, because it needs the other two until then.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            node.close();
            web.stop(0);
            database.close();
        }));
        while (!node.awaitRedundant(3, Duration.ofSeconds(10))) {
            System.out.println("waiting for three instances");
        }
        System.out.println("ready at http://127.0.0.1:" + web.getAddress().getPort() + FILES);
    }

    static HttpServer webServer(int port) throws IOException {
        // Without this, each small response waits 40 ms for an acknowledgement.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        HttpServer web = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 256);
        web.setExecutor(Executors.newCachedThreadPool());
        return web;
    }

    /** Has more connections than the store has workers, so that heartbeats do not wait behind chunks. */
    static HikariDataSource pool(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMinimumIdle(1);
        pool.setMaximumPoolSize(10);
        return pool;
    }

    private static void serve(Bucket files, HttpExchange exchange) {
        String key = exchange.getRequestURI().getPath().substring(FILES.length());
        try {
            switch (exchange.getRequestMethod()) {
                case "GET" -> respond(exchange, 200, files.get(key));
                case "PUT" -> {
                    files.put(key, exchange.getRequestBody());
                    respond(exchange, 204, new byte[0]);
                }
                default -> respond(exchange, 405, new byte[0]);
            }
        } catch (IllegalArgumentException badKey) {
            respond(exchange, 400, (badKey.getMessage() + "\n").getBytes(UTF_8));
        } catch (IOException failed) {
            respond(
                    exchange,
                    failed instanceof NotFoundException ? 404 : 503,
                    (failed.getMessage() + "\n").getBytes(UTF_8));
        }
    }

    private static void respond(HttpExchange exchange, int status, byte[] body) {
        try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "application/octet-stream");
            exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
            if (body.length > 0) {
                exchange.getResponseBody().write(body);
            }
        } catch (IOException gone) {
            System.err.println("the client has left: " + gone);
        }
    }
}
