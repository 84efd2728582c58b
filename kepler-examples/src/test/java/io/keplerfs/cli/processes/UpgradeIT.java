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
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Updates three processes as docs/operating/upgrading.md says. Those of the last release go through a rolling update, back, and through
 * the update again, while {@link MixedWrites} runs. Those of older releases are stopped together.
 */
@Tag("long")
class UpgradeIT {
    private static final Map<String, String> SECRET =
            Map.of("CLUSTER_SECRET", "the secret of the cluster that is updated");

    private static final Map<String, String> OLD_CLUSTER = Map.of("NETWORK", "local", "EXPECTED_NODES", "3");
    private static final String BUCKET = "files";

    /** Empty, inline, one chunk, and several chunks. */
    private static final List<Integer> SIZES = List.of(0, 2_000, 200_000, 9_000_000);

    private final Http http = new Http();

    /** The sizes of the files that {@link #writeThrough} has stored. The index is the key and the seed. */
    private final List<Integer> written = new ArrayList<>();

    @TempDir
    Path home;

    private ReleasedJar lastRelease;
    private Daemons nodes;
    private MixedWrites writes;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void nodesAreUpdatedGoBackAndAreUpdatedAgainUnderWritesOfEveryKind() throws Exception {
        lastRelease = ReleasedJar.last();
        nodes = Daemons.prepare(home, 3, SECRET);
        Path keys = Files.writeString(home.resolve("keys"), "default " + "A".repeat(42) + "E=");
        nodes.all()
                .forEach(node -> lastRelease
                        .install(node)
                        .with("NETWORK", "local")
                        .with("COMPRESS", "true")
                        .with("S3_KEY_FILE", keys.toString()));
        lastRelease.recordClassesOf(nodes.a());
        try (S3Daemons cluster = S3Daemons.start(nodes);
                MixedWrites started = MixedWrites.start(cluster)) {
            writes = started;
            nodes.awaitRedundant();
            writes.roundThrough(nodes.a());

            update();
            goBack();
            updateAgain();
            finish();
            theLastReleaseIsRefused();

            for (Daemon node : nodes.all()) {
                writes.verifyThrough(node);
            }
            assertThat(nodes.logs()).doesNotContain(" ERROR ", "malformed");
        } catch (Exception | AssertionError failure) {
            System.out.println(nodes.logs());
            throw failure;
        }
    }

    /** No format level guards the size of inline files. So the last release must work with those of a new node, also after the way back. */
    @Test
    @Tag("gate")
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void anOlderNodeServesAndChangesLargeInlineFiles() throws Exception {
        ReleasedJar old = ReleasedJar.last();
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

            files.changeThrough(mixed.a());
            files.verifyThrough(mixed.c());
            mixed.c().terminate();
            old.install(mixed.c()).start();
            mixed.awaitRedundant();

            files.verifyThrough(mixed.c());
            assertThat(mixed.logs()).doesNotContain(" ERROR ", "malformed");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.1.0-M1", "0.1.0-M5"})
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void allNodesOfAnOlderReleaseAreStoppedAndStartWithThisOne(String name) throws Exception {
        try (Daemons cluster = Daemons.prepare(home, 3, OLD_CLUSTER)) {
            startAndFill(cluster, ReleasedJar.of(name));

            stopAllAndUpdate(cluster);

            int target = call(cluster.a(), ClusterUpgrade::status).targetLevel();
            call(cluster.a(), ClusterUpgrade::finish);
            await().atMost(Daemons.PATIENCE)
                    .until(() -> call(cluster.c(), ClusterUpgrade::status).level() == target);
            writeThrough(cluster.c());
            assertWhole(cluster);
            assertThat(cluster.logs()).doesNotContain(" ERROR ");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.1.0-M1", "0.1.0-M5"})
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void aRollingUpdateFromAnOlderReleaseIsRefusedAndThatReleaseGoesOn(String name) throws Exception {
        ReleasedJar old = ReleasedJar.of(name);
        try (Daemons cluster = Daemons.prepare(home, 3, OLD_CLUSTER)) {
            startAndFill(cluster, old);
            Daemon updated = cluster.c();
            updated.terminate();
            String nodeFile = Files.readString(updated.dataDirectory().resolve("node.json"));
            int loggedBefore = updated.log().length();

            ReleasedJar.uninstall(updated).start();
            writeThrough(cluster.a());

            assertThat(updated.awaitExit()).as(updated.log()).isNotZero();
            assertThat(updated.log().substring(loggedBefore))
                    .containsIgnoringCase("stop all")
                    .contains("0.1.0-M8")
                    .doesNotContain("force-view");
            assertThat(updated.dataDirectory().resolve("node.json")).hasContent(nodeFile);

            old.install(updated).start();
            cluster.awaitRedundant();
            writeThrough(updated);
            assertWhole(cluster);

            stopAllAndUpdate(cluster);
        }
    }

    private void startAndFill(Daemons cluster, ReleasedJar release) throws Exception {
        for (Daemon node : cluster.all()) {
            release.install(node).start();
        }
        cluster.awaitRedundant();
        http.createBucket(cluster.a(), BUCKET);
        for (Daemon node : cluster.all()) {
            writeThrough(node);
        }
    }

    private void stopAllAndUpdate(Daemons cluster) throws Exception {
        for (Daemon node : cluster.all()) {
            node.terminate();
        }
        cluster.all().forEach(ReleasedJar::uninstall);
        cluster.startAll();
        cluster.awaitRedundant();
        assertWhole(cluster);
    }

    /** Uses plain HTTP, because this release's client need not work with older gateways. */
    private void writeThrough(Daemon node) throws Exception {
        for (int size : SIZES) {
            http.putSeeded(node, BUCKET, "" + written.size(), written.size(), size);
            written.add(size);
        }
    }

    private void assertWhole(Daemons cluster) throws Exception {
        for (Daemon node : cluster.all()) {
            for (int index = 0; index < written.size(); index++) {
                http.assertSeeded(node, BUCKET, "" + index, index, written.get(index));
            }
        }
    }

    private void update() throws Exception {
        replace(nodes.a(), ReleasedJar::uninstall);
        lastRelease.keepRecordedClasses();
        UpgradeStatus mixed = call(nodes.a(), ClusterUpgrade::hold);
        assertThat(mixed.members())
                .extracting(UpgradeStatus.Member::newestLevel)
                .containsExactly(mixed.targetLevel(), mixed.level(), mixed.level());
        assertThat(mixed.level()).isLessThan(mixed.targetLevel());
        assertThatThrownBy(() -> call(nodes.a(), ClusterUpgrade::finish))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContainingAll("node-b", "node-c");
        assertThat(kepler(nodes.b(), "status", "--await-redundant", "3"))
                .contains("any one of these nodes may be stopped");

        replace(nodes.b(), ReleasedJar::uninstall);
        replace(nodes.c(), ReleasedJar::uninstall);
        UpgradeStatus updated = call(nodes.c(), ClusterUpgrade::status);
        assertThat(updated.level()).isEqualTo(mixed.level());
        assertThat(updated.held()).isTrue();
        assertThat(updated.risesIn()).isEmpty();
        assertThat(compressesASmallFile(nodes.c())).isTrue();
        writes.verifyThrough(nodes.c());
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
        assertThat(resumed.risesIn()).isPresent();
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
