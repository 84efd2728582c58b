package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Takes three processes of each release through an update, back, and through the update again, while {@link MixedWrites} runs.
 * It follows docs/operating/upgrading.md. All nodes have COMPRESS, which must wait for format level 3.
 */
@Tag("long")
class UpgradeIT {
    private static final Map<String, String> SECRET =
            Map.of("CLUSTER_SECRET", "the secret of the cluster that is updated");

    private static final int LEVEL_OF_COMPRESSION = 3;

    @TempDir
    Path home;

    private ReleasedJar lastRelease;
    private Daemons nodes;
    private MixedWrites writes;

    static Stream<String> releases() throws IOException {
        return ReleasedJar.names().stream();
    }

    @ParameterizedTest
    @MethodSource("releases")
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void nodesAreUpdatedGoBackAndAreUpdatedAgainUnderWritesOfEveryKind(String name) throws Exception {
        lastRelease = ReleasedJar.of(name);
        nodes = Daemons.prepare(home, 3, SECRET);
        nodes.all()
                .forEach(node ->
                        lastRelease.install(node).with("NETWORK", "local").with("COMPRESS", "true"));
        lastRelease.recordClassesOf(nodes.a());
        try (S3Daemons cluster = S3Daemons.start(nodes);
                MixedWrites started = MixedWrites.start(cluster)) {
            writes = started;
            nodes.awaitRedundant();
            writes.roundThrough(nodes.a());

            UpgradeStatus updated = update();
            goBack();
            updateAgain();
            if (updated.level() < updated.targetLevel()) {
                finish();
                theLastReleaseIsRefused();
            }

            for (Daemon node : nodes.all()) {
                writes.verifyThrough(node);
            }
            assertThat(nodes.logs()).doesNotContain(" ERROR ");
        } catch (Exception | AssertionError failure) {
            System.out.println(nodes.logs());
            throw failure;
        }
    }

    /** No format level guards inline files above 64 KiB. So each release must work with those of a new node, also after the way back. */
    @ParameterizedTest
    @MethodSource("releases")
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void anOlderNodeServesAndChangesLargeInlineFiles(String name) throws Exception {
        ReleasedJar old = ReleasedJar.of(name);
        Path keys = Files.writeString(
                home.resolve("s3.keys"), "default " + Base64.getEncoder().encodeToString(new byte[32]) + "\n");
        try (Daemons mixed = Daemons.prepare(home, 3, Map.of("NETWORK", "local", "S3_KEY_FILE", keys.toString()))) {
            mixed.all().forEach(old::install);
            mixed.a().with("COMPRESS", "true");
            mixed.startAll();
            mixed.awaitRedundant();
            mixed.c().terminate();
            ReleasedJar.uninstall(mixed.c())
                    .with("INLINE_LIMIT_BYTES", "262144")
                    .start();
            mixed.awaitRedundant();
            LargeInlineFiles files = LargeInlineFiles.putThrough(mixed.c());
            assertThat(ChunkFiles.of(mixed.all()).files()).isZero();

            files.changeThrough(
                    mixed.a(), call(mixed.c(), ClusterUpgrade::status).level());
            files.verifyThrough(mixed.c());
            mixed.c().terminate();
            old.install(mixed.c()).start();
            mixed.awaitRedundant();

            files.verifyThrough(mixed.c());
            assertThat(mixed.logs()).doesNotContain(" ERROR ");
        }
    }

    /** A client could not repeat such a call at an old node after a lost answer. */
    @Test
    void theRoutesOfFileSystemsAreOfferedOnceAllNodesHaveThem() throws Exception {
        try (Daemons mixed = Daemons.prepare(home, 3, Map.of("EXPECTED_NODES", "3"))) {
            ReleasedJar old = ReleasedJar.of("161394af");
            old.install(mixed.a()).start();
            mixed.b().start();
            mixed.c().start();
            mixed.awaitRedundant();
            assertThat(featuresOf(mixed.b())).isEqualTo("appends");

            mixed.a().terminate();
            ReleasedJar.uninstall(mixed.a());
            mixed.a().start();

            await().atMost(Daemons.PATIENCE).until(() -> featuresOf(mixed.b()).equals("appends paths"));
        }
    }

