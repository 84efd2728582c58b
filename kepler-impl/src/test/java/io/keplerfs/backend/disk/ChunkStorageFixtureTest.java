package io.keplerfs.backend.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens {@code chunk-storage.zip}: a data directory, and what its storage held. {@code MakeChunkStorage.java} beside it wrote both. */
class ChunkStorageFixtureTest {
    private final MapStorage storage = new MapStorage();

    @TempDir
    private Path home;

    @BeforeEach
    void unpack() throws Exception {
        try (FileSystem zip = FileSystems.newFileSystem(Path.of(getClass()
                        .getResource("/data-directories/chunk-storage.zip")
                        .toURI()));
                Stream<Path> entries = Files.walk(zip.getPath("/node"));
                Stream<Path> chunks = Files.list(zip.getPath("/storage"))) {
            for (Path entry : entries.toList()) {
                Files.copy(entry, home.resolve(entry.toString().substring(1)));
            }
            for (Path chunk : chunks.toList()) {
                storage.chunks.put(
                        ChunkId.ofHash(
                                HexFormat.of().parseHex(chunk.getFileName().toString())),
                        Files.readAllBytes(chunk));
            }
        }
    }

    private KeplerOptions.Builder options() {
        return KeplerOptions.local("node-a", home.resolve("node"))
                .httpPort(KeplerOptions.NO_HTTP)
                .fsync(false);
    }

    @Test
    void itOpensWithItsStorageAndKeepsTheClaim() throws IOException, InterruptedException {
        try (KeplerNode node = KeplerNode.start(options().chunkStorage(storage).build())) {
            assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();

            assertThat(node.cluster().bucket("photos").get("chunks"))
                    .isEqualTo("0123456789".repeat(15_000).getBytes(UTF_8));
            assertThat(node.cluster().bucket("photos").get("inline")).containsExactly(1, 2, 3);
            byte[] claim = (node.id() + " node-a\n").getBytes(UTF_8);
            assertThat(home.resolve("node/chunk-storage")).hasBinaryContent(claim);
            assertThat(storage.chunks.get(StorageClaim.ID)).isEqualTo(claim);
        }
    }

    @Test
    void itIsRefusedWithoutItsStorage() {
        assertThatThrownBy(() -> KeplerNode.start(options().build()).close())
                .hasMessageContaining("keeps its chunks in a ChunkStorage");
    }
}
