package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Backs up clusters of real processes to real servers with the setting {@code backup}, and lets empty clusters restore them. */
@Tag("long")
class ClusterBackupIT {
    private static final List<String> BUCKETS = List.of("photos", "invoices", "kepler-trash.photos");
    private static final List<String> KEYS = List.of("a", "a/b", "c//d", ".kepler/claim", "long/".repeat(204) + "name");

    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    @TempDir
    private Path home;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    /** An empty cluster waits three minutes for the lease of a killed one, so both targets share that wait. */
    @Test
    void anEmptyClusterGetsEveryBucketOfAKilledOneBack() throws Exception {
        OffsiteServer minio = server("minio");
        minio.client().putObject(put -> put.bucket("copy").key("of-another-team"), RequestBody.empty());
        Path withPrefix = targets(minio, ", \"prefix\": \"backups/shop\"");
        Path withoutHistory = targets(server("garage"), ", \"history\": false");

        Map<String, String> atMinio = fillAndKill(withPrefix, 3, KEYS);
        // Garage refuses the longest key, see SharedBucketIT.
        Map<String, String> atGarage = fillAndKill(withoutHistory, 1, KEYS.subList(0, KEYS.size() - 1));
        Daemon fromMinio = cluster(withPrefix, 1).a().start();
        Daemon fromGarage = cluster(withoutHistory, 1).a().start();

        assertThat(restoredFiles(fromMinio, BUCKETS)).isEqualTo(atMinio);
        assertThat(restoredFiles(fromGarage, BUCKETS)).isEqualTo(atGarage);
        assertThat(minio.client().listObjectsV2(list -> list.bucket("copy")).contents())
                .extracting(S3Object::key)
                .filteredOn(name -> !name.startsWith("backups/shop/"))
                .containsExactly("of-another-team");
    }

    @Test
    void theBackupOfTheLastReleaseGoesOnWithoutBeingSentAgain() throws Exception {
        OffsiteServer minio = server("minio");
        Path targets = targets(minio, "");
        Daemons nodes = cluster(targets, 1);
        ReleasedJar.last().install(nodes.a());
        nodes.startAll();
        try (KeplerCluster cluster = nodes.a().connect()) {
            awaitFirstStart(cluster);
            fill(cluster, List.of("photos"), KEYS);
        }
        nodes.a().terminate();
        List<String> sent = versionsOfCopies(minio);

        ReleasedJar.uninstall(nodes.a());
        nodes.startAll();
        Map<String, String> files;
        try (KeplerCluster cluster = nodes.a().connect()) {
            cluster.createBucket("invoices").put("new", new byte[1]);
            awaitMirrors(cluster, 2);
            files = filesOf(cluster, List.of("photos", "invoices"));
        }
        nodes.a().terminate();

        assertThat(restoredFiles(cluster(targets, 1).a().start(), List.of("photos", "invoices")))
                .isEqualTo(files);
        assertThat(versionsOfCopies(minio)).isNotEmpty().isEqualTo(sent);
    }

    /** The last release writes the claim again only because each start renews the index. */
    @Test
    void aDowngradeIsNoticedAlthoughNoFileAtTheRootChanges() throws Exception {
        OffsiteServer minio = server("minio");
        Path targets = targets(minio, "");
        Daemons nodes = cluster(targets, 1);
        ReleasedJar.last().install(nodes.a());
        nodes.startAll();
        try (KeplerCluster cluster = nodes.a().connect()) {
            awaitFirstStart(cluster);
            fill(cluster, List.of("photos"), List.of("a"));
        }
        nodes.a().terminate();

        ReleasedJar.uninstall(nodes.a());
        nodes.startAll();
        try (KeplerCluster cluster = nodes.a().connect()) {
            cluster.createBucket("invoices").put("paid", new byte[1]);
            awaitMirrors(cluster, 2);
            await().atMost(Daemons.PATIENCE).until(() -> claimAt(minio).contains("keepsCatalog"));
        }
        nodes.a().terminate();

        ReleasedJar.last().install(nodes.a());
        nodes.startAll();
        try (KeplerCluster cluster = nodes.a().connect()) {
            awaitMirrorOfRoot(cluster);
            cluster.bucket("invoices").delete("paid");
        }
        nodes.a().terminate();

        assertThat(claimAt(minio)).doesNotContain("keepsCatalog");
        Daemon empty = cluster(targets, 1).a().start();
        await().atMost(Daemons.PATIENCE)
                .untilAsserted(() -> assertThat(empty.log()).contains("since the backup last saved all of invoices"));
    }

