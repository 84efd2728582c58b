package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.work.PartBuffer;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Channels that meet other writers, failures, interrupts, and files that do not fit into memory. */
class ChannelsTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private static final int IN_PARTS = PartBuffer.MEMORY_BYTES + 100_000;

    private Path path;

    /** The same file in another process. */
    private Path elsewhere;

    @BeforeEach
    void putTheOldVersion() throws IOException {
        FILES.put("old");
        path = FILES.path("old");
        elsewhere = KeplerFileSystems.of(FILES.bucket).getPath("old");
    }

    private static ByteBuffer text(String text) {
        return UTF_8.encode(text);
    }

    @Test
    void othersSeeAWriteAfterForce() throws IOException {
        try (FileChannel channel = FileChannel.open(path, WRITE)) {
            channel.write(text("b"));
            assertThat(elsewhere).hasContent("old");
            channel.force(false);
            assertThat(elsewhere).hasContent("bld");
        }
        try (FileChannel channel = FileChannel.open(path, WRITE, DSYNC)) {
            channel.write(text("c"));
            assertThat(elsewhere).hasContent("cld");
        }
    }

    @Test
    void nothingIsStoredWithoutAWriteOrASecondTime() throws IOException {
        FileChannel written = FileChannel.open(path, WRITE);
        written.write(text("b"));
        written.close();
        String etag = FILES.bucket.find("old").orElseThrow().etag();

        written.close();
        for (OpenOption option : List.of(READ, WRITE, APPEND)) {
            try (FileChannel channel = FileChannel.open(path, option, CREATE)) {
                channel.force(true);
            }
        }
        try (FileChannel directory = FileChannel.open(FILES.path("/"))) {
            directory.force(true);
        }

        assertThat(FILES.bucket.find("old").orElseThrow().etag()).isEqualTo(etag);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aChangeOfAPartUndoesNoOtherWriter(boolean isAtTheLastMoment) throws IOException {
        FileChannel channel = FileChannel.open(path, WRITE);
        channel.write(text("b"));
        TestFiles.Action other = () -> Files.writeString(elsewhere, "other");
        if (isAtTheLastMoment) {
            FILES.before("put", other);
        } else {
            other.run();
        }

        assertThatThrownBy(() -> channel.force(false))
                .isExactlyInstanceOf(FileSystemException.class)
                .hasMessageContaining("Open it again");
        assertThatThrownBy(channel::close).hasMessageContaining("was not stored");
        assertThat(path).hasContent("other");
    }

    @Test
    void aChangeKeepsTheDescriptionOfTheFileButNotOfItsContent() throws IOException {
        Notes notes = Notes.NONE.withTag("md5").with("folder-sha256", "hash").with("reviewed", "yes");
        FILES.bucket.put(
                "old",
                new byte[1],
                PutOptions.defaults()
                        .withContentType("a/b")
                        .withMetadata("by", "Ada")
                        .withNotes(notes));

        Files.writeString(path, "more", APPEND);

        FileInfo changed = FILES.bucket.find("old").orElseThrow();
        assertThat(changed.contentType() + changed.metadata()).isEqualTo("a/b{by=Ada}");
        assertThat(changed.notes()).isEqualTo(Notes.NONE.with("reviewed", "yes"));
    }

    /** As a writer of 7z or zip files does. */
    @ParameterizedTest
    @CsvSource({"0, false", "3, true"})
    @Tag("long")
    void aWriterComesBackToBytesThatItHasSent(int kindOfBucket, boolean asFileChannel) throws IOException {
        Bucket bucket = TestFiles.create(FILES.node.cluster(), "sent-" + kindOfBucket, kindOfBucket);
        Path file = Files.writeString(KeplerFileSystems.of(bucket).getPath("file"), "old");
        byte[] content = TestFiles.random(IN_PARTS);

        try (SeekableByteChannel channel = asFileChannel
                ? FileChannel.open(file, READ, WRITE, TRUNCATE_EXISTING)
                : Files.newByteChannel(file, WRITE, TRUNCATE_EXISTING)) {
            channel.write(ByteBuffer.wrap(content));
            assertThat(temporaryFiles()).isEmpty();
            channel.position(3).write(text("head"));
            assertThat(file).hasContent("old");
            assertThat(TestFiles.names(file.toAbsolutePath().getParent())).containsExactly("file");
        }

        ByteBuffer.wrap(content).put(3, "head".getBytes(UTF_8));
        assertThat(Arrays.mismatch(bucket.get("file"), content)).isEqualTo(-1);
        assertThat(bucket.versions().list(""))
                .extracting(version -> version.file().key())
                .containsOnly("file");
    }

    @Test
    @Tag("long")
    void aPlainWriterOfANewFileComesBackToo() throws IOException {
        byte[] content = TestFiles.random(IN_PARTS);
        try (SeekableByteChannel channel = Files.newByteChannel(FILES.path("new"), CREATE_NEW, WRITE)) {
            channel.write(ByteBuffer.wrap(content));
            channel.position(0).write(ByteBuffer.allocate(1));
            assertThat(FILES.bucket.find("new")).isEmpty();
        }
        content[0] = 0;
        assertThat(Arrays.mismatch(FILES.bucket.get("new"), content)).isEqualTo(-1);
    }

    @Test
    @Tag("long")
    void aLargeWriterThatFailsAtTheEndLeavesOnlyTheOldFile() throws IOException {
        FileChannel channel = FileChannel.open(path, WRITE, TRUNCATE_EXISTING);
        channel.write(ByteBuffer.allocate(IN_PARTS));
        FILES.fail("join");

        assertThatThrownBy(channel::close).isInstanceOf(UnavailableException.class);
        assertThat(FILES.keys()).containsExactly("old");
        assertThat(path).hasContent("old");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @Tag("long")
    void whatDoesNotFitIntoMemoryIsEncryptedOnTheDisk() throws IOException {
        byte[] content = "secret".repeat(IN_PARTS / 6).getBytes(UTF_8);
        try (FileChannel channel = FileChannel.open(path, READ, WRITE)) {
            channel.write(ByteBuffer.wrap(content));
            channel.write(text("SECRET"), 6);
            ByteBuffer read = ByteBuffer.allocate(12);
            channel.read(read, 6 * 11_000 + 1);
            assertThat(UTF_8.decode(read.flip()).toString()).isEqualTo("ecretsecrets");
            assertOneEncryptedFile();
        }
        assertThat(temporaryFiles()).isEmpty();
        assertThat(FILES.get("old")).startsWith("secretSECRETsecret").hasSize(content.length);

        try (FileChannel reader = FileChannel.open(path)) {
            assertThat(reader.size()).isEqualTo(content.length);
            assertOneEncryptedFile();
        }
    }

    private static void assertOneEncryptedFile() throws IOException {
        assertThat(temporaryFiles()).hasSize(1);
        String stored = new String(Files.readAllBytes(temporaryFiles().get(0)), StandardCharsets.ISO_8859_1);
        assertThat(stored.length()).isPositive();
        assertThat(stored.contains("secret")).isFalse();
    }

    /** They have no name, so only their descriptors show them. */
    private static List<Path> temporaryFiles() throws IOException {
        List<Path> found = new ArrayList<>();
        for (File descriptor : Objects.requireNonNullElse(new File("/proc/self/fd").listFiles(), new File[0])) {
            try {
                if (Files.readSymbolicLink(descriptor.toPath())
                        .toString()
                        .matches(".*/kepler-\\d+\\.(blocks|copy).*")) {
                    found.add(descriptor.toPath());
                }
            } catch (NoSuchFileException closedMeanwhile) {
                // That of the listing itself is one.
            }
        }
        return found;
    }

    @Test
    @Tag("long")
    void aLargeRewriteComesBackToItsOwnBytes() throws IOException {
        byte[] content = TestFiles.random(PartBuffer.MEMORY_BYTES + 100_000);
        Path file = Files.writeString(FILES.path("rewritten"), "the old content");

        try (FileChannel channel = FileChannel.open(file, READ, WRITE)) {
            channel.truncate(0).write(ByteBuffer.wrap(content));
            content[0]++;
            channel.write(ByteBuffer.wrap(content, 0, 1), 0);
        }

        assertThat(Arrays.mismatch(FILES.bucket.get("rewritten"), content)).isEqualTo(-1);
    }

    @Test
    void aWriterDoesNotFollowItsFileToAnotherBucket() throws IOException {
        Path archived = KeplerFileSystems.of(FILES.newBucket()).getPath("unrelated");
        FILES.put("unrelated");

        try (FileChannel channel = FileChannel.open(FILES.path("log"), CREATE, WRITE, TRUNCATE_EXISTING)) {
            Files.move(FILES.path("log"), archived);
            channel.write(ByteBuffer.wrap("late".getBytes(UTF_8)));
        }

        assertThat(FILES.get("unrelated")).isEqualTo("unrelated");
        assertThat(FILES.get("log")).isEqualTo("late");
    }

    @Test
    void anEncryptedFileIsMappedFromMemory() throws IOException {
        Path file = KeplerFileSystems.of(TestFiles.create(FILES.node.cluster(), "mapped", 2))
                .getPath("a");
        try (FileChannel channel = FileChannel.open(Files.writeString(file, "secret"))) {
            MappedByteBuffer mapped = channel.map(FileChannel.MapMode.READ_ONLY, 1, 3);

            assertThat(mapped.isReadOnly()).isTrue();
            assertThat(UTF_8.decode(mapped.load()).toString()).isEqualTo("ecr");
        }
    }

    @Test
    void positionsBeyondTwoGigabytesAreNotCutOff() throws IOException {
        long far = 5L << 30;
        try (FileChannel channel = FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE)) {
            channel.position(far).write(text("far"));
            ByteBuffer read = ByteBuffer.allocate(9);

            assertThat(channel.read(read, far - 1)).isEqualTo(4);
            assertThat(UTF_8.decode(read.flip()).toString()).isEqualTo("\0far");
            assertThat(channel.position()).isEqualTo(channel.size()).isEqualTo(far + 3);
        }
        assertThat(FILES.keys()).isEmpty();
    }

    @Test
    void anInterruptClosesAChannelAndOnlyAnAppenderStores() throws IOException {
        for (OpenOption option : List.of(WRITE, APPEND)) {
            FileChannel channel = FileChannel.open(path, option);
            channel.write(text("!"));
            Thread.currentThread().interrupt();
            try {
                assertThatThrownBy(() -> channel.write(text("?"))).isInstanceOf(ClosedByInterruptException.class);
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
            assertThat(channel.isOpen()).isFalse();
        }
        assertThat(path).hasContent("old!");
    }

    @Test
    void closingTheFileSystemIsReportedByAChannelThatLosesChanges() throws IOException {
        FileChannel channel = FileChannel.open(path, WRITE);
        channel.write(text("b"));

        FILES.system.close();

        assertThatThrownBy(channel::close).hasMessageContaining("was not stored");
        assertThat(elsewhere).hasContent("old");
    }

    @Test
    void anAsynchronousChannelRunsItsCallsInOrder() throws Exception {
        AsynchronousFileChannel channel = AsynchronousFileChannel.open(path, READ, WRITE);
        List<Future<Integer>> writes = new ArrayList<>();
        for (int number = 0; number < 1000; number++) {
            writes.add(channel.write(text("" + number), 1));
        }
        ByteBuffer read = ByteBuffer.allocate(9);

        assertThat(channel.read(read, 0).get()).isEqualTo(4);
        assertThat(writes.get(999).get()).isEqualTo(3);
        assertThat(channel.read(read, 4).get()).isEqualTo(-1);
        assertThat(channel.lock().get().acquiredBy()).isSameAs(channel);
        channel.close();
        assertThat(path).hasContent("o999");
        assertThatThrownBy(channel.write(text("late"), 0)::get).hasCauseExactlyInstanceOf(ClosedChannelException.class);
    }

    @Test
    void aStreamFollowsItsFileAndDoesNotBringItBack() throws IOException {
        try (OutputStream out = Files.newOutputStream(FILES.path("new"))) {
            out.write('a');
            Files.move(FILES.path("new"), FILES.path("moved"), ATOMIC_MOVE);
            out.write('b');
        }
        try (OutputStream out = Files.newOutputStream(path)) {
            out.write('a');
            Files.delete(path);
        }

        assertThat(FILES.keys()).containsExactly("moved");
        assertThat(FILES.get("moved")).isEqualTo("ab");
    }

    @Test
    void aMoveDoesNotStoreAWriterThatWasAbandoned() throws IOException {
        OutputStream abandoned = Files.newOutputStream(path);
        abandoned.write('h');

        Files.move(Files.writeString(path, "whole"), FILES.path("moved"), ATOMIC_MOVE);

        assertThat(FILES.get("moved")).isEqualTo("whole");
        abandoned.close();
    }

    /** As an SFTP server does for scp, which overwrites in place and then sets size and time. */
    @Test
    void aSecondChannelTruncatesWhatTheFirstHasWritten() throws IOException {
        try (FileChannel upload = FileChannel.open(path, CREATE, WRITE)) {
            upload.write(text("n"));
            try (FileChannel second = FileChannel.open(path, WRITE)) {
                second.truncate(1);
            }
            Files.setLastModifiedTime(path, FileTime.fromMillis(1000));
        }

        assertThat(path).hasContent("n");
        assertThat(Files.getLastModifiedTime(path).toMillis()).isEqualTo(1000);
    }

    @Test
    void whatIsUnsupportedSaysWhatToDo() throws IOException {
        try (FileChannel channel = FileChannel.open(path, READ, WRITE)) {
            assertThatThrownBy(() -> channel.map(FileChannel.MapMode.READ_WRITE, 0, 1))
                    .isInstanceOf(UnsupportedOperationException.class)
                    .hasMessageContaining("Use read and write");
        }
        assertThatThrownBy(() -> Files.createLink(FILES.path("link"), path))
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("Use Files.copy");
        assertThatThrownBy(path::toFile).hasMessageContaining("Pass the path or a stream");
        assertThatThrownBy(() ->
                        Files.move(path, KeplerFileSystems.of(FILES.newBucket()).getPath("a"), ATOMIC_MOVE))
                .isInstanceOf(AtomicMoveNotSupportedException.class)
                .hasMessageContaining("Without this option");
    }
}
