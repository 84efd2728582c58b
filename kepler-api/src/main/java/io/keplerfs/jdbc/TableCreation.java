package io.keplerfs.jdbc;

import java.sql.SQLException;

/** Creates a table that other instances may create at the same time. Not every database has {@code IF NOT EXISTS}. */
final class TableCreation {
    interface Step {
        void run() throws SQLException;
    }

    private TableCreation() {}

    /** @param check fails if the table is missing */
    static void unlessPresent(Step check, Step create) throws SQLException {
        try {
            check.run();
        } catch (SQLException missing) {
            create(check, create);
        }
    }

    private static void create(Step check, Step create) throws SQLException {
        try {
            create.run();
        } catch (SQLException refused) {
            try {
                check.run(); // another instance may have been faster
            } catch (SQLException stillMissing) {
                if (SqlErrors.isDenied(stillMissing)) {
                    // The other error would blame the schema, or say that the table exists.
                    stillMissing.addSuppressed(refused);
                    throw stillMissing;
                }
                refused.addSuppressed(stillMissing);
                throw refused;
            }
        }
    }
}
