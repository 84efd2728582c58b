package io.keplerfs.backend.disk.log;

import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds some space back for the {@link CommitLog}. The store keeps a reserve free, but another program can fill the disk to its
 * last byte. The store then deletes such a file, so that it can still log deletes and return their space.
 */
public record SpareFile(Path root, Disk disk, String name, long bytes) {
    private static final Logger log = LoggerFactory.getLogger(SpareFile.class);

    private static final int PIECE_BYTES = 256 * 1024;
    private static final int START_FILES = 8;

    /** 4 MiB, or less on a small disk. That is enough for 4,000 deletes. */
    public static SpareFile forWriter(Path root, Disk disk) {
        return new SpareFile(root, disk, "spare", Store.Usage.reserveBytes(disk.totalBytes(root)) / 16);
    }

    /**
     * Room for the values of a segment, and half as much for a checkpoint. A small disk has small segments but no smaller rows, so its
     * checkpoint gets more. The writer cannot use it up, or no space would ever come back.
     */
    public static SpareFile forCleaner(Path root, Disk disk, long segmentBytes) {
        long checkpoint = Math.max(segmentBytes / 2, Math.min(2 * segmentBytes, 2L << 20));
        return new SpareFile(root, disk, "spare-for-cleaning", segmentBytes + checkpoint);
    }

    /**
     * Blocks and inodes for what a start creates: the SQLite library, the files beside meta.db, and admin.key. 2 MiB, or less on a
     * small disk. A running node does not use them up.
     */
    public static List<SpareFile> forStart(Path root, Disk disk) {
        long each = Math.min(PIECE_BYTES, Store.Usage.reserveBytes(disk.totalBytes(root)) / START_FILES);
        return IntStream.range(0, START_FILES)
                .mapToObj(i -> new SpareFile(root, disk, "spare-for-start-" + i, each))
                .toList();
    }

    public long heldBytes() {
        return file().toFile().length();
    }

    private Path file() {
        return root.resolve(CommitLog.DIRECTORY).resolve(name);
    }

    /** Writes the file if it is missing and there is room. */
    public void ensure() throws IOException {
        if (heldBytes() < bytes && disk.freeBytes(root) > bytes) {
            ByteBuffer zeros = ByteBuffer.allocate(PIECE_BYTES);
            try (Disk.Output out = disk.create(file())) {
                for (long left = bytes; left > 0; left -= PIECE_BYTES) {
                    out.write(zeros.limit((int) Math.min(left, PIECE_BYTES)));
                }
            }
        }
    }

    /**
     * Gives up a part, so that whoever fills the disk does not get the rest.
     *
     * @return whether there is more room now
     */
    public boolean shrinkTo(long keptBytes) {
        if (keptBytes <= 0) {
            return release();
        }
        if (heldBytes() <= keptBytes) {
            return false;
        }
        try (RandomAccessFile file = new RandomAccessFile(file().toFile(), "rw")) {
            file.setLength(keptBytes);
            return true;
        } catch (IOException noRoomEvenForThat) {
            return release();
        }
    }

    /** Like {@link #release}, without a line in the log. */
    public boolean delete() {
        return file().toFile().delete();
    }

    /** @return whether there is more room now */
    public boolean release() {
        boolean released = delete();
        if (released) {
            log.warn("the disk of {} is full: deleted {} to make room for the commit log", root, file());
        }
        return released;
    }
}
