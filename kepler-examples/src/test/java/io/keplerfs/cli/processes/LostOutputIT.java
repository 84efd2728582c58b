package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs commands whose standard output is a real descriptor that refuses writes. */
@Tag("long")
@EnabledOnOs(OS.LINUX)
class LostOutputIT {
    @TempDir
    private Path home;

    private final KeplerNode node;

    LostOutputIT() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build());
        Bucket box = node.cluster().createBucket("box");
        box.put("large", new byte[1 << 20]);
    }

    @AfterEach
    void close() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--help > /dev/full", "keys new >&-", "rm box/large > /dev/full", "cat box/large > /dev/full"})
    void lostOutputIsAFailure(String command) throws IOException {
        assertThat(shell("\"$@\" " + command + "; echo exit $?"))
                .containsOnlyOnce("standard output cannot be written")
                .endsWith("exit 1\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cat box/large", "status"})
    void aReaderThatLeavesEarlyCausesNoNoise(String command) throws IOException {
        assertThat(shell("{ \"$@\" " + command + "; echo exit $? >&2; } | true"))
                .isEqualTo("exit 0\n");
    }

    private String shell(String script) throws IOException {
        List<String> words = new ArrayList<>(List.of("sh", "-c", script, "sh"));
        words.addAll(Daemon.keplerCommand());
        Path log = home.resolve("log");
        Process process = Daemon.builder(
                        words, Map.of("KEPLER_URL", node.httpUri().orElseThrow().toString()), log)
                .start();
        try {
            await().atMost(Daemons.PATIENCE).until(() -> !process.isAlive());
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(log);
    }
}
