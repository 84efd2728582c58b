package io.keplerfs.jdbc;

import io.keplerfs.text.Excerpt;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Types;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of a sweep with the application's query. Call it only on a thread that has no transaction of the application.
 * Thread-safe.
 */
final class KeyQuery implements KeysInUse.Source {
    /** Comments and brackets may come first. Anything else might change rows, and MySQL cannot roll everything back. */
    private static final Pattern QUERY =
            Pattern.compile("(?is)(?:[\\s(]++|--[^\\n]*+\\n|/\\*.*?\\*/)*+(?:SELECT|WITH|VALUES|TABLE)\\b.*");

    private static final Pattern QUOTES_AND_COMMENTS =
            Pattern.compile("(?s)'[^']*+'|\"[^\"]*+\"|`[^`]*+`|--[^\\n]*+|/\\*.*?\\*/");

    /** Several drivers return only the rows of the first statement, and report no error. */
    private static final Pattern SECOND_STATEMENT = Pattern.compile(";\\s*+[^\\s;]");

    private static final Pattern LOCKS =
            Pattern.compile("(?i)\\b(?:FOR\\s+(?:NO\\s+)?(?:KEY\\s+)?(?:UPDATE|SHARE)|LOCK\\s+IN\\s+SHARE\\s+MODE)\\b");

    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** The start of an application waits for the check. */
    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(3);

    /** With this warning MariaDB ends a query at its {@code LIMIT ROWS EXAMINED}, and returns what it has. */
    private static final int INCOMPLETE_RESULT = 1931;

    private interface Work {
        void run(QuerySession session) throws SQLException;
    }

    private final DataSource database;
    private final String sql;

    /** Where the first connection looked for tables. An application with a schema for each tenant leaves others in the pool. */
    private volatile @Nullable String schema;

    private volatile Optional<String> databaseName = Optional.empty();
    private volatile boolean hasAnswered;
    private volatile long answeredNanos = System.nanoTime();
    private volatile Duration lastWait = Duration.ZERO;

    KeyQuery(DataSource database, String sql) {
        this.database = Objects.requireNonNull(database, "database");
        this.sql = sql.strip().replaceFirst(";$", "");
        if (!QUERY.matcher(this.sql).matches()) {
            throw new IllegalArgumentException("'" + Excerpt.of(sql)
                    + "' is no query. Write one that returns every key in use, such as SELECT file_key FROM document");
        }
        String code = QUOTES_AND_COMMENTS.matcher(this.sql).replaceAll(" ");
        if (SECOND_STATEMENT.matcher(code).find()) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(sql)
                            + "' has several statements, and the sweep would see only the keys of the first. Join them with UNION ALL");
        } else if (LOCKS.matcher(code).find()) {
            throw new IllegalArgumentException("'" + Excerpt.of(sql)
                    + "' locks rows, which would hold the application up. Remove the clause that locks");
        }
    }

    @Override
    public List<KeyQuery> parts() {
        List<String> parts = KeySources.partsOf(sql);
        return parts.size() < 2
                ? List.of()
                : parts.stream().map(part -> new KeyQuery(database, part)).toList();
    }

    /** Lets the database check the query, and asks for no rows. */
    void check() throws SQLException {
        run(CHECK_TIMEOUT, session -> session.check(sql));
    }

    /** Every column counts, because a query of two would otherwise give the files of the second away. */
    @Override
    public void forEach(Consumer<@Nullable String> keys) throws SQLException {
        run(
                TIMEOUT,
                session -> session.read(sql, rows -> {
                    ResultSetMetaData columns = rows.getMetaData();
                    boolean[] isArray = new boolean[columns.getColumnCount()];
                    for (int column = 0; column < isArray.length; column++) {
                        isArray[column] = columns.getColumnType(column + 1) == Types.ARRAY;
                    }
                    long count = 0;
                    while (rows.next()) {
                        count++;
                        for (int column = 0; column < isArray.length; column++) {
                            if (isArray[column]) {
                                elements(rows.getArray(column + 1), keys);
                            } else {
                                keys.accept(rows.getString(column + 1));
                            }
                        }
                    }
                    requireComplete(rows.getWarnings());
                    return count;
                }));
    }

    /** The elements of an array may be arrays, as those of {@code array_agg} over a column of arrays are. */
    private static void elements(@Nullable Object value, Consumer<@Nullable String> keys) throws SQLException {
        if (value instanceof Array array) {
            elements(array.getArray(), keys);
        } else if (value instanceof Object[] all) {
            for (Object element : all) {
                elements(element, keys);
            }
        } else {
            keys.accept(Objects.toString(value, null));
        }
    }

    private static void requireComplete(@Nullable SQLWarning warnings) throws SQLException {
        for (SQLWarning warning = warnings; warning != null; warning = warning.getNextWarning()) {
            if (warning.getErrorCode() == INCOMPLETE_RESULT) {
                throw new SQLException("its result is cut off: " + warning.getMessage(), warning);
            }
        }
    }

    @Override
    public Duration lastWait() {
        return lastWait;
    }

    /** The {@linkplain QuerySession#databaseName name} of the database that has last answered. Does no I/O. */
    Optional<String> databaseName() {
        return databaseName;
    }

    /** Whether the database has told its name, or that it has none. */
    boolean hasAnswered() {
        return hasAnswered;
    }

    /** Asks for the name of the database, unless that has answered before. The caller may have a transaction. */
    void learnDatabaseName() throws SQLException {
        if (!hasAnswered) {
            askForDatabaseName();
        }
    }

    /** The caller may have a transaction, and so a connection of the same pool. So a recent answer is enough. */
    void askForDatabaseName() throws SQLException {
        if (hasAnswered && System.nanoTime() - answeredNanos < SweepState.MINUTE.toNanos()) {
            return;
        }
        var unused = Transactions.outside("kepler-database-name", () -> {
            run(CHECK_TIMEOUT, session -> {});
            return true;
        });
        if (!hasAnswered) {
            throw new SQLException("the statement that asks for it was broken off");
        }
    }

    private Connection connect() throws SQLException {
        long began = System.nanoTime();
        try {
            return database.getConnection();
        } finally {
            lastWait = Duration.ofNanos(System.nanoTime() - began);
        }
    }

    private void run(Duration timeout, Work work) throws SQLException {
        try (Connection connection = connect();
                QuerySession session = new QuerySession(connection, timeout)) {
            session.begin();
            String fixed = schema;
            if (fixed == null) {
                schema = session.schema();
            } else {
                session.useSchema(fixed);
            }
            session.requirePrimary();
            try {
                work.run(session);
            } catch (SQLException failed) {
                throw session.withAdvice(failed);
            }
            try {
                databaseName = session.databaseName();
                answeredNanos = System.nanoTime();
                hasAnswered = true;
            } catch (SQLException untold) {
                // The keys are complete. Servers that only speak the protocol of PostgreSQL must still be able to
                // sweep.
                if (SqlErrors.isLastingRefusal(untold)) {
                    hasAnswered = true;
                }
            }
        }
    }
}
