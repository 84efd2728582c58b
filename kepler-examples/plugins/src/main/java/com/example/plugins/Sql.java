package com.example.plugins;

import io.keplerfs.spi.DiskFullException;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/** Runs single statements on a pool whose connections commit by themselves. */
record Sql(DataSource pool) {
    private static final int TIMEOUT_SECONDS = 30;

    /** The SQLSTATE of PostgreSQL. */
    private static final String DISK_FULL = "53100";

    interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private interface Execution<T> {
        T run(PreparedStatement statement) throws SQLException;
    }

    void createTable(String definition) throws IOException {
        try {
            update("CREATE TABLE IF NOT EXISTS " + definition);
        } catch (IOException raced) {
            // If two instances create it at the same moment, one of them fails.
            update("CREATE TABLE IF NOT EXISTS " + definition);
        }
    }

    int update(String text, Object... values) throws IOException {
        return execute(text, values, PreparedStatement::executeUpdate);
    }

    <T> List<T> query(String text, RowReader<T> reader, Object... values) throws IOException {
        return execute(text, values, statement -> {
            List<T> found = new ArrayList<>();
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    found.add(reader.read(rows));
                }
            }
            return found;
        });
    }

    private <T> T execute(String text, Object[] values, Execution<T> execution) throws IOException {
        try (Connection connection = pool.getConnection();
                PreparedStatement statement = connection.prepareStatement(text)) {
            if (!connection.getAutoCommit()) {
                throw new SQLException("auto-commit is off, so nothing would be durable. Turn it on in this pool");
            }
            connection.setNetworkTimeout(Runnable::run, 2 * TIMEOUT_SECONDS * 1_000);
            statement.setQueryTimeout(TIMEOUT_SECONDS);
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            return execution.run(statement);
        } catch (SQLException failed) {
            throw DISK_FULL.equals(failed.getSQLState())
                    ? new DiskFullException("the database is full", failed)
                    : new IOException(text + ": " + failed.getMessage(), failed);
        }
    }
}
