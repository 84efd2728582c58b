package io.keplerfs.jdbc;

import io.keplerfs.work.IsolatedThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Keeps the statements of KeplerFS apart from the transactions of the application, whose pool they share. */
final class Transactions {
    interface Work<T> {
        T run() throws SQLException;
    }

    private Transactions() {}

    /**
     * Runs one statement in a transaction of its own, and leaves the commit mode alone. Some pools pass on the transaction that the last
     * user of a connection has left open, with its old snapshot and its uncommitted rows. So this method rolls back first.
     */
    static <T> T commit(Connection connection, Work<T> statement) throws SQLException {
        if (connection.getAutoCommit()) {
            return statement.run();
        }
        connection.rollback();
        try {
            T result = statement.run();
            connection.commit();
            return result;
        } catch (SQLException | RuntimeException | Error failed) {
            try {
                connection.rollback();
            } catch (SQLException broken) {
                failed.addSuppressed(broken);
            }
            throw failed;
        }
    }

    /** Waits for the work on a new thread, because a data source may give the caller the connection of its open transaction. */
    static <T> T outside(String threadName, Work<T> work) throws SQLException {
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread thread = new IsolatedThreads().newThread(threadName, () -> {
            try {
                result.complete(work.run());
            } catch (Exception | Error failed) {
                result.completeExceptionally(failed);
            }
        });
        thread.start();
        try {
            return result.join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof SQLException outcome) {
                throw outcome;
            }
            throw failed.getCause() instanceof RuntimeException unchecked ? unchecked : failed;
        }
    }
}
