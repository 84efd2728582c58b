package io.keplerfs.backend.disk.migration;

import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import java.sql.SQLException;

/**
 * Tracks the values that a release without a commit log has left in the rows of {@code meta.db}. The start moves them into the log in
 * ordinary transactions, with the code that repairs any row whose value the log lacks. After a crash, the next start moves the rest.
 */
public final class UnloggedValues {
    /** Setting of the long 1, from the step of the schema that adds the log until all values have moved. */
    public static final String SETTING = "unconverted";

    private UnloggedValues() {}

    public static boolean remain(SqlTransaction snapshot) {
        return snapshot.setting(SETTING).isPresent();
    }

    /** Shrinks {@code meta.db} after the move. The connection must have no open transaction. */
    public static void returnTheirSpace(SqlConnection sql) throws SQLException {
        sql.run("VACUUM");
        sql.pragma("wal_checkpoint(TRUNCATE)");
    }

    /** From then on, nothing needs the {@link OldJournal}. */
    public static void markMoved(SqlTransaction transaction) {
        transaction.sql().update("DELETE FROM settings WHERE name IN (?, ?)", SETTING, OldJournal.SEQUENCE);
    }
}
