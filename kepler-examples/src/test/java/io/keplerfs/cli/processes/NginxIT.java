package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.Bucket;
import io.keplerfs.Credentials;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.cli.content.Sha256;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Puts a real nginx in front of a node. Every request then comes from a loopback address. */
@Tag("long")
class NginxIT {
    private static final String SECRET = "correct horse battery staple";

    @TempDir
    private Path home;

    private final int port = FreePorts.next();
    private final List<AutoCloseable> running = new ArrayList<>();

    NginxIT() throws IOException {}

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable part : running) {
            part.close();
        }
    }

    private int startNode(List<String> secrets) throws IOException {
        return startNode(KeplerOptions.local("node-a", home.resolve("data")), secrets);
    }

    private int startNode(KeplerOptions.Builder options, List<String> secrets) throws IOException {
        KeplerNode node = KeplerNode.start(options.httpPort(0)
                .clusterSecrets(secrets)
                .trustedProxies(List.of("127.0.0.1"))
                .build());
        running.add(node);
        node.cluster().createBucket("box");
        return node.address().httpPort();
    }

    private void startNginx(String servers) throws IOException {
        running.add(Nginx.start(home, servers));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStrangerGets401ThroughAProxyWithOnlyProxyPass(boolean withSecret) throws Exception {
        int node = startNode(withSecret ? List.of(SECRET) : List.of());
        startNginx(
                "server { listen 127.0.0.1:" + port + "; location / { proxy_pass http://127.0.0.1:" + node + "; } }");

        for (String call : List.of(
                "GET /v1/keys",
                "POST /v1/keys",
                "POST /v1/access-keys",
                "POST /v1/backup?to=" + home.resolve("stolen.db"),
                "POST /v1/cluster/force-view?survivors=node-a&accept-data-loss=true",
                "POST /v1/cluster/members/node-a/drain",
                "POST /v1/cluster/members/node-a/evict",
                "POST /v1/repair/queue/pause",
                "POST /v1/repair/throttle?bytesPerSecond=100000")) {
            assertThat(status(call)).as(call).isEqualTo(401);
        }
        assertThat(home.resolve("stolen.db")).doesNotExist();
        assertThat(status("GET /v1/files/box")).isEqualTo(withSecret ? 401 : 200);
        assertThat(status("GET /health/live")).isEqualTo(200);
    }

    /** The events of a quiet node would take a minute to fill the buffer of nginx. */
    @Test
    void eventsPassAProxyThatBuffersOtherAnswers() throws Exception {
        int node = startNode(List.of());
        startNginx(
                "server { listen 127.0.0.1:" + port + "; location / { proxy_pass http://127.0.0.1:" + node + "; } }");
        var events = URI.create("http://127.0.0.1:" + port + "/v1/cluster/events")
                .toURL()
                .openConnection();
        events.setReadTimeout(30_000);
        try (InputStream in = events.getInputStream()) {
            assertThat(in.readNBytes(13)).asString(UTF_8).isEqualTo("event: status");
        }
    }

    private int status(String call) throws Exception {
        String[] words = call.split(" ", 2);
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + words[1]))
                .version(HttpClient.Version.HTTP_1_1)
                .method(words[0], HttpRequest.BodyPublishers.noBody())
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private void startAsDocumented() throws Exception {
        Nginx.makeCertificate(home, "nodes-ca");
        KeplerOptions.Builder options = KeplerOptions.local("node-a", home.resolve("data"))
                .httpTls(home.resolve("nodes-ca.crt"), home.resolve("nodes-ca.key"));
        running.add(Nginx.asDocumented(home, port, startNode(options, List.of(SECRET)), true));
    }

    /** Stands for a node in an outage. It dies after it has read a write if the flag is set, and clears that. */
    private int startUnavailableNode(AtomicBoolean diesNext) throws IOException {
        HttpServer node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext("/", exchange -> {
            try (exchange) {
                if (!exchange.getRequestMethod().equals("DELETE") || !diesNext.getAndSet(false)) {
                    byte[] problem =
                            "{\"type\":\"urn:keplerfs:problem:unavailable\",\"detail\":\"outage\"}".getBytes(UTF_8);
                    exchange.getResponseHeaders().add("Content-Type", "application/problem+json");
                    exchange.getResponseHeaders().add("Connection", "close");
                    exchange.sendResponseHeaders(503, problem.length);
                    exchange.getResponseBody().write(problem);
                }
            }
        });
        node.start();
        running.add(() -> node.stop(0));
        return node.getAddress().getPort();
    }

    @Test
    void anUnavailableWriteIsIndeterminateOnlyIfAnotherNodeHasGotIt() throws Exception {
        AtomicBoolean diesNext = new AtomicBoolean();
        running.add(
                Nginx.asDocumented(home, port, startUnavailableNode(diesNext), startUnavailableNode(diesNext), false));
        try (KeplerCluster remote = KeplerCluster.connect(
                "https://127.0.0.1:" + port, Credentials.NONE.trusting(home.resolve("files.crt")))) {
            Bucket box = remote.bucket("box");
            for (int firstNode = 0; firstNode < 3; firstNode++) {
                assertThatThrownBy(() -> box.delete("a")).isInstanceOf(UnavailableException.class);
            }

            diesNext.set(true);

            assertThatThrownBy(() -> box.delete("a")).isInstanceOf(IndeterminateException.class);
        }
    }

    @Test
    void theAccessLogHasNoQuery() throws Exception {
        startAsDocumented();
        Credentials key = Credentials.root(SECRET).trusting(home.resolve("files.crt"));
        try (KeplerCluster root = KeplerCluster.connect("https://127.0.0.1:" + port, key)) {
            root.bucket("box").listPage(ListOptions.prefix("only-in-the-query"));
        }

        Path log = home.resolve("kepler.log");
        await().untilAsserted(() -> assertThat(log).content().contains("GET /v1/files/box"));
        assertThat(log).content().doesNotContain("only-in-the-query");
    }

    @Test
    void thePageWorksThroughTheProxyAndLearnsNoAddressOfAMember() throws Exception {
        startAsDocumented();
        try (Browser browser = new Browser(List.of())) {
            browser.devTools.call("Security.setIgnoreCertificateErrors", Map.of("ignore", true));
            browser.open("https://files.example:" + port)
                    .signIn(Credentials.root(SECRET).bearerToken())
                    .awaitText(".via", "node-a");
            browser.drop(Files.writeString(home.resolve("a.txt"), "through nginx"))
                    .click("a.txt");
            browser.download(home.resolve("downloads"), List.of("a.txt"));

            assertThat(home.resolve("downloads/a.txt")).hasContent("through nginx");
            assertThat(browser.evaluate(
                                    "fetch('/v1/session', {headers: {'X-Kepler-Page': 'none'}}).then(answer => answer.text())")
                            .getAsString())
                    .matches("\\{\"auth\":\"keys\",\"cluster\":\"[0-9a-f]{64}\"}\n");
        }
    }

    @Test
    void theConfigurationOfTheDocumentsCarriesLargeFilesOddKeysAndLinks() throws Exception {
        startAsDocumented();
        String url = "https://127.0.0.1:" + port;
        Path certificate = home.resolve("files.crt");

        try (KeplerCluster root =
                        KeplerCluster.connect(url, Credentials.root(SECRET).trusting(certificate));
                KeplerCluster stranger = KeplerCluster.connect(url, Credentials.NONE.trusting(certificate))) {
            Bucket box = root.bucket("box");
            Map<String, String> metadata = Map.of("my_name.1", "\u00e9".repeat(2000));
            box.put(
                    "large",
                    new SeededStream(1, 20 << 20),
                    PutOptions.defaults().withMetadata(metadata));
            try (InputStream large = box.open("large")) {
                assertThat(Sha256.of(large)).isEqualTo(Sha256.of(new SeededStream(1, 20 << 20)));
            }
            assertThat(box.find("large").orElseThrow().metadata()).isEqualTo(metadata);
            for (String key : List.of("..", "a//b", "a/../b", "a b+%?")) {
                assertThat(box.put(key, new byte[1]).key()).isEqualTo(key);
            }
            assertThat(ClusterAdmin.of(root)
                            .accessKeys()
                            .signLink("box", "large", Optional.empty(), Duration.ofHours(1)))
                    .asString()
                    .startsWith(url + "/v1/files/box/large?");
            assertThatThrownBy(stranger::buckets).isInstanceOf(ForbiddenException.class);
        }
    }

    @Test
    void aClientCannotForgeWhatTheProxyTells() throws Exception {
        startAsDocumented();
        String url = "https://127.0.0.1:" + port;
        Process curl = new ProcessBuilder(
                        ToolCheck.program("curl"),
                        "-sk",
                        "--noproxy",
                        "*",
                        url + "/v1/links",
                        "-HAuthorization: Bearer " + Credentials.root(SECRET).bearerToken(),
                        "-HContent-Type: application/json",
                        "-HForwarded: for=192.0.2.1;proto=http;host=forged.example",
                        "-HX-Forwarded-Proto: http",
                        "-HX-Forwarded-Host: forged.example",
                        "-d{\"bucket\":\"box\",\"key\":\"a\"}")
                .start();

        assertThat(curl.getInputStream().readAllBytes()).asString(UTF_8).contains(url + "/v1/files/box/a?");
    }
}
