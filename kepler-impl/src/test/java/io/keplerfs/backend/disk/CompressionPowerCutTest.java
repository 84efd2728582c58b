package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.NOON;
import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.fileOf;
import static io.keplerfs.backend.disk.DiskFixture.readAll;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts the power before each step of the replacement of a chunk, and after the last. Each cut is a copy of the directory, once
 * with all that was written, and once each without the bytes, the name or the commit that was not synced.
 */
class CompressionPowerCutTest {
    private static final byte[] TEXT = CompressibleBytes.text(200_000, 1);
    private static final ChunkId ID = DiskFixture.idOf(TEXT);

    @TempDir
    private Path home;

    private final List<Path> cuts = new CopyOnWriteArrayList<>();
    private final List<String> steps = new CopyOnWriteArrayList<>();

    @Test
    void everyCutLeavesAGoodCopyThatIsCountedRightInTheEnd() throws IOException {
        Path root = home.resolve("data");
        RecordingDisk disk = new RecordingDisk(root);
        try (DiskStore store = DiskStore.open(DiskFixture.withoutCheckpoints(root), disk)) {
            DiskFixture.stored(store, TEXT);
            store.metadata().checkpoint();
            disk.beforeEachStep(step -> {
                cutThePower(root, disk);
                steps.add(step.split(" ", -1)[0]);
            });
            done(store.compress(ID));
            disk.beforeEachStep(step -> {});
            cutThePower(root, disk);
        }

        for (Path cut : cuts) {
            check(cut);
        }
        assertThat(steps).containsSubsequence("create", "write", "force", "rename", "force-dir", "append", "commit");
    }

    private void cutThePower(Path root, RecordingDisk disk) {
        try {
            copy(root);
            if (steps.contains("rename") && !steps.contains("force")) {
                Path file = fileOf(copy(root), ID);
                Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 100));
            }
            if (steps.contains("rename") && !steps.contains("force-dir")) {
                Files.write(fileOf(copy(root), ID), TEXT);
            }
            if (steps.contains("force-dir") && !steps.contains("commit")) {
                Path copy = copy(root);
                for (Path segment : LogFixture.segments(copy)) {
                    LogFixture.cut(segment, disk.syncedBytes(root.resolve(copy.relativize(segment))));
                }
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private Path copy(Path root) throws IOException {
        Path copy = home.resolve("cut-" + cuts.size());
        DiskFixture.copy(root, copy);
        Files.deleteIfExists(copy.resolve("meta.db-shm"));
        cuts.add(copy);
        return copy;
    }

    private static void check(Path cut) throws IOException {
        try (DiskStore store = DiskStore.open(DiskFixture.withoutCheckpoints(cut), new RecordingDisk(cut))) {
            assertThat(done(readAll(store, ID, TEXT.length, true))).isEqualTo(ByteBuffer.wrap(TEXT));
            assertThat(cut.resolve("tmp").resolve(ID.toString())).doesNotExist();

            done(store.chunksToCompress(NOON, 10)).forEach(id -> done(store.compress(id)));

            long onDisk = Files.size(fileOf(cut, ID));
            assertThat(onDisk).isLessThan(TEXT.length / 3);
            assertThat(store.usage().savedBytes()).isEqualTo(TEXT.length - onDisk);
            assertThat(done(readAll(store, ID, TEXT.length, true))).isEqualTo(ByteBuffer.wrap(TEXT));
        }
    }
}
