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
import java.util.Optional;
import java.util.Set;

/**
 * Runs one query on a pooled connection so that it sees every committed row and locks none, whatever the last user has left on that
 * connection. Closing rolls back, and gives the connection its settings again. Confined to one thread.
 *
 * <p>On PostgreSQL it changes only settings of its own transaction. A pooler such as PgBouncer gives each transaction any session of the
 * server, so a setting of the session would reach other clients, and its reset would go elsewhere.
 *
 * <p>It does not mark the connection as read-only, because drivers and routing data sources would then choose a replica.
 */
final class QuerySession implements AutoCloseable {
    /** The value of {@code sql_select_limit} that limits nothing. */
    private static final String NO_LIMIT = "18446744073709551615";

    /** The server ends a statement after its timeout. If the server is gone, the driver waits this much longer. */
    private static final Duration NETWORK_MARGIN = Duration.ofSeconds(3);

    private static final int ROWS_PER_FETCH = 1000;

    /** PostgreSQL has this one state for a missing right and for a policy that would hide rows. */
    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    /** MySQL and MariaDB explain a view only to a user with further rights. A mistake in the query may then show only in a sweep. */
    private static final int VIEW_NOT_EXPLAINED = 1345;

    interface Reader {
        /** Reads a portion of the result to its end, and returns the number of its rows. */
        long read(ResultSet rows) throws SQLException;
    }

    private interface Reset {
        void run() throws SQLException;
    }

    private final Connection connection;
    private final String product;
    private final Duration timeout;
    private final Deque<Reset> resets = new ArrayDeque<>();

    /** @param timeout for each statement */
    QuerySession(Connection connection, Duration timeout) throws SQLException {
        this.connection = connection;
        this.product = connection.getMetaData().getDatabaseProductName();
        this.timeout = timeout;
    }

    /**
     * Begins a transaction at the level {@code READ COMMITTED}. A lower level shows deletes that may roll back, and a higher one makes some
     * databases lock every row.
     */
    void begin() throws SQLException {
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
        resets.push(() -> connection.setAutoCommit(commitsItself));
        if (isPostgres()) {
            // With autosave=always, older drivers begin with a savepoint, after which the level cannot change.
            connection.setAutoCommit(true);
            execute("BEGIN ISOLATION LEVEL READ COMMITTED");
        } else if (!isMySql()) {
            readCommittedUntilClose();
        }
        connection.setAutoCommit(false);
        resets.push(connection::rollback);
        if (isPostgres()) {
            execute("SET LOCAL row_security = off"); // A policy then fails the query, instead of hiding rows.
        } else if (isMySql()) {
            // The level is for the next transaction, which would be the application's if the query began none.
            execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
            execute("START TRANSACTION");
            liftRowLimit();
        }
    }

    /** JDBC can set the level only for the whole session. */
    private void readCommittedUntilClose() throws SQLException {
        int level = connection.getTransactionIsolation();
        if (level != Connection.TRANSACTION_READ_COMMITTED
                && connection.getMetaData().supportsTransactionIsolationLevel(Connection.TRANSACTION_READ_COMMITTED)) {
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            resets.push(() -> connection.setTransactionIsolation(level));
        }
    }

    /** The driver of MySQL leaves {@code setMaxRows} in the session, where it would cut the keys off without an error. */
    private void liftRowLimit() throws SQLException {
        if (!restoreAtClose("sql_select_limit").equals(NO_LIMIT)) {
            execute("SET SESSION sql_select_limit = " + NO_LIMIT);
        }
    }

    /** Returns the present value of a numeric variable of MySQL or MariaDB. The reset runs within the transaction. */
    private String restoreAtClose(String variable) throws SQLException {
        String before = value("SELECT @@SESSION." + variable + " LIMIT 1");
        resets.push(() -> execute("SET SESSION " + variable + " = " + before));
        return before;
    }

    /** Lets the database check the query, and asks for no rows. Some drivers read a result to its end when it is closed. */
    void check(String query) throws SQLException {
        if (isPostgres()) {
            declareCursor(query);
        } else if (isMySql()) {
            explain(query);
        } else {
            try (PreparedStatement statement = connection.prepareStatement(query)) {
                limitTime(statement);
                statement.getMetaData();
            }
        }
    }

    /** These drivers prepare a statement without the server, or by running it. */
    private void explain(String query) throws SQLException {
        try (Statement statement = statement()) {
            limitTime(statement);
            statement.execute("EXPLAIN " + query);
        } catch (SQLException failed) {
            if (failed.getErrorCode() != VIEW_NOT_EXPLAINED) {
                throw failed;
            }
        }
    }

