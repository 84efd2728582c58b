package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Truncates, copies and describes a file that two instances share. */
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

    private static void chmod(Path file, String permissions) throws IOException {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    }

    private static String permissionsOf(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    @Test
    void lazyLinesKeepPermissionsThatWereSetMeanwhile() throws IOException {
        Iterable<String> lines = () -> {
            assertThatCode(() -> chmod(theirs, "rw-------")).doesNotThrowAnyException();
            return List.of("new").iterator();
        };
        assertThat(permissionsOf(Files.write(Files.writeString(mine, "old"), lines)))
                .isEqualTo("rw-------");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAHoleOverTheBytesOfAnotherMakesAWriterFail(boolean truncates) throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < 30; i++) {
            Path file = mine.resolveSibling("f" + i);
            SeekableByteChannel channel = truncates
                    ? FileChannel.open(file, CREATE, WRITE, TRUNCATE_EXISTING)
                    : Files.newByteChannel(file, CREATE, WRITE);
            StringBuilder content = new StringBuilder("______ab");
            channel.position(6).write(UTF_8.encode("ab"));
            for (int at : random.ints(6, 0, 5).toArray()) {
                channel.position(at).write(UTF_8.encode("cd"));
                content.replace(at, at + 2, "cd");
            }
            content.setLength(random.nextInt(1, 9));
            channel.truncate(content.length());
            Files.writeString(theirs.resolveSibling("f" + i), "1");

            if (content.charAt(0) != '_') {
                channel.close();
                assertThat(file).hasContent(content.toString().replace('_', '\0'));
            } else {
                assertThatThrownBy(channel::close).isInstanceOf(FileSystemException.class);
                assertThat(file).hasContent("1");
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"TRUNCATE_EXISTING", "APPEND"})
    void aWriterKeepsItsPermissionsAfterARotation(StandardOpenOption option) throws IOException {
        try (FileChannel channel = FileChannel.open(mine, CREATE, WRITE, option)) {
            chmod(mine, "rwx------");
            channel.write(UTF_8.encode("private"));
            Files.move(theirs, theirs.resolveSibling("f.1"));
        }
        assertThat(permissionsOf(mine)).isEqualTo("rwx------");
    }

    @Test
    void anAppenderThatHasJustWrittenEmptiesASharedLog() throws IOException {
        try (FileChannel channel = FileChannel.open(mine, CREATE, APPEND)) {
            Files.writeString(theirs, "other", APPEND);
            channel.write(UTF_8.encode("mine"));
            channel.truncate(0).write(UTF_8.encode("next"));
        }
        assertThat(mine).hasContent("next");
    }

    @Test
    void anImportSucceedsIfTheNextOneHasDeletedItsFile() throws IOException {
        Path root = INSTANCES.next((name, arguments, call) -> {
            Object result = call.run();
            if (name.equals("put")) {
                Files.deleteIfExists(theirs);
            }
            return result;
        });
        Files.writeString(local, "new");
        assertThatCode(() -> Files.copy(local, root.resolve("f"), REPLACE_EXISTING, COPY_ATTRIBUTES))
                .doesNotThrowAnyException();
    }

    @Test
    void aStreamThatIsBeingCopiedCannotSetAttributesOfAMissingFile() {
        InputStream source = new InputStream() {
            @Override
            public int read() throws IOException {
                chmod(mine.resolveSibling("missing"), "rw-------");
                return -1;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return read();
            }
        };
        assertThatThrownBy(() -> Files.copy(source, mine)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void aWriterCannotStoreDuringACopyOverItsFile() throws IOException {
        List<OpenFile> writers = new ArrayList<>();
        Path target = INSTANCES
                .before("join", () -> assertThat(writers).singleElement().matches(Thread::holdsLock))
                .resolve("f");
        try (SeekableByteChannel channel = Files.newByteChannel(target, CREATE, WRITE)) {
            channel.write(UTF_8.encode("old"));
            writers.addAll(BucketPath.of(target).getFileSystem().writersOf(BucketPath.of(target)));
            Files.copy(Files.writeString(mine.resolveSibling("g"), "new"), target, REPLACE_EXISTING);
        }
        assertThat(mine).hasContent("new");
    }

    @Test
    void aCopyOutlastsALostAnswer() throws IOException {
        AtomicBoolean isLost = new AtomicBoolean();
        Path root = INSTANCES.next((name, arguments, call) -> {
            Object result = call.run();
            if (name.equals("join") && !isLost.getAndSet(true)) {
                throw new IndeterminateException("the answer is lost", ((FileInfo) result).version());
            }
            return result;
        });
        assertThat(Files.copy(Files.writeString(mine, "new"), root.resolve("g")))
                .hasContent("new");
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
