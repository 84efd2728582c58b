package io.keplerfs.jdbc;

import io.keplerfs.jdbc.TableName.Call;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Runs the statements on the table {@code kepler_seeds} over one borrowed connection. Confined to a thread that has no transaction of the
 * application.
 *
 * <p>Each statement is a transaction of its own. In MariaDB, an update that finds no row locks a gap, so two nodes that went on to
 * insert in the same transaction would deadlock.
 */
final class SeedTable implements SeedRows {
    static final int LONGEST_NAME = 100;

    /** The time is a number, because drivers and sessions convert a timestamp between time zones. */
    private static final String CREATE = "CREATE TABLE %s (cluster_name VARCHAR(100) NOT NULL,"
            + " address VARCHAR(300) NOT NULL, label VARCHAR(100) NOT NULL, written_millis %s NOT NULL,"
            + " PRIMARY KEY (cluster_name, address))";

    private static final int STATEMENT_TIMEOUT_SECONDS = 5;

    /** The server ends a statement after its timeout. If the server is gone, only this timeout ends the driver's wait. */
    private static final int NETWORK_TIMEOUT_MILLIS = 8_000;

    /** Puts a setting back to the value that it had. */
    private interface Reset extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }

    private final Connection connection;
    private final TableName name;
    private final String product;
    private final Reset networkTimeout;

    private SeedTable(Connection connection, TableName name) throws SQLException {
        this.connection = connection;
        this.name = name;
        this.product = connection.getMetaData().getDatabaseProductName();
        this.networkTimeout = limitWaits(connection);
    }

    /** All connections of the result use the same table, whatever their current schema is. */
    static Source in(DataSource database) {
        TableName name = new TableName("kepler_seeds");
        return () -> {
            Connection connection = database.getConnection();
            try {
                return new SeedTable(connection, name);
            } catch (SQLException | RuntimeException | Error failed) {
                try (connection) {
                    throw failed;
                }
            }
        };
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
            case "SQLite" -> "CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER)";
            default -> "CAST(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000 AS BIGINT)";
        };
    }

    /** The range also ends in the future. Otherwise a dead row would stay fresh after the clock of the database was put back. */
    private String writtenWithin(Duration time) {
        return "(written_millis BETWEEN %1$s - %2$s AND %1$s + %2$s)".formatted(now(), time.toMillis());
    }

    @Override
    public String name() {
        return name.sql();
    }

    private String table() throws SQLException {
        return name.find(connection, this::run);
    }

    @Override
    public void create() throws SQLException {
        TableCreation.unlessPresent(
                () -> run(
                        "SELECT cluster_name, address, label, written_millis FROM " + name() + " WHERE 1 = 0",
                        PreparedStatement::execute),
                () -> change(CREATE.formatted(name(), product.equals("Oracle") ? "NUMBER(19)" : "BIGINT")));
    }

    @Override
    public void write(String cluster, String address, String label) throws SQLException {
        String update = "UPDATE %s SET label = ?, written_millis = %s WHERE cluster_name = ? AND address = ?"
                .formatted(table(), now());
        if (change(update, label, cluster, address) == 0) {
            try {
                change(insert(), label, cluster, address);
            } catch (SQLException failed) {
                // All members write the rows of their cluster and its backup, so another one may have been faster.
                if (!List.of(CLUSTERS, BACKUPS).contains(cluster) || change(update, label, cluster, address) == 0) {
                    throw failed;
                }
            }
        }
    }

    @Override
    public boolean claim(String cluster, String holder) throws SQLException {
        String update =
                "UPDATE %s SET label = ?, written_millis = %s WHERE cluster_name = ? AND address = ? AND (label = ? OR NOT %s)"
                        .formatted(table(), now(), writtenWithin(CLAIMED));
        if (change(update, holder, FOUNDERS, cluster, holder) > 0) {
            return true;
        } else if (hasFounder(cluster)) {
            return false;
        }
        try {
            change(insert(), holder, FOUNDERS, cluster);
            return true;
        } catch (SQLException failed) {
            // The primary key lets only one node insert the row.
            if (hasFounder(cluster)) {
                return false;
            }
            throw failed;
        }
    }

    private boolean hasFounder(String cluster) throws SQLException {
        return label(FOUNDERS, cluster).isPresent();
    }

    @Override
    public Optional<String> label(String cluster, String address) throws SQLException {
        Call<Optional<String>> first = statement -> {
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next() ? Optional.of(String.valueOf(rows.getString(1))) : Optional.empty();
            }
        };
        return run("SELECT label FROM " + table() + " WHERE cluster_name = ? AND address = ?", first, cluster, address);
    }

    @Override
    public void release(String cluster, String holder) throws SQLException {
        change(
                "DELETE FROM " + table() + " WHERE cluster_name = ? AND address = ? AND label = ?",
                FOUNDERS,
                cluster,
                holder);
    }

    private String insert() throws SQLException {
        return "INSERT INTO %s (label, cluster_name, address, written_millis) VALUES (?, ?, ?, %s)"
                .formatted(table(), now());
    }

    @Override
    public List<Row> read(String cluster, int most, Duration fresh) throws SQLException {
        List<Row> rows = read(cluster, most, fresh, /* withClusters= */ true);
        if (rows.size() == most && rows.get(0).kind() == Kind.CLUSTER) {
            // The rows of clusters never expire, and an environment whose disks do not last adds one with each deploy.
            rows.removeIf(row -> row.kind() != Kind.CLUSTER);
            rows.addAll(read(cluster, most, fresh, /* withClusters= */ false));
        }
        return rows;
    }

    private List<Row> read(String cluster, int most, Duration fresh, boolean withClusters) throws SQLException {
        RowLimit limit = RowLimit.of(most, connection);
        String isCluster = "cluster_name = '" + CLUSTERS + "'";
        String select = "SELECT CASE WHEN " + isCluster + " THEN 0 WHEN " + writtenWithin(fresh)
                + " THEN 1 ELSE 2 END AS row_kind, address FROM " + table() + " WHERE cluster_name = ? OR ("
                + (withClusters ? isCluster : "1 = 0")
                + " AND label = ?) ORDER BY row_kind, written_millis DESC" + limit.clause();
        List<Kind> kinds = List.of(Kind.CLUSTER, Kind.FRESH_NODE, Kind.OUTDATED_NODE);
        Call<List<Row>> read = statement -> {
            limit.applyTo(statement);
            List<Row> found = new ArrayList<>();
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    found.add(new Row(kinds.get(rows.getInt(1)), String.valueOf(rows.getString(2))));
                }
            }
            return found;
        };
        return run(select, read, cluster, cluster);
    }

    @Override
    public void delete(String cluster, String address) throws SQLException {
        change("DELETE FROM " + table() + " WHERE cluster_name = ? AND address = ?", cluster, address);
    }

    @Override
    public void deleteExpired(String cluster) throws SQLException {
        change("DELETE FROM " + table() + " WHERE cluster_name = ? AND NOT " + writtenWithin(KEPT), cluster);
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
        try (connection) {
            networkTimeout.close();
        }
    }
}
