package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.DiskFixture.fileOf;
import static io.keplerfs.backend.disk.DiskFixture.namesIn;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static io.keplerfs.backend.disk.DiskFixture.readAll;
import static io.keplerfs.backend.disk.DiskFixture.stored;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Puts {@code chunks/} on another file system than the rest of the data directory. */
@Tag("long")
class OwnDiskForChunksIT {
    private static final int SIZE = 1_000;

    @TempDir
    private Path parent;

    private static void storesCollectsRestoresAndQuarantines(Path root) throws IOException {
        try (DiskStore store = DiskStore.open(DiskFixture.options(root))) {
            ChunkId id = stored(store, randomBytes(SIZE, 1));
            assertThat(done(store.collect(List.of(id)))).isEqualTo(1);
            assertThat(done(store.restore(id))).isTrue();
            assertThat(done(readAll(store, id, SIZE, true)).array()).isEqualTo(randomBytes(SIZE, 1));

            Files.write(fileOf(root, id), randomBytes(SIZE, 2));
            assertThat(failure(readAll(store, id, SIZE, true))).isInstanceOf(MissingChunkException.class);
            assertThat(fileOf(root, id)).doesNotExist();
            stored(store, randomBytes(SIZE, 1));
        }
    }

    @Test
    void aNewNodeUsesAMountedDisk() throws Exception {
        Path root = parent.resolve("data");
        try (MountedDisk disk = MountedDisk.at(root.resolve("chunks"), 64)) {
            storesCollectsRestoresAndQuarantines(root);

            assertThat(namesIn(disk.path().resolve("quarantine"))).hasSize(2);
            storesCollectsRestoresAndQuarantines(root);
        }
    }

    /** What is in the trash and in the quarantine must stay within reach. */
    @Test
    void chunksCanMoveToAnotherDiskBehindALink() throws Exception {
        Path root = parent.resolve("data");
        ChunkId collected;
        try (DiskStore store = DiskStore.open(DiskFixture.options(root))) {
            stored(store, randomBytes(SIZE, 3));
            collected = stored(store, randomBytes(SIZE, 4));
            done(store.collect(List.of(collected)));
        }
        try (MountedDisk disk = MountedDisk.at(parent.resolve("large"), 64)) {
            Path moved = disk.path().resolve("chunks");
            DiskFixture.copy(root.resolve("chunks"), moved);
            Files.move(root.resolve("chunks"), root.resolve("before"));
            Files.createSymbolicLink(root.resolve("chunks"), moved);

            storesCollectsRestoresAndQuarantines(root);

            try (DiskStore store = DiskStore.open(DiskFixture.options(root))) {
                assertThat(done(store.restore(collected))).isTrue();
                assertThat(done(readAll(store, collected, SIZE, true)).array()).isEqualTo(randomBytes(SIZE, 4));
            }
        }
    }
}
