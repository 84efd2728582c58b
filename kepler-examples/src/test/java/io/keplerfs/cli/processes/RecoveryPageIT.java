package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes one cluster of real nodes through every kind of loss, and mends each with the commands of the manual. */
@Tag("long")
class RecoveryPageIT {
    private static final String BUCKET = "tests";
    private static final int FILES = 20;
    private static final int CHUNK_BYTES = 4 << 20;
    /** Detects and evicts dead nodes quickly. */
    private static final Map<String, String> FAST_EVICTION = Map.of("NETWORK", "local", "EVICT_AFTER_S", "5");

    @TempDir
    private Path home;

    /** The expected files, by key. */
    private final Map<String, Content> expected = new TreeMap<>();

    private Daemons daemons;
    private RecoveryPage page;

    private record Content(long seed, int bytes, String version) {
        byte[] all() throws IOException {
            try (InputStream stream = new SeededStream(seed, bytes)) {
                return stream.readAllBytes();
            }
        }
    }

    private void fill(KeplerCluster cluster) throws IOException {
        Bucket bucket = cluster.createBucket(BUCKET);
        for (int i = 0; i < FILES; i++) {
            put(bucket, "dir/" + i, i, i % 4 == 0 ? 200_000 + i : i * 97);
        }
        put(bucket, "large", 777, 2 * CHUNK_BYTES + 12_345);
        for (int i = 0; i < FILES; i += 5) {
            put(bucket, "dir/" + i, 1_000 + i, i % 2 == 0 ? 140_000 : 10);
        }
        for (int i = 0; i < FILES; i += 7) {
            bucket.delete("dir/" + i);
            expected.remove("dir/" + i);
        }
    }

    private void put(Bucket bucket, String key, long seed, int bytes) throws IOException {
        PutOptions options = PutOptions.defaults()
                .withFencingToken(seed)
                .withContentType("text/x-" + seed % 3)
                .withMetadata("seed", Long.toString(seed));
        FileInfo written = bucket.put(key, new SeededStream(seed, bytes), options);
        expected.put(key, new Content(seed, bytes, written.etag()));
    }

    private void assertEverything(KeplerCluster cluster) throws IOException {
        Bucket bucket = cluster.bucket(BUCKET);
        for (Map.Entry<String, Content> file : expected.entrySet()) {
            Content content = file.getValue();
            FileInfo found = bucket.find(file.getKey()).orElseThrow();
            assertThat(found.etag()).as(file.getKey()).isEqualTo(content.version());
            assertThat(found.contentType()).isEqualTo("text/x-" + content.seed() % 3);
            assertThat(found.metadata()).containsEntry("seed", Long.toString(content.seed()));
            try (InputStream bytes = bucket.open(file.getKey())) {
                assertThat(Arrays.equals(bytes.readAllBytes(), content.all()))
                        .as("%s is byte for byte what was written", file.getKey())
                        .isTrue();
            }
        }
        for (int i = 0; i < FILES; i += 7) {
            String key = "dir/" + i;
            assertThat(bucket.find(key)).isEmpty();
        }
        assertThat(bucket.list("")).extracting(FileInfo::key).containsExactlyElementsOf(expected.keySet());
    }

    private static void loseMetadata(Daemon daemon) throws IOException {
        for (String part : List.of("meta.db", "meta.db-wal", "meta.db-shm")) {
            Files.deleteIfExists(daemon.dataDirectory().resolve(part));
        }
    }

    private String kepler(int expectedExit, String... arguments) throws IOException, InterruptedException {
        Daemon.Outcome outcome = Daemon.run(Map.of(), Files.createTempFile(home, "command", ".log"), arguments);
        assertThat(outcome.exitCode()).as(outcome.output()).isEqualTo(expectedExit);
        return outcome.output();
    }

    @Test
    void theCommandsOfThePageBringTheFilesBack() throws Exception {
        try (Daemons started = Daemons.start(Files.createDirectory(home.resolve("data")), 3, FAST_EVICTION);
                RecoveryPage opened = new RecoveryPage(home, started)) {
            daemons = started;
            page = opened;
            try (KeplerCluster cluster = daemons.a().connect()) {
                fill(cluster);
            }
            daemons.awaitThreeCopies(Daemons.PATIENCE);

            oneNodeLosesItsMetadata();
            aMajorityIsLost();
            oneDiskIsLost();
            nothingIsSetAside();
            replacementsStartFirst();
            Map<String, Content> backedUp = backUp();
            everyDiskIsLost();
            aDrillRunsBesideTheCluster();
            allMetadataIsLost();
            onlyMetadataAndChunksAreLeft(backedUp);
            aMissingChunkIsReported();

            assertThat(page.notRun()).isEmpty();
        }
    }

