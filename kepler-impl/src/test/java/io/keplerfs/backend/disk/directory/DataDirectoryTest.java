package io.keplerfs.backend.disk.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.keplerfs.backend.disk.DiskFixture;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.OfflineDirectory;
import io.keplerfs.backend.disk.RecordingDisk;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests which directories a store accepts, and why it refuses others. */
class DataDirectoryTest {
    @TempDir
    private Path temporary;

    private Path root() {
        return temporary.resolve("data");
    }

    private NodeId openAndClose() throws IOException {
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            return store.nodeId();
        }
    }

    private void isRefused(String... words) {
        assertThatIOException()
                .isThrownBy(this::openAndClose)
                .satisfies(refusal -> assertThat(refusal.getMessage()).contains(words));
    }

    @Test
    void theNodeKeepsItsIdForTheLifeOfTheDirectory() throws IOException {
        assertThat(openAndClose()).isEqualTo(openAndClose());
    }

    @Test
    void nodeJsonIsReadableAndNamesTheNode() throws IOException {
        NodeId id = openAndClose();

        assertThat(Files.readString(root().resolve("node.json"))).isEqualTo("""
                        {
                          "format": 6,
                          "nodeId": "%s",
                          "label": "node-a",
                          "createdMillis": 1767268800000
                        }
                        """.formatted(id));
    }

    @Test
    void aSecondStoreInThisProcessIsRefusedWithTheNameOfTheFirstAndDoesNotDisturbIt() throws IOException {
        try (DiskStore first = DiskStore.open(DiskFixture.options(root()))) {
            String holder =
                    "in use by process " + ProcessHandle.current().pid() + " (node-a, since 2026-01-01T12:00:00Z)";
            isRefused(root().toString(), holder);
            isRefused(holder);
            assertThat(Files.readString(root().resolve("lock"))).contains("node-a");
            assertThat(DiskFixture.setting(first, "none")).isEmpty();
        }
        openAndClose();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a symbolic link needs a privilege")
    void aDirectoryFoundThroughALinkIsTheSameDirectory() throws IOException {
        try (DiskStore first = DiskStore.open(DiskFixture.options(root()))) {
            Path link = Files.createSymbolicLink(temporary.resolve("link"), root());

            assertThatIOException()
                    .isThrownBy(() -> DiskStore.open(DiskFixture.options(link)))
                    .withMessageContaining("in use by process");
            assertThat(first.failed()).isEmpty();
        }
    }

    @Test
    void aDirectoryOfAnotherNodeIsRefused() throws IOException {
        openAndClose();

        assertThatIOException()
                .isThrownBy(() -> DiskStore.open(DiskFixture.options(root(), "node-b", () -> 0)))
                .withMessageContaining("belongs to node 'node-a', this is node 'node-b'");
        openAndClose();
    }

    @Test
    void aDirectoryOfANewerReleaseIsRefused() throws IOException {
        openAndClose();
        Path file = root().resolve("node.json");
        Files.writeString(file, Files.readString(file).replace("\"format\": 6", "\"format\": 99"));

        isRefused("has format 99", "up to " + FormatLevel.NEWEST.number(), "use a release");
        assertThatIOException()
                .isThrownBy(() -> OfflineDirectory.open(root(), 0))
                .withMessageContaining("has format 99");
    }

    @Test
    void theFormatLevelIsMarkedInNodeJsonAndCanBeTakenBack() throws IOException {
        openAndClose();
        Path file = root().resolve("node.json");
        String unmarked = Files.readString(file);

        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            store.markFormatLevel(7).join();
        }
        assertThat(file).hasContent(unmarked.replace("\"format\": 6", "\"format\": 7"));

        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            store.markFormatLevel(6).join();
        }
        assertThat(file).hasContent(unmarked);
    }

    @Test
    void metadataOfANewerReleaseIsRefused() throws IOException {
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            DiskFixture.done(store.write(transaction -> {
                ((SqlTransaction) transaction).sql().update("PRAGMA user_version = 99");
                return true;
            }));
        }

        isRefused("schema 99", "use a release");
    }

    @Test
    void aDirectoryWithOtherFilesIsRefusedAndNotChanged() throws IOException {
        Files.createDirectories(root());
        Files.writeString(root().resolve("thesis.tex"), "years of work");

        isRefused("belongs to something else", "thesis.tex", "choose an empty directory");
        assertThat(DiskFixture.namesIn(root())).containsExactly("thesis.tex");
    }

    @Test
    void aDirectoryThatLostItsNodeJsonIsRefused() throws IOException {
        openAndClose();
        Files.delete(root().resolve("node.json"));

        isRefused("belongs to something else", "restore node.json");
    }

    @Test
    void aDirectoryThatLostItsMetadataIsRefused() throws IOException {
        openAndClose();
        Files.delete(root().resolve("meta.db"));

        isRefused("meta.db is missing", "Restore this exact file");
    }

    @Test
    void aFreshFileSystemCountsAsEmpty() throws IOException {
        Files.createDirectories(root().resolve("lost+found"));

        openAndClose();
    }

    @Test
    void aFirstStartThatIsInterruptedAtAnyStepIsBegunAgain() throws IOException {
        for (String step : Stream.of("mkdir chunks", "mkdir quarantine", "rename node.json.tmp")
                .toList()) {
            Path root = temporary.resolve(step.replace(' ', '-'));
            RecordingDisk dying = new RecordingDisk(root);
            dying.fail(step);
            assertThatIOException().isThrownBy(() -> DiskStore.open(DiskFixture.options(root), dying));

            try (DiskStore store = DiskStore.open(DiskFixture.options(root))) {
                assertThat(store.usage().chunks()).isZero();
            }
        }
    }

    @Test
    void aDamagedNodeJsonIsRefused() throws IOException {
        openAndClose();
        for (String damage : new String[] {"", "{", "{}", "[]", "{\"format\": 1, \"nodeId\": \"x\"}"}) {
            Files.writeString(root().resolve("node.json"), damage);
            isRefused("node.json is damaged", "restore it");
        }
        Files.write(root().resolve("node.json"), new byte[] {(byte) 0xff, 0});
        isRefused("node.json is damaged");
    }

    @Test
    void aFileInTheWayOfADirectoryIsNamed() throws IOException {
        Files.writeString(root(), "a file");
        isRefused(root() + " is a file");
        Files.delete(root());

        openAndClose();
        Files.delete(root().resolve("trash"));
        Files.writeString(root().resolve("trash"), "a file");
        isRefused("trash is a file where a directory is needed");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX modes")
    void aDirectoryThatCannotBeWrittenIsNamed() throws IOException {
        assumeFalse("root".equals(System.getProperty("user.name")), "root may write everywhere");
        Files.createDirectories(root());
        Files.setPosixFilePermissions(root(), PosixFilePermissions.fromString("r-xr-xr-x"));

        isRefused("is not writable for user", root().toString());
    }

    @Test
    void halfWrittenFilesVanishAtStart() throws IOException {
        openAndClose();
        Path leftover = Files.writeString(root().resolve("tmp").resolve("ab".repeat(32)), "half");

        openAndClose();

        assertThat(leftover).doesNotExist();
    }
}
