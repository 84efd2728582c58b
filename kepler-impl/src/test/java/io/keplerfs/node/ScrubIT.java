package io.keplerfs.node;

import static io.keplerfs.node.DiskCluster.content;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damages the files of a running node and tests that the scrub repairs them. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
@Tag("gate")
class ScrubIT {
    private static final String LOGGED = "only the log has this. ".repeat(100);

    private static final int FILES = 40;
    private static final int CHUNKS_PER_FILE = 6;
    private static final int DAMAGED = 50;
    /** A round every five seconds, which is the fastest that the minimum rate allows with so few bytes. */
    private static final RetentionTimes FAST_SCRUB = new RetentionTimes(
            Duration.ofSeconds(30),
            Duration.ofHours(1),
            Duration.ofDays(1),
            Duration.ofMinutes(10),
            Duration.ofDays(1),
            Duration.ofDays(7),
            Duration.ofHours(1),
            Duration.ofMinutes(5),
            Duration.ofSeconds(10));

    /** A round takes 30 days, so a test ends before the scrub finds its damage. */
    private static final RetentionTimes SLOW_SCRUB = RetentionTimes.of(Duration.ofHours(1), Duration.ofHours(1));

    @TempDir
    private Path root;

    private List<Path> directories(int count) {
        return Stream.of("a", "b", "c").limit(count).map(root::resolve).toList();
    }

    private static List<Path> chunkFiles(Path node) throws IOException {
        try (Stream<Path> tree = Files.walk(node.resolve("chunks"))) {
            return new ArrayList<>(tree.filter(Files::isRegularFile).toList());
        }
    }

