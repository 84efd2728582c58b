package io.keplerfs.cluster.view;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ClusterStatus;
import io.keplerfs.Conflict;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.backend.disk.DiskFixture;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts today's nodes on the directories of clusters of the levels 1 and 5 that were killed during a join, a drain or a merge. The nodes
 * must finish that work, and keep every file in its bucket. {@code MakeUnfinishedCluster.java} beside the directories shows what was
 * written.
 */
@Tag("long")
@Tag("gate")
class UnfinishedWorkTest {
    private static final Duration PATIENCE = Duration.ofSeconds(100);

    @TempDir
    private Path parent;

    private final List<Store> stores = new ArrayList<>();
    private final Map<String, KeplerNode> nodes = new TreeMap<>();

    /** A line of {@code files.tsv}: a version that the old release has acknowledged. Its content repeats the text. */
    private record Written(String bucket, String key, int size, String text) {
        static Written parse(String line) {
            String[] fields = line.split("\t", -1);
            return new Written(fields[0], fields[1], Integer.parseInt(fields[2]), fields[3]);
        }

        byte[] content() {
            return Arrays.copyOf(text.repeat(size / text.length() + 1).getBytes(UTF_8), size);
        }
    }

    @AfterEach
    void closeNodes() {
        nodes.values().forEach(KeplerNode::close);
        nodes.clear();
    }

    @ParameterizedTest
    @ValueSource(strings = {"join-eb7be69e", "join-161394af"})
    void aJoinEnds(String name) throws Exception {
        unpack(name);
        Ownership stored = stored("d", UnfinishedWorkTest::ownership);
        assertThat(stored.current().owners()).hasSize(3);
        assertThat(stored.next().orElseThrow().owners()).hasSize(4);

        start("a", "b", "c", "d");

        awaitOwners("a", "b", "c", "d");
        assertWhole();
    }

    @ParameterizedTest
    @ValueSource(strings = {"drain-eb7be69e", "drain-161394af"})
    void aDrainEnds(String name) throws Exception {
        unpack(name);
        Ownership stored = stored("d", UnfinishedWorkTest::ownership);
        assertThat(stored.current().owners()).hasSize(4);
        assertThat(stored.next().orElseThrow().members())
                .filteredOn(ViewMember::draining)
                .extracting(ViewMember::label)
                .containsExactly("d");

        start("a", "b", "c", "d");

        await().atMost(PATIENCE)
                .until(() -> done(stores.get(0).read(UnfinishedWorkTest::ownership))
                        .current()
                        .departed()
                        .contains(node("d").id()));
        Objects.requireNonNull(nodes.remove("d")).close();
        awaitOwners("a", "b", "c");
        assertWhole();
    }

    /** In the first one, files are pending whose buckets have not arrived. In the second, the old release has handed all buckets over. */
    @ParameterizedTest
    @ValueSource(strings = {"merge-eb7be69e", "late-merge-eb7be69e", "merge-161394af"})
    void aMergeEnds(String name) throws Exception {
        unpack(name);
        List<String> inPages = new ArrayList<>();
        List<String> pending = new ArrayList<>();
        for (String label : List.of("x", "y")) {
            stored(label, FormerClusterRows::first)
                    .ifPresent(page -> page.rows().stream()
                            .filter(row -> RegisterValue.isLive(row.value()))
                            .forEach(row -> inPages.add(row.key().bucket())));
            stored(label, tables -> tables.pendingKeysAfter(null, 1000)).forEach(key -> pending.add(key.bucket()));
        }
        for (List<String> undelivered : List.of(inPages, pending)) {
            assertThat(undelivered)
                    .map(BucketNames::bucketOf)
                    .contains("only-smaller", "versioned", "both", "deleted-in-larger")
                    .contains("anew-in-smaller", "anew-in-larger", "anew-in-both");
        }

        start("a", "b", "c", "x", "y");

        awaitOwners("a", "b", "c", "x", "y");
        awaitHandover();
        assertWhole();
    }

    /** The other node of the smaller cluster has every file too, and would hide the loss of a pending write. */
    @Test
    void pendingWritesOfLevelOneWaitForABucketWhoseNamesakeWasDeleted() throws Exception {
        unpack("merge-eb7be69e");
        String withPending =
                stored("x", tables -> tables.pendingKeysAfter(null, 1)).isEmpty() ? "y" : "x";
        start("a", "b", "c");
        assertThat(node("a").awaitReady(PATIENCE)).isTrue();

        start(withPending);

        awaitHandover();
        assertWhole();
    }

    private void unpack(String name) throws IOException, URISyntaxException {
        Path zip =
                Path.of(Objects.requireNonNull(getClass().getResource("/data-directories/unfinished-" + name + ".zip"))
                        .toURI());
        try (FileSystem zipped = FileSystems.newFileSystem(zip)) {
            DiskFixture.copy(zipped.getPath("/"), parent.resolve("run"));
            DiskFixture.copy(zipped.getPath("/"), parent.resolve("inspected"));
        }
    }

