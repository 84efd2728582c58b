package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.fileOf;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static io.keplerfs.backend.disk.DiskFixture.readAll;
import static io.keplerfs.backend.disk.DiskFixture.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the conversion of a directory with two levels of folders. */
class ChunkFoldersTest {
    private static final int SIZE = 100;

    @TempDir
    private Path root;

    private final List<ChunkId> ids = new ArrayList<>();

    @BeforeEach
    void storeInTwoLevels() throws IOException {
        try (DiskStore store = DiskStore.open(DiskFixture.options(root), new RecordingDisk(root))) {
            for (int i = 0; i < 6; i++) {
                ids.add(stored(store, randomBytes(SIZE, i)));
            }
        }
        Collections.sort(ids);
        Files.delete(root.resolve("chunks/one-level"));
        for (ChunkId id : ids) {
            Files.createDirectories(formerFile(id).getParent());
            Files.move(fileOf(root, id), formerFile(id));
        }
    }

    private Path formerFile(ChunkId id) {
        return fileOf(root, id).resolveSibling(id.toString().substring(2, 4)).resolve(id.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"rename", "force-dir", "mkdir"})
    void afterAnInterruptionRebuildAndTheNextStartFindEveryChunk(String step) throws IOException {
        RecordingDisk disk = new RecordingDisk(root);
        disk.fail(step + " chunks/" + ids.get(3).toString().substring(0, 2));
        assertThatThrownBy(() -> DiskStore.open(DiskFixture.options(root), disk))
                .hasMessageContaining("injected");

        assertThat(ids)
                .allSatisfy(id -> assertThat(ChunkFolders.find(root.resolve("chunks"), id))
                        .hasSize(SIZE));
        startsWithEveryChunk();
    }

    @Test
    void aFileWithBothNamesKeepsTheNewOne() throws IOException {
        Files.createLink(fileOf(root, ids.get(0)), formerFile(ids.get(0)));
        startsWithEveryChunk();
    }

    @Test
    void aLaterStartTouchesNoFolder() throws IOException {
        assertThat(startsWithEveryChunk()).containsSubsequence("force-dir chunks/ff", "mkdir chunks/one-level");
        assertThat(startsWithEveryChunk()).noneMatch(event -> event.contains("chunks/"));
    }

    private List<String> startsWithEveryChunk() throws IOException {
        RecordingDisk disk = new RecordingDisk(root);
        try (DiskStore store = DiskStore.open(DiskFixture.options(root), disk)) {
            for (ChunkId id : ids) {
                done(readAll(store, id, SIZE, true));
                assertThat(formerFile(id).getParent()).doesNotExist();
            }
        }
        return disk.events();
    }
}
