package io.keplerfs.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Detects the cases in which Spring's callbacks do not say what has become of the rows of this thread's transaction. */
final class TransactionChecks {
    private static final Logger log = LoggerFactory.getLogger(TransactionChecks.class);

    private static final boolean HAS_JDBC = ClassUtils.isPresent(
            "org.springframework.jdbc.datasource.ConnectionHolder", TransactionChecks.class.getClassLoader());

    private TransactionChecks() {}

    /**
     * Whether the rollback that Spring is now reporting to {@code afterCompletion} has really happened.
     *
     * <p>If a commit throws, {@code doRollbackOnCommitException} reports a rollback, even if the database has committed and only its
     * answer was lost. The callbacks cannot tell that case apart. With JPA, {@code beforeCommit} also precedes the rollback of a
     * rollback-only transaction, and a synchronization that is registered during the commit never gets it. So this method looks at who
     * reports. If Spring renames these methods, files stay, and the tests fail.
     */
    static boolean isRollbackCertain() {
        String manager = AbstractPlatformTransactionManager.class.getName();
        String reporter = StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> frame.getClassName().equals(manager))
                        .map(StackWalker.StackFrame::getMethodName)
                        .filter(method -> !method.endsWith("AfterCompletion"))
                        .findFirst()
                        .orElse(""));
        return reporter.equals("processRollback") || reporter.equals("processCommit");
    }

    /**
     * Whether JPA or Hibernate takes part. They write when they flush, and know nothing of savepoints. So a rollback to a savepoint
     * can undo a change that was made before it, and spare one that was made after it.
     */
    static boolean hasPersistenceContext() {
        return resources().stream().anyMatch(held -> held.getClass().getName().startsWith("org.springframework.orm."));
    }

    /**
     * Whether a commit might roll back without an error. PostgreSQL does that after a failed statement whose exception the application
     * has caught. It also refuses every further query, which shows that state.
     */
    static boolean mayBeAborted() {
        if (!HAS_JDBC) {
            return false;
        }
        try {
            for (Object held : resources()) {
                if (held instanceof ConnectionHolder holder) {
                    queryIfPostgres(holder.getConnection());
                }
            }
            return false;
        } catch (SQLException | RuntimeException refused) {
            log.debug("the transaction accepts no further query", refused);
            return true;
        }
    }

    private static void queryIfPostgres(Connection connection) throws SQLException {
        if ("PostgreSQL".equals(connection.getMetaData().getDatabaseProductName())) {
            try (Statement statement = connection.createStatement()) {
                statement.execute("SELECT 1");
            }
        }
    }

    private static Collection<Object> resources() {
        return TransactionSynchronizationManager.getResourceMap().values();
    }
}