    /** Overwrites the file without truncating it, because the scrub is running and would find it empty. */
    private static void flipABit(Path file, Random random) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        Files.write(file, bytes, StandardOpenOption.WRITE);
    }

    private static ChunkId idOf(Path file) {
        return ChunkId.parse(file.getFileName().toString());
    }

    @Test
    void fiftyFlippedBitsAndFiftyDeletedFilesAreRepairedAndNoReadReturnsAWrongByte() throws Exception {
        try (DiskCluster cluster = new DiskCluster(directories(3), FAST_SCRUB)) {
            for (int i = 0; i < FILES; i++) {
                cluster.bucket(i % 3).put("file-" + i, content(i, CHUNKS_PER_FILE));
            }
            int chunks = FILES * CHUNKS_PER_FILE;
            await().atMost(DiskCluster.PATIENCE)
                    .until(() -> cluster.store(0).usage().chunks() == chunks);
            Random random = new Random(1);
            List<Path> files = chunkFiles(root.resolve("a"));
            Collections.sort(files);
            Collections.shuffle(files, random);
            List<Path> flipped = files.subList(0, DAMAGED);
            List<Path> deleted = files.subList(DAMAGED, 2 * DAMAGED);
            for (Path file : flipped) {
                flipABit(file, random);
            }
            for (Path file : deleted) {
                Files.delete(file);
            }

            for (int i = 0; i < FILES; i += 4) {
                assertThat(cluster.read(0, "file-" + i)).isEqualTo(content(i, CHUNKS_PER_FILE));
            }

            // A damaged file may go to the quarantine just before it is read.
            await().atMost(DiskCluster.PATIENCE)
                    .ignoreExceptionsInstanceOf(NoSuchFileException.class)
                    .untilAsserted(() -> {
                        for (Path file : files.subList(0, 2 * DAMAGED)) {
                            assertThat(file).exists();
                            assertThat(ChunkId.of(ByteBuffer.wrap(Files.readAllBytes(file))))
                                    .isEqualTo(idOf(file));
                        }
                        assertThat(cluster.store(0).usage().chunks()).isEqualTo(chunks);
                    });
            Path quarantine = root.resolve("a").resolve("quarantine");
            for (Path file : flipped) {
                assertThat(quarantine.resolve(idOf(file).toString())).hasSize(DiskCluster.CHUNK);
                assertThat(Files.readString(quarantine.resolve(idOf(file) + ".reason")))
                        .contains("CRC-32C");
            }
            for (Path file : deleted) {
                assertThat(Files.readString(quarantine.resolve(idOf(file) + ".reason")))
                        .contains("file is missing");
            }
            for (int i = 0; i < FILES; i++) {
                assertThat(cluster.read(0, "file-" + i)).isEqualTo(content(i, CHUNKS_PER_FILE));
            }
            // The own copies of the coordinator are all good again, so it needs no other node.
            assertThat(chunkFiles(root.resolve("a"))).hasSize(chunks);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReaderOrTheScrubHasAnUnreadableFileReplaced(boolean byReader) throws Exception {
        RetentionTimes times = byReader ? SLOW_SCRUB : FAST_SCRUB;
        try (DiskCluster cluster = new DiskCluster(directories(3), times)) {
            cluster.bucket(0).put("file", content(1, 2), PutOptions.defaults().withDurability(Durability.ALL));
            Path bad = chunkFiles(root.resolve("a")).get(0);
            byte[] bytes = Files.readAllBytes(bad);
            // A link to itself gives an I/O error.
            Files.move(Files.createSymbolicLink(root.resolve("loop"), bad), bad, StandardCopyOption.ATOMIC_MOVE);

            if (byReader) {
                assertThat(cluster.read(0, "file")).isEqualTo(content(1, 2));
            }

            await().atMost(DiskCluster.PATIENCE).until(() -> Files.isRegularFile(bad));
            assertThat(bad).hasBinaryContent(bytes);
            assertThat(root.resolve("a/quarantine")).isEmptyDirectory();
        }
    }

    /** The rows of two nodes still say that they have the chunks. */
    @Test
    void aPutCountsOnlyCopiesWhoseFilesAreThere() throws Exception {
        try (DiskCluster cluster = new DiskCluster(directories(3), SLOW_SCRUB)) {
            cluster.bucket(0).put("first", content(1, 2));
            await().atMost(DiskCluster.PATIENCE).untilAsserted(() -> {
                for (int node = 0; node < 3; node++) {
                    assertThat(cluster.store(node).usage().chunks()).isEqualTo(2);
                }
            });
            List<Path> files = chunkFiles(root.resolve("a"));
            for (Path file : files) {
                Files.delete(file);
                Files.delete(root.resolve("b").resolve(root.resolve("a").relativize(file)));
            }

            cluster.bucket(0).put("second", content(1, 2));

            for (Path file : files) {
                assertThat(directories(3))
                        .filteredOn(node ->
                                Files.exists(node.resolve(root.resolve("a").relativize(file))))
                        .hasSizeGreaterThanOrEqualTo(2);
            }
        }
    }

    /** The node has not read the damaged copy, and no other node has one. */
    @Test
    void contentWhoseOnlyCopyIsDamagedIsStoredAgainBeforeItsAck() throws Exception {
        for (Durability durability : List.of(Durability.QUORUM, Durability.FAST)) {
            Path home = Files.createDirectory(root.resolve(durability.word()));
            try (DiskCluster alone = new DiskCluster(List.of(home), SLOW_SCRUB)) {
                alone.bucket(0).put("first", content(1, 2));
                flipABit(chunkFiles(home).get(0), new Random(3));
                Files.delete(chunkFiles(home).get(1));

                alone.bucket(0)
                        .put("second", content(1, 2), PutOptions.defaults().withDurability(durability));

                assertThat(alone.read(0, "first")).isEqualTo(content(1, 2));
                await().ignoreExceptions()
                        .untilAsserted(() -> assertThat(alone.read(0, "second")).isEqualTo(content(1, 2)));
            }
        }
    }

    /** Other connections see a row some seconds after its write. */
    private static byte[] awaitValueOf(String key, Statement sql) throws SQLException {
        sql.execute("PRAGMA busy_timeout = 10000");
        return await().atMost(DiskCluster.PATIENCE)
                .ignoreExceptionsInstanceOf(AssertionError.class)
                .until(() -> valueOf(key, sql), found -> found.length > 0);
    }

    /** No copy of the value fits the row afterwards. Returns the value that it had. */
    private static byte[] damageHistoryOf(String key, Statement sql) throws SQLException {
        byte[] value = awaitValueOf(key, sql);
        sql.executeUpdate("UPDATE files SET memory = x'ff', value = x'' WHERE key = '" + key + "'");
        return value;
    }

    /** Changes one bit of the content of a small file. SQLite does not notice. */
    private static void changeABitOf(String key, Statement sql) throws SQLException {
        byte[] damaged = awaitValueOf(key, sql);
        damaged[damaged.length - 1] ^= 8;
        assertThat(sql.executeUpdate("UPDATE files SET value = x'"
                        + HexFormat.of().formatHex(damaged) + "' WHERE key = '" + key + "'"))
                .isEqualTo(1);
    }

    private static byte[] valueOf(String key, Statement sql) throws SQLException {
        try (ResultSet row = sql.executeQuery("SELECT value FROM files WHERE key = '" + key + "'")) {
            assertThat(row.next()).isTrue();
            return row.getBytes(1);
        }
    }

    private static Connection database(Path node) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + node.resolve("meta.db"));
    }

    @Test
    void aDamagedRegisterIsReplacedWithTheHelpOfTheOtherOwners() throws Exception {
        try (DiskCluster cluster = new DiskCluster(directories(3), SLOW_SCRUB)) {
            cluster.bucket(0).put("note", new byte[] {7}, PutOptions.defaults().withDurability(Durability.ALL));
            try (Connection database = database(root.resolve("a"));
                    Statement sql = database.createStatement()) {
                byte[] value = damageHistoryOf("note", sql);
                emptyCacheOfFirstNode(cluster);

                for (int node = 0; node < 3; node++) {
                    assertThat(cluster.read(node, "note")).containsExactly(7);
                }

                // A value that was written back is no first value any more, so its flags differ.
                RegisterValue sound = RegisterValue.decode(value);
                await().atMost(DiskCluster.PATIENCE).untilAsserted(() -> {
                    RegisterValue repaired = RegisterValue.decode(valueOf("note", sql));
                    assertThat(repaired.id()).isEqualTo(sound.id());
                    assertThat(repaired.payload()).isEqualTo(sound.payload());
                    assertThat(repaired.ledger().isDone(sound.id())).isTrue();
                });
            }
            assertThat(cluster.read(0, "note")).containsExactly(7);
        }
    }

    @Test
    void aDamagedValueInTheCommitLogComesBackFromTheOtherOwners() throws Exception {
        byte[] content = LOGGED.getBytes(StandardCharsets.ISO_8859_1);
        try (DiskCluster cluster = new DiskCluster(directories(3), SLOW_SCRUB)) {
            cluster.bucket(0).put("note", content, PutOptions.defaults().withDurability(Durability.ALL));
            assertThat(cluster.node(1).awaitRedundant(3, DiskCluster.PATIENCE)).isTrue();
            damageLogOfFirstNode(cluster);

            assertThat(cluster.read(0, "note")).isEqualTo(content);
            await().atMost(DiskCluster.PATIENCE)
                    .until(() -> cluster.node(1).health().reason().equals("n0 repairs damaged metadata"));
            await().atMost(DiskCluster.PATIENCE)
                    .ignoreExceptions()
                    .until(() -> cluster.store(0).read(tables -> tables.registersAfter(null, 999)).join().stream()
                            .anyMatch(row -> row.value().length > content.length));
        }
    }

    /** One other owner is no majority. A cluster of three has no more when it has lost a disk. */
    @Test
    void aSingleOtherOwnerRestoresADamagedValue() throws Exception {
        byte[] content = LOGGED.getBytes(StandardCharsets.ISO_8859_1);
        try (DiskCluster pair = new DiskCluster(directories(2), SLOW_SCRUB)) {
            pair.bucket(0).put("note", content);
            damageLogOfFirstNode(pair);

            byte[] read = await().atMost(DiskCluster.PATIENCE)
                    .ignoreException(UnavailableException.class)
                    .until(() -> pair.read(0, "note"), Objects::nonNull);

            assertThat(read).isEqualTo(content);
            assertThat(pair.store(0).damagedRows()).isPositive();
        }
    }

    @Test
    void aNodeSaysThatItsDamagedRegisterHoldsUpAJoin() throws Exception {
        try (DiskCluster pair = new DiskCluster(directories(2), SLOW_SCRUB)) {
            pair.bucket(0).put("note", new byte[] {7});
            try (Connection database = database(root.resolve("a"));
                    Statement sql = database.createStatement()) {
                damageHistoryOf("note", sql);
                emptyCacheOfFirstNode(pair);
            }

            pair.add(root.resolve("c"));

            await().atMost(DiskCluster.PATIENCE)
                    .untilAsserted(() -> assertThat(pair.node(0).health().reason())
                            .contains("ownership is moving", "damaged metadata"));
        }
    }

    /** The node that stays still has the good value in its memory. */
    @Test
    void aShrinkFindsASmallFileThatIsDamagedOnlyOnTheDisk() throws Exception {
        byte[] content = LOGGED.getBytes(StandardCharsets.ISO_8859_1);
        try (DiskCluster pair = new DiskCluster(directories(2), SLOW_SCRUB)) {
            pair.bucket(0).put("note", content);
            pair.store(0).checkTables().join();
            DiskCluster.damageLog(root.resolve("a"), LOGGED);

            ClusterAdmin.of(pair.node(0).cluster())
                    .views()
                    .shrinkTo(List.of(pair.node(0).id()));

            assertThat(pair.store(0).damagedRows()).isPositive();
            emptyCacheOfFirstNode(pair);
            assertThat(pair.read(0, "note")).isEqualTo(content);
        }
    }

    private void damageLogOfFirstNode(DiskCluster cluster) throws IOException {
        // The check commits meta.db, so no replay needs the entry.
        cluster.store(0).checkTables().join();
        DiskCluster.damageLog(root.resolve("a"), LOGGED);
        emptyCacheOfFirstNode(cluster);
    }

    /** A read meets the damage only when the register has left the memory. */
    private static void emptyCacheOfFirstNode(DiskCluster cluster) {
        cluster.store(0)
                .read(snapshot ->
                        ((SqlTransaction) snapshot).tables().registers().cache())
                .join()
                .clear();
    }

    /** Reads fail until then, and return no wrong byte. */
    @Test
    void withoutAnotherOwnerADamagedRegisterComesBackFromTheLog() throws Exception {
        try (DiskCluster alone = new DiskCluster(directories(1), SLOW_SCRUB)) {
            alone.bucket(0).put("note", new byte[] {7});
            try (Connection database = database(root.resolve("a"));
                    Statement sql = database.createStatement()) {
                changeABitOf("note", sql);
                emptyCacheOfFirstNode(alone);
            }

            byte[] read = await().atMost(DiskCluster.PATIENCE)
                    .ignoreException(UnavailableException.class)
                    .until(() -> alone.read(0, "note"), Objects::nonNull);

            assertThat(read).containsExactly(7);
        }
    }

    @Test
    void aChunkThatIsDamagedOnAllNodesStaysInQuarantine() throws Exception {
        try (DiskCluster cluster = new DiskCluster(directories(3), FAST_SCRUB)) {
            cluster.bucket(0).put("file", content(1, 2));
            await().atMost(DiskCluster.PATIENCE).untilAsserted(() -> {
                for (int node = 0; node < 3; node++) {
                    assertThat(cluster.store(node).usage().chunks()).isEqualTo(2);
                }
            });
            Path bad = chunkFiles(root.resolve("a")).get(0);
            ChunkId id = idOf(bad);
            for (Path node : directories(3)) {
                flipABit(node.resolve(root.resolve("a").relativize(bad)), new Random(2));
            }

            // The row changes first, and then the file moves.
            await().atMost(DiskCluster.PATIENCE).untilAsserted(() -> {
                for (int node = 0; node < 3; node++) {
                    assertThat(cluster.store(node)
                                    .read(tables -> tables.chunk(id))
                                    .join()
                                    .orElseThrow()
                                    .state())
                            .isEqualTo(ChunkRow.State.QUARANTINE);
                }
                for (Path node : directories(3)) {
                    assertThat(node.resolve("quarantine").resolve(id.toString()))
                            .hasSize(DiskCluster.CHUNK);
                }
            });
        }
    }
}
