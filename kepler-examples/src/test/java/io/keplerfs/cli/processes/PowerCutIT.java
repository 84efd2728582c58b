package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.cli.content.Sha256;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Cuts the power of real processes on a {@link VolatileDisk}, and then reads everything that they have acknowledged. Every other
 * cut loses all that was not synced. The rest lose a random part of it. A failed test keeps its logs and disk images.
 *
 * <p>{@code -Dkepler.it.powercut.rounds=20} makes it run longer, and {@code -Dseed} replays one seed.
 */
@Tag("long")
@ExtendWith(SeedReplay.class)
class PowerCutIT {
    /** Multiplies the number of cuts. */
    private static final int ROUNDS = Integer.getInteger("kepler.it.powercut.rounds", 1);

    /** Chooses steps and contents. The timing of real processes does not repeat. */
    private static final long SEED = Seeds.one(0);

    private static final int CUTS_OF_A_START = 3;

    /** Leaves out most folders of chunks. They are all alike, and would get most of the cuts. */
    private static final String SYNC_OF_A_START = "@(fsync *|fsyncdir !(*/chunks/[2-9a-f]?))";

    private static final Path OLD_CLUSTER =
            Path.of("../kepler-impl/src/test/resources/data-directories/cluster-5b92dcc.zip");

    /** The power fails before one of the next so many steps that match the pattern. If none comes, the test fails. */
    private enum Moment {
        ANY_STEP("*", 300),
        LOG_SYNC("fsync */commitlog/*", 30),
        CHUNK_SYNC("@(fsync */tmp/*|rename */chunks/*|fsyncdir */chunks*)", 12),
        CHECKPOINT_SYNC("fsync */meta.db*", 3),
        CHECKPOINT_COPY("write */meta.db", 15),
        NEW_SEGMENT("@(create */commitlog/*|fsyncdir */commitlog)", 2),
        SEGMENT_REMOVAL("remove */commitlog/*", 2);

        private final String pattern;
        private final int steps;

        Moment(String pattern, int steps) {
            this.pattern = pattern;
            this.steps = steps;
        }
    }

    @FunctionalInterface
    private interface Action {
        void run() throws Exception;
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path home;

    private final Http http = new Http();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<RecordingWriter> writers = new ArrayList<>();
    private Random random;
    private VolatileDisk disk;
    private Daemons daemons;
    private boolean tears;

    static IntStream rounds() {
        return IntStream.range(0, ROUNDS);
    }

    @BeforeEach
    void mount(TestInfo test) throws Exception {
        System.out.println(test.getTestMethod().orElseThrow().getName() + " with -Dseed=" + SEED + " in " + home);
        random = new Random(SEED + test.getDisplayName().hashCode());
        tears = random.nextInt() % 2 == 0;
        disk = VolatileDisk.in(home);
    }

    @AfterEach
    void unmount() throws IOException {
        threads.shutdownNow();
        if (daemons != null) {
            daemons.close();
        }
        if (disk != null) {
            disk.close();
        }
    }

    @ParameterizedTest
    @MethodSource("rounds")
    void aNodeWithTheOnlyCopyLosesNothing(int round) throws Exception {
        startCluster(1);
        for (Moment moment : Moment.values()) {
            writeUntil(moment);
            restartAndCheck(survivors());
        }
    }

    @ParameterizedTest
    @MethodSource("rounds")
    @Tag("gate")
    void threeNodesThatLosePowerAtOnceLoseNothing(int round) throws Exception {
        startCluster(3);
        for (Moment moment : List.of(Moment.LOG_SYNC, Moment.values()[random.nextInt(Moment.values().length)])) {
            writeUntil(moment);
            restartAndCheck(survivors());
        }
    }

