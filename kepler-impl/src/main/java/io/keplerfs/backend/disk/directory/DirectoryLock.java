package io.keplerfs.backend.disk.directory;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets only one store use a data directory. An operating system lock on the file {@code lock} ends with its process. The file's
 * text, one line, names the holder: {@code process 123 (node-a, since 2026-01-31T12:00:00Z) inode 456}. A clean end empties it.
 *
 * <p>POSIX drops that lock as soon as any code of the process has read the file, as a backup of the application does. Java offers no other kind
 * of lock. So a store {@linkplain #keep takes it again} all the time, and a free lock with a text does not prove that its holder has ended:
 *
 * <ul>
 *   <li>On Linux, the directory is in use if the named process has this very file open. A process id that was reused does not count.
 *   <li>A holder in another container or on another machine cannot be seen. It gets the time to take its lock again. The inode tells a copy of
 *       the file, whose holder never will.
 * </ul>
 */
public final class DirectoryLock implements Closeable {
    static final String FILE = "lock";

    /**
     * POSIX drops all locks that a process has on a file when the process closes any descriptor of it. So a second store of
     * this JVM must be refused before it opens the file. A system property with this prefix names the holder of each directory,
     * because all class loaders share these.
     */
    private static final String HELD_IN_THIS_JVM = "io.keplerfs.holder.of.";

    /** Channels that must stay open, because a holder in this JVM has set no property. The garbage collector would close them. */
    private static final Queue<FileChannel> NEVER_CLOSED = new ConcurrentLinkedQueue<>();

    private static final Duration RENEW_EVERY = Duration.ofMillis(200);

    /** Delays the start after a crash. */
    private static final Duration TIME_TO_RENEW = RENEW_EVERY.multipliedBy(3);

    private static final Pattern TEXT = Pattern.compile("(process (\\d+) .*?)( inode -?\\d+)?\n");
    private static final int MOST_TEXT_BYTES = 512;
    private static final Logger log = LoggerFactory.getLogger(DirectoryLock.class);

    private final Path realDirectory;
    private final FileChannel channel;
    private final String text;
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Belongs to the thread that renews it, once that runs. Null while another process has the lock. */
    private @Nullable FileLock lock;

    private volatile @Nullable Thread renewer;

    private DirectoryLock(Path realDirectory, FileLock lock, String text) {
        this.realDirectory = realDirectory;
        this.channel = lock.channel();
        this.lock = lock;
        this.text = text;
    }

    /** @throws IOException if another store uses the directory. The message names it */
    public static DirectoryLock take(Path directory, String label, long nowMillis) throws IOException {
        Path real = directory.toRealPath();
        String holder = "process " + ProcessHandle.current().pid() + " (" + label + ", since "
                + Instant.ofEpochMilli(nowMillis) + ")";
        Object other = System.getProperties().putIfAbsent(HELD_IN_THIS_JVM + real, holder);
        if (other != null) {
            throw inUse(directory, other.toString());
        }
        try {
            return lockFile(directory, real, holder);
        } catch (IOException | RuntimeException | Error failed) {
            System.clearProperty(HELD_IN_THIS_JVM + real);
            throw failed;
        }
    }

    private static DirectoryLock lockFile(Path directory, Path real, String holder) throws IOException {
        Path file = directory.resolve(FILE);
        FileChannel channel = PrivateFiles.open(file, StandardOpenOption.READ);
        try {
            String inode = inodeOf(file);
            FileLock lock = tryLock(channel);
            Matcher other = TEXT.matcher(read(channel));
            if (lock != null && other.matches()) {
                lock = unlessHolderLives(lock, file, other.group(2), inode.equals(other.group(3)));
            }
            if (lock == null) {
                throw inUse(directory, other.matches() ? other.group(1) : "another process");
            }
            name(holder + inode, channel);
            return new DirectoryLock(real, lock, holder + inode + "\n");
        } catch (OverlappingFileLockException heldByAnotherClassLoader) {
            // The channel stays open, because closing it would release the other holder's lock.
            NEVER_CLOSED.add(channel);
            throw inUse(directory, "another class loader of this process");
        } catch (IOException failed) {
            channel.close();
            throw failed;
        }
    }

    /** Windows lets nobody read locked bytes. So the lock covers one byte far behind the text. */
    private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
        return channel.tryLock(Integer.MAX_VALUE, 1, false);
    }

    /** Empty on Windows, where no other code can drop a lock. */
    private static String inodeOf(Path file) throws IOException {
        return hasPosixLocks(file) ? " inode " + Files.getAttribute(file, "unix:ino") : "";
    }

    private static boolean hasPosixLocks(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    /** Through the channel of the lock, because closing any other would drop it. */
    private static String read(FileChannel channel) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(MOST_TEXT_BYTES);
        channel.read(bytes, 0);
        return StandardCharsets.UTF_8.decode(bytes.flip()).toString();
    }

    /** @param mayRenew whether the text is of this very file, and of a release that takes its lock again */
    private static @Nullable FileLock unlessHolderLives(FileLock free, Path file, String pid, boolean mayRenew)
            throws IOException {
        if (hasOpen(pid, file)) {
            return null;
        } else if (!mayRenew) {
            return free;
        }
        free.release();
        try {
            Thread.sleep(TIME_TO_RENEW.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while locking " + file);
        }
        return tryLock(free.channel());
    }

    /** False if the system does not tell. In a container, this process or one of its threads may have the id of the one that has crashed. */
    private static boolean hasOpen(String pid, Path file) {
        if (Files.exists(Path.of("/proc/self/task", pid))) {
            return false;
        }
        try {
            return Directories.list(Path.of("/proc", pid, "fd")).stream()
                    .anyMatch(descriptor -> leadsTo(descriptor, file));
        } catch (IOException | UncheckedIOException unknown) {
            return false;
        }
    }

    /** The name comes first, because another file of that process may be on a disk that hangs. */
    private static boolean leadsTo(Path descriptor, Path file) {
        try {
            return Files.readSymbolicLink(descriptor).endsWith(FILE) && Files.isSameFile(descriptor, file);
        } catch (IOException closedMeanwhile) {
            return false;
        }
    }

    /**
     * Takes the lock again and again until it is closed. Call it once.
     *
     * @param failure is tripped if another process has taken the directory in the moment without a lock
     */
    void keep(ThreadFactory threads, FailureLatch failure) {
        if (hasPosixLocks(realDirectory)) {
            Thread thread = threads.newThread(() -> {
                while (!Uninterruptibles.awaitUninterruptibly(closed, RENEW_EVERY.toMillis(), TimeUnit.MILLISECONDS)) {
                    renew(failure);
                }
            });
            thread.start();
            renewer = thread;
        }
    }

    /** Java does not notice that a lock was dropped, and refuses to take one twice. So it is released first. */
    private void renew(FailureLatch failure) {
        try {
            if (lock != null) {
                lock.release();
            }
            lock = tryLock(channel);
            String present = read(channel);
            Matcher other = TEXT.matcher(present);
            if (other.matches() && !present.equals(text)) {
                var unused =
                        failure.trip(other.group(1) + " has opened " + realDirectory + " too. Stop that process", null);
            }
        } catch (IOException failed) {
            log.debug("the lock of {} is not renewed this time: {}", realDirectory, failed.toString());
        }
    }

    /** The lock holds without its text, for which a full disk has no room. */
    private static void name(String holder, FileChannel channel) throws IOException {
        try {
            channel.truncate(0);
            channel.write(ByteBuffer.wrap((holder + "\n").getBytes(StandardCharsets.UTF_8)));
        } catch (IOException failed) {
            if (!channel.isOpen()) {
                throw failed;
            }
        }
    }

    private static IOException inUse(Path directory, String holder) {
        return new IOException("data directory " + directory + " is in use by " + holder
                + ": stop that node or choose another directory");
    }

    /** The empty file stays. If it were removed, two later processes could lock two different files. */
    @Override
    public void close() throws IOException {
        closed.countDown();
        Thread running = renewer;
        if (running != null) {
            Uninterruptibles.joinUninterruptibly(running);
        }
        try (channel) {
            if (text.startsWith(read(channel))) {
                channel.truncate(0);
            }
        } finally {
            System.clearProperty(HELD_IN_THIS_JVM + realDirectory);
        }
    }
}
