package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Durability;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a pass of compression on real nodes with the command line, and watches it there and in the web console. */
@Tag("long")
class CompressionPageIT {
    @TempDir
    Path home;

    @Test
    void thePageAndTheCommandsShowWhatAPassSaves() throws Exception {
        byte[] text = IntStream.range(100_000, 500_000)
                .mapToObj(line -> "line " + line + " of a report\n")
                .collect(Collectors.joining())
                .getBytes(US_ASCII);
        try (Daemons nodes = Daemons.start(home, 3, Map.of("COMPRESS", "true"));
                KeplerCluster cluster = nodes.a().connect();
                Browser browser = new Browser(nodes.all())) {
            // The first comparison of the owners would copy a chunk that is on its way, and such a copy is compressed
            // at once.
            nodes.awaitRedundant();
            cluster.createBucket("box")
                    .put("report", text, PutOptions.defaults().withDurability(Durability.ALL));
            browser.open(nodes.a().url() + "/#/cluster")
                    .awaitText(".nodes header", "Compression saves 0 B, 28.8 MB pending");

            assertThat(kepler(nodes.a(), "compression", "start")).containsPattern("node-c .* running");

            browser.awaitText(".nodes header", "Compression saves 2").awaitText(".heart", "9.6 MB");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> ClusterAdmin.of(cluster).repair().status().nodes().stream()
                            .allMatch(node -> node.compression().orElseThrow().pendingChunks() == 0));
            browser.evaluate("document.querySelector('.nodes tbody button').click()");
            browser.awaitText(".node-more", "MB saved")
                    .assertAccessible("compression")
                    .screenshot("real-compression");
            assertThat(kepler(nodes.b(), "status"))
                    .containsPattern(
                            "compression: 2\\d\\.\\d MB saved of 28.8 MB in chunks, 0 B pending, on for 3 of 3 nodes");
            assertThat(kepler(nodes.b(), "compression")).containsPattern("node-a +3 +9.6 MB .* 0 B +waiting");
            assertThat(kepler(nodes.b(), "compression", "pause", "--node", "node-b"))
                    .containsPattern("node-b +3 +9.6 MB .* paused");
        }
    }

    private String kepler(Daemon node, String... words) throws IOException, InterruptedException {
        Map<String, String> environment = new HashMap<>(node.settings());
        environment.put("KEPLER_URL", node.url());
        Daemon.Outcome outcome = Daemon.run(environment, Files.createTempFile(home, "command", ".log"), words);
        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
        return outcome.output();
    }
}
