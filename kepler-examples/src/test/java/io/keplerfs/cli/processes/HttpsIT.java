package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command line, the browser page and the log of a node whose gateway speaks TLS. */
@Tag("long")
class HttpsIT {
    @TempDir
    Path home;

    @BeforeEach
    void makeCertificate() throws Exception {
        Process openssl = new ProcessBuilder(
                        "sh",
                        "-c",
                        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=files.example -keyout key -out cert")
                .directory(home.toFile())
                .start();
        ToolCheck.require(openssl.waitFor() == 0, "needs openssl");
    }

    private Daemon node(String label) throws IOException {
        return new Daemon(label, home, FreePorts.next(), FreePorts.next(), 0)
                .with("HTTP_TLS_CERT", home.resolve("cert").toString())
                .with("HTTP_TLS_KEY", home.resolve("key").toString());
    }

    private static String awaitUrl(Daemon node) {
        String url = "https://127.0.0.1:" + node.port("HTTP_PORT");
        await().atMost(Daemons.PATIENCE)
                .failFast(node::requireRunning)
                .until(() -> node.log().contains(url));
        return url;
    }

    @Test
    void thePageMovesToAnotherNodeWhenItsNodeStops() throws Exception {
        try (Daemon first = node("node-a").start();
                Daemon second = node("node-b")
                        .with("SEEDS", "127.0.0.1:" + first.port("GOSSIP_PORT"))
                        .start();
                Browser browser = new Browser(List.of())) {
            browser.devTools.call("Security.setIgnoreCertificateErrors", Map.of("ignore", true));
            browser.allow(awaitUrl(second)).open(awaitUrl(first) + "/#/cluster").awaitText(".nodes", "node-b");
            browser.reload().awaitText(".via", "node-a").evaluate("probe.drawn()");

            first.terminate();

            browser.awaitText(".banner", "The console continues through node-b");
        }
    }

    @Test
    void commandsNeedNoNewStepAndOnlyTheOperatorsMistakesReachTheLog() throws Exception {
        String certificate = home.resolve("cert").toString();
        try (Daemon node = node("node-a").start()) {
            String url = awaitUrl(node);

            for (int i = 0; i < 20; i++) {
                assertThat(answerTo(node, "GET / HTTP/1.1\r\n\r\n")).contains("400 Bad Request", "https://");
                assertThat(answerTo(node, "\026\003\003\000\004\001\000\000\000"))
                        .doesNotContain("HTTP");
            }
            assertThat(run(Map.of("KEPLER_URL", url)).output()).contains("KEPLER_CA_FILE");
            assertThat(node.log()).doesNotContain("Exception");

            Files.writeString(home.resolve("key"), "");
            await().atMost(Daemons.PATIENCE).until(() -> node.log().contains("keeps its former certificate"));
            assertThat(run(node.settings()).exitCode()).isZero();
            assertThat(run(Map.of("KEPLER_URL", url, "KEPLER_CA_FILE", certificate))
                            .exitCode())
                    .isZero();
            assertThat(node.log()).containsOnlyOnce("keeps its former certificate");
        }
    }

    private Daemon.Outcome run(Map<String, String> environment) throws Exception {
        return Daemon.run(environment, Files.createTempFile(home, "command", ".log"), "buckets");
    }

    private static String answerTo(Daemon node, String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port("HTTP_PORT"))) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }
}