    private static void awaitMirrorOfRoot(KeplerCluster cluster) {
        Instant started = Instant.now();
        await().atMost(Daemons.PATIENCE).ignoreExceptions().until(() -> {
            Duration since = Duration.between(started, Instant.now());
            return ClusterAdmin.of(cluster).mirrors().list().stream()
                    .filter(mirror -> mirror.bucket().equals("photos"))
                    .anyMatch(mirror ->
                            mirror.lag().filter(lag -> lag.compareTo(since) < 0).isPresent());
        });
    }

    private static String claimAt(OffsiteServer server) {
        return server.client()
                .getObjectAsBytes(get -> get.bucket("copy").key(".kepler/claim"))
                .asUtf8String();
    }

    private OffsiteServer server(String kind) throws IOException {
        OffsiteServer server = OffsiteServer.start(kind, Files.createDirectory(home.resolve(kind)));
        open.push(server);
        server.createBucket("copy", !kind.equals("garage"));
        return server;
    }

    private Path targets(OffsiteServer server, String fields) throws IOException {
        return Files.writeString(
                Files.createTempFile(home, "targets", ".json"),
                server.targets().replace("}}", ", \"bucket\": \"copy\"" + fields + "}}"));
    }

    private Daemons cluster(Path targets, int size) throws IOException {
        Daemons nodes = Daemons.prepare(
                Files.createTempDirectory(home, "cluster"),
                size,
                Map.of(
                        "TARGETS_FILE", targets.toString(),
                        "BACKUP", "offsite",
                        "INITIAL_BUCKETS", "photos",
                        "CLUSTER_SECRET", "5c1f8e2a7b9d4c6e0a3f5b7d9e1c2a4f6b8d0e13"));
        open.push(nodes);
        return nodes;
    }

    private Map<String, String> fillAndKill(Path targets, int size, List<String> keys) throws Exception {
        Daemons nodes = cluster(targets, size);
        nodes.startAll();
        Map<String, String> files;
        try (KeplerCluster cluster = nodes.a().connect()) {
            awaitFirstStart(cluster);
            cluster.createBucket("invoices", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            cluster.createBucket("kepler-trash.photos");
            fill(cluster, BUCKETS, keys);
            files = filesOf(cluster, BUCKETS);
        }
        for (Daemon node : nodes.all()) {
            node.kill();
        }
        return files;
    }

    private static void awaitFirstStart(KeplerCluster cluster) {
        await().atMost(Daemons.PATIENCE)
                .ignoreExceptions()
                .until(() -> !cluster.bucket("photos").exists("a"));
    }

    private static void fill(KeplerCluster cluster, List<String> buckets, List<String> keys) throws IOException {
        for (String bucket : buckets) {
            for (String key : keys) {
                cluster.bucket(bucket).put(key, (bucket + key).getBytes(UTF_8));
            }
        }
        awaitMirrors(cluster, buckets.size());
    }

    /** Returns when each mirror has sent all changes so far. */
    private static void awaitMirrors(KeplerCluster cluster, int count) {
        Instant written = Instant.now();
        await().atMost(Daemons.PATIENCE).pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
            Duration since = Duration.between(written, Instant.now());
            assertThat(ClusterAdmin.of(cluster).mirrors().list())
                    .hasSize(count)
                    .allMatch(mirror ->
                            mirror.lag().filter(lag -> lag.compareTo(since) < 0).isPresent());
        });
    }

    private static Map<String, String> restoredFiles(Daemon node, List<String> buckets) {
        try (KeplerCluster cluster = node.connect()) {
            await().atMost(Daemons.PATIENCE.multipliedBy(2))
                    .pollInterval(Duration.ofSeconds(1))
                    .failFast(node::requireRunning)
                    .ignoreExceptions()
                    .until(() -> cluster.bucket("photos").exists("a"));
            return filesOf(cluster, buckets);
        } catch (IOException | RuntimeException failure) {
            throw new AssertionError(node.log(), failure);
        }
    }

    private static Map<String, String> filesOf(KeplerCluster cluster, List<String> buckets) throws IOException {
        Map<String, String> files = new TreeMap<>();
        for (String bucket : buckets) {
            files.put(bucket, cluster.bucketInfo(bucket).settings().versioning().name());
            for (FileInfo file : cluster.bucket(bucket).list("")) {
                files.put(
                        bucket + "/" + file.key(),
                        new String(cluster.bucket(bucket).get(file.key()), UTF_8));
            }
        }
        return files;
    }

    /** Those of the bucket at the root. */
    private static List<String> versionsOfCopies(OffsiteServer server) {
        return server.client().listObjectVersions(list -> list.bucket("copy")).versions().stream()
                .filter(version -> !version.key().matches("\\.kepler/(claim|cluster|(index|lease|buckets)/.*)"))
                .map(ObjectVersion::versionId)
                .toList();
    }
}
