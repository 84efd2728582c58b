package io.keplerfs.gateway.http;

import com.google.common.reflect.Reflection;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NodeHealth;
import io.keplerfs.UnavailableException;
import io.keplerfs.access.Authenticator;
import io.keplerfs.access.KeyCache;
import io.keplerfs.admin.FakeBucket;
import io.keplerfs.admin.FakeCluster;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.gateway.http.call.GatewayAccess;
import io.keplerfs.gateway.http.call.GatewayOptions;
import io.keplerfs.gateway.http.call.HealthCheck;
import io.keplerfs.gateway.web.WebOptions;
import io.keplerfs.gateway.web.WebServer;
import io.keplerfs.gateway.web.WebService;
import io.keplerfs.gateway.web.message.GatewayLimits;
import io.keplerfs.gateway.web.message.TrustedProxies;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.Measure;
import io.keplerfs.values.MemberState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/** Runs a gateway on a free port with a fake cluster, which has the bucket {@code box}, and two kinds of clients. */
public final class GatewayFixture implements AutoCloseable {
    public static final Credentials ADMIN = Credentials.of("admin", "a".repeat(32));

    final FakeCluster cluster = new FakeCluster(Integer.MAX_VALUE);
    public final FakeMonitor monitor = new FakeMonitor();
    public final FakeKeys keys = new FakeKeys();
    final FakeBucket bucket = cluster.bucket("box");
    final List<Thread> threads = new CopyOnWriteArrayList<>();
    public final WebServer gateway;
    public final int port;
    final OkHttpClient client =
            new OkHttpClient.Builder().followRedirects(false).build();
    volatile List<Measure> measures = List.of();

    /** The time by which keys and links end. */
    volatile InstantSource wallClock = InstantSource.system();

    public volatile LongSupplier clusterMillis = System::currentTimeMillis;

    volatile NodeHealth health = new NodeHealth(true, true, 1, true, "", "");

    public GatewayFixture() throws IOException {
        this(TestLimits.defaults());
    }

    /** Result of a backup, which a test can replace. */
    volatile Function<Path, CompletableFuture<MetadataBackup>> backup =
            to -> CompletableFuture.failedFuture(new UnavailableException("no backup to " + to));

    private final Function<Path, CompletableFuture<MetadataBackup>> backups = to -> backup.apply(to);

    private final KeplerCluster served;

    public GatewayFixture(TestLimits limits) throws IOException {
        this(limits.chosen(), Optional.empty());
    }

    /** Serves this cluster in place of the fake one. */
    public GatewayFixture(KeplerCluster other) throws IOException {
        this(GatewayLimits.defaults(), Optional.of(other));
    }

    private GatewayFixture(GatewayLimits limits, Optional<KeplerCluster> other) throws IOException {
        served = other.orElse(cluster);
        cluster.buckets.put("box", bucket);
        cluster.clusterId = Optional.empty();
        cluster.members = List.of(
                FakeCluster.member(1, MemberState.ALIVE, true),
                FakeCluster.member(2, MemberState.SUSPECT, true),
                FakeCluster.member(3, MemberState.DEAD, false));
        gateway = newServer(limits);
        port = listen(gateway, 0, asked -> CompletableFuture.completedFuture(health));
    }

    int listen(WebServer server, int wantedPort, HealthCheck check) throws IOException {
        return newGateway(server, check).listen(wantedPort);
    }

    /** Opens a further port, which counts each request as it arrives. */
    public int listenAndCount(AtomicInteger requests) throws IOException {
        HttpGateway counted = newGateway(gateway, asked -> CompletableFuture.completedFuture(health));
        return gateway.listen("HTTP", 0, "no setting", Reflection.newProxy(WebService.class, (self, method, given) -> {
            if (method.getName().equals("open")) {
                requests.incrementAndGet();
            }
            return method.invoke(counted, given);
        }));
    }

    private HttpGateway newGateway(WebServer server, HealthCheck check) {
        GatewayOptions options = new GatewayOptions(
                "1.2.3", () -> clusterMillis.getAsLong(), () -> true, Optional.of(keys), backups, access());
        return new HttpGateway(server, options, served, check, monitor, () -> measures);
    }

