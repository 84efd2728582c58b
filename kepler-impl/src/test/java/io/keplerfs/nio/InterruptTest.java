package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.UnavailableException;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.FileLockInterruptionException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.WatchService;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An interrupted thread cleans up as on a disk. Real threads and sockets are the subject, because each waits in its own way. */
class InterruptTest {
    private static final byte[] LARGE = TestFiles.random(400_000);

    private static KeplerNode node;
    private static KeplerCluster remote;
    private static int buckets;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        node = KeplerNode.start(TestFiles.options("a", InMemoryNetwork.create())
                .dataDirectory(directory)
                .httpPort(0)
                .build());
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    @AfterAll
    static void close() {
        remote.close();
        node.close();
    }

    @AfterEach
    void clearInterrupt() {
        Thread.interrupted();
    }

    private static Bucket newBucket(String way) throws IOException {
        return (way.equals("remote") ? remote : node.cluster()).createBucket("bucket-" + ++buckets);
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk", "embedded", "remote"})
    void anEarlierInterruptFailsNoCall(String way, @TempDir Path disk) throws IOException {
        cleanUp(way.equals("disk") ? disk : KeplerFileSystems.of(newBucket(way)).getPath("/"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "remote"})
    void anInterruptDuringACallFailsNoCall(String way) throws IOException {
        Thread job = Thread.currentThread();
        Set<String> struck = new HashSet<>();
        Bucket interrupting = TestFiles.observed(Bucket.class, newBucket(way), (method, arguments) -> {
            // Every second call of a method is spared, so that a repetition can succeed.
            if (Thread.currentThread().equals(job) && !struck.remove(method)) {
                struck.add(method);
                job.interrupt();
            }
        });
        cleanUp(KeplerFileSystems.of(interrupting).getPath("/"));
    }

    private static void cleanUp(Path root) throws IOException {
        Thread.currentThread().interrupt();
        Path directory = Files.createDirectories(root.resolve("a/b"));
        Path lock = Files.createFile(directory.resolve("lock"));
        Path log = Files.writeString(directory.resolve("log"), "began ");
        Files.writeString(log, "stopped", APPEND);
        Files.setLastModifiedTime(log, FileTime.fromMillis(7000));
        Path large = Files.write(directory.resolve("large"), LARGE);
        Path moved = Files.move(Files.copy(large, directory.resolve("copy")), directory.resolve("moved"));
        try (FileChannel channel = FileChannel.open(lock, WRITE)) {
            channel.tryLock().release();
        }
        try (WatchService watcher = root.getFileSystem().newWatchService()) {
            assertThat(directory.register(watcher, ENTRY_CREATE).isValid()).isTrue();
        }
        Files.delete(lock);

        assertThat(Files.exists(log.toRealPath())).isTrue();
        assertThat(Files.readString(log)).isEqualTo("began stopped");
        assertThat(Files.getLastModifiedTime(log).toMillis()).isEqualTo(7000);
        assertThat(Files.readAllBytes(moved)).isEqualTo(LARGE);
        assertThat(TestFiles.names(directory)).containsExactly("large", "log", "moved");
        assertThat(Thread.interrupted()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "remote"})
    void anInterruptedHolderReleasesItsLease(String way) throws IOException {
        Bucket bucket = newBucket(way);
        LeaseOptions options = LeaseOptions.of("job", Duration.ofMinutes(1)).withPatience(Duration.ZERO);
        Lease lease = Lease.acquire(bucket, "lease", options);
        Thread.currentThread().interrupt();

        assertThat(lease.release()).isTrue();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(Lease.acquire(bucket, "lease", options).token()).isGreaterThan(lease.token());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void anInterruptDuringAWriteOfALockLeavesItFree(int write) throws IOException {
        Bucket bucket = newBucket("remote");
        Path file = Files.createFile(KeplerFileSystems.of(bucket).getPath("/lock"));
        AtomicInteger writes = new AtomicInteger();
        Intercepted interrupting = (name, arguments, call) -> {
            Object result = call.run();
            if (name.equals("put") && writes.incrementAndGet() == write) {
                Thread.currentThread().interrupt();
                if (Interrupts.mustStop()) {
                    throw new UnavailableException("the caller has not waited for the answer");
                }
            }
            return result;
        };
        FileChannel channel =
                FileChannel.open(KeplerFileSystems.of(interrupting.wrap(bucket)).getPath("/lock"), WRITE);

        assertThatThrownBy(channel::lock).isInstanceOf(FileLockInterruptionException.class);

        assertThat(Thread.interrupted()).isTrue();
        try (FileChannel next = FileChannel.open(file, WRITE)) {
            assertThat(next.tryLock()).isNotNull();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInterruptedHolderFreesItsLockAndFailsOnlyIfItLosesBytes(boolean forces) throws IOException {
        Bucket bucket = newBucket("embedded");
        Path file = Files.createFile(KeplerFileSystems.of(bucket).getPath("/lock"));
        FileChannel channel = FileChannel.open(KeplerFileSystems.of(bucket).getPath("/lock"), WRITE);
        FileLock lock = channel.lock();
        channel.write(UTF_8.encode("pid"));
        if (forces) {
            channel.force(true);
            Thread.currentThread().interrupt();
            lock.release();
            channel.close();
        } else {
            Thread.currentThread().interrupt();
            assertThatThrownBy(lock::release).isInstanceOf(ClosedByInterruptException.class);
        }

        assertThat(Files.readString(file)).isEqualTo(forces ? "pid" : "");
        try (FileChannel next = FileChannel.open(file, WRITE)) {
            assertThat(next.tryLock()).isNotNull();
        }
    }

    @Test
    void aFileChannelOfAnInterruptedThreadClosesAndLeavesTheOldFile() throws IOException {
        Path root = KeplerFileSystems.of(newBucket("embedded")).getPath("/");
        Path file = Files.writeString(Files.createDirectory(root.resolve("a")).resolve("file"), "old");
        Thread.currentThread().interrupt();
        FileChannel channel = FileChannel.open(file, WRITE, TRUNCATE_EXISTING);

        assertThatThrownBy(() -> channel.write(UTF_8.encode("new"))).isInstanceOf(ClosedByInterruptException.class);

        assertThat(channel.isOpen()).isFalse();
        assertThat(Files.readString(file)).isEqualTo("old");
        assertThat(root.resolve("a").toUri().toString()).endsWith("/a/");
    }
}