    private static String featuresOf(Daemon node) throws IOException {
        URLConnection request = node.uri("/v1/buckets").toURL().openConnection();
        request.getInputStream().close();
        return request.getHeaderField("X-Kepler-Features");
    }

    private UpgradeStatus update() throws Exception {
        replace(nodes.a(), ReleasedJar::uninstall);
        lastRelease.keepRecordedClasses();
        UpgradeStatus mixed = call(nodes.a(), ClusterUpgrade::hold);
        assertThat(mixed.members())
                .extracting(UpgradeStatus.Member::newestLevel)
                .containsExactly(mixed.targetLevel(), mixed.level(), mixed.level());
        if (mixed.level() < mixed.targetLevel()) {
            assertThatThrownBy(() -> call(nodes.a(), ClusterUpgrade::finish))
                    .isInstanceOf(PreconditionFailedException.class)
                    .hasMessageContainingAll("node-b", "node-c");
        }
        assertThat(kepler(nodes.b(), "status", "--await-redundant", "3"))
                .contains("any one of these nodes may be stopped");

        replace(nodes.b(), ReleasedJar::uninstall);
        replace(nodes.c(), ReleasedJar::uninstall);
        UpgradeStatus updated = call(nodes.c(), ClusterUpgrade::status);
        assertThat(updated.level()).isEqualTo(mixed.level());
        assertThat(updated.held()).isTrue();
        assertThat(updated.risesIn()).isEmpty();
        if (updated.level() < LEVEL_OF_COMPRESSION) {
            compressionWaitsForItsLevel();
        } else {
            assertThat(compressesASmallFile(nodes.c())).isTrue();
            writes.verifyThrough(nodes.c());
        }
        return updated;
    }

    private void compressionWaitsForItsLevel() throws Exception {
        assertThat(compressesASmallFile(nodes.c())).isFalse();
        assertThat(nodes.c().log()).contains("COMPRESS waits for format level 3");
        assertThat(startCompression())
                .hasSize(3)
                .allSatisfy(node -> assertThat(node.obstacle()).contains("format level 3"));
        writes.verifyThrough(nodes.c());
        assertThat(startCompression())
                .allSatisfy(node -> assertThat(node.compressedChunks()).isZero());
    }

    /** Puts a new text, and looks for it in the commit log. */
    private static boolean compressesASmallFile(Daemon node) throws IOException {
        String name = UUID.randomUUID().toString();
        String text = name.repeat(100);
        try (KeplerCluster cluster = node.connect()) {
            Bucket bucket = cluster.createBucket(name);
            bucket.put(
                    "text",
                    text.getBytes(StandardCharsets.ISO_8859_1),
                    PutOptions.defaults().withDurability(Durability.ALL));
            assertThat(bucket.get("text")).asString(StandardCharsets.ISO_8859_1).isEqualTo(text);
            bucket.delete("text");
            cluster.deleteBucket(name);
        }
        for (Path file : MoreFiles.listFiles(node.dataDirectory().resolve("commitlog"))) {
            if (file.toString().endsWith(".seg")
                    && Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
                return false;
            }
        }
        return true;
    }

    /** A report leaves out the nodes that take more than a few seconds to answer. */
    private List<CompressionStatus> startCompression() throws KeplerException {
        try (KeplerCluster cluster = nodes.a().connect()) {
            RepairReport ofAll = await().atMost(Daemons.PATIENCE)
                    .until(
                            () -> ClusterAdmin.of(cluster).repair().start(RepairJob.COMPRESSION),
                            report -> report.silent().isEmpty());
            return ofAll.nodes().stream()
                    .map(node -> node.compression().orElseThrow())
                    .toList();
        }
    }

    private void goBack() throws Exception {
        for (Daemon node : nodes.all()) {
            replace(node, lastRelease::install);
        }
        writes.verifyThrough(nodes.a());
    }

