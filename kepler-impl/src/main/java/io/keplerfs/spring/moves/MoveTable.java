package io.keplerfs.spring.moves;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Supplier;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.ColumnMapRowMapper;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.support.TransactionTemplate;

/** Writes and runs the statements of a move. It holds no connection while a file is stored. Confined to the thread of its move. */
final class MoveTable {
    /** So many rows are in memory at once. */
    private static final int PORTION = 1000;

    private static final int TIMEOUT_SECONDS = 600;

    private final MovePlan plan;
    private final TransactionTemplate transactions;

    MoveTable(MovePlan plan) {
        this.plan = plan;
        this.transactions = new TransactionTemplate(new DataSourceTransactionManager(plan.database()));
    }

    private JdbcTemplate statements() {
        JdbcTemplate statements = new JdbcTemplate(plan.database());
        statements.setQueryTimeout(TIMEOUT_SECONDS);
        return statements;
    }

    long count() {
        String query = "SELECT COUNT(*) FROM " + plan.table();
        return withAllRows(() -> Objects.requireNonNull(statements().queryForObject(query, Long.class)));
    }

    /** Runs a transaction in which row-level security fails a statement, instead of hiding rows from it. */
    private <T> T withAllRows(Supplier<T> work) {
        return Objects.requireNonNull(transactions.execute(status -> {
            ConnectionCallback<String> product =
                    connection -> connection.getMetaData().getDatabaseProductName();
            if ("PostgreSQL".equals(statements().execute(product))) {
                statements().execute("SET LOCAL row_security = off");
            }
            return work.get();
        }));
    }

    private String select() {
        StringJoiner selected = new StringJoiner(", ").add(plan.keyColumn());
        plan.ids().forEach(selected::add);
        plan.columns().forEach(selected::add);
        return "SELECT " + selected + " FROM " + plan.table();
    }

    /**
     * Reads the next rows in the order of their ids.
     *
     * @throws InvalidDataAccessApiUsageException if an id is null or not unique
     */
    List<MoveRow> after(Optional<MoveRow> last) {
        List<Object> parameters = new ArrayList<>();
        String query = select()
                + last.map(row -> " WHERE " + laterThan(row, parameters)).orElse("") + " ORDER BY "
                + String.join(", ", plan.ids());
        JdbcTemplate statements = statements();
        statements.setMaxRows(PORTION + 1); // The next portion would pass over a twin of the last row.
        List<MoveRow> rows = withAllRows(() -> statements.query(query, this::read, parameters.toArray()));
        if (rows.stream().map(MoveRow::id).distinct().count() < rows.size()) {
            throw wrongId();
        }
        return rows.subList(0, Math.min(PORTION, rows.size()));
    }

    /** Not every database can compare tuples. */
    private String laterThan(MoveRow row, List<Object> parameters) {
        StringJoiner any = new StringJoiner(" OR ");
        for (int count = 1; count <= plan.ids().size(); count++) {
            any.add(String.join(" = ? AND ", plan.ids().subList(0, count)) + " > ?");
            parameters.addAll(row.ids().subList(0, count));
        }
        return any.toString();
    }

    private MoveRow read(ResultSet result, int number) throws SQLException {
        List<Object> ids = new ArrayList<>();
        for (int id = 0; id < plan.ids().size(); id++) {
            ids.add(Optional.ofNullable(JdbcUtils.getResultSetValue(result, 2 + id))
                    .orElseThrow(this::wrongId));
        }
        return new MoveRow(ids, result.getString(1), new ColumnMapRowMapper().mapRow(result, number));
    }

    private InvalidDataAccessApiUsageException wrongId() {
        return new InvalidDataAccessApiUsageException("the columns " + plan.ids() + " do not identify each row of "
                + plan.table() + ". Name its primary key with FileMove.withId");
    }

    /**
     * Replaces the key that a row had when it was read. Returns false if it has another one now, or has gone.
     *
     * @param beforeCommit after any failure that comes before it, no row has the key
     * @throws ConcurrencyFailureException if the columns that have led to the old content have changed
     */
    boolean setKey(MoveRow row, String key, Runnable beforeCommit) {
        List<Object> parameters = new ArrayList<>();
        parameters.add(key);
        parameters.addAll(row.ids());
        Optional.ofNullable(row.key()).ifPresent(parameters::add);
        String update = "UPDATE " + plan.table() + " SET " + plan.keyColumn() + " = ? WHERE "
                + String.join(" = ? AND ", plan.ids()) + " = ? AND " + plan.keyColumn()
                + (row.key() == null ? " IS NULL" : " = ?");
        return withAllRows(() -> {
            int changed = statements().update(update, parameters.toArray());
            if (changed > 1) {
                throw wrongId();
            } else if (changed == 1) {
                checkUpdated(row, key);
            }
            beforeCommit.run();
            return changed == 1;
        });
    }

    /** The update has locked the row. A database that is not strict cuts a long text off without an error. */
    private void checkUpdated(MoveRow before, String key) {
        String query = select() + " WHERE " + String.join(" = ? AND ", plan.ids()) + " = ?";
        MoveRow now = Objects.requireNonNull(
                statements().queryForObject(query, this::read, before.ids().toArray()));
        if (!key.equals(now.key())) {
            throw new InvalidDataAccessApiUsageException(
                    "the column " + plan.keyColumn() + " does not keep a key as it is. Make it a VARCHAR(255)");
        } else if (!now.otherColumns().equals(before.otherColumns())) {
            throw new ConcurrencyFailureException("its columns " + plan.columns() + " have changed meanwhile");
        }
    }
}
