package io.keplerfs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.cli.Terminal;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the status that a new user sees first. */
class SingleNodeStatusTest {
    private static final Duration START = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    @Test
    void oneNodeDoesNotClaimThreeCopies() throws Exception {
        try (KeplerNode node = KeplerNode.startLocal("node-a", directory)) {
            assertThat(node.awaitReady(START)).isTrue();

            assertThat(new Terminal().calling(node).run("status").out())
                    .contains(", 1 of 3 copies, ", "this is the only node: each file has one copy")
                    .doesNotContain("any of these nodes");
        }
    }
}
