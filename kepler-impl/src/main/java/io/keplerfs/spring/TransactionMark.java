package io.keplerfs.spring;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;

/**
 * Marks the transaction of one JDBC connection, and later asks the database whether the same transaction is still going on. A commit
 * does not prove that. After a caught deadlock, most databases have undone the earlier statements and commit the later ones. After any
 * caught error, PostgreSQL answers the commit with a silent rollback.
 *
 * <p>The mark is a savepoint, whose release fails once its transaction has ended. Some databases are asked for the identity of the
 * transaction instead. H2 never fails a release, and Oracle and SQL Server have none. In PostgreSQL, a failed release aborts the
 * application's transaction, and a release also fails if an enclosing savepoint has been released first.
 *
 * <p>The thread of the transaction owns a mark. Loading this class needs spring-jdbc.
 */
final class TransactionMark {
    private static final Logger log = LoggerFactory.getLogger(TransactionMark.class);

    /** What the database says about the marked transaction. */
    enum State {
        OPEN,
        ENDED,
        /** The connection had no transaction that the database could name. */
        NONE,
        /** The database has refused to set the mark. */
        UNKNOWN
    }

    private static final String H2_ID = "SELECT TRANSACTION_ID()";

    /** H2 has no id before the first change. In these modes, its clock stands still until a commit or any rollback. */
    private static final String H2_START = "SELECT CURRENT_TIMESTAMP(9) FROM INFORMATION_SCHEMA.SETTINGS"
            + " WHERE SETTING_NAME = 'MODE' AND SETTING_VALUE IN ('REGULAR', 'STRICT', 'LEGACY', 'PostgreSQL')";

    private static final String MYSQL_ROLLBACKS = "SHOW SESSION STATUS LIKE 'Handler_rollback'";

    private final ConnectionHolder holder;
    private final Object handle;
    private boolean isRefused;
    private boolean isMySql;
    private @Nullable Savepoint savepoint;

    /** A query whose answer changes when the transaction is rolled back. */
    private @Nullable String query;

    private @Nullable Object answer;

    /** For each savepoint of Spring, one of this class that directly follows it. */
    private final IdentityHashMap<Object, Savepoint> followers = new IdentityHashMap<>();

    private TransactionMark(ConnectionHolder holder) {
        this.holder = holder;
        this.handle = holder.getConnectionHandle();
    }

    /**
     * Sets a mark after which the application goes on.
     *
     * @param held a {@link ConnectionHolder}, or a {@link Connection} that JPA has not shown to Spring
     */
    static TransactionMark set(Object held) {
        return set(held, true);
    }

    /** Sets a mark that a commit ends too. No savepoint of Spring may be released before its check. */
    static TransactionMark setLast(Object held) {
        return set(held, false);
    }

    private static TransactionMark set(Object held, boolean mustSurviveReleases) {
        TransactionMark mark = new TransactionMark(
                held instanceof ConnectionHolder holder ? holder : new ConnectionHolder((Connection) held));
        try {
            if (mark.hasConnection() && !mark.holder.getConnection().getAutoCommit()) {
                mark.place(mustSurviveReleases);
            }
        } catch (SQLException | RuntimeException refused) {
            log.debug("the transaction cannot be marked", refused);
            mark.isRefused = true;
        }
        return mark;
    }

    private void place(boolean mustSurviveReleases) throws SQLException {
        String product = holder.getConnection().getMetaData().getDatabaseProductName();
        isMySql = product.equals("MySQL") || product.equals("MariaDB");
        if (product.equals("PostgreSQL")) {
            remember("SELECT CURRENT_TIMESTAMP");
        } else if (product.equals("H2")) {
            remember(H2_ID);
            if (answer == null) {
                remember(H2_START);
            }
        } else if (holder.isSynchronizedWithTransaction() && !BoundResources.hasJdbcTransaction(holder)) {
            // This connection belongs to JTA, which forbids savepoints, and asks each database before it commits.
            return;
        } else if (product.equals("Oracle")) {
            remember("SELECT DBMS_TRANSACTION.LOCAL_TRANSACTION_ID FROM DUAL");
        } else if (product.equals("Microsoft SQL Server")) {
            // The driver begins the transaction for a savepoint, but not for a query without a table.
            holder.createSavepoint();
            remember("SELECT CURRENT_TRANSACTION_ID()");
        } else {
            Savepoint created = holder.createSavepoint();
            savepoint = created;
            // Spring numbers its savepoints. It announces no release, and the release of an earlier one takes this one
            // along.
            if (isMySql
                    && mustSurviveReleases
                    && !created.getSavepointName().equals(ConnectionHolder.SAVEPOINT_NAME_PREFIX + 1)) {
                remember(MYSQL_ROLLBACKS);
            }
        }
    }

    /** While its transaction is suspended, Spring gives back a connection that no transaction manager has opened. */
    private boolean hasConnection() {
        return handle != null && handle.equals(holder.getConnectionHandle());
    }

    /** Releases the savepoint, so call it only once. */
    State check() {
        if (isRefused) {
            return State.UNKNOWN;
        } else if (!hasConnection() || (savepoint == null && answer == null)) {
            return State.NONE;
        }
        return (savepoint != null && release(savepoint)) || hasSameAnswer() ? State.OPEN : State.ENDED;
    }

    /**
     * MySQL also counts a failed statement as a rollback. If the application then returns to Spring's savepoint, the follower of that
     * savepoint proves that the transaction has survived.
     */
    void afterSavepoint(Object ofSpring) {
        try {
            if (MYSQL_ROLLBACKS.equals(query) && hasSameAnswer()) {
                followers.put(ofSpring, holder.createSavepoint());
            } else if (H2_START.equals(query) && hasSameAnswer()) {
                // A rollback to the savepoint would move the clock.
                remember(H2_ID);
            }
        } catch (SQLException refused) {
            log.debug("the transaction accepts no further savepoint", refused);
        }
    }

    void beforeRollbackTo(Object ofSpring) {
        Savepoint follower = followers.remove(ofSpring);
        try {
            if (follower != null && release(follower)) {
                remember(MYSQL_ROLLBACKS);
            }
        } catch (SQLException refused) {
            log.debug("the transaction accepts no further query", refused);
        }
    }

    private boolean release(Savepoint released) {
        try {
            Connection connection = holder.getConnection();
            if (isMySql) {
                // In older versions of MySQL's driver, releaseSavepoint does nothing.
                try (Statement statement = connection.createStatement()) {
                    statement.execute("RELEASE SAVEPOINT " + released.getSavepointName());
                }
                return true;
            }
            // A relative of PostgreSQL would abort the application's transaction after a failed release.
            Savepoint guard = holder.createSavepoint();
            try {
                connection.releaseSavepoint(released);
                return true;
            } catch (SQLException gone) {
                connection.rollback(guard);
                throw gone;
            }
        } catch (SQLException | RuntimeException refused) {
            log.debug("the savepoint cannot be released", refused);
            return false;
        }
    }

    private void remember(String question) throws SQLException {
        answer = ask(question);
        query = question;
    }

    private boolean hasSameAnswer() {
        try {
            return query != null && answer != null && answer.equals(ask(query));
        } catch (SQLException | RuntimeException refused) {
            log.debug("the transaction accepts no further query", refused);
            return false;
        }
    }

    private @Nullable Object ask(String question) throws SQLException {
        try (Statement statement = holder.getConnection().createStatement();
                ResultSet row = statement.executeQuery(question)) {
            return row.next() ? row.getObject(row.getMetaData().getColumnCount()) : null;
        }
    }
}
