package io.keplerfs.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.cli.Terminal;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code cp}, {@code mv} and {@code uploads} against a real node. */
@Tag("long")
class CopyCommandsTest {
    @Test
    void filesAreCopiedAndRenamedButNeverLost() throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            Terminal terminal = new Terminal().calling(node);
            Bucket bucket = node.cluster().createBucket("box");
            bucket.put("a", new byte[] {1});
            bucket.beginParts("unfinished", PutOptions.defaults()).put(1, new byte[5]);

            assertThat(terminal.run("cp", "box/a", "box/old/").exitCode()).isZero();
            assertThat(terminal.run("mv", "box/a", "box").err()).contains("the same file");
            assertThat(terminal.run("mv", "--if-absent", "box/a", "box/old/a").exitCode())
                    .isNotZero();
            assertThat(terminal.run("mv", "box/a", "box/b").exitCode()).isZero();
            assertThat(terminal.run("uploads", "box/un", "--abort").out()).contains("unfinished", "aborted");

            assertThat(bucket.list("")).extracting(FileInfo::key).containsExactly("b", "old/a");
            assertThat(bucket.partUploads().list("")).isEmpty();
        }
    }
}
