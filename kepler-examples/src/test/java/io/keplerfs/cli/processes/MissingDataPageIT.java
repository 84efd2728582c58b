package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletes the only replica of a chunk from the disk of a real node, and looks at all places that must report it. */
@Tag("long")
class MissingDataPageIT {
    @TempDir
    Path home;

    @Test
    void thePageTheCommandsAndTheMetricsShowALostChunkUntilItsFileIsDeleted() throws Exception {
        byte[] content = new byte[2_000_000];
        new Random(1).nextBytes(content);
        try (Daemons nodes = Daemons.start(home, 1);
                KeplerCluster cluster = nodes.a().connect();
                Browser browser = new Browser(nodes.all())) {
            Bucket box = cluster.createBucket("box");
            ClusterRepair repair = ClusterAdmin.of(cluster).repair();
            VersionId version = box.put("report", content).version();
            deleteChunkFiles(nodes.a());
            assertThatThrownBy(() -> box.get("report")).isInstanceOf(CorruptFileException.class);

            browser.open(nodes.a().url() + "/#/cluster")
                    .awaitText("h1", "1 file cannot be read")
                    .awaitText(".banner", "Data is missing.")
                    .awaitText(".unreadable a", "box/report")
                    .assertAccessible("missing data")
                    .screenshot("real-missing-data");
            assertThat(repair.missingFiles("", 10).files())
                    .containsExactly(new MissingFiles.File(
                            "box", "report", List.of(version), "no node has some chunks of the current version"));
            assertThat(new Http().text(nodes.a(), "/metrics")).contains("kepler_repair_missing_files 1");
            Daemon.Outcome listing = kepler(nodes.a(), "repair", "missing");
            assertThat(listing.output()).contains("box/report");
            assertThat(listing.exitCode()).isEqualTo(ExitCode.CORRUPT.code());
            assertThat(kepler(nodes.a(), "status").output()).contains("DATA IS MISSING");

            box.delete("report");
            await().atMost(Daemons.PATIENCE)
                    .until(() -> repair.missingFiles("", 0).count() == 0);
            browser.awaitText("h1", "One node, one replica")
                    .awaitGone(".banner")
                    .awaitGone(".unreadable");
        }
    }

    private static void deleteChunkFiles(Daemon node) throws IOException {
        try (Stream<Path> tree = Files.walk(node.dataDirectory().resolve("chunks"))) {
            for (Path file : tree.filter(Files::isRegularFile).toList()) {
                Files.delete(file);
            }
        }
    }

    private Daemon.Outcome kepler(Daemon node, String... words) throws IOException, InterruptedException {
        Map<String, String> environment = new HashMap<>(node.settings());
        environment.put("KEPLER_URL", node.url());
        return Daemon.run(environment, Files.createTempFile(home, "command", ".log"), words);
    }
}
