package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.LogFixture.NODE;
import static io.keplerfs.backend.disk.LogFixture.clean;
import static io.keplerfs.backend.disk.LogFixture.copyOf;
import static io.keplerfs.backend.disk.LogFixture.dump;
import static io.keplerfs.backend.disk.LogFixture.flip;
import static io.keplerfs.backend.disk.LogFixture.key;
import static io.keplerfs.backend.disk.LogFixture.notes;
import static io.keplerfs.backend.disk.LogFixture.put;
import static io.keplerfs.backend.disk.LogFixture.readBack;
import static io.keplerfs.backend.disk.LogFixture.remove;
import static io.keplerfs.backend.disk.LogFixture.row;
import static io.keplerfs.backend.disk.LogFixture.segments;
import static io.keplerfs.backend.disk.LogFixture.text;
import static io.keplerfs.backend.disk.LogFixture.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogBatch;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.tables.Schema;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Tests what the commit log holds, what queries see of it, and what a start makes of a damaged one. */
@Tag("long")
class CommitLogTest {
    @TempDir
    private Path home;

    private Path root() {
        return home.resolve("data");
    }

    private RecordingDisk disk;

    @BeforeEach
    void makeDisk() {
        disk = new RecordingDisk(root());
    }

    private DiskStore open() throws IOException {
        return DiskStore.open(DiskFixture.withoutCheckpoints(root()), disk);
    }

    private static long startOfLog(Path root) throws IOException {
        return LogSpan.startOf(LogFile.number(segments(root).get(0)));
    }

    private long logBytes() throws IOException {
        return Files.size(segments(root()).get(0));
    }