    private WebServer newServer(GatewayLimits limits) {
        return new WebServer(
                new WebOptions(
                        "127.0.0.1",
                        Optional.empty(),
                        "node-a",
                        work -> {
                            Thread thread = new Thread(work, "kepler-node-a-http");
                            thread.setDaemon(true);
                            threads.add(thread);
                            return thread;
                        },
                        System::nanoTime,
                        InstantSource.system(),
                        limits,
                        TrustedProxies.NONE),
                monitor.traffic());
    }

    /** An open gateway, which also answers to the names in handwritten requests. It has no stored keys. */
    private GatewayAccess access() {
        Authenticator authenticator = new Authenticator(
                new KeyCache(new SimProcess(new SimLoop(0), 0), CompletableFuture::new),
                () -> wallClock.instant(),
                () -> cluster.clusterId,
                true);
        authenticator.useAdminKey(ADMIN, Path.of("/nowhere/admin.key"));
        return new GatewayAccess(
                HttpAccess.DEFAULT.withHosts(List.of("x")),
                authenticator,
                "http",
                "127.0.0.1",
                Stream::empty,
                Stream::empty);
    }

    /** Starts a request of an operator to a path. */
    public Request.Builder to(String path) {
        return new Request.Builder()
                .url("http://127.0.0.1:" + port + path)
                .header("Authorization", "Bearer " + ADMIN.bearerToken());
    }

    /** A response with its whole body. */
    public record Answer(int status, okhttp3.Headers headers, byte[] body) {
        public String text() {
            return new String(body, StandardCharsets.UTF_8);
        }

        public JsonObject json() {
            return JsonParser.parseString(text()).getAsJsonObject();
        }

        public String header(String name) {
            return String.valueOf(headers.get(name));
        }

        /** End of the problem type. */
        public String problem() {
            return json().get("type").getAsString().replace("urn:keplerfs:problem:", "");
        }

        public String detail() {
            return json().get("detail").getAsString();
        }
    }

    public Answer send(Request.Builder request) throws IOException {
        try (Response response = client.newCall(request.build()).execute()) {
            return new Answer(
                    response.code(), response.headers(), response.body().bytes());
        }
    }

    public Answer get(String path) throws IOException {
        return send(to(path));
    }

    public Answer put(String path, byte[] content) throws IOException {
        return send(to(path).put(body(content)));
    }

    Answer put(String path, String content) throws IOException {
        return put(path, content.getBytes(StandardCharsets.UTF_8));
    }

    public static RequestBody body(byte[] content) {
        return RequestBody.create(content, (MediaType) null);
    }

    /** Opens a connection on which a test sends any bytes. */
    Raw raw() throws IOException {
        return new Raw(new Socket("127.0.0.1", port));
    }

    record Raw(Socket socket) implements AutoCloseable {
        Raw {
            try {
                socket.setSoTimeout(20_000);
            } catch (IOException refused) {
                throw new java.io.UncheckedIOException(refused);
            }
        }

        Raw say(String text) throws IOException {
            return say(text.getBytes(StandardCharsets.ISO_8859_1));
        }

        Raw say(byte[] bytes) throws IOException {
            OutputStream out = socket.getOutputStream();
            out.write(bytes);
            out.flush();
            return this;
        }

        /** Reads the headers with the empty line after them. Returns an empty string at the end of the connection. */
        String head() throws IOException {
            ByteArrayOutputStream head = new ByteArrayOutputStream();
            InputStream in = socket.getInputStream();
            for (int b = in.read(); b >= 0; b = in.read()) {
                head.write(b);
                if (head.toString(StandardCharsets.ISO_8859_1).endsWith("\r\n\r\n")) {
                    break;
                }
            }
            return head.toString(StandardCharsets.ISO_8859_1);
        }

        String body(int length) throws IOException {
            return new String(socket.getInputStream().readNBytes(length), StandardCharsets.UTF_8);
        }

        /** Reads the headers and body of one response. */
        String answer() throws IOException {
            String head = head();
            java.util.regex.Matcher length = java.util.regex.Pattern.compile("(?i)content-length: (\\d+)")
                    .matcher(head);
            return head + (length.find() ? body(Integer.parseInt(length.group(1))) : "");
        }

        /** Reads everything until the gateway closes the connection. */
        String rest() throws IOException {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    @Override
    public void close() {
        gateway.close();
        client.dispatcher().executorService().shutdown();
        client.connectionPool().evictAll();
    }
}
