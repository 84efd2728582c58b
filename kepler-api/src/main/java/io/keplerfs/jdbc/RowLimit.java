package io.keplerfs.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;

/**
 * Limits the rows of a query. The driver of MySQL turns {@link Statement#setMaxRows} into a setting of the session, which stays on the
 * pooled connection. So there the limit is a part of the query.
 */
record RowLimit(int rows, boolean isInQuery) {
    static RowLimit of(int rows, Connection connection) throws SQLException {
        return new RowLimit(
                rows,
                Set.of("MySQL", "MariaDB").contains(connection.getMetaData().getDatabaseProductName()));
    }

    /** The end of the query. */
    String clause() {
        return isInQuery ? " LIMIT " + rows : "";
    }

    void applyTo(Statement query) throws SQLException {
        if (!isInQuery) {
            query.setMaxRows(rows);
        }
    }
}