    @ParameterizedTest
    @MethodSource("rounds")
    void aNodeDoesNotRelyOnWhatAKilledProcessLeftUnsynced(int round) throws Exception {
        startCluster(1);
        for (Moment moment : List.of(Moment.NEW_SEGMENT, Moment.CHUNK_SYNC)) {
            writeUntil(moment);
            disk.resume();
            daemons.startAll();
        }
        writeUntil(Moment.ANY_STEP);
        restartAndCheck(disk.survivors(VolatileDisk.ONLY_SYNCED));
    }

    @Test
    void aCutDuringRecoveryLosesNothing() throws Exception {
        startCluster(1);
        writeUntil(Moment.CHECKPOINT_COPY);

        cutDuringStarts(survivors(), this::assertNothingIsLost);
    }

    @Test
    void aNodeStartsAfterACutDuringItsFirstStart() throws Exception {
        prepareNodes(1);

        cutDuringStarts(disk.survivors(VolatileDisk.ONLY_SYNCED), () -> {
            daemons.awaitSettled();
            http.createBucket(daemons.a(), RecordingWriter.BUCKET);
        });
    }

    /** Only one node of the old cluster runs, so that no other copy can hide a loss. */
    @Test
    void aCutDuringTheConversionOfAnOldDirectoryLosesNothing() throws Exception {
        prepareNodes(1);
        daemons.a()
                .with("NODE_ID", "a")
                .with("DATA_DIR", disk.root().resolve("a").toString())
                .with("CLUSTER_SECRET", "the first secret");
        List<Map<String, String>> results = new ArrayList<>();

        cutDuringStarts(unzip(OLD_CLUSTER), () -> {
            results.add(hashesOfLocalFiles("photos", "reports"));
            assertThat(results.get(0)).containsKeys("inline", "chunks", "without c", "overwritten", "fast 10");
            assertThat(results)
                    .as("the files as after a conversion without a cut")
                    .containsOnly(results.get(0));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"fsync*", "fsync */tmp/*", "fsyncdir */chunks/*"})
    void theCheckFailsIfSyncsDoNothing(String pattern) throws Exception {
        startCluster(1);
        disk.ignoreSyncs(pattern);
        writeUntil(Moment.ANY_STEP);

        assertThatThrownBy(() -> restartAndCheck(disk.survivors(VolatileDisk.ONLY_SYNCED)))
                .hasMessageContaining(RecordingWriter.LOST);
    }

    private void prepareNodes(int count) throws IOException {
        daemons = Daemons.prepare(
                home, count, Map.of("REPLICATION_FACTOR", Integer.toString(count), "CHUNK_SIZE_MB", "1"));
        // As with the default ./data/<label>, the node must create two directories.
        daemons.all()
                .forEach(node -> node.with(
                        "DATA_DIR",
                        disk.root().resolve("data").resolve(node.label()).toString()));
    }

    private void startCluster(int count) throws Exception {
        prepareNodes(count);
        daemons.startAll();
        http.createBucket(daemons.a(), RecordingWriter.BUCKET);
        for (int i = 0; i < 4; i++) {
            addWriter(Durability.QUORUM, false);
        }
        addWriter(Durability.QUORUM, true);
        addWriter(Durability.FAST, false);
        addWriter(Durability.FAST, true);
    }

    private void addWriter(Durability durability, boolean chunked) {
        Daemon node = daemons.all().get(writers.size() % daemons.all().size());
        writers.add(new RecordingWriter(http, node, durability, chunked, random.nextLong()));
    }

    /** Lets each writer succeed a few times, then cuts the power and kills the nodes. */
    private void writeUntil(Moment moment) throws Exception {
        Map<RecordingWriter, Integer> before = new HashMap<>();
        List<Future<?>> running = new ArrayList<>();
        for (RecordingWriter writer : writers) {
            before.put(writer, writer.acknowledged());
            running.add(threads.submit(() -> {
                writer.writeUntil(disk::isCut);
                return null;
            }));
        }
        waitFor(
                "acknowledged writes",
                () -> writers.stream().allMatch(writer -> writer.acknowledged() >= before.get(writer) + 3));
        disk.cutBefore(1 + random.nextInt(moment.steps), moment.pattern);
        writers.forEach(RecordingWriter::stopChunksSoon);
        waitFor("a step like " + moment.pattern, disk::isCut);
        daemons.close();
        for (Future<?> writer : running) {
            writer.get();
        }
    }

    /** Counts the syncs of an undisturbed start from the image. Then it cuts further starts, each at another one of them. */
    private void cutDuringStarts(Path image, Action check) throws Exception {
        startUntilSync(Integer.MAX_VALUE, image);
        List<Integer> syncs = new ArrayList<>(
                IntStream.rangeClosed(1, disk.matchingSteps() + 1).boxed().toList());
        check.run();
        Collections.shuffle(syncs, random);
        for (int nth : syncs.subList(0, Math.min(syncs.size(), CUTS_OF_A_START * ROUNDS))) {
            System.out.println("sync " + nth + " of " + syncs.size());
            startUntilSync(nth, image);
            disk.cutNow();
            daemons.close();
            startUntilSync(Integer.MAX_VALUE, survivors());
            check.run();
        }
    }

    /** Returns when the power is cut or the node listens. */
    private void startUntilSync(int nth, Path image) throws IOException {
        daemons.close();
        disk.powerOn(image);
        disk.cutBefore(nth, SYNC_OF_A_START);
        Daemon node = daemons.a();
        int starts = startsOf(node);
        node.start();
        waitFor("the start", () -> disk.isCut() || !node.isRunning() || startsOf(node) > starts);
        if (!disk.isCut()) {
            node.requireRunning();
        }
    }

    private static int startsOf(Daemon node) {
        return node.log().split("\\) is listening", -1).length - 1;
    }

    private Path survivors() throws IOException {
        tears = !tears;
        Path image = disk.survivors(tears ? 1 + random.nextInt(1_000_000) : VolatileDisk.ONLY_SYNCED);
        System.out.printf(
                "%s: cut before %s, %s, %d writes acknowledged%n",
                image.getFileName(),
                disk.cutStep(),
                tears ? "torn" : "only synced",
                writers.stream().mapToInt(RecordingWriter::acknowledged).sum());
        return image;
    }

    private void restartAndCheck(Path image) throws IOException {
        disk.powerOn(image);
        for (Daemon node : daemons.all()) {
            node.start();
        }
        assertNothingIsLost();
    }

    private void assertNothingIsLost() {
        for (Daemon node : daemons.all()) {
            await(node.label() + " is ready")
                    .atMost(Daemons.PATIENCE)
                    .failFast(node::requireRunning)
                    .ignoreExceptions()
                    .until(() -> http.text(node, "/health/ready").contains("\"ready\":true"));
        }
        writers.forEach(RecordingWriter::assertNothingIsLost);
    }

    private static void waitFor(String what, Callable<Boolean> condition) {
        await(what).atMost(Daemons.PATIENCE).pollInterval(Duration.ofMillis(50)).until(condition);
    }

    private Map<String, String> hashesOfLocalFiles(String... buckets) throws IOException {
        Map<String, String> hashes = new TreeMap<>();
        try (KeplerCluster cluster = daemons.a().connect()) {
            for (String name : buckets) {
                Bucket bucket = cluster.bucket(name);
                for (FileInfo file : bucket.list(ListOptions.prefix("").withConsistency(Consistency.LOCAL))) {
                    hashes.put(file.key(), Sha256.of(bucket.open(file.key(), GetOptions.local())));
                }
            }
        }
        return hashes;
    }

    private Path unzip(Path zip) throws IOException {
        Path image = home.resolve("old-image");
        try (FileSystem zipped = FileSystems.newFileSystem(zip);
                Stream<Path> entries = Files.walk(zipped.getPath("/"))) {
            for (Path entry : entries.toList()) {
                Files.copy(entry, Path.of(image + entry.toString()));
            }
        }
        return image;
    }
}
