package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.Salvage;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.disk.directory.NodeFile;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.spi.RegisterRow;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Damages meta.db in many places and tests that all readable files are still found. */
@Tag("long")
class DamagedSalvageTest {
    private static final int FILES = 40;
    private static final int PAGE_BYTES = 4096;
    /** Content that stays inside the manifest and is long enough for overflow pages. */
    private static final String TEXT = "of this sentence every file has many. ".repeat(300);

    @TempDir
    private Path home;

    private Path whole;
    private final Map<String, String> expected = new TreeMap<>();

    @BeforeEach
    void fill() throws IOException {
        whole = home.resolve("whole");
        for (int i = 0; i < FILES; i++) {
            expected.put("file-" + i, "<content " + i + "> " + TEXT);
        }
        try (KeplerNode node = start()) {
            Bucket bucket = node.cluster().createBucket("photos");
            for (Map.Entry<String, String> file : expected.entrySet()) {
                bucket.put(file.getKey(), file.getValue().getBytes(UTF_8));
            }
            NodeAdmin.of(node).backup(home.resolve("backup.db"));
        }
    }

    private KeplerNode start() throws IOException {
        return KeplerNode.start(KeplerOptions.local("solo", whole)
                .httpPort(KeplerOptions.NO_HTTP)
                .build());
    }

