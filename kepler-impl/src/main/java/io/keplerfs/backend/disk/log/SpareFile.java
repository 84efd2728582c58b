package io.keplerfs.backend.disk.log;

import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.SqliteErrors;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds some space back for the {@link CommitLog}. The store keeps a reserve free, but another program can fill the disk to its
 * last byte. The store then deletes such a file, so that it can still log deletes and return their space.
 */
public record SpareFile(Path root, Disk disk, String name, long bytes) {
    private static final Logger log = LoggerFactory.getLogger(SpareFile.class);

    private static final int PIECE_BYTES = 256 * 1024;

    /** 4 MiB, or less on a small disk. That is enough for 4,000 deletes. */
    public static SpareFile forWriter(Path root, Disk disk) {
        return new SpareFile(root, disk, "spare", Store.Usage.reserveBytes(disk.totalBytes(root)) / 16);
    }

    /** Room for the values of a segment, and half as much for a checkpoint. The writer cannot use it up, or no space would ever come back. */
    public static SpareFile forCleaner(Path root, Disk disk, long segmentBytes) {
        return new SpareFile(root, disk, "spare-for-cleaning", segmentBytes / 2 * 3);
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

    /** Whether a write has failed for lack of space. The text of an error may be translated, so the free bytes count too. */
    public boolean isFull(Exception failed) {
        return failed instanceof SQLException sql
                ? SqliteErrors.isFull(sql)
                : saysFull(failed) || disk.freeBytes(root) == 0;
    }

    public static boolean saysFull(Exception failed) {
        String why = String.valueOf(failed.getMessage());
        return why.contains("No space left on device") || why.contains("Disk quota exceeded");
    }

    /** @return whether there is more room now */
    public boolean release() {
        boolean released = file().toFile().delete();
        if (released) {
            log.warn("the disk of {} is full: deleted {} to make room for the commit log", root, file());
        }
        return released;
    }
}
