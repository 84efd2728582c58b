package io.keplerfs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.Terminal;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the status that a new user sees first. */
@Tag("long")
class SingleNodeStatusTest {
    private static final Duration START = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    @Test
    void oneNodeDoesNotClaimThreeCopies() throws Exception {
        try (KeplerNode node = KeplerNode.start(
                KeplerOptions.local("node-a", directory).httpPort(0).build())) {
            assertThat(node.awaitReady(START)).isTrue();

            assertThat(new Terminal().calling(node).run("status").out())
                    .contains(", 1 of 3 copies, ", "this is the only node: each file has one copy")
                    .doesNotContain("any of these nodes", "S3");
        }
    }

    @Test
    void aPassOfCompressionFailsWhileThatIsOff() throws Exception {
        try (KeplerNode node = KeplerNode.start(
                KeplerOptions.local("node-a", directory).httpPort(0).build())) {
            assertThat(node.awaitReady(START)).isTrue();

            var refused = new Terminal().calling(node).run("compression", "start");
            assertThat(refused.exitCode()).isEqualTo(2);
            assertThat(refused.err()).contains("no node can compress: COMPRESS is off");
        }
    }

    @Test
    void theS3AddressHasThePortThatTheNodeChose() throws Exception {
        KeplerOptions options = KeplerOptions.local("node-a", directory)
                .httpPort(0)
                .s3(s3 -> s3.withPort(0))
                .build();
        try (KeplerNode node = KeplerNode.start(options)) {
            assertThat(node.awaitReady(START)).isTrue();
            String address = node.s3Uri().orElseThrow().toString();
            Terminal terminal = new Terminal().calling(node);

            assertThat(node.cluster().status().s3Uri()).isEqualTo(node.s3Uri());
            assertThat(terminal.run("status").lines()).contains("S3 endpoint " + address);
            assertThat(terminal.run("status", "--json").out()).contains("\"s3Uri\":\"" + address + '"');
        }
    }
}
