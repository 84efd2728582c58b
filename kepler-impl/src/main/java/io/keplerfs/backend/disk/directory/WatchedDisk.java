package io.keplerfs.backend.disk.directory;

import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntToLongFunction;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns every lack of room in a data directory into one state: writes throw a {@link DiskFullException}, and {@link #freeBytes}
 * is low. Thread-safe.
 *
 * <p>A file system without inodes or with an exhausted quota still shows free bytes. Java gives no error number, and the system
 * translates the text. So this class tries it out: a file system has no room if it can be read and may be written, but refuses a
 * few new files. It then counts as having no free byte, until such a trial succeeds.
 */
public final class WatchedDisk implements Disk {
    private static final Logger log = LoggerFactory.getLogger(WatchedDisk.class);

    /** What Linux, macOS and Windows say in English. */
    private static final Pattern NO_ROOM =
            Pattern.compile("(?i)No space left on device|quota exceeded|not enough space");

    private static final Pattern BROKEN = Pattern.compile("Input/output error|I/O error");

    /** More than a node frees by itself, so that its spare files do not end the state. */
    private static final int TRIAL_FILES = 12;

    /** A start needs about so many new files. */
    private static final int START_FILES = 8;

    private static final int PIECE_BYTES = 16 * 1024;

    /** Some file systems keep fewer bytes in the inode. */
    private static final int BLOCK_BYTES = 4096;

    private final Disk disk;
    private final Path root;
    private final Path chunks;

    /** The temporary directories whose file systems show free bytes, but have no room. */
    private final Set<Path> refusing = ConcurrentHashMap.newKeySet();

    public WatchedDisk(Disk disk, Path root) {
        this.disk = disk;
        this.root = root;
        this.chunks = root.resolve(DataDirectory.CHUNKS);
    }

    /** The temporary directory on the file system of a path. */
    private Path temporaryFor(Path path) {
        Path ofChunks = chunks.resolve(DataDirectory.TEMPORARY);
        return path.startsWith(chunks) && Files.isDirectory(ofChunks)
                ? ofChunks
                : root.resolve(DataDirectory.TEMPORARY);
    }

    /** Whether a file system shows free bytes, but has no room. */
    public boolean isRefusing() {
        return !refusing.isEmpty();
    }

    /** Begins or ends the state. While there is room, it costs some small files on each file system. */
    public void lookForRoom() {
        tryFiles(file -> PIECE_BYTES);
    }

    /**
     * As {@link #lookForRoom()}, for a store that has started. It needs as many inodes, but writes only one block, which a used-up
     * quota refuses too.
     */
    public void checkRoom() {
        tryFiles(file -> file == 0 ? BLOCK_BYTES : 0);
    }

    private synchronized void tryFiles(IntToLongFunction bytesOfFile) {
        for (Path temporary : Set.copyOf(List.of(temporaryFor(root), temporaryFor(chunks)))) {
            if (refusing.contains(temporary)
                    || refusal(temporary, START_FILES, bytesOfFile).isPresent()) {
                hasRoom(temporary);
            }
        }
    }

    /** Whether the lack of room explains that a write to the metadata has failed. */
    public boolean isFull(SQLException failed) {
        return (SqliteErrors.isFailedWrite(failed) && lacksRoom(root)) || SqliteErrors.isFull(failed);
    }

    private boolean lacksRoom(Path path) {
        Path temporary = temporaryFor(path);
        return refusing.contains(temporary) || !hasRoom(temporary);
    }

    private synchronized boolean hasRoom(Path temporary) {
        long reserve = Store.Usage.reserveBytes(disk.totalBytes(temporary));
        if (disk.freeBytes(temporary) < reserve) {
            // The free bytes tell it, and a large trial would take the last ones from the commit log.
            refusing.remove(temporary);
            return disk.freeBytes(temporary) > reserve / 4
                    && refusal(temporary, 1, file -> PIECE_BYTES).isEmpty();
        }
        Optional<IOException> refusal = refusal(temporary, TRIAL_FILES, file -> reserve / 4 / TRIAL_FILES);
        if (refusal.isEmpty()) {
            refusing.remove(temporary);
        } else if (refusing.add(temporary)) {
            log.warn(
                    "the disk of {} is full, although it shows free bytes. Check its inodes and quota: {}",
                    temporary.getParent(),
                    refusal.get().getMessage());
        }
        return refusal.isEmpty();
    }

    /** Writes files and deletes them. Returns the error, unless it has another cause than the lack of room. */
    private Optional<IOException> refusal(Path temporary, int files, IntToLongFunction bytesOfFile) {
        ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
        try {
            for (int i = 0; i < files; i++) {
                try (Output out = disk.create(temporary.resolve("trial-" + i))) {
                    for (long left = bytesOfFile.applyAsLong(i); left > 0; left -= PIECE_BYTES) {
                        out.write(piece.slice(0, (int) Math.min(left, PIECE_BYTES)));
                    }
                }
            }
            return Optional.empty();
        } catch (IOException refused) {
            // The listing fails if the process has too many open files.
            boolean usable = Files.isWritable(temporary) && temporary.toFile().list() != null;
            return Optional.of(refused).filter(error -> usable && !hasOtherCause(error));
        } finally {
            for (int i = 0; i < files; i++) {
                var unused = temporary.resolve("trial-" + i).toFile().delete();
            }
        }
    }

    private static boolean hasOtherCause(IOException failed) {
        return failed instanceof NoSuchFileException
                || failed instanceof AccessDeniedException
                || failed instanceof ClosedChannelException
                || BROKEN.matcher(String.valueOf(failed.getMessage())).find();
    }

    /** Returns a {@link DiskFullException} if the lack of room explains that a write to this path has failed. */
    public IOException explain(Path path, IOException failed) {
        if (failed instanceof DiskFullException || hasOtherCause(failed) || !path.startsWith(root)) {
            return failed;
        }
        return lacksRoom(path)
                        || NO_ROOM.matcher(String.valueOf(failed.getMessage())).find()
                ? new DiskFullException("disk full: " + root + " has no room: " + failed.getMessage(), failed)
                : failed;
    }

    private interface Step {
        void run() throws IOException;
    }

    private void watch(Path path, Step step) throws IOException {
        try {
            step.run();
        } catch (IOException failed) {
            throw explain(path, failed);
        }
    }

    @Override
    public Output create(Path file) throws IOException {
        try {
            return new WatchedOutput(file, disk.create(file));
        } catch (IOException failed) {
            throw explain(file, failed);
        }
    }

    @Override
    public Output append(Path file, long length) throws IOException {
        try {
            return new WatchedOutput(file, disk.append(file, length));
        } catch (IOException failed) {
            throw explain(file, failed);
        }
    }

    @Override
    public InPlace openInPlace(Path file) throws IOException {
        return disk.openInPlace(file);
    }

    @Override
    public FileChannel open(Path file) throws IOException {
        return disk.open(file);
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        watch(directory, () -> disk.createDirectory(directory));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        watch(to, () -> disk.rename(from, to));
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        watch(directory, () -> disk.forceDirectory(directory));
    }

    @Override
    public void commit(SqlStep step) throws SQLException {
        disk.commit(step);
    }

    @Override
    public long freeBytes(Path path) {
        return isRefusing() && refusing.contains(temporaryFor(path)) ? 0 : disk.freeBytes(path);
    }

    @Override
    public long totalBytes(Path path) {
        return disk.totalBytes(path);
    }

    private final class WatchedOutput implements Output {
        private final Path file;
        private final Output out;

        WatchedOutput(Path file, Output out) {
            this.file = file;
            this.out = out;
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            watch(file, () -> out.write(bytes));
        }

        @Override
        public void writeUncached(ByteBuffer bytes) throws IOException {
            watch(file, () -> out.writeUncached(bytes));
        }

        @Override
        public void pad(int bytes) throws IOException {
            watch(file, () -> out.pad(bytes));
        }

        @Override
        public void force() throws IOException {
            watch(file, out::force);
        }

        @Override
        public void close() throws IOException {
            watch(file, out::close);
        }
    }
}