    /** Reads another copy, so that the nodes get the directories as the old release has left them. */
    private <T> T stored(String label, Function<Store.Snapshot, T> query) throws IOException {
        Path directory = parent.resolve("inspected").resolve(label);
        try (Store store = DiskStore.open(DiskFixture.options(directory, label, System::currentTimeMillis))) {
            return done(store.read(query));
        }
    }

    private static Ownership ownership(Store.Snapshot tables) {
        return Ownership.read(new WireReader(tables.setting("ownership").orElseThrow()));
    }

    private void start(String... labels) throws IOException {
        for (String label : labels) {
            Path directory = parent.resolve("run").resolve(label);
            Store store = DiskStore.open(DiskFixture.options(directory, label, System::currentTimeMillis));
            stores.add(store);
            KeplerOptions.Builder options = KeplerOptions.local(label, directory)
                    .store(() -> store)
                    .httpPort(KeplerOptions.NO_HTTP)
                    .clusterSecret("correct horse battery staple");
            if (!nodes.isEmpty()) {
                options.seeds("127.0.0.1:" + node("a").address().gossipPort());
            }
            nodes.put(label, KeplerNode.start(options.build()));
        }
    }

    private KeplerNode node(String label) {
        return Objects.requireNonNull(nodes.get(label));
    }

    /** A node refuses listings until it has noticed that its work is done. */
    private void awaitHandover() {
        await().atMost(PATIENCE)
                .until(() -> stores.stream()
                        .allMatch(store -> done(store.read(tables -> !FormerClusterRows.exist(tables)
                                && tables.pendingKeysAfter(null, 1).isEmpty()))));
        for (KeplerNode node : nodes.values()) {
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .untilAsserted(() ->
                            assertThat(node.cluster().bucket("both").list("")).isNotEmpty());
        }
    }

    private void awaitOwners(String... labels) {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
            for (KeplerNode node : nodes.values()) {
                ClusterStatus status = node.cluster().status();
                assertThat(status.settled()).isTrue();
                assertThat(status.queuedCopies()).isZero();
                assertThat(status.members())
                        .filteredOn(member -> member.owner())
                        .extracting(member -> member.label())
                        .containsExactlyInAnyOrder(labels);
            }
        });
    }

    private void assertWhole() throws IOException {
        Map<String, Map<String, List<Written>>> buckets = Files.readAllLines(parent.resolve("run/files.tsv")).stream()
                .map(Written::parse)
                .collect(Collectors.groupingBy(Written::bucket, Collectors.groupingBy(Written::key)));
        for (KeplerNode node : nodes.values()) {
            for (Map.Entry<String, Map<String, List<Written>>> files : buckets.entrySet()) {
                assertBucket(node, files.getKey(), files.getValue());
            }
            assertThat(node.cluster().buckets())
                    .extracting(BucketInfo::name)
                    .containsExactlyInAnyOrderElementsOf(buckets.keySet());
        }
    }

    /** The earlier of two writes of a key is an older version if the bucket keeps versions, and otherwise a conflict of the merge. */
    private static void assertBucket(KeplerNode node, String name, Map<String, List<Written>> files)
            throws IOException {
        Bucket bucket = node.cluster().bucket(name);
        boolean keepsVersions = name.equals("versioned");
        assertThat(node.cluster().bucketInfo(name).settings().versioning())
                .as(name)
                .isEqualTo(keepsVersions ? BucketSettings.Versioning.ON : BucketSettings.Versioning.OFF);
        assertThat(bucket.list(""))
                .as(name)
                .extracting(FileInfo::key)
                .containsExactlyInAnyOrderElementsOf(files.keySet());
        Map<String, List<byte[]>> found = new TreeMap<>();
        for (String key : files.keySet()) {
            List<byte[]> versions = new ArrayList<>();
            if (keepsVersions) {
                for (FileVersion version : bucket.versions().list(key)) {
                    FileInfo file = version.file();
                    if (file.key().equals(key)) {
                        versions.add(0, bytes(bucket.versions().snapshot(key, file.version(), GetOptions.defaults())));
                    }
                }
            } else {
                versions.add(bucket.get(key));
            }
            found.put(key, versions);
        }
        for (Conflict conflict : bucket.conflicts().list("")) {
            FileInfo loser = conflict.loser();
            assertThat(found).containsKey(loser.key());
            Objects.requireNonNull(found.get(loser.key()))
                    .add(0, bytes(bucket.conflicts().snapshot(loser.key(), loser.version(), GetOptions.defaults())));
        }
        files.forEach((key, versions) -> assertThat(found.get(key))
                .as("%s/%s on %s", name, key, node.label())
                .containsExactlyElementsOf(
                        versions.stream().map(Written::content).toList()));
    }

    private static byte[] bytes(FileSnapshot snapshot) throws IOException {
        try (InputStream in = snapshot.stream()) {
            return in.readAllBytes();
        }
    }
}
