package io.keplerfs.disk;

import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Set;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Tells what an SQLite error means for the store: a full disk, or a commit in doubt. */
final class SqliteErrors {
    /** The low byte of an extended result code is its primary code. */
    private static final int PRIMARY = 0xff;

    private static final Set<SQLiteErrorCode> DOUBTFUL = EnumSet.of(
            SQLiteErrorCode.SQLITE_IOERR,
            SQLiteErrorCode.SQLITE_CORRUPT,
            SQLiteErrorCode.SQLITE_NOTADB,
            SQLiteErrorCode.SQLITE_CANTOPEN,
            SQLiteErrorCode.SQLITE_READONLY);

    private SqliteErrors() {}

    static boolean isInterrupt(SQLException failed) {
        return failed instanceof SQLiteException error && error.getResultCode() == SQLiteErrorCode.SQLITE_INTERRUPT;
    }

    /** Whether the disk was full. */
    static boolean isFull(SQLException failed) {
        return failed instanceof SQLiteException error
                && (error.getResultCode().code & PRIMARY) == SQLiteErrorCode.SQLITE_FULL.code;
    }

    /**
     * Whether a statement has failed because of the row that it read or changed. SQLite undoes such a statement alone, and the
     * transaction goes on. {@link SqlRow} finds values of a wrong type or length, and SQLite those that break a constraint.
     */
    static boolean concernsOneRow(SQLException failed) {
        return !(failed instanceof SQLiteException error)
                || (error.getResultCode().code & PRIMARY) == SQLiteErrorCode.SQLITE_CONSTRAINT.code;
    }

    /**
     * Whether a failed commit may still appear after a restart: its frames may be complete in the write-ahead log, and only
     * their fsync failed. That is impossible with a full disk, because the frame that commits is written last.
     */
    static boolean leavesDoubt(SQLException failed) {
        if (!(failed instanceof SQLiteException error)) {
            return false;
        }
        int primary = error.getResultCode().code & PRIMARY;
        return DOUBTFUL.stream().anyMatch(code -> code.code == primary);
    }
}
