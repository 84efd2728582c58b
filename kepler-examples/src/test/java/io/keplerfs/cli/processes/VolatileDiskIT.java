package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows that the disk of {@link PowerCutIT} forgets what it should. */
@Tag("long")
class VolatileDiskIT {
    @TempDir
    private Path home;

    private static Path sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(false);
        }
        return path;
    }

    @Test
    void bytesNeedASyncOfTheFileAndNamesOneOfTheDirectory() throws Exception {
        try (VolatileDisk disk = VolatileDisk.in(home)) {
            Path root = disk.root();
            List<String> synced = List.of("appended", "overwritten", "renamed", "deleted");
            for (String name : synced) {
                sync(Files.writeString(root.resolve(name), "old"));
            }
            Files.writeString(root.resolve("only its name"), "new");
            sync(root);
            Files.writeString(root.resolve("appended"), "new", StandardOpenOption.APPEND);
            Files.writeString(root.resolve("overwritten"), "n");
            Files.move(root.resolve("renamed"), root.resolve("new name"));
            Files.delete(root.resolve("deleted"));
            sync(Files.writeString(root.resolve("only its bytes"), "new"));
            assertThat(root.resolve("overwritten")).hasContent("n");

            disk.powerOn(disk.survivors(VolatileDisk.ONLY_SYNCED));

            assertThat(root.toFile().list()).hasSize(5);
            synced.forEach(name -> assertThat(root.resolve(name)).hasContent("old"));
            assertThat(root.resolve("only its name")).isEmptyFile();
        }
    }

    @Test
    void theChosenSyncDoesNotHappenAndItsWriteMayBeTorn() throws Exception {
        try (VolatileDisk disk = VolatileDisk.in(home)) {
            disk.cutBefore(2, "fsync /file");
            Path file = sync(Files.writeString(disk.root().resolve("file"), "a".repeat(400_000)));
            sync(disk.root());
            Files.writeString(file, "b".repeat(400_000));

            assertThatThrownBy(() -> sync(file)).isInstanceOf(IOException.class);
            assertThat(Files.readString(disk.survivors(VolatileDisk.ONLY_SYNCED).resolve("file")))
                    .doesNotContain("b");
            assertThat(Files.readString(disk.survivors(1).resolve("file"))).contains("ab", "ba");
        }
    }
}
