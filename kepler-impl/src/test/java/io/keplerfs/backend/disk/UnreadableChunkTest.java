package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.DiskFixture.fileOf;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static io.keplerfs.backend.disk.DiskFixture.readAll;
import static io.keplerfs.backend.disk.DiskFixture.stored;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.spi.ChunkRow.State;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a file with repeated read errors is replaced, and that a disk with errors everywhere counts as a lost disk. */
@Tag("long")
class UnreadableChunkTest {
    private static final int SIZE = 1_000;
    private static final int CHUNKS = 20;

    @TempDir
    private Path root;

    private final List<ChunkId> ids = new ArrayList<>();
    private RecordingDisk disk;
    private DiskStore store;
    private ChunkId bad;

    @BeforeEach
    void storeChunks() throws IOException {
        disk = new RecordingDisk(root);
        store = DiskStore.open(DiskFixture.options(root), disk);
        for (int i = 0; i < CHUNKS; i++) {
            ids.add(stored(store, randomBytes(SIZE, i)));
        }
        bad = ids.get(0);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void breakFilesOf(List<ChunkId> chunks) {
        Set<String> names = chunks.stream().map(ChunkId::toString).collect(Collectors.toSet());
        disk.failReadsOf(file -> names.contains(file.getFileName().toString()));
    }

    private Throwable readFails() {
        return failure(readAll(store, bad, SIZE, false));
    }

    private void keepsItsCopy(Throwable error) {
        assertThat(error)
                .isInstanceOf(UnreadableChunkException.class)
                .hasMessageContaining(bad.toString())
                .hasMessageContaining("Input/output error");
        assertThat(state()).isEqualTo(State.LIVE);
        assertThat(store.failed()).isEmpty();
    }

    private State state() {
        return DiskFixture.row(store, bad).orElseThrow().state();
    }

    @Test
    void afterTheSecondErrorACopyIsNotWholeAndStaysUntilGoodBytesReplaceIt() {
        breakFilesOf(List.of(bad));
        keepsItsCopy(failure(store.isWhole(bad)));
        assertThat(done(store.isWhole(bad))).isFalse();
        assertThat(fileOf(root, bad)).hasSize(SIZE);
        disk.events().clear();

        stored(store, randomBytes(SIZE, 0));

        assertThat(disk.events()).contains("force tmp/" + bad);
        assertThat(store.usage().chunks()).isEqualTo(CHUNKS);
        keepsItsCopy(failure(store.isWhole(bad)));
    }

    @Test
    void anErrorWhereDamageWasSuspectedIsTheFirstError() throws IOException {
        Files.write(fileOf(root, bad), new byte[1]);
        AtomicLong opened = new AtomicLong();
        disk.failReadsOf(file -> file.equals(fileOf(root, bad)) && opened.incrementAndGet() == 2);

        keepsItsCopy(readFails());

        assertThat(readFails()).isInstanceOf(MissingChunkException.class).hasMessageContaining("1 bytes instead of");
    }

    @Test
    void errorsAloneNeverRemoveACopyAndARestartRemembersThem() throws IOException {
        breakFilesOf(List.of(bad));
        for (int i = 0; i < 5; i++) {
            keepsItsCopy(readFails());
        }
        store.close();
        store = DiskStore.open(DiskFixture.options(root), disk);

        assertThat(done(store.isWhole(bad))).isFalse();
    }

    @Test
    void anErrorThatHasPassedIsForgottenWhenTheWholeCopyWasRead() {
        breakFilesOf(List.of(bad));
        keepsItsCopy(readFails());
        breakFilesOf(List.of());
        done(readAll(store, bad, SIZE, true));
        done(store.write(tables -> true));
        breakFilesOf(List.of(bad));

        keepsItsCopy(failure(store.isWhole(bad)));
    }

    @Test
    void aDiskThatGivesErrorsForEveryFileFailsTheStoreAndLosesNoCopy() {
        breakFilesOf(ids);
        keepsItsCopy(readFails());

        assertThat(failure(store.isWhole(bad)))
                .hasMessageContaining("store failed")
                .hasMessageContaining("read errors");

        assertThat(store.failed()).isPresent();
        assertThat(root.resolve("quarantine")).isEmptyDirectory();
    }

    @Test
    void oneReadableChunkKeepsTheStoreAlive() {
        breakFilesOf(ids.stream().sorted().skip(1).toList());
        keepsItsCopy(readFails());

        assertThat(done(store.isWhole(bad))).isFalse();
        keepsItsCopy(readFails());
    }

    @Test
    void aProcessThatCannotOpenAnyFileHasNoBadDisk() throws IOException {
        breakFilesOf(ids);
        keepsItsCopy(readFails());

        Path identity = root.resolve("node.json");
        Path aside = root.resolve("aside");
        Files.move(identity, aside);
        // Simulates a limit on open files: the file exists and cannot be read.
        Files.createDirectory(identity);
        failure(store.isWhole(bad));
        keepsItsCopy(readFails());

        Files.delete(identity);
        Files.move(aside, identity);
    }

    @Test
    void errorsOfTheOnlyTwoChunksDoNotFailTheStore() {
        done(store.collect(ids.subList(2, CHUNKS)));
        breakFilesOf(ids);
        keepsItsCopy(readFails());

        assertThat(done(store.isWhole(bad))).isFalse();
    }

    @Test
    void aReplacementWhoseRowFindsNoRoomKeepsItsFile() {
        breakFilesOf(List.of(bad));
        keepsItsCopy(readFails());
        disk.fail("append");

        failure(store.writeChunk(bad, ByteBuffer.wrap(randomBytes(SIZE, 0))));

        assertThat(store.failed()).isEmpty();
        assertThat(fileOf(root, bad)).hasSize(SIZE);
    }

    @Test
    void aFileThatCannotBeMovedIsALostCopyTooAndAnotherTakesItsPlace() throws IOException {
        Files.write(fileOf(root, bad), new byte[SIZE]);
        disk.fail("rename");

        assertThat(readFails()).isInstanceOf(MissingChunkException.class);

        assertThat(state()).isEqualTo(State.QUARANTINE);
        assertThat(fileOf(root, bad)).exists();
        assertThat(failure(store.writeChunk(bad, ByteBuffer.wrap(randomBytes(SIZE, 0)))))
                .hasMessageContaining("injected");
        assertThat(fileOf(root, bad)).as("perhaps all that is left").exists();
        disk.fail(null);
        breakFilesOf(List.of());
        stored(store, randomBytes(SIZE, 0));
        assertThat(done(readAll(store, bad, SIZE, true)).array()).isEqualTo(randomBytes(SIZE, 0));
        assertThat(store.usage().chunks()).isEqualTo(CHUNKS);
    }

    @Test
    void anUnreadableFileWithoutARowDoesNotKeepOthersFromBeingAdopted() throws IOException {
        ChunkId other = ids.stream()
                .filter(id -> !id.equals(bad) && id.bytes()[0] == bad.bytes()[0])
                .findFirst()
                .orElse(bad);
        breakFilesOf(List.of(bad));
        done(store.write(tables -> {
            SqlConnection sql = ((SqlTransaction) tables).sql();
            return sql.update("DELETE FROM chunks WHERE id IN (?, ?)", bad, other);
        }));

        done(store.reconcile(bad.bytes()[0] & 0xff));

        assertThat(fileOf(root, bad)).exists();
        assertThat(root.resolve("quarantine")).isEmptyDirectory();
        breakFilesOf(List.of());
        assertThat(done(store.reconcile(bad.bytes()[0] & 0xff))).isEqualTo(1);
        assertThat(state()).isEqualTo(State.LIVE);
    }
}
