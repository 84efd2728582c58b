package io.keplerfs.disk;

import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds some space back for the {@link CommitLog}. The store keeps a reserve free, but another program can fill the disk to its
 * last byte. The store then deletes this file, so that it can still log deletes.
 */
record SpareFile(Path root, Disk disk) {
    private static final Logger log = LoggerFactory.getLogger(SpareFile.class);

    private Path file() {
        return root.resolve(CommitLog.DIRECTORY).resolve("spare");
    }

    /** Writes the file if it is missing and there is room: 4 MiB, or less on a small disk. That is enough for 5,000 deletes. */
    void ensure() throws IOException {
        long reserve = Store.Usage.reserveBytes(disk.totalBytes(root));
        int bytes = (int) (reserve / 16);
        if (file().toFile().length() < bytes && disk.freeBytes(root) > reserve) {
            try (Disk.Output out = disk.create(file())) {
                out.write(ByteBuffer.allocate(bytes));
            }
        }
    }

    /** Whether a write has failed for lack of space. The text of an error may be translated, so the free bytes count too. */
    boolean isFull(Exception failed) {
        String why = String.valueOf(failed.getMessage());
        return failed instanceof SQLException sql
                ? SqliteErrors.isFull(sql)
                : why.contains("No space left on device")
                        || why.contains("Disk quota exceeded")
                        || disk.freeBytes(root) == 0;
    }

    /** @return whether there is more room now */
    boolean release() {
        boolean released = file().toFile().delete();
        if (released) {
            log.warn("the disk of {} is full: deleted {} to make room for the commit log", root, file());
        }
        return released;
    }
}
