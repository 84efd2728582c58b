package io.keplerfs.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A blank at the end of a folder is a slip in most scripts, and part of the name in a few. */
class BlanksInNamesTest {
    @Test
    void aSyncDropsTheBlankUnlessAFolderHasIt(@TempDir Path source) throws IOException {
        Files.writeString(source.resolve("a"), "a");
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            Bucket docs = node.cluster().createBucket("docs");

            var slip = new Terminal().calling(node).run("sync", source.toString(), "kepler://docs/pub ");
            assertThat(slip.exitCode()).isZero();
            assertThat(docs.stream("").map(FileInfo::key)).containsExactly("pub/a");

            Files.move(source.resolve("a"), source.resolve("b"));
            new Terminal().calling(node).run("sync", source.toString(), "kepler://docs/pub /");
            var ambiguous =
                    new Terminal().calling(node).run("sync", source.toString(), "kepler://docs/pub ", "--delete");
            assertThat(ambiguous.exitCode()).isNotZero();
            assertThat(ambiguous.err()).contains("ends with a blank");
            assertThat(docs.stream("").map(FileInfo::key)).containsExactly("pub /b", "pub/a");
        }
    }
}
