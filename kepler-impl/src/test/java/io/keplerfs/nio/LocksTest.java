package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.nio.protocol.Environment;
import io.keplerfs.text.ReservedKeys;
import java.io.IOException;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.FileLockInterruptionException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Locks of two processes, in virtual time. */
class LocksTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private final AtomicLong nanos = new AtomicLong();
    private final VirtualEnvironment first = new VirtualEnvironment(1, nanos);
    private final VirtualEnvironment second = new VirtualEnvironment(2, nanos);

    private static FileChannel open(Bucket bucket, Environment process) throws IOException {
        return FileChannel.open(new BucketFileSystem("", bucket, process).getPath("a"), CREATE, READ, WRITE);
    }

    /** A process that stalls before this call, until another one has taken its lock and appended to the file. */
    private FileChannel appenderOvertakenBefore(String method, Bucket bucket, AtomicBoolean isArmed)
            throws IOException {
        Intercepted stall = (name, arguments, call) -> {
            if (name.equals(method) && List.of(arguments).contains("a") && isArmed.getAndSet(false)) {
                try (FileChannel next =
                        FileChannel.open(new BucketFileSystem("", bucket, second).getPath("a"), APPEND)) {
                    next.lock();
                    next.write(UTF_8.encode("theirs"));
                }
            }
            return call.run();
        };
        bucket.put("a", "old ".getBytes(UTF_8));
        return FileChannel.open(new BucketFileSystem("", stall.wrap(bucket), first).getPath("a"), CREATE, APPEND);
    }

    @Test
    void anAppendDoesNotFollowThatOfTheNextHolder() throws IOException {
        Bucket bucket = TestFiles.create(FILES.node.cluster(), "journal", 0);
        FileChannel stalled = appenderOvertakenBefore("append", bucket, new AtomicBoolean(true));
        stalled.lock();
        stalled.write(UTF_8.encode("mine"));

        assertThatThrownBy(stalled::close).hasMessageContaining("its lock is lost");
        assertThat(bucket.get("a")).asString(UTF_8).isEqualTo("old theirs");
    }

    @Test
    void aLockThatIsLostWhileItIsTakenIsNotReturned() throws IOException {
        Bucket bucket = TestFiles.create(FILES.node.cluster(), "nightly", 0);
        AtomicBoolean isArmed = new AtomicBoolean();
        try (FileChannel stalled = appenderOvertakenBefore("find", bucket, isArmed)) {
            isArmed.set(true);

            assertThatThrownBy(stalled::tryLock).hasMessageContaining("its lock was lost");
        }
    }

    @Test
    void aLockIsRenewedChangesNothingAndLeavesNothing() throws IOException {
        Bucket versioned = TestFiles.create(FILES.node.cluster(), "versioned", 1);
        try (FileChannel holder = open(versioned, first);
                FileChannel other = open(versioned, second)) {
            Optional<FileInfo> before = versioned.find("a");
            FileLock lock = holder.lock(0, 1, true);
            for (int seconds = 0; seconds < 60; seconds += 5) {
                first.pause(Duration.ofSeconds(5));
                assertThat(other.tryLock(5, 1, true)).isNull();
            }

            assertThat(lock.isValid()).isTrue();
            assertThat(versioned.versions().list("")).hasSize(1);
            assertThat(versioned.versions().list(ReservedKeys.DIRECTORY)).hasSize(1);
            assertThat(versioned.find("a")).isEqualTo(before);
            assertThat(TestFiles.names(KeplerFileSystems.of(versioned).getPath("/")))
                    .containsExactly("a");
            lock.release();
            assertThat(other.tryLock()).isNotNull();
        }
        assertThat(versioned.versions().list("")).hasSize(1);
        assertThat(versioned.versions().list(ReservedKeys.DIRECTORY)).isEmpty();
    }

    @Test
    void aLockThatCannotExcludeOtherInstancesIsRefused() throws IOException {
        FILES.bucket.put("a", new byte[1]);
        Intercepted readOnly = (name, arguments, real) -> {
            if (name.equals("put")) {
                throw new ForbiddenException("this key may only read");
            }
            return real.run();
        };

        try (FileChannel reader = FileChannel.open(
                KeplerFileSystems.of(readOnly.wrap(FILES.bucket)).getPath("a"), READ)) {
            assertThatThrownBy(() -> reader.lock(0, 1, true)).isInstanceOf(ForbiddenException.class);
            assertThatThrownBy(() -> reader.tryLock(0, 1, true)).isInstanceOf(ForbiddenException.class);
        }
    }

    @Test
    void regionsOfOneProcessShareTheLeaseUntilTheLastIsReleased() throws IOException {
        try (FileChannel holder = open(FILES.bucket, first);
                FileChannel other = open(FILES.bucket, second)) {
            FileLock low = holder.lock(0, 5, false);
            FileLock high = holder.lock(5, 5, false);
            assertThatThrownBy(() -> holder.tryLock(4, 1, false)).isInstanceOf(OverlappingFileLockException.class);

            low.release();
            assertThat(other.tryLock()).isNull();
            high.release();
            assertThat(other.tryLock()).isNotNull();
        }
    }

    @Test
    void aLockKeepsNoDirectory() throws IOException {
        Path directory = Files.createDirectory(FILES.path("d"));
        try (FileChannel channel = FileChannel.open(directory.resolve("lock"), CREATE, WRITE)) {
            channel.lock();
            Files.delete(directory.resolve("lock"));
            Files.delete(directory);
        }
        assertThat(FILES.keys()).isEmpty();
    }

    @Test
    void oneTryLockTakesOverFromAProcessThatDiedLongAgoWhoseChannelThenStoresNothing() throws IOException {
        FileChannel dead = open(FILES.bucket, first);
        FileLock lost = dead.lock();
        dead.write(UTF_8.encode("late"));
        second.wallClockAhead = Duration.ofHours(1);

        try (FileChannel next = open(FILES.bucket, second)) {
            assertThat(next.tryLock()).isNotNull();
            assertThat(lost.isValid()).isFalse();
            assertThatThrownBy(dead::close).hasMessageContaining("its lock is lost");
            assertThat(Files.size(FILES.path("a"))).isZero();
            assertThat(open(FILES.bucket, first).tryLock()).isNull();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWaitForALockEndsAtAnInterruptOrAClose(boolean interrupts) throws Exception {
        try (FileChannel holder = open(FILES.bucket, first)) {
            holder.lock();
            FileChannel waiter = FileChannel.open(FILES.path("a"), WRITE);
            FILES.before("find", interrupts ? Thread.currentThread()::interrupt : waiter::close);

            try {
                assertThatThrownBy(waiter::lock)
                        .isExactlyInstanceOf(
                                interrupts ? FileLockInterruptionException.class : AsynchronousCloseException.class);
            } finally {
                assertThat(Thread.interrupted()).isEqualTo(interrupts);
            }
            assertThat(waiter.isOpen()).isFalse();
        }
        try (FileChannel again = FileChannel.open(FILES.path("a"), WRITE)) {
            assertThat(again.tryLock()).isNotNull();
        }
    }
}
