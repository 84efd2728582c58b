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
    void aQuietStoreGivesTheSpaceOfItsLogBack() throws IOException {
        byte[] last = DiskFixture.randomBytes((int) MEBIBYTE, 0);
        File wal = root.resolve("meta.db-wal").toFile();
        try (Store store = DiskStore.open(DiskFixture.options(root))) {
            for (int i = 0; i < 8; i++) {
                String name = "large " + i;
                done(store.write(tables -> {
                    tables.putSetting(name, last);
                    return true;
                }));
            }
            await().atMost(Duration.ofMinutes(1)).until(() -> wal.length() > 4 * MEBIBYTE);
            await().atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofSeconds(3))
                    .until(() -> {
                        done(store.write(tables -> {
                            tables.putSetting("heartbeat", new byte[1]);
                            return true;
                        }));
                        return wal.length() < MEBIBYTE;
                    });
        }
        try (Store store = DiskStore.open(DiskFixture.options(root))) {
            Optional<byte[]> kept = done(store.read(tables -> tables.setting("large 7")));
            assertThat(kept).contains(last);
        }
    }
}
