package io.keplerfs.follow.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.base.wire.JsonTrees;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;

/** Takes events on loopback, and keeps those that it has confirmed, by bucket. */
public final class TestReceiver implements AutoCloseable {
    private final HttpServer server;
    private final Map<String, BlockingQueue<Post>> confirmed = new ConcurrentHashMap<>();

    /** The status for the events of a bucket. Without one it is 200. */
    final Map<String, ToIntFunction<Post>> answers = new ConcurrentHashMap<>();

    public record Post(String signature, byte[] body) {
        JsonObject json() {
            return JsonTrees.parse(new String(body, UTF_8)).getAsJsonObject();
        }

        public boolean isTest() {
            return !json().has("Records");
        }

        /** A field of the record, such as {@code s3.object.key}. Empty if it is missing. */
        public String field(String path) {
            JsonObject parent =
                    isTest() ? json() : json().getAsJsonArray("Records").get(0).getAsJsonObject();
            String[] names = path.split("\\.", -1);
            for (int at = 0; at < names.length - 1 && parent != null; at++) {
                parent = parent.getAsJsonObject(names[at]);
            }
            String last = names[names.length - 1];
            return parent != null && parent.has(last) ? parent.get(last).getAsString() : "";
        }

        public String key() {
            return field("s3.object.key");
        }
    }

    public TestReceiver() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            Post post = new Post(
                    exchange.getRequestHeaders().getFirst("X-Kepler-Signature"),
                    exchange.getRequestBody().readAllBytes());
            String bucket = post.field(post.isTest() ? "Bucket" : "s3.bucket.name");
            int status = answers.getOrDefault(bucket, any -> 200).applyAsInt(post);
            if (status == 200) {
                queueOf(bucket).add(post);
            }
            exchange.getResponseHeaders().add("Location", "/elsewhere");
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        server.start();
    }

    int port() {
        return server.getAddress().getPort();
    }

    public String url() {
        return "http://127.0.0.1:" + port() + "/events?token=hidden";
    }

    public BlockingQueue<Post> queueOf(String bucket) {
        return confirmed.computeIfAbsent(bucket, unseen -> new LinkedBlockingQueue<>());
    }

    Post next(String bucket) throws InterruptedException {
        Post post = queueOf(bucket).poll(1, TimeUnit.MINUTES);
        assertThat(post).as("an event of " + bucket).isNotNull();
        return post;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
