package io.keplerfs.backend.disk.tables;

import io.keplerfs.backend.disk.log.OpenSegments;
import io.keplerfs.backend.disk.migration.SchemaSteps;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.Set;
import java.util.function.Consumer;
import org.sqlite.ProgressHandler;
import org.sqlite.jdbc4.JDBC4Connection;

/** The tables of a store in a database in memory. It counts the steps of SQLite's virtual machine, and notes which statements have run. */
final class MeteredTables implements AutoCloseable {
    /** The texts of the statements that have created the schema or were measured. */
    final Set<String> statements = new HashSet<>();

    /** The source lines that have run those statements, such as {@code PeerTable.java:15}. */
    final Set<String> callers = new HashSet<>();

    private final JDBC4Connection connection;
    private final SqlConnection sql;
    private final OpenSegments segments;
    private boolean notesStatements = true;
    private long steps;

    MeteredTables(Path emptyDirectory) throws IOException, SQLException {
        connection = new JDBC4Connection("jdbc:sqlite::memory:", ":memory:", new Properties()) {
            @Override
            public PreparedStatement prepareStatement(String text) throws SQLException {
                return noting(text, super.prepareStatement(text));
            }
        };
        connection.getConnectionConfig().setAutoCommit(false);
        connection.getConnectionConfig().setGetGeneratedKeys(false);
        sql = new SqlConnection(connection);
        segments = new OpenSegments(emptyDirectory);
        SchemaSteps.bringUpTo(Schema.version(), sql);
    }

    private PreparedStatement noting(String text, PreparedStatement statement) {
        Class<?>[] types = {PreparedStatement.class};
        return (PreparedStatement) Proxy.newProxyInstance(getClass().getClassLoader(), types, (self, method, given) -> {
            if (notesStatements && method.getName().startsWith("execute")) {
                statements.add(text);
                StackWalker.getInstance()
                        .forEach(frame -> callers.add(frame.getFileName() + ":" + frame.getLineNumber()));
            }
            return method.invoke(statement, given);
        });
    }

    /** Commits a change, without measuring it. */
    void fill(long nowMillis, Consumer<SqlTransaction> change) throws SQLException {
        notesStatements = false;
        sql.run("BEGIN");
        run(nowMillis, change);
        sql.run("COMMIT");
    }

    /** Returns the steps that a call takes with an empty cache, and rolls its changes back. */
    long stepsOf(long nowMillis, Consumer<SqlTransaction> call) throws SQLException {
        sql.run("BEGIN");
        notesStatements = true;
        steps = 0;
        ProgressHandler.setHandler(connection, 1, new ProgressHandler() {
            @Override
            protected int progress() {
                steps++;
                return 0;
            }
        });
        try {
            run(nowMillis, call);
            return steps;
        } finally {
            sql.rollBack();
        }
    }

    private void run(long nowMillis, Consumer<SqlTransaction> call) {
        Tables tables = Tables.over(sql, segments);
        call.accept(new SqlTransaction(tables, OptionalLong.of(nowMillis), new HashSet<>()));
        tables.digests().flush();
        tables.values().flush();
    }

    @Override
    public void close() throws SQLException {
        segments.close();
        sql.close();
    }
}
