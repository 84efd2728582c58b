package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.LogFixture.NODE;
import static io.keplerfs.backend.disk.LogFixture.key;
import static io.keplerfs.backend.disk.LogFixture.notes;
import static io.keplerfs.backend.disk.LogFixture.put;
import static io.keplerfs.backend.disk.LogFixture.remove;
import static io.keplerfs.backend.disk.LogFixture.row;
import static io.keplerfs.backend.disk.LogFixture.text;
import static io.keplerfs.backend.disk.LogFixture.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterRow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests copies of the metadata that are made while the store runs. */
class BackupTest {
    @TempDir
    private Path home;

    private Path root() {
        return home.resolve("data");
    }

    @Test
    void noNodeStartsWithABackup() throws IOException {
        Path backup = home.resolve("backup.db");
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            put(store, row(1, 5, "one"));
            MetadataBackup copy = done(store.backup(backup));
            assertThat(copy.registers()).isEqualTo(1);
            assertThat(copy.sizeBytes()).isEqualTo(Files.size(backup));
            // One promise that the copy lacks is enough.
            put(store, new RegisterRow(key(2), new Ballot(9, NODE), Ballot.ZERO, new byte[0], new byte[0]));
        }
        Files.copy(backup, root().resolve("meta.db"), StandardCopyOption.REPLACE_EXISTING);

