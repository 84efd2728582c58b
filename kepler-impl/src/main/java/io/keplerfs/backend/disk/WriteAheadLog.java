package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.tables.MetadataException;
import io.keplerfs.backend.disk.tables.SqlConnection;
import java.io.File;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * Copies SQLite's own log, {@code meta.db-wal}, into the database while another connection writes. Used by one thread at a time.
 *
 * <p>A host may bring a SQLite before 3.51.3, which has the WAL-reset bug (sqlite.org/wal.html): if the writer starts the log anew
 * just after a checkpoint has begun, the checkpoint marks pages as copied that it has never seen. So each checkpoint runs while a
 * third connection has a read transaction open. SQLite's locks then rule the race out:
 *
 * <ul>
 *   <li>If pages are left to copy, the reader uses the log, and the writer cannot start it anew.
 *   <li>If none are left, the reader uses only the database, and the checkpoint can neither copy nor mark a page.
 * </ul>
 */
final class WriteAheadLog {
    private final File file;
    private final SqlConnection copier;
    private final SqlConnection guard;

    WriteAheadLog(File file, SqlConnection copier, SqlConnection guard) {
        this.file = file;
        this.copier = copier;
        this.guard = guard;
    }

    /**
     * The size falls at the first commit after SQLite has started the log anew. {@code wal_checkpoint(NOOP)} would be exact, but
     * SQLite before 3.51 takes it for a real checkpoint.
     */
    long sizeBytes() {
        return file.length();
    }

    Path path() {
        return file.toPath();
    }

    /** Returns whether all commits before this call are in the database. An older query or a newer commit can prevent that. */
    boolean copy() throws SQLException {
        guard.run("BEGIN");
        try {
            guard.number("PRAGMA schema_version");
            // The columns: whether it was refused, pages in the log, pages copied.
            return copier.first(
                            "PRAGMA wal_checkpoint(PASSIVE)", row -> row.int32(1) == 0 && row.int64(2) == row.int64(3))
                    .orElseThrow();
        } catch (MetadataException failed) {
            throw failed.sqlCause();
        } finally {
            guard.rollBack();
        }
    }

    /**
     * Copies and empties the file. The writer must be held off, with no transaction open, which rules the race out too.
     *
     * @return false if a query still uses the file after this time
     */
    boolean truncate(int waitMillis) throws SQLException {
        try {
            long patience = copier.number("SELECT * FROM pragma_busy_timeout");
            copier.runToEnd("PRAGMA busy_timeout = " + waitMillis);
            try {
                return copier.number("PRAGMA wal_checkpoint(TRUNCATE)") == 0;
            } finally {
                copier.runToEnd("PRAGMA busy_timeout = " + patience);
            }
        } catch (MetadataException failed) {
            throw failed.sqlCause();
        }
    }
}