    private static void isRefused(Path root, String why) throws IOException {
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> LogFixture.reopen(root).close())
                    .hasMessageContaining(why)
                    .hasMessageContaining("kepler rebuild --from-peers");
        }
        DirectoryReset.refuseComplete(root);
    }

    @Test
    void everyCommittedValueIsThereAtOnceAndRemovedOnesAreNot() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            put(store, row(1, 6, "newer"));
            put(store, row(2, 5, "two"));
            put(store, row(3, 5, "three"));
            remove(store, 3);
            assertThat(store.write(tables -> {
                        tables.putRegister(row(4, 5, "undone"));
                        throw new IllegalStateException("undone");
                    }))
                    .failsWithin(Duration.ofSeconds(30));
            put(store, row(5, 5, "five"));

            assertThat(readBack(root())).isEqualTo(Map.of("key-1", "newer", "key-2", "two", "key-5", "five"));
            store.metadata().checkpoint();
            put(store, row(2, 7, "after the checkpoint"));
            assertThat(readBack(root()))
                    .isEqualTo(Map.of("key-1", "newer", "key-2", "after the checkpoint", "key-5", "five"));
        }
        assertThat(notes(root())).isEmpty();
    }

    @Test
    void fastWritesAreKnownUntilTheyAreDelivered() throws IOException {
        VersionId first = new VersionId(new UUID(0, 1));
        VersionId second = new VersionId(new UUID(0, 2));
        try (DiskStore store = open()) {
            for (VersionId id : List.of(first, second)) {
                done(store.write(tables -> {
                    tables.putPendingWrite(new PendingWriteRow(key(1), id, new Ballot(5, NODE), new byte[] {7}));
                    return true;
                }));
            }
            store.metadata().checkpoint();
            done(store.write(tables -> {
                tables.removePendingWrite(key(1), first);
                return true;
            }));
        }
        Files.delete(root().resolve("meta.db"));
        try (OfflineDirectory offline = OfflineDirectory.open(root(), 0)) {
            assertThat(offline.contents()).containsOnlyKeys(new OfflineDirectory.ValueId(key(1), second));
        }
    }

    @Test
    void aLongValueIsWrittenOnceAndAPromiseAddsNoValue() throws IOException {
        try (DiskStore store = open()) {
            long database = Files.size(root().resolve("meta.db-wal"));
            RegisterRow row = row(1, 5, text("long", 4_096));
            put(store, row);
            put(store, new RegisterRow(key(1), new Ballot(9, NODE), row.accepted(), row.value(), row.memory()));

            assertThat(logBytes()).isBetween(4_096L, 5_200L);
            assertThat(root().resolve("meta.db-wal")).hasSize(database);
        }
        assertThat(Files.readString(root().resolve("meta.db"), StandardCharsets.ISO_8859_1))
                .doesNotContain("long...");
    }

    @Test
    void aListingReadsNoMediumValueEvenIfItsSummaryIsLong() throws IOException {
        try (DiskStore store = open()) {
            RegisterRow row = row(1, 5, text("medium", 64 << 10));
            put(store, new RegisterRow(key(1), row.promised(), row.accepted(), row.value(), row.memory(), 3_000));
            put(store, row(2, 5, "the last group stays in memory"));
            flip(segments(root()).get(0), 30_000);

            RegisterRange all = new RegisterRange("photos", Set.of(1), new Fold("", ""), null, 9);
            List<RegisterRow> rows = done(store.read(tables -> tables.registers(all)));
            assertThat(rows)
                    .singleElement()
                    .satisfies(listed -> assertThat(listed.value()).hasSize(3_000));
            failure(store.read(
                    tables -> ((SqlTransaction) tables).tables().registers().find(key(1))));
        }
    }

    @Test
    void aGroupThatChangesNothingWritesNothing() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            long before = logBytes();
            disk.events().clear();

            done(LogFixture.write(store, tables -> {
                tables.removeRegister(key(2));
                tables.setAsideRegister(key(3));
                tables.removePendingWrite(key(1), new VersionId(new UUID(0, 1)));
                tables.dequeue("none", new byte[1], NODE);
            }));

            assertThat(logBytes()).isEqualTo(before);
            assertThat(disk.events()).isEmpty();
        }
    }

    @Test
    void aQueryWaitsForTheSyncOnlyIfItMayHaveSeenThatGroup() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            long before = logBytes();
            CountDownLatch sync = disk.hold();
            CompletableFuture<?> write = LogFixture.write(store, tables -> {
                tables.putRegister(row(2, 5, "two"));
                tables.putSetting("two", new byte[1]);
            });
            await().until(() -> logBytes() > before);

            MetadataDatabase metadata = store.metadata();
            List<CompletableFuture<?>> waiting = List.of(
                    write,
                    metadata.query(tables -> tables.register(key(2))),
                    metadata.query(tables -> tables.setting("two")),
                    metadata.query(tables -> tables.registersAfter(null, 9)));
            boolean otherIsDone =
                    metadata.query(tables -> tables.register(key(1))).isDone();
            disk.fail("commit");
            sync.countDown();

            assertThat(otherIsDone).isTrue();
            waiting.forEach(DiskFixture::failure);
        }
    }

    /** It needs a million steps. */
    private static String longQuery(Store store) {
        return done(store.read(tables -> {
            SqlConnection sql = ((SqlTransaction) tables).sql();
            sql.number(
                    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 60000) SELECT count(*) FROM n");
            return tables.registersAfter(null, 9).size()
                    + (sql.batch().isPresent() ? " at the writer" : " at a reader");
        }));
    }

    @Test
    void aLongQueryLeavesTheWritersConnectionUnlessTheDiskIsFull() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            assertThat(longQuery(store)).isEqualTo("1 at a reader");

            disk.failCommit(new SQLiteException("full", SQLiteErrorCode.SQLITE_FULL));
            put(store, row(2, 5, "two"));
            assertThat(longQuery(store)).isEqualTo("2 at the writer");
            put(store, row(3, 5, "three"));
        }
        try (DiskStore store = open()) {
            assertThat(values(store)).hasSize(3);
        }
    }

    @Test
    void anIoErrorOfSqliteFailsTheStoreAndLosesNothing() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            disk.failCommit(new SQLiteException("[SQLITE_IOERR]", SQLiteErrorCode.SQLITE_IOERR));

            assertThatThrownBy(store.metadata()::checkpoint).hasMessageContaining("SQLITE_IOERR");
            assertThat(store.failed()).isPresent();
        }
        try (DiskStore store = LogFixture.reopen(root())) {
            assertThat(values(store)).containsOnlyKeys("key-1");
        }
    }

    @Test
    void theWriterBoundsWhatAStartMustReplay() throws IOException {
        try (DiskStore store = open()) {
            done(LogFixture.write(store, tables -> {
                for (int i = 0; i < WriteConnection.MAX_UNCOMMITTED_ROWS; i++) {
                    tables.putSetting("same", new byte[1]);
                }
            }));
            done(store.write(tables -> true));

            try (ReadOnlyDatabase database = ReadOnlyDatabase.open(root().resolve("meta.db"))) {
                assertThat(LogSpan.offset(database.number(CommitLog.POSITION))).isEqualTo(logBytes());
            }
        }
    }

    @Test
    void aFailedAppendIsNotThereAfterARestart() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            disk.fail("append");
            failure(LogFixture.write(store, tables -> tables.putRegister(row(2, 5, "two"))));

            assertThat(values(store)).containsOnlyKeys("key-1");
            try (DiskStore restarted = LogFixture.reopen(copyOf(root()))) {
                assertThat(dump(restarted)).isEqualTo(dump(store));
            }
        }
    }

    @Test
    void aDeleteUsesTheSpareFileOfADiskThatAnotherProgramHasFilled() throws IOException {
        disk.setTotalBytes(LogFixture.TINY_DISK);
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            clean(store);
            Path spare = root().resolve("commitlog/spare");
            assertThat(spare).exists();
            disk.because("No space left on device");
            disk.beforeEachStep(step -> disk.fail(Files.exists(spare) ? "append" : null));

            remove(store, 1);

            assertThat(readBack(root())).isEmpty();
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a deleted file may keep its name while it is open")
    void nothingIsAcknowledgedIntoADeletedLog() throws IOException {
        try (DiskStore store = open()) {
            DiskFixture.delete(root().resolve("commitlog"));

            assertThat(failure(LogFixture.write(store, tables -> tables.putRegister(row(1, 5, "one")))))
                    .hasMessageContaining("has vanished");
        }
    }

    @Test
    void damageInAnyByteIsRefused() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            put(store, row(2, 5, "two"));
            Path killed = copyOf(root());
            Path segment = segments(killed).get(0);
            for (long at = 0; at < logBytes(); at++) {
                flip(segment, at);
                assertThatThrownBy(() -> LogReplay.check(killed, startOfLog(root()), Schema.version()))
                        .as("byte %s", at)
                        .hasMessageContaining("is damaged");
                flip(segment, at);
            }
            flip(segment, 20);
            isRefused(killed, "the commit log is damaged");
        }
    }

    @Test
    void aTornGroupMayHoldACopyOfTheLog() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            byte[] log = Files.readAllBytes(segments(root()).get(0));
            put(store, new RegisterRow(key(2), Ballot.ZERO, new Ballot(5, NODE), log, new byte[0]));
            Path killed = copyOf(root());
            LogFixture.zero(segments(killed).get(0), log.length, (log.length / 512 + 1) * 512);

            try (DiskStore restarted = LogFixture.reopen(killed)) {
                assertThat(values(restarted)).containsOnlyKeys("key-1");
            }
        }
    }

    /** The forger knows the exact offset of its file, because it has tried the same on a node of its own. */
    @Test
    void aForgedEntryInADamagedFileDoesNotGetIntoARebuild() throws IOException {
        Path own = home.resolve("forger");
        try (DiskStore store = DiskStore.open(DiskFixture.withoutCheckpoints(own))) {
            put(store, row(1, 5, "<place>"));
        }
        int offset = Files.readString(segments(own).get(0), StandardCharsets.ISO_8859_1)
                .indexOf("<place>");
        LogBatch forged = new LogBatch();
        forged.begin(startOfLog(own) + offset);
        forged.add(new LogEntry.Accepted(key(2), new Ballot(9, NODE), new byte[] {'!'}));
        try (DiskStore store = open()) {
            put(
                    store,
                    new RegisterRow(
                            key(1),
                            Ballot.ZERO,
                            new Ballot(5, NODE),
                            forged.bytes().array(),
                            new byte[0]));
        }
        flip(segments(root()).get(0), offset - 1);
        Files.delete(root().resolve("meta.db"));

        assertThat(readBack(root())).isEmpty();
    }

    @Test
    void aLostOrShortenedSegmentIsRefusedAndARebuildReportsIt() throws IOException {
        disk.setTotalBytes(LogFixture.TINY_DISK);
        try (DiskStore store = open()) {
            for (int i = 0; i < 3; i++) {
                put(store, row(i, 5, text("fills a segment", 17_000)));
            }
            Path killed = copyOf(root());

            LogFixture.cut(segments(killed).get(1), 0);
            isRefused(killed, "is damaged");
            Files.delete(segments(killed).get(1));
            isRefused(killed, "is missing");
            assertThat(notes(killed)).anyMatch(note -> note.contains("segments are missing"));
        }
        LogFixture.cut(segments(root()).get(2), 100);
        isRefused(root(), "cut short");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 5, 8, 10, 30, 48})
    void aFlippedBitHidesOneValueAloneAndTheScrubWritesItAgain(int at) throws IOException {
        try (DiskStore store = LogFixture.reopen(root())) {
            put(store, row(1, 5, "one"));
            put(store, row(2, 5, "two"));
        }
        flip(segments(root()).get(0), at);
        assertThat(readBack(root())).isEqualTo(Map.of("key-2", "two"));
        assertThat(notes(root())).anyMatch(note -> note.contains("damaged"));

        try (DiskStore store = LogFixture.reopen(root())) {
            done(store.checkTables());
            assertThat(done(store.damagedRegisters())).isEmpty();
        }
        assertThat(readBack(root())).isEqualTo(Map.of("key-1", "one", "key-2", "two"));
    }

    @Test
    void aRebuildTakesTheOlderValueIfTheNewestIsDamaged() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(1, 5, "older"));
            long newest = logBytes();
            put(store, row(1, 6, "newest"));
            flip(segments(root()).get(0), newest + 20);

            assertThat(readBack(root())).isEqualTo(Map.of("key-1", "older"));
        }
    }

    @Test
    void anOlderDatabaseCatchesUpOrIsRefused() throws IOException {
        disk.setTotalBytes(LogFixture.TINY_DISK);
        open().close();
        Path older = Files.copy(root().resolve("meta.db"), home.resolve("older.db"));
        try (DiskStore store = open()) {
            put(store, row(1, 5, text("fills a segment", 17_000)));
            put(store, new RegisterRow(key(2), new Ballot(9, NODE), Ballot.ZERO, new byte[0], new byte[0]));
        }
        Files.copy(older, root().resolve("meta.db"), StandardCopyOption.REPLACE_EXISTING);
        try (DiskStore store = open()) {
            assertThat(done(store.read(tables -> tables.register(key(2))))
                            .promised()
                            .time())
                    .isEqualTo(9);
            assertThatThrownBy(() -> LogReplay.check(root(), startOfLog(root()), Schema.version() - 1))
                    .hasMessageContaining("is older than the commit log");
            remove(store, 1);
            clean(store);
        }

        Files.copy(older, root().resolve("meta.db"), StandardCopyOption.REPLACE_EXISTING);
        isRefused(root(), "is older than the commit log");
        Files.write(root().resolve("meta.db"), new byte[0]);
        isRefused(root(), "is older than the commit log");
    }

    @Test
    void aDeletedRegisterDoesNotComeBackFromAnOlderLog() throws IOException {
        long before;
        try (DiskStore store = open()) {
            put(store, row(1, 5, "one"));
            put(store, row(2, 5, "two"));
            before = logBytes();
            remove(store, 1);
            put(store, row(3, 5, "three"));
        }
        LogFixture.cut(segments(root()).get(0), before);
        assertThat(values(root())).containsOnlyKeys("key-2", "key-3");

        byte[] database = Files.readAllBytes(root().resolve("meta.db"));
        Arrays.fill(database, 2 * 4096, 3 * 4096, (byte) 0xa5);
        Files.write(root().resolve("meta.db"), database);
        assertThat(values(root())).containsKeys("key-1", "key-2");
        assertThat(notes(root())).anyMatch(note -> note.contains("may come back"));
    }

    @Test
    void anUndonePromiseIsForgottenAndAnInterruptStopsNoWrite() throws IOException {
        try (DiskStore store = open()) {
            RegisterRow row = row(1, 5, "one");
            put(store, row);
            // A commit would also make the writer forget the row.
            disk.failCommit(new SQLException("injected"));
            failure(store.write(tables -> {
                tables.putRegister(
                        new RegisterRow(key(1), new Ballot(9, NODE), row.accepted(), row.value(), row.memory()));
                throw new IllegalStateException("undone");
            }));
            assertThat(done(store.write(tables -> tables.register(key(1)))).promised())
                    .isEqualTo(row.promised());

            done(LogFixture.write(store, tables -> Thread.currentThread().interrupt()));
            put(store, row(2, 5, "two"));
        }
    }

    @Test
    void aChunkWithManyReferencesAddsLittleToTheLog() throws IOException {
        byte[] bytes = {1};
        try (DiskStore store = open()) {
            done(LogFixture.write(store, tables -> {
                for (int i = 0; i < 1_000; i++) {
                    tables.pin(DiskFixture.idOf(bytes), new Pin(new VersionId(new UUID(1, i)), "photos", "cat"));
                }
            }));
            long before = logBytes();

            DiskFixture.stored(store, bytes);
            store.metadata().writeNow(tables -> tables.quarantineAll());

            assertThat(logBytes() - before).isLessThan(2_000);
        }
    }

    @Test
    void aFileThatAKilledProcessLeftGetsItsRowOnlyWhenItsNameIsDurable() throws IOException {
        byte[] bytes = {1};
        ChunkId id = DiskFixture.idOf(bytes);
        try (DiskStore store = open()) {
            DiskFixture.stored(store, new byte[] {2});
            Files.write(DiskFixture.fileOf(root(), id), bytes);
            disk.events().clear();

            done(store.reconcile(Byte.toUnsignedInt(id.bytes()[0])));

            assertThat(disk.events())
                    .containsExactly("force-dir chunks/" + id.toString().substring(0, 2), "commit");
        }
    }
}
