package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.FileDisk;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A real disk that records its operations. It can fail, wait or be full on request. */
public final class RecordingDisk implements Disk {
    private static final int SECTOR_BYTES = 512;

    private volatile String reason = "injected";
    private final FileDisk real = new FileDisk(false);
    private final Path root;
    private final Map<Path, Long> syncedBytes = new ConcurrentHashMap<>();
    private volatile Consumer<String> beforeEachStep = event -> {};
    private volatile Runnable afterEachOpen = () -> {};
    private final List<String> events = new CopyOnWriteArrayList<>();
    private volatile @Nullable String failing;
    private volatile @Nullable SQLException failingCommit;
    private volatile Predicate<Path> unreadable = file -> false;
    private volatile LongSupplier freeBytes = () -> Long.MAX_VALUE;
    private volatile long totalBytes = Long.MAX_VALUE;
    private volatile CountDownLatch gate = new CountDownLatch(0);

    /** @param root directory that paths in the events are relative to */
    public RecordingDisk(Path root) {
        this.root = root;
    }

    List<String> events() {
        return events;
    }

    void record(String event) {
        events.add(event);
    }

    /** Makes every operation fail whose event begins with this text. Null ends that. */
    public void fail(@Nullable String operation) {
        failing = operation;
    }

    /** Runs before each operation, also before those that {@link #events} leaves out. */
    void beforeEachStep(Consumer<String> step) {
        beforeEachStep = step;
    }

    /** Runs when the file of a chunk is open, before it is read. */
    void afterEachOpen(Runnable step) {
        afterEachOpen = step;
    }

    /** How much of a segment of the commit log is durable. */
    long syncedBytes(Path segment) {
        return syncedBytes.getOrDefault(segment, 0L);
    }

    /** Makes the commits of SQLite fail. The event "commit" is the fdatasync of the commit log. */
    void failCommit(@Nullable SQLException with) {
        failingCommit = with;
    }

    /** Makes these files give read errors. */
    void failReadsOf(Predicate<Path> files) {
        unreadable = files;
    }

    void setTotalBytes(long bytes) {
        totalBytes = bytes;
    }

    void setFreeBytes(long bytes) {
        freeBytes = () -> bytes;
    }

    void setFreeBytes(LongSupplier bytes) {
        freeBytes = bytes;
    }

    /** Makes the next operations wait until the latch is open. */
    CountDownLatch hold() {
        gate = new CountDownLatch(1);
        return gate;
    }

    /** Message of the next failures. */
    void because(String why) {
        reason = why;
    }

    private void happens(String event) throws IOException {
        // That thread works at times that a test does not control.
        if (!Thread.currentThread().getName().endsWith("store-checkpoint")) {
            await();
            // These files only take room, and nothing relies on their bytes.
            if (!event.contains("trial-") && !event.contains("spare-for-start")) {
                events.add(event);
            }
            mayFail(event);
        }
    }

    private void mayFail(String event) throws IOException {
        beforeEachStep.accept(event);
        String prefix = failing;
        if (prefix != null && event.startsWith(prefix)) {
            throw new IOException(reason + ": " + event);
        }
    }

    private void await() {
        try {
            if (!gate.await(60, TimeUnit.SECONDS)) {
                throw new IllegalStateException("nobody opened the gate");
            }
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }

    private String name(Path path) {
        return path.startsWith(root) ? root.relativize(path).toString().replace(File.separatorChar, '/') : "outside";
    }

    @Override
    public Output create(Path file) throws IOException {
        happens("create " + name(file));
        Output out = real.create(file);
        return new Output() {
            @Override
            public void write(ByteBuffer bytes) throws IOException {
                happens("write " + name(file));
                out.write(bytes);
            }

            @Override
            public void force() throws IOException {
                happens("force " + name(file));
                out.force();
            }

            @Override
            public void close() throws IOException {
                out.close();
            }
        };
    }

    @Override
    public Output append(Path file, long length) throws IOException {
        mayFail("open-segment");
        Output out = real.append(file, length);
        syncedBytes.put(file, length);
        return new Output() {
            private long written = length;

            @Override
            public void pad(int bytes) throws IOException {
                out.pad(bytes);
                mayFail("pad");
            }

            @Override
            public void write(ByteBuffer bytes) throws IOException {
                // A write that fails may have written everything.
                out.write(bytes);
                written += bytes.remaining();
                mayFail("append");
            }

            @Override
            public void force() throws IOException {
                happens("commit");
                syncedBytes.put(file, written);
            }

            @Override
            public void close() throws IOException {
                out.close();
            }
        };
    }

    /** A write that spans sectors takes two steps, in changing order, so that a test can cut the power between them. */
    @Override
    public InPlace openInPlace(Path file) throws IOException {
        InPlace inner = real.openInPlace(file);
        return new InPlace() {
            @Override
            public long length() throws IOException {
                return inner.length();
            }

            @Override
            public ByteBuffer read(long offset, int bytes) throws IOException {
                return inner.read(offset, bytes);
            }

            @Override
            public void write(long offset, byte[] bytes) throws IOException {
                happens("overwrite " + name(file));
                int head = (int) (SECTOR_BYTES - offset % SECTOR_BYTES);
                if (head < bytes.length) {
                    int from = head % 2 == 0 ? 0 : head;
                    inner.write(offset + from, Arrays.copyOfRange(bytes, from, from == 0 ? head : bytes.length));
                    mayFail("overwrite-rest " + name(file));
                }
                inner.write(offset, bytes);
            }

            @Override
            public void force() throws IOException {
                happens("force " + name(file));
            }

            @Override
            public void close() throws IOException {
                inner.close();
            }
        };
    }

    @Override
    public FileChannel open(Path file) throws IOException {
        if (unreadable.test(file)) {
            throw new IOException("Input/output error");
        }
        FileChannel channel = real.open(file);
        afterEachOpen.run();
        return channel;
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        happens("mkdir " + name(directory));
        real.createDirectory(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        happens("rename " + name(from) + " " + name(to));
        real.rename(from, to);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        happens("force-dir " + name(directory));
        real.forceDirectory(directory);
    }

    @Override
    public void commit(SqlStep step) throws SQLException {
        beforeEachStep.accept("sqlite");
        SQLException failure = failingCommit;
        if (failure != null) {
            throw failure;
        }
        real.commit(step);
    }

    @Override
    public long freeBytes(Path path) {
        return freeBytes.getAsLong();
    }

    @Override
    public long totalBytes(Path path) {
        return totalBytes;
    }
}
