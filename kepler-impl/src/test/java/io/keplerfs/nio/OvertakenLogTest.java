package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves, empties and rewrites a log that another instance changes between the steps. */
class OvertakenLogTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private Path log;
    private Bucket bucket;

    @BeforeEach
    void begin() throws IOException {
        log = INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("log");
        bucket = INSTANCES.bucket;
        bucket.put("log", "old".getBytes(UTF_8), PutOptions.defaults().withContentType("text/x-log"));
    }

    /** A file system whose first lookup of the log lies between two appends. */
    private Path overtaken() {
        AtomicInteger lookups = new AtomicInteger();
        return INSTANCES.next((name, arguments, call) -> {
            if (name.equals("put") && arguments[0].toString().startsWith("log")) {
                Files.writeString(log, "after the copy has read it", APPEND);
            }
            if (!name.startsWith("find") || !arguments[0].equals("log") || lookups.incrementAndGet() > 1) {
                return call.run();
            }
            Files.writeString(log, "1", APPEND);
            Object found = call.run();
            Files.writeString(log, "2", APPEND);
            return found;
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"log.1", "log"})
    void aMoveToAnotherFileSystemOfTheBucketKeepsEachLineOnce(String target) throws IOException {
        Files.move(log, overtaken().resolve(target), REPLACE_EXISTING);

        assertThat(INSTANCES.keys()).containsExactly(target);
        assertThat(bucket.get(target)).asString(UTF_8).isEqualTo("old12");
    }

    @Test
    void aChangeOfAttributesThatADeleteOvertakesFindsNoFile() {
        Intercepted network = (name, arguments, call) -> {
            if (name.startsWith("changePath")) {
                throw new PreconditionFailedException("the node declines");
            } else if (name.equals("annotate")) {
                bucket.delete("log");
            }
            return call.run();
        };
        Path other = new BucketFileSystem("", network.wrapInner(bucket), new VirtualEnvironment(1, new AtomicLong()))
                .getPath("/");

        assertThatThrownBy(() -> Files.setPosixFilePermissions(
                        other.resolve("log"), PosixFilePermissions.fromString("rw-------")))
                .isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void aCopyOntoItselfWritesNothing() throws IOException {
        Files.copy(log, overtaken().resolve("log"));

        assertThat(log).hasContent("old12");
    }

    @Test
    void aStreamKeepsThePermissionsThatWereSetWhileItWasOpen() throws IOException {
        try (OutputStream out = Files.newOutputStream(INSTANCES.next().resolve("log"))) {
            Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rw-------"));
            out.write('x');
        }
        assertThat(Files.getPosixFilePermissions(log)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void anAppenderEmptiesOnlyTheVersionThatItHasSeen() throws IOException {
        Path other = INSTANCES.before("put", () -> Files.writeString(log, "2", APPEND));
        FileChannel overtaken = FileChannel.open(other.resolve("log"), APPEND);
        assertThatThrownBy(() -> overtaken.truncate(0)).isInstanceOf(FileSystemException.class);
        assertThat(log).hasContent("old2");

        try (FileChannel channel = FileChannel.open(other.resolve("log"), APPEND)) {
            channel.truncate(0);
        }
        assertThat(bucket.get("log")).isEmpty();
        assertThat(bucket.find("log").orElseThrow().contentType()).isEqualTo("text/x-log");
    }

    @Test
    void aPlainWriterSparesAFileThatWasCreatedAfterItsTruncation() throws IOException {
        Files.delete(log);
        try (SeekableByteChannel channel = Files.newByteChannel(log, CREATE, WRITE)) {
            channel.truncate(0);
            Files.writeString(log, "later");
        }
        assertThat(log).hasContent("later");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anAppenderWaitsWhileItsFileSystemTakesTheNameAway(boolean moves) throws Exception {
        AtomicReference<FileChannel> channel = new AtomicReference<>();
        FutureTask<Integer> write = new FutureTask<>(() -> channel.get().write(UTF_8.encode("!")));
        Thread writer = new Thread(write);
        Thread mover = Thread.currentThread();
        Path root = INSTANCES.next((name, arguments, call) -> {
            Object result = call.run();
            if (Thread.currentThread().equals(mover)
                    && writer.getState() == Thread.State.NEW
                    && !bucket.exists("log")) {
                writer.start();
                while (writer.isAlive() && writer.getState() != Thread.State.BLOCKED) {
                    Thread.onSpinWait();
                }
            }
            return result;
        });
        channel.set(FileChannel.open(root.resolve("log"), CREATE, APPEND, StandardOpenOption.DSYNC));
        if (moves) {
            Files.move(root.resolve("log"), root.resolve("log.1"));
        } else {
            Files.delete(root.resolve("log"));
        }
        assertThat(writer.getState()).isNotEqualTo(Thread.State.NEW);
        write.get();
        channel.get().close();

        assertThat(log).doesNotExist();
        if (moves) {
            assertThat(root.resolve("log.1")).hasContent("old!");
        }
    }

    @Test
    void aReplacingCopyLeavesAFileWhileAnotherOneRuns() throws Exception {
        CompletableFuture<Boolean> began = new CompletableFuture<>();
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        FutureTask<Long> second = new FutureTask<>(() -> replaceLog(() -> {
            began.complete(true);
            mayEnd.join();
        }));
        replaceLog(() -> {
            new Thread(second).start();
            began.join();
        });
        boolean exists = Files.exists(log);
        mayEnd.complete(true);
        second.get();

        assertThat(exists).isTrue();
    }

    private long replaceLog(Runnable meanwhile) throws IOException {
        InputStream source = new InputStream() {
            @Override
            public int read() {
                meanwhile.run();
                return -1;
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                return read();
            }
        };
        return Files.copy(source, log, REPLACE_EXISTING);
    }

    @Test
    void aJobThatIsCancelledBeforeItsOpenReplacesAFileOnlyWithWholeContent() throws IOException {
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> Files.newOutputStream(log).close()).isInstanceOf(ClosedByInterruptException.class);
            assertThat(Files.readString(log)).isEqualTo("old");
            assertThat(Files.readString(Files.writeString(log, "cancelled"))).isEqualTo("cancelled");
        } finally {
            Thread.interrupted();
        }
    }

    @Test
    void anInterruptedThreadMovesAFileToADisk(@TempDir Path disk) throws IOException {
        Thread.currentThread().interrupt();
        try {
            Files.move(log, disk.resolve("log"));
        } finally {
            Thread.interrupted();
        }
        assertThat(log).doesNotExist();
        assertThat(disk.resolve("log")).hasContent("old");
    }

    @Test
    void aCancelledCopyDeletesNothing() {
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> replaceLog(() -> {})).isInstanceOf(ClosedByInterruptException.class);
        } finally {
            Thread.interrupted();
        }
        assertThat(log).hasContent("old");
    }

    @Test
    void anInterruptEndsTheReadsOfAChannelButNotOfAStream() throws IOException {
        try (SeekableByteChannel channel = Files.newByteChannel(log);
                InputStream in = Files.newInputStream(log)) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> channel.read(ByteBuffer.allocate(1)))
                    .isInstanceOf(ClosedByInterruptException.class);
            assertThat(in.readAllBytes()).hasSize(3);
        } finally {
            Thread.interrupted();
        }
    }

    @Test
    void aChannelThatReadsRemovesNoLineThatItCouldNotRead() throws IOException {
        FileChannel channel = FileChannel.open(INSTANCES.next().resolve("log"), READ, WRITE);
        Files.writeString(log, "1", APPEND);

        assertThatThrownBy(() -> channel.truncate(0).close()).isInstanceOf(FileSystemException.class);
        assertThat(log).hasContent("old1");
    }

    @Test
    void anAppenderThatCutsAtItsOwnSizeGoesOnAfterARotation() throws IOException {
        try (FileChannel channel = FileChannel.open(INSTANCES.next().resolve("log"), CREATE, APPEND)) {
            Files.move(log, log.resolveSibling("log.1"));
            Files.writeString(log, "longer");
            channel.truncate(channel.size()).write(UTF_8.encode("!"));
        }
        assertThat(log).hasContent("longer!");
    }
}