    /** Hands all rows of the query to the reader, and holds only a few of them in memory. */
    void read(String query, Reader reader) throws SQLException {
        if (isPostgres()) {
            String fetch = "FETCH FORWARD " + ROWS_PER_FETCH + " FROM " + declareCursor(query);
            long count;
            do {
                count = readResult(fetch, 0, reader);
            } while (count > 0);
        } else if (connection.getMetaData().getDriverName().startsWith("MySQL Connector")) {
            // This driver reads all rows at once with any other fetch size. With this one, it overwrites the variable.
            restoreAtClose("net_write_timeout");
            readResult(query, Integer.MIN_VALUE, reader);
        } else {
            readResult(query, ROWS_PER_FETCH, reader);
        }
    }

    /**
     * Plans the query, and returns the name of a cursor that ends with the transaction. The driver of PostgreSQL ignores a fetch size with
     * some settings, such as {@code preferQueryMode=simple}. With others it remembers the columns of a {@code FETCH} by its text, so each
     * query has its own name.
     */
    private String declareCursor(String query) throws SQLException {
        String cursor = "kepler_keys_" + Integer.toHexString(query.hashCode());
        try (Statement statement = statement()) {
            limitTime(statement);
            statement.execute("DECLARE " + cursor + " NO SCROLL CURSOR FOR " + query);
        }
        return cursor;
    }

    /** Adds the ways out to an error that row-level security may have caused. Returns any other error as it is. */
    SQLException withAdvice(SQLException failure) {
        if (!isPostgres() || !INSUFFICIENT_PRIVILEGE.equals(failure.getSQLState())) {
            return failure;
        }
        return new SQLException(
                failure.getMessage()
                        + ". The query needs the right to read every row. With row-level security, query a view whose"
                        + " owner has BYPASSRLS, or make an UploadSweeper with a function that returns the keys of all tenants",
                failure.getSQLState(),
                failure);
    }

    private long readResult(String query, int fetchSize, Reader reader) throws SQLException {
        try (Statement statement = statement()) {
            statement.setFetchSize(fetchSize);
            limitTime(statement);
            try (ResultSet rows = statement.executeQuery(query)) {
                return reader.read(rows);
            }
        }
    }

    /** H2 keeps the timeout of a statement in its session. */
    private void limitTime(Statement statement) throws SQLException {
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

    /**
     * Names the database by what a failover, another address and another user leave as it is. Copies can have the same name. Empty if the
     * driver tells none. Call it last, because a failed statement ends the transaction of PostgreSQL.
     */
    Optional<String> databaseName() throws SQLException {
        if (!isPostgres()) {
            return Optional.ofNullable(usesCatalogs() || !isMySql() ? connection.getCatalog() : connection.getSchema())
                    .filter(name -> !name.isEmpty());
        }
        String name = value("SELECT concat_ws('.', current_database(), current_schema())");
        try {
            // initdb draws this number, and standbys and physical backups keep it.
            return Optional.of(name + " on the server " + value("SELECT system_identifier FROM pg_control_system()"));
        } catch (SQLException refused) {
            if (!SqlErrors.isLastingRefusal(refused)) {
                throw refused;
            }
            return Optional.of(name);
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

    /** A replica may lack rows for any length of time. A reader of Aurora shows only in {@code innodb_read_only}. */
    void requirePrimary() throws SQLException {
        if ((isPostgres() && value("SELECT pg_is_in_recovery()::text").equals("true"))
                || (isMySql() && !(isOff("read_only") && isOff("innodb_read_only")))) {
            throw new SQLException("the connection leads to a read-only replica, which may lack rows."
                    + " Give the sweep a data source of the primary database");
        }
    }

    /** Since MariaDB 12, {@code read_only} has further values, such as {@code NO_LOCK}. */
    private boolean isOff(String variable) throws SQLException {
        return Set.of("0", "OFF").contains(value("SELECT @@GLOBAL." + variable));
    }

    private boolean isPostgres() {
        return product.equals("PostgreSQL");
    }

    private boolean isMySql() {
        return product.equals("MySQL") || product.equals("MariaDB");
    }

    private String value(String query) throws SQLException {
        try (Statement statement = statement();
                ResultSet rows = statement.executeQuery(query)) {
            return rows.next() ? rows.getString(1) : "";
        }
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = statement()) {
            statement.execute(sql);
        }
    }

    /** A pool or a URL can give each new statement a limit of rows. */
    private Statement statement() throws SQLException {
        Statement statement = connection.createStatement();
        if (statement.getMaxRows() != 0) {
            statement.setMaxRows(0);
        }
        return statement;
    }

    /**
     * If a reset fails, it ends the connection, so that nobody gets it with the settings of the sweep. It does not go on, because turning
     * auto-commit on would commit after a failed rollback.
     */
    @Override
    public void close() throws SQLException {
        try {
            while (!resets.isEmpty()) {
                resets.pop().run();
            }
        } catch (SQLException failed) {
            try {
                connection.abort(Runnable::run);
            } catch (SQLException | UnsupportedOperationException | AbstractMethodError unsupported) {
                failed.addSuppressed(unsupported);
            }
            throw failed;
        }
    }
}
