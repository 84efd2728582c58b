package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.nio.SharedFileCalls.Result;
import io.keplerfs.nio.SharedFileCalls.Step;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the sizes and truncations of a file that two instances share with those on a disk. */
class SharedTruncationTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private Path mine;
    private Path theirs;
    private Path local;

    @BeforeEach
    void begin(@TempDir Path disk) throws IOException {
        mine = INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("f");
        theirs = INSTANCES.next().resolve("f");
        local = disk.resolve("f");
    }

    @Test
    @Tag("long")
    void callsEndAsOnADiskOrFailOrDifferAsTheManualSays() throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < 1000; i++) {
            SharedFileCalls calls = SharedFileCalls.draw(random);
            Result disk = calls.run(local, local);
            Result bucket = calls.run(mine.resolveSibling("f" + i), theirs.resolveSibling("f" + i));
            assertThat(calls.allows(bucket, disk))
                    .as("%s: %s, but on a disk %s", calls, bucket, disk)
                    .isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ADD SIZE OTHER_APPENDS FORCE OTHER_REWRITES SIZE ADD FORCE CUT_TO_EARLIER_SIZE",
                "ADD SIZE OTHER_APPENDS CUT_TO_4"
            })
    void anEarlierSizeDoesNotChangeWhatATruncationMeans(String steps) throws IOException {
        SharedFileCalls calls = new SharedFileCalls(
                List.of(APPEND),
                "HEAD",
                Stream.of(steps.split(" ")).map(Step::valueOf).toList());
        assertThat(calls.run(mine, theirs)).isEqualTo(calls.run(local, local));
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITE", "APPEND"})
    void aFileThatHasTakenTheNameIsNotEmptied(StandardOpenOption option) throws IOException {
        FileChannel channel = FileChannel.open(Files.writeString(mine, "old"), option);
        Files.move(Files.writeString(mine.resolveSibling("g"), "new"), mine, ATOMIC_MOVE);

        assertThatThrownBy(() -> channel.truncate(0).close()).isInstanceOf(FileSystemException.class);
        assertThat(mine).hasContent("new");
    }

    @Test
    void askingForTheSizeAdoptsNoFile() throws IOException {
        try (FileChannel channel = FileChannel.open(mine, CREATE, APPEND, DELETE_ON_CLOSE)) {
            Files.writeString(theirs, "new");
            assertThat(channel.size()).isEqualTo(3);
        }
        assertThat(mine).hasContent("new");
    }

    @Test
    void aPlainWriterOfANewFileCutsOnlyWhatCameBefore() throws IOException {
        try (SeekableByteChannel channel = Files.newByteChannel(mine, CREATE, WRITE)) {
            Files.writeString(theirs, "before");
            channel.truncate(channel.size() - 1);
            Files.writeString(theirs, " after", APPEND);
        }
        assertThat(mine).hasContent("befor after");
    }
}
