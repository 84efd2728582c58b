package io.keplerfs.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the statements on the table {@code kepler_seeds} over one borrowed connection. Confined to a thread that has no transaction of the
 * application.
 *
 * <p>Each statement is a transaction of its own. In MariaDB, an update that finds no row locks a gap, so two nodes that went on to
 * insert in the same transaction would deadlock.
 */
final class SeedTable implements AutoCloseable {
    static final int LONGEST_NAME = 100;

    /** The time is a number, because drivers and sessions convert a timestamp between time zones. */
    private static final String CREATE = "CREATE TABLE kepler_seeds (cluster_name VARCHAR(100) NOT NULL,"
            + " address VARCHAR(300) NOT NULL, label VARCHAR(100) NOT NULL, written_millis %s NOT NULL,"
            + " PRIMARY KEY (cluster_name, address))";

    /** A node writes its row four times within this time. */
    private static final Duration FRESH = Duration.ofMinutes(2);

    private static final Duration KEPT = Duration.ofDays(1);
    private static final int STATEMENT_TIMEOUT_SECONDS = 5;

    /** The server ends a statement after its timeout. If the server is gone, only this timeout ends the driver's wait. */
    private static final int NETWORK_TIMEOUT_MILLIS = 8_000;

    private interface Call<T> {
        T run(PreparedStatement statement) throws SQLException;
    }

    /** Puts a setting back to the value that it had. */
    private interface Reset extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }

    private final Connection connection;
    private final String product;
    private final Reset networkTimeout;

    private SeedTable(Connection connection, String product, Reset networkTimeout) {
        this.connection = connection;
        this.product = product;
        this.networkTimeout = networkTimeout;
    }

    /** The caller closes the result before it closes the connection. */
    static SeedTable on(Connection connection) throws SQLException {
        return new SeedTable(connection, connection.getMetaData().getDatabaseProductName(), limitWaits(connection));
    }

    private static Reset limitWaits(Connection connection) throws SQLException {
        try {
            int before = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
            return () -> connection.setNetworkTimeout(Runnable::run, before);
        } catch (SQLFeatureNotSupportedException | UnsupportedOperationException | AbstractMethodError unsupported) {
            return () -> {};
        }
    }

    /** Returns the SQL for the milliseconds since 1970 by the clock of the database. */
    private String now() {
        return switch (product) {
            case "MySQL", "MariaDB" -> "(TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(3)) DIV 1000)";
            case "Microsoft SQL Server" -> "DATEDIFF_BIG(MILLISECOND, '19700101', SYSUTCDATETIME())";
            case "Oracle" -> "ROUND((CAST(SYS_EXTRACT_UTC(SYSTIMESTAMP) AS DATE) - DATE '1970-01-01') * 86400000)";
            default -> "CAST(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000 AS BIGINT)";
        };
    }

    /** The range also ends in the future. Otherwise a dead row would stay fresh after the clock of the database was put back. */
    private String writtenWithin(Duration time) {
        return "(written_millis BETWEEN %1$s - %2$s AND %1$s + %2$s)".formatted(now(), time.toMillis());
    }

    /** Knows the errors of PostgreSQL, of MariaDB, MySQL and H2, of SQL Server, and of Oracle, in this order. */
    static boolean isMissing(SQLException failure) {
        String state = String.valueOf(failure.getSQLState());
        return state.equals("42P01")
                || state.startsWith("42S0")
                || state.equals("S0002")
                || (state.equals("42000") && failure.getErrorCode() == 942);
    }

    void create() throws SQLException {
        TableCreation.unlessPresent(
                () -> run(
                        "SELECT cluster_name, address, label, written_millis FROM kepler_seeds WHERE 1 = 0",
                        PreparedStatement::execute),
                () -> change(CREATE.formatted(product.equals("Oracle") ? "NUMBER(19)" : "BIGINT")));
    }

    void write(String cluster, String address, String label) throws SQLException {
        String update = "UPDATE kepler_seeds SET label = ?, written_millis = %s WHERE cluster_name = ? AND address = ?";
        String insert = "INSERT INTO kepler_seeds (label, cluster_name, address, written_millis) VALUES (?, ?, ?, %s)";
        if (change(update.formatted(now()), label, cluster, address) == 0) {
            change(insert.formatted(now()), label, cluster, address);
        }
    }

    /** Returns the addresses of the fresh rows as they are stored, the newest first. */
    List<String> fresh(String cluster, int limit) throws SQLException {
        String select = "SELECT address FROM kepler_seeds WHERE cluster_name = ? AND %s ORDER BY written_millis DESC";
        Call<List<String>> read = statement -> {
            statement.setMaxRows(limit);
            List<String> addresses = new ArrayList<>();
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    addresses.add(String.valueOf(rows.getString(1)));
                }
            }
            return addresses;
        };
        return run(select.formatted(writtenWithin(FRESH)), read, cluster);
    }

    void delete(String cluster, String address) throws SQLException {
        change("DELETE FROM kepler_seeds WHERE cluster_name = ? AND address = ?", cluster, address);
    }

    void deleteExpired(String cluster) throws SQLException {
        change("DELETE FROM kepler_seeds WHERE cluster_name = ? AND NOT " + writtenWithin(KEPT), cluster);
    }

    private int change(String sql, String... values) throws SQLException {
        return run(sql, PreparedStatement::executeUpdate, values);
    }

    private <T> T run(String sql, Call<T> call, String... values) throws SQLException {
        return Transactions.commit(connection, () -> {
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                for (int i = 0; i < values.length; i++) {
                    statement.setString(i + 1, values[i]);
                }
                // H2 keeps the timeout of a statement for the whole connection.
                int before = statement.getQueryTimeout();
                Reset timeout = () -> statement.setQueryTimeout(before);
                try (timeout) {
                    statement.setQueryTimeout(STATEMENT_TIMEOUT_SECONDS);
                    return call.run(statement);
                }
            }
        });
    }

    @Override
    public void close() throws SQLException {
        networkTimeout.close();
    }
}
