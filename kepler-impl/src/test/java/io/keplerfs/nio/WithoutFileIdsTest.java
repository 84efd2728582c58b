package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** At format level 6, nothing tells an append from a new file. A writer that would have to know then fails. */
@Tag("long")
@Tag("busy")
class WithoutFileIdsTest {
    private final AtomicLong nanos = new AtomicLong();

    private interface Story {
        void tell(Path mine, Path theirs) throws IOException;
    }

    private void play(Story story) {
        ClustersApart world = new ClustersApart(1, List.of(1), Duration.ofDays(1), number -> OldFormats.LAST_RELEASE);
        WholeNode node = world.nodes.get(0);
        try (SimThreads threads = new SimThreads()) {
            Bucket bucket = threads.blocking(node.cluster()).bucket(World.BUCKET);
            world.await(threads.start(node.life(), () -> {
                Path theirs = new BucketFileSystem("", bucket, new VirtualEnvironment(1, nanos)).getPath("/log");
                Files.writeString(theirs, "old");
                story.tell(new BucketFileSystem("", bucket, new VirtualEnvironment(2, nanos)).getPath("/log"), theirs);
                return true;
            }));
        }
    }

    @Test
    void aStalledWriterDoesNotEraseTheLinesOfOthers() {
        play((mine, theirs) -> {
            OutputStream out = Files.newOutputStream(mine);
            out.write("head".getBytes(UTF_8));
            Instances.timeOf(mine).pause(Duration.ofSeconds(2));
            Files.writeString(theirs, " and lines", APPEND);

            assertThatThrownBy(out::close).isInstanceOf(FileSystemException.class);
            assertThat(theirs).hasContent("old and lines");
        });
    }

    @Test
    void anAppenderDoesNotBringADeletedLogBack() {
        play((mine, theirs) -> {
            OutputStream out = Files.newOutputStream(mine, CREATE, APPEND);
            out.write('1');
            Files.writeString(theirs, "2", APPEND);
            Files.delete(mine);

            assertThatThrownBy(out::close).isInstanceOf(IOException.class).hasMessageContaining("was deleted");
            assertThat(theirs).doesNotExist();
        });
    }
}
