package io.keplerfs.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.cli.Terminal;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code webhook} against a real node. */
@Tag("long")
class WebhookCommandTest {
    private static final String SECRET = "correct horse battery staple";

    @Test
    void aWebhookIsAddedShownRestartedAndRemoved() throws IOException {
        List<String> posted = new CopyOnWriteArrayList<>();
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            posted.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
        String url = "http://127.0.0.1:" + receiver.getAddress().getPort();
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(SECRET)
                .targets(List.of(
                        Target.webhook("hook", url, "a long random text"), Target.kepler("offsite", url, "", "")))
                .build())) {
            Terminal terminal = new Terminal().calling(node).with("CLUSTER_SECRET", SECRET);
            node.cluster().createBucket("box").put("in/old.jpg", new byte[1]);
            Mirrors mirrors = ClusterAdmin.of(node.cluster()).mirrors();
            mirrors.add("box", "offsite", MirrorOptions.defaults());

            assertThat(terminal.run("webhook", "add", "box", "hook", "--events", "get")
                            .err())
                    .contains("'get' is not supported");
            assertThat(terminal.run(
                                    "webhook",
                                    "add",
                                    "box",
                                    "hook",
                                    "--events",
                                    "put",
                                    "--prefix",
                                    "in/",
                                    "--suffix",
                                    ".jpg")
                            .out())
                    .contains("hook gets s3:ObjectCreated:* of box/in/*.jpg");
            assertThat(terminal.run("webhook", "--json").out())
                    .contains("\"suffix\":\".jpg\"")
                    .doesNotContain("offsite");
            assertThat(terminal.run("webhook", "add", "box", "hook", "--suffix", ".jpg", "--suffix", ".png")
                            .out())
                    .contains(
                            "of box/*.jpg",
                            "of box/*.png",
                            "replaced the filter for s3:ObjectCreated:* of box/in/*.jpg");
            assertThat(terminal.run("webhook", "add", "box", "hook", "--filter", "prefix=in/,sufix=.jpg")
                            .err())
                    .contains("'sufix' is no field");
            assertThat(terminal.run(
                                    "webhook",
                                    "add",
                                    "box",
                                    "hook",
                                    "--filter",
                                    "events=put,delete,suffix=.jpg",
                                    "--filter",
                                    "events=delete,suffix=.gif",
                                    "--json")
                            .out())
                    .contains("{\"events\":[\"s3:ObjectRemoved:*\"],\"suffix\":\".gif\"}")
                    .containsPattern("replacedFilters\":\\[\\{[^}]*\\.png\"}]");
            assertThat(terminal.run("webhook", "pause", "box", "hook").out()).contains("paused");
            terminal.run("webhook", "resume", "box", "hook", "--from", "all");
            await().atMost(Duration.ofMinutes(1)).until(() -> posted.toString().contains("in/old.jpg"));

            assertThat(terminal.run("webhook", "remove", "box", "offsite").err())
                    .contains("has no webhook");
            assertThat(terminal.run("webhook", "remove", "box", "hook").exitCode())
                    .isZero();
            assertThat(mirrors.list()).extracting(one -> one.target()).containsExactly("offsite");
        } finally {
            receiver.stop(0);
        }
    }
}
