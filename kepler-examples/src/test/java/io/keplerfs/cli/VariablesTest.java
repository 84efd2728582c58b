package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each environment variable must do something. A name in the help is not enough. */
@Tag("long")
class VariablesTest {
    /** No setting has this value by default. So it shows in the options, or in the reason why it is refused. */
    private static final String ODD = "odd";

    @TempDir
    private Path directory;

    static Set<String> nodeVariables() {
        String config = new Terminal().run("node", "--print-config", "--json").out();
        return JsonParser.parseString(config).getAsJsonObject().keySet();
    }

    @ParameterizedTest
    @MethodSource("nodeVariables")
    void aNodeTakesTheValueOrSaysWhyNot(String variable) throws IOException {
        assertTakenOrRefused(variable, variable, ODD);
        assertTakenOrRefused(variable, variable + "_FILE", fileWith(ODD));
    }

    private static void assertTakenOrRefused(String setting, String variable, String value) {
        Terminal.Result result = new Terminal()
                .with(setting.equals("NODE_ID") ? "ZONE" : "NODE_ID", "a")
                .with(variable, value)
                .withStarter(options -> {
                    throw new IOException("started with " + options + options.clusterSecrets());
                })
                .run("node");

        assertThat(result.err()).as(variable).containsAnyOf(ODD, setting);
    }

    private String fileWith(String text) throws IOException {
        // Only its owner can read a temporary file, as the file of a secret needs it.
        return Files.writeString(Files.createTempFile(directory, "variable", ""), text)
                .toString();
    }

    @FunctionalInterface
    private interface Effect {
        void check(String variable) throws Exception;
    }

    private Map<String, Effect> clientEffects() {
        Credentials root = Credentials.root(ODD);
        Effect trusted = name -> assertThat(credentials(name, ODD).caFile()).contains(Path.of(ODD));
        Effect https = name -> {
            trusted.check(name);
            assertThat(url(name, ODD)).startsWith("https://");
        };
        return Map.ofEntries(
                effect(
                        "KEPLER_URL",
                        name -> assertThat(url(name, "http://odd:1")).isEqualTo("http://odd:1")),
                effect("BIND_HOST", name -> assertThat(url(name, ODD)).isEqualTo("http://odd:3000")),
                effect("HTTP_PORT", name -> assertThat(url(name, "1")).isEqualTo("http://127.0.0.1:1")),
                effect("HTTP_TLS_CERT", https),
                effect("HTTP_TLS_CERT_FILE", https),
                effect("KEPLER_CA_FILE", trusted),
                effect(
                        "KEPLER_PROFILE",
                        name -> assertThat(new Terminal()
                                        .with("HOME", directory.toString())
                                        .with(name, ODD)
                                        .run("ls")
                                        .err())
                                .contains("no profile odd")),
                effect("KEPLER_PROFILES_FILE", name -> assertProfilesAreIn(name, "")),
                effect("XDG_CONFIG_HOME", name -> assertProfilesAreIn(name, "kepler/profiles")),
                effect("APPDATA", name -> assertProfilesAreIn(name, "kepler/profiles")),
                effect("HOME", name -> assertProfilesAreIn(name, ".config/kepler/profiles")),
                effect(
                        "KEPLER_KEY",
                        name -> assertThat(credentials(name, "kfs_id_odd")).isEqualTo(new Credentials("kfs_id_odd"))),
                effect(
                        "KEPLER_KEY_FILE",
                        name -> assertThat(credentials(name, fileWith("kfs_id_odd")))
                                .isEqualTo(new Credentials("kfs_id_odd"))),
                effect(
                        "CLUSTER_SECRET",
                        name -> assertThat(credentials(name, ODD)).isEqualTo(root)),
                effect(
                        "CLUSTER_SECRET_FILE",
                        name -> assertThat(credentials(name, fileWith(ODD))).isEqualTo(root)),
                effect("KEPLER_FENCING_TOKEN", VariablesTest::assertLockSets),
                effect(
                        "AWS_ACCESS_KEY_ID",
                        name -> assertThat(bench("http", name, ODD)).contains("Credential=odd/")),
                effect(
                        "AWS_SECRET_ACCESS_KEY",
                        name -> assertThat(bench("http", name, "")).contains("work only together")),
                effect(
                        "AWS_REGION",
                        name -> assertThat(bench("http", name, ODD)).contains("/odd/s3/")),
                effect(
                        "AWS_SESSION_TOKEN",
                        name -> assertThat(bench("http", name, ODD))
                                .containsIgnoringCase("x-amz-security-token=[odd]")),
                effect(
                        "AWS_CA_BUNDLE",
                        name -> assertThat(bench("https", name, "odd.pem")).contains("odd.pem")));
    }

    private void assertProfilesAreIn(String variable, String file) {
        Path odd = directory.resolve(ODD);
        Terminal terminal = new Terminal().with("HOME", directory.toString()).with(variable, odd.toString());

        assertThat(terminal.run("profile", "list").err())
                .contains(odd.resolve(file).toString());
    }

    private static Map.Entry<String, Effect> effect(String variable, Effect effect) {
        return Map.entry(variable, effect);
    }

    /** The commands have no table of their variables. So a new one gets its line in {@link #clientEffects}. */
    @TestFactory
    Stream<DynamicTest> aCommandFollowsItsVariable() {
        return clientEffects().entrySet().stream()
                .map(one -> DynamicTest.dynamicTest(
                        one.getKey(), () -> one.getValue().check(one.getKey())));
    }

    private static Credentials credentials(String variable, String value) {
        return Credentials.from(Map.of(variable, value));
    }

    private static String url(String variable, String value) {
        Terminal terminal = new Terminal().with(variable, value);
        terminal.run("buckets");
        return terminal.connectedTo().get(0);
    }

    private static void assertLockSets(String variable) throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/bin/sh")), "needs a shell");
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            assertThat(node.awaitReady(Duration.ofSeconds(60))).isTrue();
            node.cluster().createBucket("jobs");

            Terminal.Result result = new Terminal()
                    .calling(node)
                    .run(
                            "lock",
                            "jobs/lock",
                            "--url",
                            node.httpUri().orElseThrow().toString(),
                            "--",
                            "/bin/sh",
                            "-c",
                            "exit $((40 + (" + variable + " > 0)))");

            assertThat(result.exitCode()).as(result.err()).isEqualTo(41);
        }
    }

    /** Runs the benchmark against a server that refuses everything. Returns its errors, and the headers that it sent. */
    private String bench(String scheme, String variable, String value) throws IOException {
        List<String> headers = new CopyOnWriteArrayList<>();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            headers.add(exchange.getRequestHeaders().entrySet().toString());
            exchange.sendResponseHeaders(403, -1);
            exchange.close();
        });
        server.start();
        try {
            Terminal terminal = new Terminal()
                    .with("AWS_ACCESS_KEY_ID", "id")
                    .with("AWS_SECRET_ACCESS_KEY", "secret")
                    .with(variable, value);
            String target =
                    "s3 url=" + scheme + "://127.0.0.1:" + server.getAddress().getPort();
            return terminal.run("bench", "--dir", directory.toString(), "--timeout", "10s", "-t", target)
                            .err()
                    + headers;
        } finally {
            server.stop(0);
        }
    }
}
