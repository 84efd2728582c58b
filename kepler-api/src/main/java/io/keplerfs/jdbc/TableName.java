package io.keplerfs.jdbc;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Names a table with the schema in which it was first found. An application with a schema for each tenant switches the schema of its
 * connections, and pools do not switch it back. Thread-safe.
 */
final class TableName {
    interface Call<T> {
        T run(PreparedStatement statement) throws SQLException;
    }

    /** Runs each statement in a transaction of its own, over one connection. */
    interface Statements {
        <T> T run(String sql, Call<T> call) throws SQLException;
    }

    private final String table;
    private volatile @Nullable String found;

    TableName(String table) {
        this.table = table;
    }

    /** The name for a statement. It has no schema until {@link #find} has succeeded. */
    String sql() {
        String name = found;
        return name == null ? table : name;
    }

    /** Returns {@link #sql}, and first looks for the table if it was never found. Fails if it is missing then. */
    String find(Connection connection, Statements statements) throws SQLException {
        if (found == null) {
            probe(table, statements);
            found = qualified(connection, statements);
        }
        return sql();
    }

    private String qualified(Connection connection, Statements statements) throws SQLException {
        String schema = schema(connection, statements);
        if (schema.isEmpty()) {
            return table;
        }
        String quote = connection.getMetaData().getIdentifierQuoteString().strip();
        String name = quote + schema.replace(quote, quote + quote) + quote + "." + table;
        try {
            probe(name, statements);
            return name;
        } catch (SQLException failed) {
            if (SqlErrors.isMissingTable(failed) || SqlErrors.isBadStatement(failed)) {
                return table; // The database finds it outside the current schema, for example through a synonym.
            }
            throw failed;
        }
    }

    private String schema(Connection connection, Statements statements) throws SQLException {
        DatabaseMetaData database = connection.getMetaData();
        if (database.getDatabaseProductName().equals("PostgreSQL")) {
            // The table may be in any schema of the search path.
            String select = "SELECT n.nspname FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n"
                    + " ON n.oid = c.relnamespace WHERE c.oid = '" + table + "'::regclass";
            try {
                return statements.run(select, TableName::firstValue);
            } catch (SQLException failed) {
                if (!SqlErrors.isBadStatement(failed)) { // A user may lack the right to read the catalog.
                    throw failed;
                }
            }
        }
        try {
            return Transactions.commit(connection, () -> {
                String schema = connection.getSchema();
                // The drivers of MySQL and MariaDB call a schema a catalog.
                boolean isCatalog = schema == null && database.supportsCatalogsInDataManipulation();
                return Objects.toString(isCatalog ? connection.getCatalog() : schema, "");
            });
        } catch (SQLFeatureNotSupportedException | UnsupportedOperationException | AbstractMethodError unsupported) {
            return "";
        }
    }

    private static String firstValue(PreparedStatement statement) throws SQLException {
        try (ResultSet rows = statement.executeQuery()) {
            return rows.next() ? rows.getString(1) : "";
        }
    }

    private static void probe(String name, Statements statements) throws SQLException {
        statements.run("SELECT 1 FROM " + name + " WHERE 1 = 0", PreparedStatement::execute);
    }
}
