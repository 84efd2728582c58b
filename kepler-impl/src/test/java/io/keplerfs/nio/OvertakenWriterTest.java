package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An open channel meets the calls of others. Nobody's bytes or attributes get lost without an error. */
@ParameterizedClass
@EnumSource(names = {"EMBEDDED", "REMOTE_VERSIONED"})
class OvertakenWriterTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    @Parameter
    Instances.Setup setup;

    private Path mine;
    private Path theirs;
    private Path rotated;

    @BeforeEach
    void begin() throws IOException {
        mine = INSTANCES.begin(setup).resolve("f");
        theirs = INSTANCES.next().resolve("f");
        rotated = theirs.resolveSibling("f.1");
        Files.writeString(theirs, "old");
    }

    private void rotate() throws IOException {
        Files.move(theirs, rotated);
        Files.writeString(theirs, "next");
    }

    private static void chmod(Path file, String permissions) throws IOException {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    }

    private String permissions() throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(theirs));
    }

    @Test
    void aDeleteOfTheNextLogLosesNoLineOfAnAppender() throws IOException {
        try (OutputStream log = Files.newOutputStream(mine, CREATE, APPEND)) {
            log.write('1');
            rotate();
            Files.delete(mine);
            assertThatThrownBy(() -> Files.delete(mine)).isInstanceOf(NoSuchFileException.class);
            log.write('2');
        }
        assertThat(theirs).hasContent("12");
    }

    @ParameterizedTest
    @ValueSource(strings = {"write", "copy", "move"})
    void aDeleteEndsAnAppenderWhoseFileSystemHasReplacedTheLog(String call) throws IOException {
        Path other = Files.writeString(mine.resolveSibling("header"), "header");
        try (OutputStream log = Files.newOutputStream(mine, CREATE, APPEND)) {
            switch (call) {
                case "write" -> Files.writeString(mine, "header");
                case "copy" -> Files.copy(other, mine, REPLACE_EXISTING);
                default -> Files.move(other, mine, REPLACE_EXISTING);
            }
            log.write('1');
            Files.delete(mine);
        }
        assertThat(theirs).doesNotExist();
    }

    @Test
    void aDeleteOfTheNextFileDoesNotHideThatAnEditIsLost() throws IOException {
        FileChannel channel = FileChannel.open(mine, WRITE);
        channel.write(UTF_8.encode("O"));
        rotate();
        Files.delete(mine);

        assertThatThrownBy(channel::close).isInstanceOf(FileSystemException.class);
    }

    @Test
    void aCopyHasTheEditsOfItsFileSystem() throws IOException {
        try (FileChannel channel = FileChannel.open(mine, WRITE);
                OutputStream log = Files.newOutputStream(mine, APPEND)) {
            log.write('!');
            channel.write(UTF_8.encode("O"));

            assertThat(Files.copy(mine, mine.resolveSibling("g"))).hasContent("Old!");
        }
    }

    @Test
    void aReaderDoesNotPretendToCutWhatOthersHaveAppended() throws IOException {
        FileChannel channel = FileChannel.open(mine, READ, WRITE);
        Files.writeString(theirs, "er", APPEND);

        assertThatThrownBy(() -> channel.truncate(3).close()).isInstanceOf(FileSystemException.class);
        assertThat(theirs).hasContent("older");
    }

    @Test
    void aReaderThatTruncatesToItsSizeCutsNothing() throws IOException {
        try (FileChannel channel = FileChannel.open(mine, READ, WRITE)) {
            Files.writeString(theirs, "er", APPEND);
            channel.truncate(channel.size());
        }
        assertThat(theirs).hasContent("older");
    }

    private OutputStream stalledWith(String content) throws IOException {
        OutputStream out = Files.newOutputStream(mine);
        out.write(content.getBytes(UTF_8));
        Instances.timeOf(mine).pause(Duration.ofSeconds(2));
        return out;
    }

    @Test
    void aStalledWriterDoesNotEraseTheLinesOfOthers() throws IOException {
        OutputStream out = stalledWith("head");
        Files.writeString(theirs, " and lines", APPEND);

        assertThatThrownBy(out::close).isInstanceOf(FileSystemException.class);
        assertThat(theirs).hasContent("old and lines");
    }

    @Test
    void aStalledWriterReplacesAFileThatWasMovedIn() throws IOException {
        OutputStream out = stalledWith("mine");
        Files.move(Files.writeString(rotated, "theirs"), theirs, ATOMIC_MOVE);
        out.close();

        assertThat(theirs).hasContent("mine");
    }

    @Test
    void aTruncationDoesNotFollowItsOwnWholeWriterIntoTheNextFile() throws IOException {
        Path overtaken = INSTANCES.before("put", this::rotate).resolve("f");
        FileChannel whole = FileChannel.open(overtaken, WRITE, TRUNCATE_EXISTING);
        whole.write(UTF_8.encode("half"));

        assertThatThrownBy(() -> FileChannel.open(overtaken, WRITE).truncate(2).close())
                .isInstanceOf(FileSystemException.class);
        assertThatThrownBy(whole::close).isInstanceOf(IOException.class);
        assertThat(theirs).hasContent("next");
        assertThat(rotated).hasContent("old");
    }

    @Test
    void aTruncationDoesNotAdoptTheFileThatFollowsTheStoreOfItsOwnWriter() throws IOException {
        AtomicInteger puts = new AtomicInteger();
        Path overtaken = INSTANCES
                .next((name, arguments, call) -> {
                    Object result = call.run();
                    if (name.equals("put") && puts.incrementAndGet() == 1) {
                        rotate();
                    }
                    return result;
                })
                .resolve("f");
        try (FileChannel whole = FileChannel.open(overtaken, WRITE, TRUNCATE_EXISTING)) {
            whole.write(UTF_8.encode("whole"));

            assertThatThrownBy(
                            () -> FileChannel.open(overtaken, WRITE).truncate(2).close())
                    .isInstanceOf(FileSystemException.class);
        }
        assertThat(theirs).hasContent("next");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theAttributesOfANewFileGiveWayOnlyToThoseThatOthersHaveSet(boolean othersSetThem) throws IOException {
        Files.delete(theirs);
        Path overtaken = INSTANCES
                .before("put", () -> {
                    Files.writeString(theirs, "theirs");
                    if (othersSetThem) {
                        chmod(theirs, "rw-------");
                    }
                })
                .resolve("f");

        try (SeekableByteChannel channel = Files.newByteChannel(
                overtaken,
                Set.of(CREATE, TRUNCATE_EXISTING, WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-rw----")))) {
            channel.write(UTF_8.encode("mine"));
        }

        assertThat(theirs).hasContent("mine");
        assertThat(permissions()).isEqualTo(othersSetThem ? "rw-------" : "rw-rw----");
    }

    @Test
    void anAppenderThatWouldBeginTheNextLogKeepsThePermissionsOfWhoeverWasFirst() throws IOException {
        chmod(theirs, "rw-rw-rw-");
        AtomicInteger appends = new AtomicInteger();
        Path overtaken = INSTANCES
                .next((name, arguments, call) -> {
                    if (name.equals("append") && appends.incrementAndGet() == 2) {
                        chmod(Files.writeString(theirs, "next"), "rw-------");
                    }
                    return call.run();
                })
                .resolve("f");

        try (OutputStream log = Files.newOutputStream(overtaken, CREATE, APPEND)) {
            log.write('!');
            Files.move(theirs, rotated);
        }

        assertThat(theirs).hasContent("next!");
        assertThat(permissions()).isEqualTo("rw-------");
    }
}
