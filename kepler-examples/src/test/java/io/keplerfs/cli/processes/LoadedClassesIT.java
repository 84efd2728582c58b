package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.daemon.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A start spends most of its time on loading classes. */
@Tag("long")
class LoadedClassesIT {
    @Test
    void aServerStartsWithoutTheCostlyClassesThatItDoesNotNeed(@TempDir Path home) throws Exception {
        Path log = home.resolve("log");
        Process node = Daemon.java(
                List.of("-verbose:class", "-jar", Daemon.JAR.toString(), "node", "--exit-with-stdin"),
                Map.of(
                        "NODE_ID", "a",
                        "DATA_DIR", home.resolve("data").toString(),
                        "HTTP_PORT", Integer.toString(FreePorts.next()),
                        "GOSSIP_PORT", Integer.toString(FreePorts.next()),
                        "TRANSFER_PORT", Integer.toString(FreePorts.next())),
                log);
        try {
            node.getOutputStream().close();
            assertThat(node.waitFor()).isZero();
        } finally {
            node.destroyForcibly();
        }

        String loaded = Files.readString(log);
        assertThat(Stream.of("HttpGateway", "Gson", "PatternLayout", "ImmutableListMultimap", "PageAssets"))
                .filteredOn(name -> loaded.contains("." + name + " source:"))
                .containsExactly("HttpGateway");
    }
}
