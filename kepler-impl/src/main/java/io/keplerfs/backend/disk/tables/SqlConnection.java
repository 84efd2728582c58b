package io.keplerfs.backend.disk.tables;

import io.keplerfs.backend.disk.log.LogBatch;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.ProgressHandler;

/**
 * Runs statements on one SQLite connection and keeps them prepared. Used by one thread at a time. Values become columns as
 * follows, and {@link SqlRow} reads them:
 *
 * <pre>
 * numbers                  INTEGER
 * text, constants by name  TEXT, UTF-8
 * bytes                    BLOB
 * ids of nodes, versions   BLOB, 16 bytes, big-endian
 * ids of chunks            BLOB, 32 bytes
 * keys of registers        three columns: bucket, shard, key
 * ballots                  two columns: time, node
 * </pre>
 *
 * <p>On the {@link io.keplerfs.backend.disk.WriteConnection}, {@link #update} puts each statement that changes a row into the commit log. A replay runs it
 * again. So its effect must depend on the tables and its values alone, and no other method may change rows.
 */
public final class SqlConnection implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(SqlConnection.class);

    /** SQLite reports its progress after so many steps of its virtual machine. */
    private static final int STEPS_PER_REPORT = 1_000;

    private final Connection connection;
    private final Map<String, PreparedStatement> prepared = new HashMap<>();
    private @Nullable SQLException failure;
    private @Nullable LogBatch batch;
    private long changes;
    private long steps;
    private LongPredicate stop = steps -> false;

    public SqlConnection(Connection connection) throws SQLException {
        this.connection = connection;
        ProgressHandler.setHandler(connection, STEPS_PER_REPORT, new ProgressHandler() {
            @Override
            protected int progress() {
                steps += STEPS_PER_REPORT;
                return stop.test(steps) ? 1 : 0;
            }
        });
    }

    /** Makes a value of one row. */
    @FunctionalInterface
    public interface RowMapper<T> {
        T map(SqlRow row) throws SQLException;
    }

    @FunctionalInterface
    public interface RowVisitor {
        void visit(SqlRow row) throws SQLException;
    }

    /** Runs a statement without a result, such as BEGIN or COMMIT. Its failure is thrown and not remembered. */
    public void run(String statement) throws SQLException {
        try {
            prepare(statement).execute();
        } catch (SQLException failed) {
            discard(statement);
            throw failed;
        }
    }

    /** Changes a setting of the connection. Many take effect while they are prepared, so the statement is not kept. */
    public void pragma(String setting) throws SQLException {
        run("PRAGMA " + setting);
        discard("PRAGMA " + setting);
    }

    /** Runs a statement to its end. The driver takes only the first step of a prepared one. */
    public void runToEnd(String statement) throws SQLException {
        try (Statement whole = connection.createStatement()) {
            whole.executeUpdate(statement);
        }
    }

    public void rollBack() {
        failure = null;
        try {
            run("ROLLBACK");
        } catch (SQLException noTransaction) {
            // After some errors SQLite has rolled back by itself. The next BEGIN finds real trouble.
            log.trace("rollback", noTransaction);
        }
    }

    /** Makes this the connection of the writer, which logs its changes. */
    public void logTo(LogBatch target) {
        batch = target;
    }

    /** Interrupts statements when the condition holds for the steps since this call. An interrupted query leaves the transaction open. */
    public void stopWhen(LongPredicate condition) {
        steps = 0;
        stop = condition;
    }

    /** Grows before each change of a row or of the log, also before one that fails. */
    public long changes() {
        return changes;
    }

    public Optional<LogBatch> batch() {
        return Optional.ofNullable(batch);
    }

    /** Adds an entry to the commit log, if this connection has one. */
    public LogSpan log(LogEntry entry) {
        changes++;
        return batch == null ? LogSpan.NONE : batch.add(entry);
    }

    /** @return number of changed rows */
    public int update(String statement, Object... values) {
        List<Object> columns = columns(values);
        int rows = updateUnlogged(statement, columns);
        if (rows > 0 && batch != null) {
            batch.addStatement(statement, columns, rows);
        }
        return rows;
    }

    /** Only logs a statement that changes one row. The caller must make that change before SQLite commits. */
    void logUpdate(String statement, List<Object> columns) {
        changes++;
        if (batch != null) {
            batch.addStatement(statement, columns, 1);
        }
    }

    /** For changes that follow from what the log has already. The values are numbers, strings and byte arrays. */
    public int updateUnlogged(String statement, List<Object> columns) {
        changes++;
        try {
            return bind(statement, columns).executeUpdate();
        } catch (SQLException failed) {
            throw remember(statement, failed);
        }
    }

    public <T> List<T> list(String query, RowMapper<T> mapper, Object... values) {
        List<T> list = new ArrayList<>();
        forEach(query, row -> list.add(mapper.map(row)), values);
        return list;
    }

    /** As {@link #list}, but ends the query at the first value that meets the condition. That value is the last of the list. */
    <T> List<T> listUntil(String query, RowMapper<T> mapper, Predicate<T> isLast, Object... values) {
        List<T> list = new ArrayList<>();
        try (ResultSet results = bind(query, columns(values)).executeQuery()) {
            SqlRow row = new SqlRow(results);
            while (results.next()) {
                T value = mapper.map(row);
                list.add(value);
                if (isLast.test(value)) {
                    break;
                }
            }
        } catch (SQLException failed) {
            throw remember(query, failed);
        }
        return list;
    }

    public <T> Optional<T> first(String query, RowMapper<T> mapper, Object... values) {
        List<T> list = list(query, mapper, values);
        return list.isEmpty() ? Optional.empty() : Optional.of(list.get(0));
    }

    /** Visits the rows without keeping them. The visitor may run other statements. */
    public void forEach(String query, RowVisitor visitor, Object... values) {
        try (ResultSet results = bind(query, columns(values)).executeQuery()) {
            SqlRow row = new SqlRow(results);
            while (results.next()) {
                visitor.visit(row);
            }
        } catch (SQLException failed) {
            throw remember(query, failed);
        }
    }

    boolean exists(String query, Object... values) {
        return first(query, row -> true, values).isPresent();
    }

    /** The first column of the first row, 0 if there is none. */
    public long number(String query, Object... values) {
        return first(query, row -> row.int64(1), values).orElse(0L);
    }

    /** The first column of the first row, empty if there is none. */
    public String text(String query) {
        return first(query, row -> row.text(1)).orElse("");
    }

    /** Throws and forgets the last failure, even if the caller caught it. Until then every statement of the writer fails. */
    void throwFailure() throws SQLException {
        SQLException failed = failure;
        failure = null;
        if (failed != null) {
            throw failed;
        }
    }

    MetadataException remember(String statement, SQLException failed) {
        failure = failed;
        discard(statement);
        return new MetadataException(failed);
    }

    /** The driver finalizes a failed statement, so it must be prepared again. */
    private void discard(String statement) {
        PreparedStatement failed = prepared.remove(statement);
        try {
            if (failed != null) {
                failed.close();
            }
        } catch (SQLException twice) {
            log.debug("closing a failed statement", twice);
        }
    }

    private PreparedStatement prepare(String statement) throws SQLException {
        PreparedStatement known = prepared.get(statement);
        if (known == null) {
            if (statement.contains("RETURNING")) {
                throw new IllegalArgumentException("the commit log would miss the changes of " + statement);
            }
            known = connection.prepareStatement(statement);
            prepared.put(statement, known);
        }
        return known;
    }

    private PreparedStatement bind(String statement, List<Object> columns) throws SQLException {
        if (failure != null && batch != null) {
            // SQLite may have ended the transaction. This statement would then be committed by itself.
            throw failure;
        }
        PreparedStatement bound = prepare(statement);
        for (int i = 0; i < columns.size(); i++) {
            Object column = columns.get(i);
            if (column instanceof Number number) {
                bound.setLong(i + 1, number.longValue());
            } else if (column instanceof String text) {
                bound.setString(i + 1, text);
            } else {
                bound.setBytes(i + 1, (byte[]) column);
            }
        }
        return bound;
    }

    private static List<Object> columns(Object... values) {
        List<Object> columns = new ArrayList<>(values.length + 4);
        for (Object value : values) {
            if (value instanceof RegisterKey key) {
                Collections.addAll(columns, key.bucket(), key.shard(), key.key());
            } else if (value instanceof Ballot ballot) {
                Collections.addAll(columns, ballot.time(), column(ballot.node()));
            } else {
                columns.add(column(value));
            }
        }
        return columns;
    }

    private static Object column(Object value) {
        if (value instanceof Number || value instanceof String || value instanceof byte[]) {
            return value;
        } else if (value instanceof ChunkId chunk) {
            return chunk.bytes();
        } else if (value instanceof NodeId node) {
            return bytes(node.uuid());
        } else if (value instanceof VersionId version) {
            return bytes(version.uuid());
        } else if (value instanceof Enum<?> constant) {
            return constant.name();
        }
        throw new IllegalArgumentException("no column type for " + value.getClass());
    }

    private static byte[] bytes(UUID id) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
    }

    @Override
    public void close() throws SQLException {
        // Closes its statements too. The last connection to close also empties the write-ahead log.
        connection.close();
    }
}
