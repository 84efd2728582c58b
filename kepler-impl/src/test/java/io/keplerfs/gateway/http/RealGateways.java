package io.keplerfs.gateway.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/** Runs whole nodes in memory, each with a real gateway. They have the file {@code box/file}. */
public final class RealGateways implements AutoCloseable {
    public static final String SECRET = "correct horse battery staple";
    public static final Credentials ROOT = Credentials.root(SECRET);

    final InMemoryNetwork network = InMemoryNetwork.create();
    public final List<KeplerNode> nodes = new ArrayList<>();
    private final OkHttpClient client =
            new OkHttpClient.Builder().readTimeout(Duration.ofMinutes(1)).build();

    public RealGateways(int count, UnaryOperator<KeplerOptions.Builder> options) throws Exception {
        for (int i = 0; i < count; i++) {
            nodes.add(KeplerNode.start(options.apply(KeplerOptions.inMemory("n" + i, network)
                            .httpPort(0)
                            .seeds(i == 0 ? List.of() : List.of("127.0.0.1:4000")))
                    .build()));
        }
        for (KeplerNode node : nodes) {
            assertThat(count == 1 || node.awaitRedundant(count, Duration.ofMinutes(1)))
                    .isTrue();
        }
        nodes.get(0).cluster().createBucket("box").put("file", "private".getBytes(UTF_8));
    }

    public static RealGateways withSecret(int count) throws Exception {
        return new RealGateways(count, options -> options.clusterSecret(SECRET));
    }

    public AccessKeys keys() {
        return ClusterAdmin.of(nodes.get(0).cluster()).accessKeys();
    }

    public AccessKeys.Created key(Right right, String buckets) throws IOException {
        return keys().create(AccessKeyOptions.named("test").withRights(Rights.NONE.with(right, buckets)));
    }

    public String url(int node) {
        return "http://127.0.0.1:" + nodes.get(node).address().httpPort();
    }

    public Answer get(int node, String path, Credentials key) throws IOException {
        return send("GET", url(node) + path, key, "");
    }

    /** Calls the first node without a key. Headers are pairs of name and value. */
    public Answer call(String method, String path, String... headers) throws IOException {
        return send(method, url(0) + path, Credentials.NONE, "", headers);
    }

    public Answer send(String method, String url, Credentials key, String json, String... headers) throws IOException {
        Request.Builder request = new Request.Builder()
                .url(url)
                .headers(okhttp3.Headers.of(headers))
                .method(
                        method,
                        method.startsWith("P") ? RequestBody.create(json, MediaType.get("application/json")) : null);
        if (!key.equals(Credentials.NONE)) {
            request.header("Authorization", "Bearer " + key.bearerToken());
        }
        try (Response response = client.newCall(request.build()).execute()) {
            boolean endless = "text/event-stream".equals(response.header("Content-Type"));
            return new Answer(
                    response.code(),
                    response.headers(),
                    endless ? new byte[0] : response.body().bytes());
        }
    }

    @Override
    public void close() {
        client.connectionPool().evictAll();
        nodes.forEach(KeplerNode::close);
    }
}