    private Path copyOf(Path directory, String name) throws IOException {
        Path copy = home.resolve(name);
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path source : tree.toList()) {
                Files.copy(source, copy.resolve(directory.relativize(source).toString()));
            }
        }
        return copy;
    }

    /** Leaves only a database with all values: the backup. */
    private void forgetLog(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("commitlog"))) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        useBackup(directory);
    }

    private void useBackup(Path directory) throws IOException {
        Files.copy(home.resolve("backup.db"), directory.resolve("meta.db"), StandardCopyOption.REPLACE_EXISTING);
    }

    private static int pages(Path directory) throws IOException {
        return (int) (Files.size(directory.resolve("meta.db")) / PAGE_BYTES);
    }

    private static void overwrite(Path directory, int page) throws IOException {
        byte[] noise = new byte[PAGE_BYTES];
        Arrays.fill(noise, (byte) 0xa5);
        try (RandomAccessFile file =
                new RandomAccessFile(directory.resolve("meta.db").toFile(), "rw")) {
            file.seek((long) page * PAGE_BYTES);
            file.write(noise);
        }
    }

    private static Map<String, String> read(Salvage salvage) throws IOException {
        Map<String, String> found = new TreeMap<>();
        List<FileInfo> files = new ArrayList<>();
        salvage.forEach(files::add);
        for (FileInfo file : files) {
            try (InputStream bytes = salvage.open(file)) {
                found.put(file.key(), new String(bytes.readAllBytes(), UTF_8));
            }
        }
        return found;
    }

    @Test
    @Tag("long")
    void sourcesOfTooFewNodesDoNotPassAsComplete() throws IOException {
        List<Path> nodes = Stream.of("a", "b", "c", "d").map(home::resolve).toList();
        new DiskCluster(nodes, RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1))).close();

        try (Salvage one = Salvage.open(nodes.subList(0, 1))) {
            assertThat(one.summary().unreadable())
                    .singleElement()
                    .asString()
                    .contains("only other nodes had", "had 4 nodes");
        }
        try (Salvage two = Salvage.open(nodes.subList(0, 2))) {
            assertThat(two.summary().unreadable()).singleElement().asString().contains("have missed");
        }
        try (Salvage three = Salvage.open(nodes.subList(0, 3))) {
            assertThat(three.summary().unreadable()).isEmpty();
        }

        Path backup = home.resolve("a.db");
        try (DiskStore store = open(nodes.get(0), NodeFile.read(nodes.get(0)).label())) {
            store.backup(backup).join();
        }
        try (Salvage ofOneNode = Salvage.open(List.of(nodes.get(0), backup, copyOf(nodes.get(0), "twin")))) {
            assertThat(ofOneNode.summary().unreadable())
                    .singleElement()
                    .asString()
                    .contains("only other nodes had");
        }
    }

    private static DiskStore open(Path directory, String label) throws IOException {
        return DiskStore.open(
                new DiskOptions(directory, label, false, Thread::new, 1, UUID::randomUUID, System::currentTimeMillis));
    }

    @ParameterizedTest
    @CsvSource({"5, backup.db", "8, backup.db", "8, only-log"})
    void aSourceFromBeforeTheOldestTombstoneBringsNoDeletedFileBack(int days, String old) throws IOException {
        Files.delete(copyOf(whole, "only-log").resolve("meta.db"));
        try (DiskStore store = open(whole, "solo")) {
            store.write(tables -> {
                        long later = System.currentTimeMillis()
                                + Duration.ofDays(days).toMillis();
                        tables.putSetting(
                                "clock",
                                new WireWriter().int64(HybridClock.stamp(later)).toBytes());
                        tables.registersAfter(null, 10 * FILES).stream()
                                .map(RegisterRow::key)
                                .filter(key -> key.key().equals("file-0"))
                                .forEach(tables::removeRegister);
                        return true;
                    })
                    .join();
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve(old), whole))) {
            if (days == 5) {
                assertThat(salvage.summary().unreadable())
                        .as("no tombstone is removed so soon")
                        .isEmpty();
            } else {
                assertThat(salvage.summary().unreadable())
                        .singleElement()
                        .asString()
                        .contains("1 files", old);
                expected.remove("file-0");
            }
            assertThat(read(salvage)).isEqualTo(expected);
        }
    }

    @Test
    void aBackupAndACopyOfTheChunksAreComplete() throws IOException {
        try (KeplerNode node = start()) {
            node.cluster().bucket("photos").put("large", DiskCluster.content(1, 3));
            NodeAdmin.of(node).backup(home.resolve("later.db"));
        }
        Path around = Files.createDirectory(home.resolve("around"));
        Path inside = copyOf(whole.resolve("chunks"), "around/chunks");
        Path renamed = copyOf(whole.resolve("chunks"), "monday");

        for (Path chunks : List.of(around, inside, renamed)) {
            try (Salvage salvage = Salvage.open(List.of(home.resolve("later.db"), chunks))) {
                List<Salvage.Outcome> outcomes = new ArrayList<>();
                salvage.verify(result -> outcomes.add(result.outcome()));
                assertThat(outcomes).hasSize(FILES + 1).containsOnly(Salvage.Outcome.RESTORED);
                assertThat(salvage.summary().unreadable()).isEmpty();
            }
            try (Salvage withoutBackup = Salvage.open(List.of(chunks))) {
                assertThat(withoutBackup.summary().unreadable())
                        .singleElement()
                        .asString()
                        .contains("may be missing");
            }
        }
    }

    @Test
    void aGapInALogIsReportedAlthoughNoDatabaseNamesTheFile() throws IOException {
        Path bare = copyOf(whole, "bare");
        Files.delete(bare.resolve("meta.db"));
        DiskCluster.damageLog(bare, "<content 7>");

        try (Salvage alone = Salvage.open(List.of(bare))) {
            assertThat(alone.summary().unreadable()).singleElement().asString().contains("missing or older");
        }
        try (Salvage both = Salvage.open(List.of(bare, whole))) {
            assertThat(both.summary().unreadable())
                    .as("nothing proves that the other source has all")
                    .hasSize(1);
            assertThat(read(both)).isEqualTo(expected);
        }
    }

    @Test
    void anOlderVersionInPlaceOfADamagedOneCountsAsALoss() throws IOException {
        Path stale = copyOf(whole, "stale");
        try (KeplerNode node = start()) {
            node.cluster().bucket("photos").put("file-7", ("<newest> " + TEXT).getBytes(UTF_8));
        }
        DiskCluster.damageLog(whole, "<newest>");

        try (Salvage salvage = Salvage.open(List.of(whole, stale))) {
            assertThat(read(salvage)).isEqualTo(expected);
            assertThat(salvage.summary().unreadable())
                    .singleElement()
                    .asString()
                    .contains("photos/file-7", "OLDER");
        }
    }

    @Test
    void aDamagedDatabaseCostsNoFileIfTheLogOrAnotherDatabaseIsComplete() throws IOException {
        Path logged = copyOf(whole, "logged");
        Path bare = copyOf(whole, "bare");
        Path other = copyOf(whole, "other");
        forgetLog(bare);
        forgetLog(other);
        for (int page = pages(whole) / 4; page < pages(whole); page++) {
            overwrite(logged, page);
        }
        for (int page = pages(bare) / 4; page < pages(bare); page++) {
            overwrite(bare, page);
        }

        try (Salvage salvage = Salvage.open(List.of(logged))) {
            assertThat(read(salvage)).isEqualTo(expected);
            assertThat(salvage.summary().unreadable()).isEmpty();
            assertThat(salvage.summary().sources().get(0).notes()).isNotEmpty();
        }
        try (Salvage salvage = Salvage.open(List.of(bare, other))) {
            assertThat(read(salvage)).isEqualTo(expected);
            assertThat(salvage.summary().unreadable()).isEmpty();
        }
    }

    @Test
    void ifOnePageIsDamagedTheRestIsRead() throws IOException {
        forgetLog(whole);
        int pages = pages(whole);
        for (int page = 1; page < pages; page += 3) {
            Path damaged = copyOf(whole, "damaged-" + page);
            overwrite(damaged, page);
            try (Salvage salvage = Salvage.open(List.of(damaged))) {
                Map<String, String> found = read(salvage);
                Salvage.Summary summary = salvage.summary();
                assertThat(expected.entrySet()).as("page %s", page).containsAll(found.entrySet());
                if (!found.keySet().equals(expected.keySet())) {
                    assertThat(summary.unreadable().size()
                                    + summary.sources().get(0).notes().size())
                            .as("page %s", page)
                            .isGreaterThan(1);
                }
            }
        }
    }

    @Test
    void theLogHelpsWhereABitHasChangedInTheDatabase() throws IOException {
        useBackup(whole);
        Path database = whole.resolve("meta.db");
        byte[] bytes = Files.readAllBytes(database);
        byte[] mark = "<content 7>".getBytes(UTF_8);
        int flipped = 0;
        for (int at = 0; at < bytes.length - mark.length; at++) {
            if (Arrays.equals(bytes, at, at + mark.length, mark, 0, mark.length)) {
                bytes[at + 1] ^= 1;
                flipped++;
            }
        }
        assertThat(flipped).isPositive();
        Files.write(database, bytes);

        try (Salvage salvage = Salvage.open(List.of(whole))) {
            assertThat(read(salvage)).isEqualTo(expected);
        }
    }

    @Test
    void damageDuringARestoreIsReportedAndTheOtherFilesAreRestored() throws IOException {
        forgetLog(whole);
        KeplerOptions options = KeplerOptions.local("fresh", home.resolve("fresh"))
                .httpPort(KeplerOptions.NO_HTTP)
                .build();
        try (Salvage salvage = Salvage.open(List.of(whole));
                KeplerNode node = KeplerNode.start(options)) {
            // The connection caches some pages, so damage a page that was not read yet.
            for (int page = pages(whole) / 4; page < pages(whole); page += 4) {
                overwrite(whole, page);
            }
            List<Salvage.Result> results = new ArrayList<>();
            salvage.restoreInto(node.cluster(), results::add);

            assertThat(results.size() + salvage.summary().unreadable().size()).isEqualTo(FILES);
            assertThat(results).allMatch(result -> result.outcome() == Salvage.Outcome.RESTORED);
        }
    }
}
