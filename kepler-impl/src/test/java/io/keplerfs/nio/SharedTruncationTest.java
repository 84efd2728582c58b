package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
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
import io.keplerfs.nio.SharedFileCalls.Result;
import io.keplerfs.nio.SharedFileCalls.Step;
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

    @ParameterizedTest
    @ValueSource(strings = {"plain", "truncating", "patching", "appending"})
    @Tag("long")
    void positionsAndPermissionsInANewFileEndAsOnADiskOrFail(String kind) throws IOException {
        for (long seed : new Random(1).longs(60).toArray()) {
            String name = "f" + seed;
            String disk = writeAfterOther(kind, seed, local.resolveSibling(name), local.resolveSibling(name));
            assertThat(writeAfterOther(kind, seed, mine.resolveSibling(name), theirs.resolveSibling(name)))
                    .as("seed %s", seed)
                    .isIn(disk, kind.equals("appending") ? disk : "refused 12345");
        }
    }

    private static String writeAfterOther(String kind, long seed, Path mine, Path theirs) throws IOException {
        try (SeekableByteChannel channel = switch (kind) {
            case "plain" -> Files.newByteChannel(mine, CREATE, WRITE);
            case "truncating" ->
                FileChannel.open(mine, CREATE, WRITE, TRUNCATE_EXISTING).position(1);
            case "patching" -> FileChannel.open(mine, CREATE, WRITE);
            default -> FileChannel.open(mine, CREATE, APPEND);
        }) {
            chmod(Files.writeString(theirs, "12345", CREATE, APPEND), "rw-r-----");
            for (int step : new Random(seed).ints(4, 0, 6).toArray()) {
                switch (step) {
                    case 0 -> channel.position(3);
                    case 1 -> channel.position(channel.size());
                    case 2 -> channel.truncate(channel.size());
                    case 3 -> chmod(mine, "rw-rw-rw-");
                    case 4 -> chmod(theirs, "rw-------");
                    default -> channel.write(UTF_8.encode("ab"));
                }
            }
        } catch (FileSystemException refused) {
            return "refused " + Files.readString(theirs);
        }
        return permissionsOf(theirs) + Files.readString(theirs);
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
    void onlyAHoleThatRemainsMakesAWriterOfANewFileFail(boolean truncates) throws IOException {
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

            if (content.indexOf("_") < 0) {
                channel.close();
                assertThat(file).hasContent(content.toString());
            } else {
                assertThatThrownBy(channel::close).isInstanceOf(FileSystemException.class);
                assertThat(file).hasContent("1");
            }
        }
    }

    @Test
    void aSecondHoleDoesNotZeroTheBytesOfAnotherWriter() throws IOException {
        FileChannel channel = FileChannel.open(mine, CREATE, WRITE, TRUNCATE_EXISTING);
        for (int offset : new int[] {1, 0, 3}) {
            channel.write(UTF_8.encode("a"), offset);
        }
        Files.writeString(theirs, "123");

        assertThatThrownBy(channel::close).isInstanceOf(FileSystemException.class);
        assertThat(mine).hasContent("123");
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
    void anIdleAppenderDoesNotEmptyTheNextLog() throws IOException {
        FileChannel channel = FileChannel.open(Files.writeString(mine, "old"), APPEND);
        Files.move(theirs, theirs.resolveSibling("f.1"));
        Files.writeString(theirs, "next", CREATE, APPEND);

        assertThatThrownBy(() -> channel.truncate(0)).isInstanceOf(FileSystemException.class);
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
