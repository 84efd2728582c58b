package io.keplerfs.cli.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.cli.Terminal;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class VersionsCommandTest {
    @Test
    void aDeletedFileIsListedReadAndBroughtBack() throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            Terminal terminal = new Terminal().calling(node);
            assertThat(terminal.run("buckets", "--create", "box", "--keep-versions", "box")
                            .out())
                    .contains("versioning on");
            Bucket bucket = node.cluster().bucket("box");
            String id = bucket.put(
                            "a",
                            "old".getBytes(UTF_8),
                            PutOptions.defaults().withNotes(Notes.NONE.with("colour", "red")))
                    .etag();
            bucket.delete("a");
            String marker = bucket.versions()
                    .find("a", Optional.empty())
                    .orElseThrow()
                    .file()
                    .etag();

            assertThat(terminal.run("versions", "box").out())
                    .containsSubsequence("deleted", marker, "newest", "3 B", id);
            assertThat(terminal.run("get", "box/a", "-", "--version", id).out()).isEqualTo("old");
            assertThat(terminal.run("stat", "box/a", "--version", id).out()).contains("colour=red");
            assertThat(terminal.run("rm", "box/a", "--version", marker).exitCode())
                    .isZero();
            assertThat(terminal.run("rm", "--help").out()).contains("--override-hold");

            assertThat(bucket.get("a")).asString(UTF_8).isEqualTo("old");

            bucket.put("a", new byte[1]);
            assertThat(terminal.run("cp", "box/a", "box/", "--version", id).exitCode())
                    .isZero();
            assertThat(bucket.get("a")).asString(UTF_8).isEqualTo("old");
            assertThat(terminal.run("rm", "box/a", "--version-id", id).exitCode())
                    .as("the spelling of aws")
                    .isEqualTo(2);
            assertThat(terminal.run("ls", "box", "--version").exitCode()).isEqualTo(2);
        }
    }
}
