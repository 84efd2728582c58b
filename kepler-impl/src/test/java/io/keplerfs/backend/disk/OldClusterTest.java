package io.keplerfs.backend.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.ClusterStatus;
import io.keplerfs.Conflict;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.spi.Keyring;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts today's nodes on the data directories of three nodes of commit 5b92dcc, which were killed in 2020. They must keep
 * every promise and finish the work that was left. {@code MakeCluster.java} beside the directories shows what was written.
 */
@Tag("long")
@Tag("gate")
class OldClusterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final Map<String, byte[]> PHOTOS = new TreeMap<>(Map.of(
            "inline", content(1, 5_000),
            "empty", content(0, 0),
            "chunks", content(2, 200_000),
            "the same chunks", content(2, 200_000),
            "strange ../ // \u00e9\ud83d\ude00", content(3, 100),
            "without c", content(20, 120_000),
            "inline without c", content(21, 120)));

    private static final Map<String, byte[]> REPORTS = new TreeMap<>(Map.of(
            "overwritten", content(5, 160_000),
            "fenced", content(7, 10),
            "lock", content(0, 0),
            "found", content(13, 80_000),
            "fast 10", content(11, 70_000),
            "fast inline 10", content(12, 70),
            "not found", content(33, 80_000),
            "fast 30", content(31, 70_000),
            "fast inline 30", content(32, 70)));

    @TempDir
    private Path parent;

    private final List<KeplerNode> nodes = new ArrayList<>();

    private static byte[] content(int seed, int size) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) (seed + i / 1000);
        }
        return bytes;
    }

    @BeforeEach
    void startNodesOnCopies() throws Exception {
        Path zipped = Path.of(Objects.requireNonNull(getClass().getResource("/data-directories/cluster-5b92dcc.zip"))
                .toURI());
        Path root = parent.resolve("data");
        try (FileSystem directories = FileSystems.newFileSystem(zipped)) {
            DiskFixture.copy(directories.getPath("/"), root);
        }
        for (String label : List.of("a", "b", "c")) {
            KeplerOptions.Builder options = KeplerOptions.local(label, root.resolve(label))
                    .httpPort(KeplerOptions.NO_HTTP)
                    .clusterSecret("the first secret")
                    .conflictRetention(Duration.ofDays(36_500));
            if (!nodes.isEmpty()) {
                options.seeds("127.0.0.1:" + nodes.get(0).address().gossipPort());
            }
            nodes.add(KeplerNode.start(options.build()));
        }
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    private Bucket reports(KeplerNode node) {
        return node.cluster().bucket("reports");
    }

    private static Map<String, byte[]> files(KeplerNode node, String bucket) throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        for (FileInfo file : node.cluster().bucket(bucket).list("")) {
            try (InputStream in = node.cluster().bucket(bucket).open(file.key())) {
                files.put(file.key(), in.readAllBytes());
            }
        }
        return files;
    }

    private static void assertSame(Map<String, byte[]> files, Map<String, byte[]> expected) {
        assertThat(files).containsOnlyKeys(expected.keySet());
        expected.forEach((key, bytes) -> assertThat(files.get(key)).as(key).isEqualTo(bytes));
    }

    private void assertConflict(Conflict conflict, String key, byte[] loser) throws IOException {
        assertThat(conflict.loser().key()).isEqualTo(key);
        for (KeplerNode node : nodes) {
            try (InputStream in =
                    reports(node)
                            .conflicts()
                            .snapshot(key, conflict.loser().version(), GetOptions.defaults())
                            .stream()) {
                assertThat(in.readAllBytes()).isEqualTo(loser);
            }
        }
    }

    @Test
    @Tag("promise")
    void everyFileLeaseConflictAndPendingWriteOfAnEarlierReleaseIsThere() throws IOException {
        await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> {
            assertThat(reports(nodes.get(0)).conflicts().list("")).hasSize(2);
            for (KeplerNode node : nodes) {
                ClusterStatus status = node.cluster().status();
                assertThat(status.settled()).isTrue();
                assertThat(status.members()).hasSize(3);
                assertThat(status.queuedCopies()).isZero();
                assertThat(files(node, "reports")).containsOnlyKeys(REPORTS.keySet());
            }
        });

        for (KeplerNode node : nodes) {
            assertSame(files(node, "photos"), PHOTOS);
            assertSame(files(node, "reports"), REPORTS);
            assertThat(NodeAdmin.of(node).keys().list()).hasSize(2);
            assertThat(NodeAdmin.of(node).keys().list().get(0).configured()).isFalse();
        }
        FileInfo inline = nodes.get(1).cluster().bucket("photos").find("inline").orElseThrow();
        assertThat(inline.contentType()).isEqualTo("text/plain");
        assertThat(inline.metadata()).containsExactly(Map.entry("author", "Ada"));
        List<Conflict> conflicts = reports(nodes.get(1))
                .conflicts()
                .listPage(ListOptions.prefix(""))
                .conflicts();
        assertConflict(conflicts.get(0), "found", content(10, 90_000));
        assertConflict(conflicts.get(1), "not found", content(30, 90_000));

        Bucket reports = reports(nodes.get(2));
        assertThatThrownBy(() ->
                        reports.put("fenced", new byte[1], PutOptions.defaults().withFencingToken(6)))
                .isInstanceOf(PreconditionFailedException.class);
        reports.put("fenced", new byte[1], PutOptions.defaults().withFencingToken(7));
        LeaseOptions patient = LeaseOptions.of("today", Duration.ofSeconds(10)).withPatience(TIMEOUT);
        try (Lease lease = Lease.acquire(reports, "lock", patient)) {
            assertThat(lease.token()).isGreaterThan(1);
        }
    }

    @Test
    void theDirectoriesAreClosedToOtherUsersAfterwards() throws IOException {
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> reports(nodes.get(0)).put("new", content(40, 300_000)));
        closeNodes();

        for (KeplerNode node : nodes) {
            try (Stream<Path> all = Files.walk(parent.resolve("data").resolve(node.label()))) {
                assertThat(all.toList())
                        .hasSizeGreaterThan(20)
                        .allSatisfy(path -> assertThat(
                                        PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                                .as("%s", path)
                                .isEqualTo(Files.isDirectory(path) || isDriver(path) ? "rwx------" : "rw-------"));
            }
        }
    }

    /** The first node of a JVM unpacks the native library of SQLite, which is executable. */
    private static boolean isDriver(Path path) {
        return path.toString().endsWith(System.mapLibraryName("sqlitejdbc"));
    }

    @Test
    void aNewNodeJoinsAlthoughTheSecretIsWeak() throws Exception {
        for (KeplerNode node : nodes) {
            NodeAdmin.of(node).keys().use(Keyring.fingerprint("the first secret"));
        }
        // A rise of the level writes a view of this release. The node must also join the view that the old one has
        // left.
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() ->
                        ClusterAdmin.of(nodes.get(0).cluster()).upgrade().hold().held());
        nodes.add(KeplerNode.start(KeplerOptions.local("d", parent.resolve("d"))
                .clusterSecret("the first secret")
                .seeds("127.0.0.1:" + nodes.get(0).address().gossipPort())
                .build()));

        assertThat(nodes.get(3).awaitReady(TIMEOUT)).isTrue();
    }
}
