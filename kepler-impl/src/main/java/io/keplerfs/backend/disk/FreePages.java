package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.tables.MetadataException;
import io.keplerfs.backend.disk.tables.SqlConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the unused pages of {@code meta.db} back to the file system. Used by one thread at a time.
 *
 * <p>A database in SQLite's incremental mode shrinks in short steps. One of an earlier release gets that mode by being written anew
 * once, which stops all writes. So a large one waits for the next start. No row changes, so the commit log needs no entry.
 */
final class FreePages {
    static final String MODE = "auto_vacuum = INCREMENTAL";

    /** Is written anew in about a second. */
    static final long REWRITE_WHILE_RUNNING = 32L << 20;

    /** Fewer free bytes, or less than this part of the file, are soon used again. */
    private static final long LEAST_BYTES = 4L << 20;

    private static final int LEAST_PART = 8;

    /** Keeps writes waiting for some tens of milliseconds. */
    private static final int STEP_PAGES = 4096;

    /** What a moved page may take in SQLite's own log: itself, its parent and their entries in the map. */
    private static final int LOG_BYTES_PER_PAGE = 4 * MetadataDatabase.PAGE_BYTES;

    private static final int INCREMENTAL = 2;
    private static final Logger log = LoggerFactory.getLogger(FreePages.class);

    private final Path file;
    private final Disk disk;
    private final ReadConnectionPool readers;
    private final boolean fsync;

    /** A rewrite that has failed would stop the writes again and again. */
    private boolean mayRewrite = true;

    private record Size(long usedBytes, long freeBytes, boolean isIncremental) {
        static Size of(SqlConnection sql) {
            long free = sql.number("SELECT * FROM pragma_freelist_count");
            long used = sql.number("SELECT * FROM pragma_page_count") - free;
            return new Size(
                    used * MetadataDatabase.PAGE_BYTES,
                    free * MetadataDatabase.PAGE_BYTES,
                    sql.number("SELECT * FROM pragma_auto_vacuum") == INCREMENTAL);
        }
    }

    FreePages(Path file, Disk disk, ReadConnectionPool readers, boolean fsync) {
        this.file = file;
        this.disk = disk;
        this.readers = readers;
        this.fsync = fsync;
    }

    /** Whether {@link #release} is worth it, and would write no more than so many bytes anew. */
    boolean areMany(long mostRewrittenBytes) throws IOException {
        Size size;
        try {
            size = readers.query(snapshot -> Size.of(snapshot.sql()));
        } catch (SQLException failed) {
            log.debug("the size of {} is unknown", file, failed);
            return false;
        }
        if (size.freeBytes < Math.max(LEAST_BYTES, (size.usedBytes + size.freeBytes) / LEAST_PART)) {
            return false;
        }
        // A rewrite needs a temporary copy, and another one in SQLite's log.
        return size.isIncremental
                ? stepPages() > 0
                : mayRewrite && size.usedBytes <= Math.min(mostRewrittenBytes, room() / 2);
    }

    /** Half of what is free stays for others. */
    private long room() {
        return disk.freeBytes(file.resolveSibling("")) / 2;
    }

    private long stepPages() {
        return Math.min(STEP_PAGES, room() / LOG_BYTES_PER_PAGE);
    }

    /** Takes one step. No transaction may be open. Returns false if it has failed, which changes nothing. */
    boolean release() {
        try (SqlConnection sql = MetadataDatabase.connectToChange(file)) {
            sql.pragma("synchronous = " + (fsync ? "NORMAL" : "OFF"));
            // Only WriteAheadLog knows how to run a checkpoint safely.
            sql.runToEnd("PRAGMA wal_autocheckpoint = 0");
            if (Size.of(sql).isIncremental) {
                sql.runToEnd("PRAGMA incremental_vacuum(" + Math.max(1, stepPages()) + ")");
            } else {
                mayRewrite = false;
                log.info("writing {} anew, so that it can give space back", file);
                sql.pragma(MODE);
                sql.runToEnd("VACUUM");
            }
            return true;
        } catch (SQLException | MetadataException failed) {
            log.warn("{} keeps its size, and will reuse the space: {}", file, failed.getMessage());
            return false;
        }
    }
}
