package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A channel truncates a file that another writer has made longer. */
class OutdatedSizeTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    @ParameterizedTest
    @EnumSource(names = {"WRITE", "APPEND"})
    void aTruncationOfUnseenBytesIsRefused(StandardOpenOption option) throws IOException {
        FileChannel channel = FileChannel.open(FILES.path("log"), CREATE, option);
        // An appender may cut the lines of others, but only in its own log.
        if (option == APPEND) {
            FILES.put("log");
        } else {
            Files.writeString(FILES.path("log"), "log", APPEND);
        }
        channel.truncate(3).force(true);

        assertThatThrownBy(() -> channel.truncate(2).force(true)).isInstanceOf(FileSystemException.class);
        assertThat(FILES.get("log")).isEqualTo("log");
    }

    @Test
    void anAppenderCutsItsBytesWhereTheyLand() throws IOException {
        try (FileChannel channel = FileChannel.open(FILES.path("log"), CREATE, APPEND)) {
            FILES.put("log");
            channel.write(UTF_8.encode("12"));
            channel.truncate(4);
        }
        assertThat(FILES.get("log")).isEqualTo("log1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "x"})
    void aPlainWriterCutsAFileThatWasCreatedMeanwhile(String content) throws IOException {
        try (SeekableByteChannel channel = Files.newByteChannel(FILES.path("log"), CREATE, WRITE)) {
            FILES.put("log");
            channel.truncate(0).write(UTF_8.encode(content));
        }
        assertThat(FILES.get("log")).isEqualTo(content);
    }
}
