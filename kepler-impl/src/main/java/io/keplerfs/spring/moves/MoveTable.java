package io.keplerfs.spring.moves;

import com.google.common.util.concurrent.UncheckedExecutionException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.ArgumentPreparedStatementSetter;
import org.springframework.jdbc.core.ColumnMapRowMapper;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.PreparedStatementCallback;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Writes and runs the statements of a move. It holds no connection while a file is stored. Confined to the thread of its move. */
final class MoveTable {
    /** So many rows are in memory at once. */
    private static final int PORTION = 1000;

    private static final int TIMEOUT_SECONDS = 600;

    private final MovePlan plan;
    private final TransactionTemplate transactions;
    private final TransactionTemplate withoutTransaction;

    MoveTable(MovePlan plan) {
        this.plan = plan;
        DataSourceTransactionManager manager = new DataSourceTransactionManager(plan.database());
        // Otherwise a statement of the application's function would keep its connection until the function has
        // returned.
        manager.setTransactionSynchronization(DataSourceTransactionManager.SYNCHRONIZATION_ON_ACTUAL_TRANSACTION);
        this.transactions = new TransactionTemplate(manager);
        this.withoutTransaction = new TransactionTemplate(
                manager, new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NOT_SUPPORTED));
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
            if (product().equals("PostgreSQL")) {
                statements().execute("SET LOCAL row_security = off");
            }
            return work.get();
        }));
    }

    private String product() {
        ConnectionCallback<String> name = connection -> connection.getMetaData().getDatabaseProductName();
        return Objects.requireNonNull(statements().execute(name));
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
     * @param stillHasContent runs while the row is locked, but outside the transaction. Nothing changes if it returns false
     * @param beforeCommit after any failure that comes before it, no row has the key
     * @throws ConcurrencyFailureException if the columns that have led to the old content have changed
     */
    boolean setKey(MoveRow row, String key, Callable<Boolean> stillHasContent, Runnable beforeCommit) throws Exception {
        try {
            return withAllRows(() -> {
                lock(row);
                MoveRow now = readAgain(row).orElse(null);
                if (now == null || !Objects.equals(now.key(), row.key())) {
                    return false;
                } else if (!now.otherColumns().equals(row.otherColumns())) {
                    throw new ConcurrencyFailureException("its columns " + plan.columns() + " have changed meanwhile");
                }
                boolean isSet = outside(stillHasContent) && update(row, key);
                beforeCommit.run();
                return isSet;
            });
        } catch (UncheckedExecutionException failed) {
            throw failed.getCause() instanceof Exception cause ? cause : failed;
        }
    }

    /** Waits for an open change of the row, and keeps further ones out. Other connections can still read it. */
    private void lock(MoveRow row) {
        String select = "SELECT " + plan.keyColumn() + " FROM " + plan.table();
        String sql = switch (product()) {
            case "SQLite" ->
                "UPDATE " + plan.table() + " SET " + plan.keyColumn() + " = " + plan.keyColumn() + whereId();
            case "Microsoft SQL Server" -> select + " WITH (UPDLOCK)" + whereId();
            default -> select + whereId() + " FOR UPDATE";
        };
        PreparedStatementCallback<Boolean> run = statement -> {
            new ArgumentPreparedStatementSetter(row.ids().toArray()).setValues(statement);
            return statement.execute() && statement.getResultSet().next();
        };
        var unused = statements().execute(sql, run);
    }

    /** The application's function may begin a transaction of JPA, which cannot run within one of plain JDBC. */
    private boolean outside(Callable<Boolean> check) {
        return Objects.requireNonNull(withoutTransaction.execute(status -> {
            try {
                return check.call();
            } catch (Exception failed) {
                throw new UncheckedExecutionException(failed);
            }
        }));
    }

    private String whereId() {
        return " WHERE " + String.join(" = ? AND ", plan.ids()) + " = ?";
    }

    private Optional<MoveRow> readAgain(MoveRow row) {
        List<MoveRow> rows =
                statements().query(select() + whereId(), this::read, row.ids().toArray());
        if (rows.size() > 1) {
            throw wrongId();
        }
        return rows.stream().findAny();
    }

    /** A database that is not strict cuts a long text off without an error. */
    private boolean update(MoveRow row, String key) {
        List<Object> parameters = new ArrayList<>();
        parameters.add(key);
        parameters.addAll(row.ids());
        Optional.ofNullable(row.key()).ifPresent(parameters::add);
        String update = "UPDATE " + plan.table() + " SET " + plan.keyColumn() + " = ?" + whereId() + " AND "
                + plan.keyColumn() + (row.key() == null ? " IS NULL" : " = ?");
        if (statements().update(update, parameters.toArray()) == 0) {
            return false;
        } else if (readAgain(row).filter(now -> key.equals(now.key())).isEmpty()) {
            throw new InvalidDataAccessApiUsageException(
                    "the column " + plan.keyColumn() + " does not keep a key as it is. Make it a VARCHAR(255)");
        }
        return true;
    }
}