    private void updateAgain() throws Exception {
        for (Daemon node : nodes.all()) {
            replace(node, ReleasedJar::uninstall);
        }
        assertThat(call(nodes.b(), ClusterUpgrade::status).held())
                .as("the hold has outlasted the way back")
                .isTrue();
        UpgradeStatus resumed = call(nodes.b(), ClusterUpgrade::resume);
        assertThat(resumed.risesIn().isPresent()).isEqualTo(resumed.level() < resumed.targetLevel());
    }

    private void finish() throws Exception {
        int target = call(nodes.a(), ClusterUpgrade::status).targetLevel();

        assertThat(kepler(nodes.a(), "upgrade", "finish")).startsWith("format level " + target + "\n");

        for (Daemon node : nodes.all()) {
            await().atMost(Daemons.PATIENCE)
                    .until(() -> call(node, ClusterUpgrade::status).level() == target);
        }
        nodes.awaitRedundant();
        for (Daemon node : nodes.all()) {
            writes.roundThrough(node);
        }
        assertThat(compressesASmallFile(nodes.c())).isTrue();
        await().atMost(Daemons.PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(startCompression())
                        .hasSize(3)
                        .allSatisfy(node -> assertThat(node.compressedChunks()).isPositive()));
    }

    private void theLastReleaseIsRefused() throws Exception {
        try (Daemon old = lastRelease
                .install(nodes.outsider("node-old"))
                .with("NETWORK", "local")
                .start()) {
            stop(nodes.c());
            assertThat(lastRelease.install(nodes.c()).start().awaitExit()).isNotZero();
            assertThat(nodes.c().log()).contains("use a release that is at least as new");
            start(nodes.c(), ReleasedJar::uninstall);

            await().atMost(Daemons.PATIENCE)
                    .failFast(old::requireRunning)
                    .untilAsserted(() -> assertThat(nodes.logs()).containsPattern("node-old.* is refused as a member"));
            writes.roundThrough(nodes.b());
            try (KeplerCluster member = nodes.a().connect();
                    KeplerCluster refused = old.connect()) {
                assertThat(ClusterAdmin.of(member).views().status().members())
                        .extracting(ViewStatus.Member::label)
                        .containsExactly("node-a", "node-b", "node-c");
                assertThat(refused.status().health().ready()).isFalse();
            }
        }
    }

    /** Two nodes miss the whole delete of a bucket. The third may return in the middle of one. */
    private void replace(Daemon node, UnaryOperator<Daemon> release) throws Exception {
        stop(node);
        if (!node.equals(nodes.c())) {
            writes.awaitBucketDelete();
        }
        start(node, release);
    }

    /** One round of writes meets the node while it stops, and one misses it. */
    private void stop(Daemon node) throws Exception {
        Daemon other = node.equals(nodes.a()) ? nodes.b() : nodes.a();
        writes.avoid(node);
        node.askToStop();
        writes.roundThrough(other);
        node.awaitExit();
        writes.roundThrough(other);
    }

    private void start(Daemon node, UnaryOperator<Daemon> release) throws Exception {
        release.apply(node).start();
        nodes.awaitRedundant();
        writes.useAll();
        writes.roundThrough(node);
    }

    private interface UpgradeCall {
        UpgradeStatus on(ClusterUpgrade upgrade) throws KeplerException;
    }

    private static UpgradeStatus call(Daemon node, UpgradeCall call) throws KeplerException {
        try (KeplerCluster cluster = node.connect()) {
            return call.on(ClusterAdmin.of(cluster).upgrade());
        }
    }

    /** Runs a command of this release through the node, and returns its output. */
    private String kepler(Daemon node, String... arguments) throws IOException, InterruptedException {
        Map<String, String> variables =
                Map.of("KEPLER_URL", node.url(), "CLUSTER_SECRET", SECRET.get("CLUSTER_SECRET"));
        Daemon.Outcome outcome = Daemon.run(variables, Files.createTempFile(home, "command", ".log"), arguments);
        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
        return outcome.output();
    }
}
