package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A channel asks for its size before each record, and truncates a file that another instance writes too. */
class RecordWriterTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private final AtomicInteger lookups = new AtomicInteger();
    private Path mine;
    private Path theirs;

    @BeforeEach
    void begin() throws IOException {
        theirs = INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("log");
        mine = INSTANCES
                .next((name, arguments, call) -> {
                    if (name.startsWith("find")) {
                        lookups.incrementAndGet();
                    }
                    return call.run();
                })
                .resolve("log");
    }

    private SeekableByteChannel withRecords(StandardOpenOption mode) throws IOException {
        SeekableByteChannel channel = Files.newByteChannel(mine, CREATE, mode);
        for (int record = 0; record < 100; record++) {
            assertThat(channel.size()).isEqualTo(channel.position()).isEqualTo(record);
            channel.write(UTF_8.encode("m"));
        }
        return channel;
    }

    private void otherAppends() throws IOException {
        Files.writeString(theirs, "t".repeat(200), CREATE, APPEND);
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITE", "APPEND"})
    void theOnlyWriterNeedsFewLookups(StandardOpenOption mode) throws IOException {
        withRecords(mode).close();

        assertThat(lookups).hasValueLessThan(10);
    }

    @Test
    void aSecondWriterShowsAfterASecondAndThenAtOnce() throws IOException {
        try (SeekableByteChannel channel = withRecords(APPEND)) {
            otherAppends();
            Instances.timeOf(mine).pause(Duration.ofSeconds(1));
            assertThat(channel.size()).isEqualTo(300);
            otherAppends();
            assertThat(channel.size()).isEqualTo(500);
        }
    }

    @ParameterizedTest
    @CsvSource({"WRITE, 200", "APPEND, 300"})
    void aTruncationToAnOutdatedSizeCutsNothing(StandardOpenOption mode, long size) throws IOException {
        try (SeekableByteChannel channel = withRecords(mode)) {
            otherAppends();
            channel.truncate(channel.size());
        }

        assertThat(theirs).hasSize(size);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRollbackToAnOutdatedSizeIsRefused(boolean forces) throws IOException {
        try (FileChannel channel = FileChannel.open(mine, CREATE, APPEND)) {
            while (channel.size() < 100) {
                channel.write(UTF_8.encode("m"));
            }
            otherAppends();
            long before = channel.size();
            channel.write(UTF_8.encode("!"));
            if (forces) {
                channel.force(false);
            }
            assertThatThrownBy(() -> channel.truncate(before)).isInstanceOf(FileSystemException.class);
        }

        assertThat(theirs).hasSize(301);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "old;"})
    void aRefusedTruncationLeavesTheAppenderOpen(String first) throws IOException {
        try (FileChannel channel = FileChannel.open(Files.writeString(mine, first), APPEND)) {
            INSTANCES.bucket.put("log", "other;".getBytes(UTF_8));
            assertThatThrownBy(() -> channel.truncate(0)).isInstanceOf(FileSystemException.class);
            channel.write(UTF_8.encode("mine;"));
        }

        assertThat(theirs).hasContent("other;mine;");
    }

    @Test
    void writersThatTakeTurnsSeeTheBytesOfEachOther() throws IOException {
        try (FileChannel channel = FileChannel.open(mine, CREATE, APPEND)) {
            while (channel.size() < 12) {
                channel.write(UTF_8.encode("m"));
                channel.force(false);
            }
            otherAppends();
            assertThat(channel.size()).isEqualTo(212);
        }
    }
}
