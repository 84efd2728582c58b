package io.keplerfs.spring.moves;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.ColumnMapRowMapper;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.core.namedparam.AbstractSqlParameterSource;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.LinkedCaseInsensitiveMap;

/** Runs the statements of a move. It holds no connection while a file is stored. Confined to the thread of its move. */
final class MoveTable {
    private static final int TIMEOUT_SECONDS = 600;

    private final MovePlan plan;
    private final TransactionTemplate transactions;
    private boolean isUpdateTried;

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
        String query = "SELECT COUNT(*) FROM (" + plan.rows() + "\n) unmoved";
        return Objects.requireNonNull(
                transactions.execute(status -> statements().queryForObject(query, Long.class)));
    }

    /** Reads the first rows of the query, and returns the wanted ones among them. */
    List<Map<String, Object>> first(int count, Predicate<Map<String, Object>> isWanted) {
        List<Map<String, Object>> rows = new ArrayList<>();
        JdbcTemplate statements = statements();
        statements.setMaxRows(count);
        RowCallbackHandler collect = result -> {
            Map<String, Object> row = new ColumnMapRowMapper().mapRow(result, 0);
            if (isWanted.test(row)) {
                rows.add(row);
            }
        };
        transactions.executeWithoutResult(status -> statements.query(plan.rows(), collect));
        return rows;
    }

    /**
     * Sets the key of a row, and returns false if that has changed or gone. The first update runs twice in its transaction, which shows
     * whether it would overwrite the key of a user's upload.
     *
     * @param beforeCommit after any failure that comes before it, no row has the key
     * @throws InvalidDataAccessApiUsageException if the statement is wrong for every row
     */
    boolean setKey(Map<String, Object> row, String key, Runnable beforeCommit) {
        Map<String, Object> parameters = new LinkedCaseInsensitiveMap<>();
        parameters.putAll(row);
        parameters.put(MovePlan.KEY, key);
        NamedParameterJdbcTemplate statements = new NamedParameterJdbcTemplate(statements());
        return Objects.requireNonNull(transactions.execute(status -> {
            int changed = update(statements, parameters);
            if (changed > 1) {
                throw new InvalidDataAccessApiUsageException(
                        "the update changes " + changed + " rows at once. Let it name one, as with WHERE id = :id");
            } else if (changed == 1 && !isUpdateTried && update(statements, parameters) != 0) {
                throw new InvalidDataAccessApiUsageException(
                        "the update also changes a row that has a key. Add a condition such as AND photo IS NULL");
            }
            isUpdateTried |= changed == 1;
            beforeCommit.run();
            return changed == 1;
        }));
    }

    /** The template would copy a map, and then tell ID from id. */
    private int update(NamedParameterJdbcTemplate statements, Map<String, Object> parameters) {
        return statements.update(plan.update(), new AbstractSqlParameterSource() {
            @Override
            public boolean hasValue(String name) {
                return parameters.containsKey(name);
            }

            @Override
            public @Nullable Object getValue(String name) {
                return parameters.get(name);
            }
        });
    }
}