        assertThatThrownBy(() -> DiskStore.open(DiskFixture.options(root())))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("is a backup")
                .hasMessageContaining("kepler rebuild --from-peers");
        try (OfflineDirectory offline = OfflineDirectory.open(backup, 0)) {
            assertThat(offline.contents()).containsOnlyKeys(new OfflineDirectory.ValueId(key(1), null));
        }
    }

    @Test
    void aBackupIsRefusedAlsoWithoutAnyLogAndSoIsADirectoryWithoutOne() throws IOException {
        Path backup = home.resolve("backup.db");
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            put(store, row(1, 5, "one"));
            done(store.backup(backup));
        }
        DiskFixture.delete(root().resolve("commitlog"));
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> DiskStore.open(DiskFixture.options(root())))
                    .hasMessageContaining(".seg is missing")
                    .hasMessageContaining("kepler rebuild --from-peers");
        }
        DirectoryReset.refuseComplete(root());
        Files.copy(backup, root().resolve("meta.db"), StandardCopyOption.REPLACE_EXISTING);
        Files.createDirectory(root().resolve("commitlog"));
        assertThatThrownBy(() -> DiskStore.open(DiskFixture.options(root()))).hasMessageContaining("is a backup");
        DirectoryReset.refuseComplete(root());
    }

    @ParameterizedTest
    @CsvSource({"6, 6013", "7, 7013"})
    void aBackupTellsItsFormatLevel(int level, long userVersion) throws IOException, SQLException {
        Path backup = home.resolve("backup.db");
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            done(store.markFormatLevel(level));
            put(store, row(1, 5, "one"));
            done(store.backup(backup));
        }
        try (OfflineDirectory offline = OfflineDirectory.open(backup, 0)) {
            assertThat(offline.contents()).containsOnlyKeys(new OfflineDirectory.ValueId(key(1), null));
        }

        try (SqlConnection sql = MetadataDatabase.connectToChange(backup)) {
            assertThat(sql.number("PRAGMA user_version")).isEqualTo(userVersion);
            sql.run("PRAGMA user_version = 9013");
        }
        assertThatThrownBy(() -> OfflineDirectory.open(backup, 0))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("backup has format level 9");
    }

    @Test
    void aDeletedRegisterDoesNotComeBackFromAnOlderDatabase() throws IOException {
        Path backup = home.resolve("backup.db");
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            put(store, row(1, 5, "one"));
            put(store, row(2, 5, "two"));
            done(store.backup(backup));
            remove(store, 1);
        }
        Files.copy(backup, root().resolve("meta.db"), StandardCopyOption.REPLACE_EXISTING);

        assertThat(values(root()).keySet()).containsExactly("key-2");
        assertThat(notes(root())).contains("meta.db is behind the commit log");
    }

    @Test
    void oneBackupAtATimeAndClosingEndsIt() throws IOException {
        RecordingDisk disk = new RecordingDisk(root());
        CountDownLatch asked = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        CompletableFuture<MetadataBackup> first;
        CompletableFuture<Void> closing;
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()), disk)) {
            put(store, row(1, 5, "one"));
            // Asked for by the backup first of all.
            disk.setFreeBytes(() -> {
                if (Thread.currentThread().getName().endsWith("store-backup")) {
                    asked.countDown();
                    Uninterruptibles.awaitUninterruptibly(go);
                }
                return Long.MAX_VALUE;
            });
            first = store.backup(home.resolve("first"));
            Uninterruptibles.awaitUninterruptibly(asked);
            assertThat(DiskFixture.failure(store.backup(home.resolve("second"))))
                    .hasMessageContaining("another backup");
            assertThat(done(store.read(tables -> tables.register(key(1)))).value())
                    .isNotEmpty();
            closing = CompletableFuture.runAsync(store::close);
            await().untilAsserted(() -> assertThat(DiskFixture.failure(store.backup(home.resolve("third"))))
                    .hasMessageContaining("closed"));
            go.countDown();
            done(closing);
        }
        assertThat(DiskFixture.failure(first)).hasMessageContaining("is closing");
        assertThat(DiskFixture.namesIn(home)).containsExactly("data");
    }

    @Test
    void aBackupWaitsForRoomAndTheNextOneMayFollow() throws IOException {
        RecordingDisk disk = new RecordingDisk(root());
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()), disk)) {
            disk.setFreeBytes(200L << 20);
            assertThat(DiskFixture.failure(store.backup(home.resolve("none"))))
                    .hasMessageContaining("the log of meta.db grows");
            disk.setFreeBytes(Long.MAX_VALUE);
            done(store.backup(home.resolve("first")));
            done(store.backup(home.resolve("second")));
        }
    }

    @Test
    void aBackupReplacesNothingAndIsKeptOutOfTheDataDirectory() throws IOException {
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            Path there = Files.createFile(home.resolve("there"));
            assertThat(DiskFixture.failure(store.backup(there))).hasMessageContaining("exists");
            assertThat(DiskFixture.failure(store.backup(root().resolve("backup"))))
                    .hasMessageContaining("in the data directory");
            assertThat(DiskFixture.failure(store.backup(home.resolve("none/backup"))))
                    .hasMessageContaining("there is no directory");
            assertThat(DiskFixture.namesIn(home)).containsExactlyInAnyOrder("data", "there");
        }
    }

    @Test
    void aBackupThatLacksADamagedValueIsKeptAndFails() throws IOException {
        try (DiskStore store = LogFixture.reopen(root())) {
            done(LogFixture.write(store, tables -> tables.putRegister(row(1, 5, text("precious", 17_000)))));
            Path segment = LogFixture.segments(root()).get(0);
            int at = Files.readString(segment, StandardCharsets.ISO_8859_1).indexOf("precious");
            try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
                file.write(ByteBuffer.wrap(new byte[] {'?'}), at);
            }

            assertThat(DiskFixture.failure(store.backup(home.resolve("backup.db"))))
                    .hasMessageContaining("was written, but lacks 1 records");
            assertThat(home.resolve("backup.db")).exists();
        }
    }

    @Test
    void aBackupHasTheValuesThatOnlyTheLogHad() throws IOException {
        try (DiskStore store = LogFixture.reopen(root())) {
            done(LogFixture.write(store, tables -> {
                for (int i = 0; i < 1_100; i++) {
                    tables.putRegister(row(i, 5, text("value " + i, 600)));
                }
            }));
            done(store.backup(home.resolve("backup.db")));

            assertThat(values(home.resolve("backup.db"))).hasSize(1_100).isEqualTo(values(store));
        }
    }

    @Test
    void aBackupHasEveryLongValueAndItsCopyingCanBeStopped() throws Exception {
        Path backup = home.resolve("backup.db");
        try (DiskStore store = LogFixture.reopen(root())) {
            done(LogFixture.write(store, tables -> {
                for (int i = 0; i < 2_000; i++) {
                    tables.putRegister(row(i, 5, LogFixture.text("value " + i, 400 + i)));
                }
            }));

            done(store.backup(backup));

            assertThat(LogFixture.values(backup)).hasSize(2_000).isEqualTo(LogFixture.values(store));
        }
        try (SqlConnection sql = MetadataDatabase.connectToRead(backup)) {
            sql.stopWhen(steps -> steps > 5_000);
            assertThatThrownBy(() -> sql.update("VACUUM INTO ?", backup + ".stopped"))
                    .hasMessageContaining("SQLITE_INTERRUPT");
        }
    }
}
