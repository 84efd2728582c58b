package io.keplerfs.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Set;

/**
 * Prepares a pooled connection so that one query sees every committed row and locks none, whatever its last user has left on it. Closing
 * rolls back, and gives the connection its settings again. Confined to one thread.
 *
 * <p>It does not mark the connection as read-only, because drivers and routing data sources would then choose a replica.
 */
final class QuerySession implements AutoCloseable {
    /** The value of {@code sql_select_limit} that limits nothing. */
    private static final String NO_LIMIT = "18446744073709551615";

    /** The server ends a statement after its timeout. If the server is gone, the driver waits this much longer. */
    private static final Duration NETWORK_MARGIN = Duration.ofSeconds(3);

    private interface Reset {
        void run() throws SQLException;
    }

    private final Connection connection;
    private final String product;
    private final Deque<Reset> resets = new ArrayDeque<>();

    QuerySession(Connection connection) throws SQLException {
        this.connection = connection;
        this.product = connection.getMetaData().getDatabaseProductName();
    }

    /** Begins a transaction, because PostgreSQL streams rows only within one. */
    void begin(Duration timeout) throws SQLException {
        try {
            int before = connection.getNetworkTimeout();
            connection.setNetworkTimeout(
                    Runnable::run, (int) timeout.plus(NETWORK_MARGIN).toMillis());
            resets.push(() -> connection.setNetworkTimeout(Runnable::run, before));
        } catch (SQLFeatureNotSupportedException | UnsupportedOperationException | AbstractMethodError unsupported) {
            // The timeout of the statement remains.
        }
        boolean commitsItself = connection.getAutoCommit();
        if (!commitsItself) {
            connection.rollback(); // Some pools pass on an open transaction, with its old snapshot.
        }
        // A lower level shows deletes that may roll back, and a higher one makes some databases lock every row.
        int level = connection.getTransactionIsolation();
        if (level != Connection.TRANSACTION_READ_COMMITTED
                && connection.getMetaData().supportsTransactionIsolationLevel(Connection.TRANSACTION_READ_COMMITTED)) {
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            resets.push(() -> connection.setTransactionIsolation(level));
        }
        if (commitsItself) {
            connection.setAutoCommit(false);
            resets.push(() -> connection.setAutoCommit(true));
        }
        resets.push(connection::rollback);
        if (isMySql()) {
            liftRowLimit();
        }
    }

    /** The driver of MySQL leaves {@code setMaxRows} in the session, where it would cut the keys off without an error. */
    private void liftRowLimit() throws SQLException {
        String limit = value("SELECT @@SESSION.sql_select_limit LIMIT 1");
        if (!limit.equals(NO_LIMIT)) {
            execute("SET SESSION sql_select_limit = " + NO_LIMIT);
            resets.push(() -> execute("SET SESSION sql_select_limit = " + limit));
        }
    }

    /** H2 keeps the timeout of a statement in its session. */
    void limitTime(Statement statement, Duration timeout) throws SQLException {
        int before = statement.getQueryTimeout();
        statement.setQueryTimeout((int) timeout.toSeconds());
        if (product.equals("H2")) {
            resets.push(() -> execute("SET QUERY_TIMEOUT " + before * 1000L));
        }
    }

    /** Says where the connection looks for tables. Empty if the driver does not tell. */
    String schema() throws SQLException {
        if (isPostgres()) {
            return value("SELECT current_setting('search_path')");
        }
        try {
            return Objects.toString(usesCatalogs() ? connection.getCatalog() : connection.getSchema(), "");
        } catch (SQLFeatureNotSupportedException | UnsupportedOperationException | AbstractMethodError unsupported) {
            return "";
        }
    }

    /** @param wanted an earlier result of {@link #schema} */
    void useSchema(String wanted) throws SQLException {
        String present = schema();
        if (wanted.isEmpty() || wanted.equals(present)) {
            return;
        }
        if (isPostgres()) {
            try (PreparedStatement untilRollback =
                    connection.prepareStatement("SELECT set_config('search_path', ?, true)")) {
                untilRollback.setString(1, wanted);
                untilRollback.execute();
            }
        } else if (usesCatalogs()) {
            connection.setCatalog(wanted);
            resets.push(() -> connection.setCatalog(present));
        } else {
            connection.setSchema(wanted);
            resets.push(() -> connection.setSchema(present));
        }
    }

    /** The drivers of MySQL and MariaDB call a schema a catalog, unless their URL says otherwise. */
    private boolean usesCatalogs() throws SQLException {
        return isMySql() && connection.getSchema() == null;
    }

    /** A replica may lack rows for any length of time. */
    void requirePrimary() throws SQLException {
        if ((isPostgres() && value("SELECT pg_is_in_recovery()::text").equals("true"))
                || (isMySql() && Set.of("1", "ON").contains(value("SELECT @@GLOBAL.read_only")))) {
            throw new SQLException("the connection leads to a read-only replica, which may lack rows."
                    + " Give the sweep a data source of the primary database");
        }
    }

    private boolean isPostgres() {
        return product.equals("PostgreSQL");
    }

    private boolean isMySql() {
        return product.equals("MySQL") || product.equals("MariaDB");
    }

    private String value(String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            return rows.next() ? rows.getString(1) : "";
        }
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** It stops at the first failure. After a failed rollback, turning auto-commit on would commit. */
    @Override
    public void close() throws SQLException {
        while (!resets.isEmpty()) {
            resets.pop().run();
        }
    }
}