    private void awaitEverything(Daemon through) {
        try (KeplerCluster cluster = through.connect()) {
            await().atMost(Daemons.PATIENCE).ignoreExceptions().untilAsserted(() -> assertEverything(cluster));
        }
    }

    private void putThrough(Daemon daemon, String key) throws IOException {
        try (KeplerCluster cluster = daemon.connect()) {
            put(cluster.createBucket(BUCKET), key, 5, 140_000);
        }
    }

    private static void loseDisks(Daemon... lost) throws IOException, InterruptedException {
        for (Daemon daemon : lost) {
            daemon.terminate();
            MoreFiles.deleteRecursively(daemon.dataDirectory(), RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    private void oneNodeLosesItsMetadata() throws Exception {
        Daemon lost = daemons.c();
        NodeId old = idOf(daemons.a(), "node-c");
        lost.terminate();
        loseMetadata(lost);
        Map<Path, FileTime> chunks = chunkFiles(lost);
        assertThat(lost.start().awaitExit()).isNotZero();
        assertThat(lost.log()).contains("meta.db is missing").contains("kepler rebuild --from-peers");

        assertThat(page.run("On one node"))
                .contains("keeps " + chunks.size() + " chunks")
                .contains("takes the place of its old member, " + old);

        assertThat(members(daemons.a()))
                .hasSize(3)
                .noneMatch(member -> member.id().equals(old))
                .anyMatch(member -> member.label().equals("node-c"));
        assertThat(lost.dataDirectory().resolve("lost-" + old)).doesNotExist();
        daemons.b().terminate();
        awaitEverything(lost);
        assertThat(chunkFiles(lost)).as("not one chunk was sent again").isEqualTo(chunks);
    }

    private void aMajorityIsLost() throws Exception {
        loseDisks(daemons.b(), daemons.c());
        // A node that stalls while it stops may not tell that it leaves.
        try (KeplerCluster survivor = daemons.a().connect()) {
            await("the lost nodes count as dead")
                    .atMost(Daemons.PATIENCE)
                    .ignoreExceptions()
                    .untilAsserted(() -> assertThat(survivor.status().members())
                            .filteredOn(member -> !member.label().equals("node-a"))
                            .extracting(member -> member.state())
                            .doesNotContain(MemberState.ALIVE, MemberState.SUSPECT));
        }

        page.run("When a majority is gone for good");

        awaitEverything(daemons.b());
    }

    private void oneDiskIsLost() throws Exception {
        loseDisks(daemons.c());

        page.run("When one disk is lost");

        awaitEverything(daemons.c());
        assertThat(chunkFiles(daemons.c())).hasSizeGreaterThan(2);
    }

    /** The survivor of the forced view has kept all its files. SetAsideSalvageTest restores some. */
    private void nothingIsSetAside() throws Exception {
        assertThat(page.run("Files that a node has set aside")).contains("0 files restored, 0 were there");
    }

    private void replacementsStartFirst() throws Exception {
        daemons.a().terminate();
        loseDisks(daemons.b(), daemons.c());
        List<Daemon> replacements = List.of(daemons.b(), daemons.c());
        for (Daemon replacement : replacements) {
            // By default, they would wait for their third seed.
            replacement.with("EXPECTED_NODES", "2").start();
        }
        await("the replacements have founded a cluster")
                .atMost(Daemons.PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(members(daemons.c())).hasSize(2));
        putThrough(daemons.b(), "among the replacements");
        int logged = daemons.b().log().length();
        daemons.a().start();
        String advice = "kepler force-view --survivors node-a --i-accept-data-loss";
        for (Daemon replacement : replacements) {
            await().atMost(Daemons.PATIENCE).until(() -> replacement.log().contains(advice));
            try (KeplerCluster cluster = replacement.connect()) {
                assertThatThrownBy(() -> cluster.bucket(BUCKET).get("large"))
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContaining(advice);
            }
        }
        assertThat(kepler(0, "status", "--url", daemons.b().url())).contains("not ready", advice);

        page.run("When replacements have started first");

        awaitEverything(daemons.a());
        awaitEverything(daemons.c());
        assertThat(daemons.b().log().substring(logged)).doesNotContain("the operator has forced");
    }

    /** Returns what the backup of the metadata has. The copied directories have one more file. */
    private Map<String, Content> backUp() throws Exception {
        daemons.awaitSettled();
        kepler(0, "status", "--url", daemons.a().url(), "--await-redundant", "3");
        assertThat(page.run("Copy metadata and chunks")).contains("records");
        assertThat(kepler(2, "backup", "--url", daemons.a().url(), "--to", backup().toString()))
                .contains("exists");
        Map<String, Content> backedUp = Map.copyOf(expected);
        putThrough(daemons.a(), "after the backup");
        for (Daemon daemon : daemons.all()) {
            daemon.terminate();
        }
        Path secondDisk = Files.createDirectory(home.resolve("second-disk"));
        for (Daemon daemon : daemons.all()) {
            Path chunks = daemon.dataDirectory().resolve("chunks");
            Files.createSymbolicLink(chunks, Files.move(chunks, secondDisk.resolve(daemon.label())));
        }
        page.run("Copy the directories");
        MoreFiles.deleteRecursively(secondDisk, RecursiveDeleteOption.ALLOW_INSECURE);
        return backedUp;
    }

    private Path backup() {
        return home.resolve("backup/node-a.db");
    }

    private void everyDiskIsLost() throws Exception {
        loseDisks(daemons.a(), daemons.b(), daemons.c());

        page.run("From copied directories");

        awaitEverything(daemons.b());
    }

    private void aDrillRunsBesideTheCluster() throws Exception {
        assertThat(page.run("A restore drill")).contains(expected.size() + " files restored", BUCKET);

        try (KeplerCluster drill = page.drill().connect()) {
            assertEverything(drill);
            drill.bucket(BUCKET).delete("large");
        }
        assertThat(members(daemons.a())).hasSize(3);
        awaitEverything(daemons.a());
        page.drill().terminate();
        // Releases that know no drill would let it meet the cluster. They refuse this format.
        assertThat(home.resolve("drill/node.json")).content().doesNotContain("\"format\": 1,");
    }

    private void allMetadataIsLost() throws Exception {
        putThrough(daemons.a(), "before the power cut");
        for (Daemon daemon : daemons.all()) {
            daemon.kill();
            loseMetadata(daemon);
        }
        Files.copy(backup(), daemons.a().dataDirectory().resolve("meta.db"), StandardCopyOption.COPY_ATTRIBUTES);
        assertThat(daemons.a().start().awaitExit()).isNotZero();
        assertThat(daemons.a().log()).contains("is a backup");
        loseMetadata(daemons.a());

        assertThat(page.run("On all nodes"))
                .contains(expected.size() + " files are whole", expected.size() + " files restored");

        awaitEverything(daemons.c());
        assertThat(kepler(
                        0, with(directories(), "rebuild", "--into", daemons.b().url())))
                .contains("0 files restored, " + expected.size() + " were there");
    }

    private void onlyMetadataAndChunksAreLeft(Map<String, Content> backedUp) throws Exception {
        loseDisks(daemons.a(), daemons.b(), daemons.c());
        expected.keySet().retainAll(backedUp.keySet());

        assertThat(page.run("From metadata and chunks"))
                .contains(expected.size() + " files are whole", expected.size() + " files restored");

        awaitEverything(daemons.c());
    }

    private void aMissingChunkIsReported() throws Exception {
        String[] directories = directories();
        Path chunk = largestChunk(Path.of(directories[0]));
        for (String directory : directories) {
            Files.deleteIfExists(
                    Path.of(directory).resolve(Path.of(directories[0]).relativize(chunk)));
        }
        assertThat(kepler(7, with(directories, "rebuild", "--list")))
                .contains("INCOMPLETE tests/large")
                .contains(chunk.getFileName().toString())
                .contains("1 incomplete, 0 not readable");
    }

    private String[] directories() {
        return daemons.all().stream()
                .map(daemon -> home.resolve("data").resolve(daemon.label()).toString())
                .toArray(String[]::new);
    }

    private static List<ViewStatus.Member> members(Daemon daemon) throws IOException {
        try (KeplerCluster cluster = daemon.connect()) {
            ViewStatus status = ClusterAdmin.of(cluster).views().status();
            assertThat(status.settled()).isTrue();
            return status.members();
        }
    }

    private static NodeId idOf(Daemon daemon, String label) throws IOException {
        return members(daemon).stream()
                .filter(member -> member.label().equals(label))
                .findFirst()
                .orElseThrow()
                .id();
    }

    private static Map<Path, FileTime> chunkFiles(Daemon daemon) throws IOException {
        Map<Path, FileTime> found = new HashMap<>();
        try (Stream<Path> files = Files.walk(daemon.dataDirectory().resolve("chunks"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                found.put(file, Files.getLastModifiedTime(file));
            }
        }
        return found;
    }

    private static Path largestChunk(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("chunks"))) {
            return files.filter(file -> file.toFile().length() == CHUNK_BYTES)
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static String[] with(String[] directories, String... command) {
        return Stream.concat(Arrays.stream(command), Arrays.stream(directories)).toArray(String[]::new);
    }
}
