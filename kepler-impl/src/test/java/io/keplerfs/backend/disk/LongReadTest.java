package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.spi.Store;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the log of {@code meta.db} stays bounded while somebody reads for long. */
class LongReadTest {
    private static final long MEBIBYTE = 1 << 20;

    @TempDir
    private Path root;

    @Test
    void aReadThatKeepsTheLogFromBeingReusedEndsBeforeItFillsTheDisk() throws Exception {
        RecordingDisk disk = new RecordingDisk(root);
        disk.setTotalBytes(160 * MEBIBYTE);
        try (Store store = DiskStore.open(DiskFixture.options(root), disk)) {
            CompletableFuture<Long> endless = store.read(snapshot -> ((SqlTransaction) snapshot)
                    .sql()
                    .number("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 30000000)"
                            + " SELECT count(*) FROM n, (SELECT count(*) FROM settings)"));
            long written = 0;
            while (!endless.isDone() && written < 200) {
                // SQLite logs no page that stays the same.
                byte[] other = DiskFixture.randomBytes((int) MEBIBYTE, written++);
                done(store.write(tables -> {
                    tables.putSetting("large", other);
                    return true;
                }));
            }

            assertThat(failure(endless)).hasMessageContaining("its log grew");
            // The logs may grow by 20 MiB. A write adds one to the commit log, and another if SQLite happens to commit
            // it.
            assertThat(written).isBetween(10L, 100L);
            assertThat(Files.size(root.resolve("meta.db-wal"))).isLessThan(100 * MEBIBYTE);
            assertThat(done(store.read(Store.Snapshot::queued))).isZero();
        }
    }

    @Test
    @Tag("long")
    void anIdleStoreGivesTheSpaceOfItsLogBack() throws IOException {
        afterBurst((store, wal) -> await().atMost(Duration.ofMinutes(1)).until(() -> wal.length() == 0));
    }

    /** The log is empty only until the next heartbeat. */
    @Test
    @Tag("long")
    void soDoesOneWithFewSmallWrites() throws IOException {
        afterBurst((store, wal) -> await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofSeconds(3))
                .until(() -> {
                    put(store, "heartbeat", new byte[1]);
                    return wal.length() < MEBIBYTE;
                }));
    }

    private void afterBurst(BiConsumer<Store, File> check) throws IOException {
        byte[] large = DiskFixture.randomBytes((int) MEBIBYTE, 0);
        File wal = root.resolve("meta.db-wal").toFile();
        try (Store store = DiskStore.open(DiskFixture.options(root))) {
            for (int i = 0; i < 8; i++) {
                put(store, "large " + i, large);
            }
            await().atMost(Duration.ofMinutes(1)).until(() -> wal.length() > 4 * MEBIBYTE);
            check.accept(store, wal);
        }
        try (Store store = DiskStore.open(DiskFixture.options(root))) {
            Optional<byte[]> kept = done(store.read(tables -> tables.setting("large 7")));
            assertThat(kept).contains(large);
        }
    }

    private static void put(Store store, String setting, byte[] value) {
        done(store.write(tables -> {
            tables.putSetting(setting, value);
            return true;
        }));
    }
}
