package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.DiskFixture.idOf;
import static io.keplerfs.backend.disk.DiskFixture.options;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static io.keplerfs.backend.disk.DiskFixture.readAll;
import static io.keplerfs.backend.disk.DiskFixture.stored;
import static io.keplerfs.backend.disk.DiskFixture.withoutCheckpoints;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.keplerfs.backend.disk.directory.WatchedDisk;
import io.keplerfs.spi.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** A quota leaves the free bytes as they are, and the system reports it in its own language. */
class NoRoomTest {
    private static final String QUOTA = "Der zugewiesene Plattenplatz (Quota) ist überschritten";
    private static final byte[] BYTES = randomBytes(100, 1);

    @TempDir
    private Path root;

    @ParameterizedTest
    @ValueSource(strings = {"create", "write"})
    void theStoreIsFullUntilTheDiskTakesFilesAgain(String refused) throws IOException {
        RecordingDisk disk = new RecordingDisk(root);
        try (DiskStore store = DiskStore.open(options(root), disk)) {
            disk.because(QUOTA);
            disk.fail(refused);

            assertThat(failure(store.writeChunk(idOf(BYTES), ByteBuffer.wrap(BYTES))))
                    .isInstanceOf(DiskFullException.class)
                    .hasMessageContaining(QUOTA);

            disk.fail(null);
            await().until(() -> !store.usage().isFull());
            stored(store, BYTES);
        }
    }

    @Test
    void aWriteErrorOfSqliteUnderAQuotaDoesNotFailTheStore() throws IOException {
        RecordingDisk disk = new RecordingDisk(root);
        try (DiskStore store = DiskStore.open(withoutCheckpoints(root), disk)) {
            stored(store, BYTES);
            disk.because(QUOTA);
            disk.fail("write");
            disk.failCommit(new SQLiteException("disk I/O error", SQLiteErrorCode.SQLITE_IOERR_WRITE));

            assertThatIOException().isThrownBy(store.metadata()::checkpoint).isInstanceOf(DiskFullException.class);
            assertThat(store.usage().isFull()).isTrue();
            assertThat(store.failed()).isEmpty();
            assertThat(done(readAll(store, idOf(BYTES), BYTES.length, true)).array())
                    .isEqualTo(BYTES);
        }
    }

    @Test
    void aBrokenDiskIsNotFull() throws IOException {
        RecordingDisk disk = new RecordingDisk(root);
        try (DiskStore store = DiskStore.open(withoutCheckpoints(root), disk)) {
            disk.because("Input/output error");
            disk.fail("write");

            assertThat(failure(store.writeChunk(idOf(BYTES), ByteBuffer.wrap(BYTES))))
                    .isNotInstanceOf(DiskFullException.class);
            assertThat(store.usage().isFull()).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"create", "write"})
    void thePeriodicCheckWritesOneBlockAndNoticesThatInodesOrQuotaAreUsedUp(String refused) throws IOException {
        Path temporary = Files.createDirectory(root.resolve("tmp"));
        RecordingDisk disk = new RecordingDisk(root);
        WatchedDisk watched = new WatchedDisk(disk, root);
        List<String> steps = new ArrayList<>();
        AtomicLong firstFileBytes = new AtomicLong();
        disk.beforeEachStep(step -> {
            steps.add(step);
            firstFileBytes.set(temporary.resolve("trial-0").toFile().length());
        });

        watched.checkRoom();

        assertThat(steps).filteredOn(step -> step.startsWith("create")).hasSize(8);
        assertThat(steps).filteredOn(step -> step.startsWith("write")).hasSize(1);
        assertThat(firstFileBytes).hasValue(4096);
        assertThat(watched.isRefusing()).isFalse();

        disk.because(QUOTA);
        disk.fail(refused);
        watched.checkRoom();

        assertThat(watched.freeBytes(root)).isZero();
    }
}
