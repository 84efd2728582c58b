package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** As on a disk, a channel goes on writing after its own file system has deleted the file. */
class UnlinkedWriterTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    @Test
    void aChannelThatCannotReadNeedsNoBytesOfTheDeletedFile() throws IOException {
        Path file = Files.write(FILES.path("deleted"), TestFiles.random(400_000));

        try (FileChannel channel = FileChannel.open(file, WRITE)) {
            Files.delete(file);

            assertThat(channel.write(ByteBuffer.allocate(12), 100_000)).isEqualTo(12);
            assertThat(channel.size()).isEqualTo(400_000);
        }
        assertThat(FILES.keys()).isEmpty();
    }

    @Test
    void anAppenderTruncatesItsOwnBytesAndThoseOfTheDeletedFile() throws IOException {
        Path file = Files.write(FILES.path("log"), TestFiles.random(100));

        try (FileChannel channel = FileChannel.open(file, APPEND)) {
            channel.write(ByteBuffer.allocate(50));
            Files.delete(file);

            assertThat(channel.truncate(120).size()).isEqualTo(120);
            assertThat(channel.truncate(10).size()).isEqualTo(10);
            channel.write(ByteBuffer.allocate(5));
            assertThat(channel.truncate(99).position()).isEqualTo(15);
        }
        assertThat(FILES.keys()).isEmpty();
    }
}
