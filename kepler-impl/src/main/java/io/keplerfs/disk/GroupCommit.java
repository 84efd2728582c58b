package io.keplerfs.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.fatal.OutOfMemory;
import io.keplerfs.spi.DiskFullException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes all transactions to {@code meta.db} on one thread. All that are queued at a moment share one SQLite transaction and
 * one fsync, in the order of their arrival. Callers hear of the result after the fsync. Each function runs exactly once, and
 * one that throws is undone alone.
 *
 * <p>A function that finds a damaged row fails alone. If SQLite itself fails, the whole group fails. After a full disk the
 * writer continues. After an I/O error a restart may or may not find the group, so the store turns failed.
 *
 * <p>{@code sql} and {@code tables} are confined to {@link #thread}. Other threads add to the queue only under the lock, so
 * that nothing follows {@link #end}.
 */
final class GroupCommit {
    private static final Logger log = LoggerFactory.getLogger(GroupCommit.class);

    /** More transactions gain little from sharing an fsync, and the first caller of the group would wait longer. */
    private static final int MAX_GROUP = 1_000;

    /** Some seconds of work. Beyond it callers get an error, before the heap fills. */
    private static final int MAX_QUEUED = 65_536;

    private static final long LOG_PAUSE_MILLIS = 60_000;

    private final SqlConnection sql;
    private final Tables tables;
    private final Disk disk;
    private final ManifestJournal journal;
    private final JournalBatch batch = new JournalBatch();
    private final FailureLatch failure;
    private final Supplier<Optional<String>> missing;
    private final LongAdder damagedRows;
    private final Runnable committed;
    private final LongSupplier wallMillis;
    private final String name;
    private final LinkedBlockingQueue<Submission<?>> queue = new LinkedBlockingQueue<>();
    private final Submission<Boolean> end = new Submission<>(transaction -> true);
    private final Thread thread;
    private String loggedDamage = "";
    private long failureLoggedMillis;

    @GuardedBy("this")
    private boolean closed;

    /**
     * @param missing says what is wrong if the directory has vanished. A commit into a deleted file would be lost
     * @param damagedRows counts the functions that met one
     * @param committed runs after each commit
     */
    GroupCommit(
            SqlConnection sql,
            DiskOptions options,
            Disk disk,
            ManifestJournal journal,
            FailureLatch failure,
            Supplier<Optional<String>> missing,
            LongAdder damagedRows,
            Runnable committed) {
        this.sql = sql;
        this.tables = Tables.over(sql);
        this.disk = disk;
        this.journal = journal;
        this.failure = failure;
        this.missing = missing;
        this.damagedRows = damagedRows;
        this.committed = committed;
        this.wallMillis = options.wallMillis();
        this.name = options.directory().toString();
        this.thread = options.thread("store-writer", this::run);
    }

    void start() {
        thread.start();
    }

    <T> CompletableFuture<T> submit(Function<SqlTransaction, T> function) {
        Submission<T> submission = new Submission<>(function);
        IOException refused = null;
        synchronized (this) {
            if (closed) {
                refused = new IOException("store of " + name + " is closed");
            } else if (queue.size() >= MAX_QUEUED) {
                refused = new IOException("store of " + name + " is overloaded: " + MAX_QUEUED
                        + " transactions wait for its disk; try later");
            } else {
                queue.add(submission);
            }
        }
        if (refused != null) {
            submission.future.completeExceptionally(refused);
        }
        return submission.future;
    }

    /** Returns when all submitted transactions are done. Not for the writer's own thread. */
    void drainAndStop() {
        synchronized (this) {
            if (!closed) {
                closed = true;
                queue.add(end);
            }
        }
        Uninterruptibles.joinUninterruptibly(thread);
    }

    private void run() {
        List<Submission<?>> group = new ArrayList<>();
        try {
            boolean last = false;
            while (!last) {
                group.add(Uninterruptibles.takeUninterruptibly(queue));
                queue.drainTo(group, MAX_GROUP - 1);
                last = group.contains(end);
                commit(group);
                group.clear();
            }
        } catch (Throwable bug) {
            OutOfMemory.reportIfCauseOf(bug);
            failAll(group, bug);
            throw bug;
        }
    }

    private void commit(List<Submission<?>> group) {
        try {
            missing.get().ifPresent(why -> failure.trip(why, new IOException(why)));
            failure.check();
            batch.clear();
            sql.run("BEGIN IMMEDIATE");
            for (Submission<?> submission : group) {
                run(submission);
            }
            writeDigests();
            numberGroup();
            disk.commit(sql);
        } catch (IOException refused) {
            group.forEach(submission -> submission.fail(refused));
            return;
        } catch (SQLException failed) {
            logOnceAMinute(group.size(), failed);
            recover(failed);
            IOException refusal = describe(failed);
            group.forEach(submission -> submission.fail(refusal));
            return;
        }
        if (batch.hasChanges()) {
            journal.append(batch);
        }
        group.forEach(Submission::complete);
        committed.run();
    }

    private IOException describe(SQLException failed) {
        return SqliteErrors.isFull(failed)
                ? new DiskFullException(
                        "disk full: not written to meta.db in " + name + ": " + failed.getMessage()
                                + "; make room on its disk",
                        failed)
                : new IOException("not written to meta.db in " + name + ": " + failed.getMessage(), failed);
    }

    private void writeDigests() throws SQLException {
        try {
            tables.digests().writeGroup();
        } catch (MetadataException known) {
            SQLException failed = sql.failure();
            throw failed != null ? failed : new SQLException("digests: " + known.getMessage(), known);
        }
    }

    /** Numbers the group in the same commit, so that a start can compare meta.db with its journal. */
    private void numberGroup() throws SQLException {
        if (!batch.hasChanges()) {
            return;
        }
        try {
            MetadataDatabase.numberGroup(tables, journal.nextSequence());
        } catch (MetadataException known) {
            log.debug("number of the group", known);
        }
        throwFailure();
    }

    private void run(Submission<?> submission) throws SQLException {
        SqlTransaction transaction = new SqlTransaction(tables, wallMillis.getAsLong(), batch);
        submission.run(transaction);
        SQLException failed = sql.failure();
        if (failed != null && SqliteErrors.concernsOneRow(failed)) {
            logDamage(String.valueOf(failed.getMessage()));
            damagedRows.increment();
            sql.forgetFailure();
            submission.thrown = describe(failed);
        }
        try {
            if (submission.thrown == null) {
                transaction.keep();
            } else {
                transaction.undo();
            }
        } catch (MetadataException known) {
            log.debug("savepoint", known);
        } finally {
            transaction.end();
        }
        throwFailure();
    }

    /** Logs it once, because every request for the row meets it. */
    private void logDamage(String damage) {
        if (!damage.equals(loggedDamage)) {
            loggedDamage = damage;
            log.error("meta.db in {} has a damaged row: {}", name, damage);
        }
    }

    /** Asks the connection, because a caller's function may have caught the exception. */
    private void throwFailure() throws SQLException {
        SQLException failed = sql.failure();
        if (failed != null) {
            throw failed;
        }
    }

    /** On a full disk every group can fail. */
    private void logOnceAMinute(int transactions, SQLException failed) {
        long now = wallMillis.getAsLong();
        if (Math.abs(now - failureLoggedMillis) >= LOG_PAUSE_MILLIS) {
            failureLoggedMillis = now;
            log.warn(
                    "{} transactions could not be written to {}: {}. Further failures are logged once a minute",
                    transactions,
                    name,
                    failed.getMessage());
        }
    }

    /** Rolls back, and checks that a new transaction can begin. */
    private void recover(SQLException cause) {
        sql.forgetFailure();
        tables.digests().undoGroup();
        try {
            sql.run("ROLLBACK");
        } catch (SQLException noTransaction) {
            // After some errors SQLite has rolled back by itself. The check below finds real trouble.
            log.debug("rollback after a failed commit", noTransaction);
        }
        try {
            sql.run("BEGIN IMMEDIATE");
            sql.run("ROLLBACK");
        } catch (SQLException stuck) {
            stuck.addSuppressed(cause);
            failure.trip("meta.db in " + name + " cannot roll back: " + stuck.getMessage(), stuck);
        }
        if (SqliteErrors.isFull(cause)) {
            makeRoom();
        }
        if (SqliteErrors.leavesDoubt(cause)) {
            failure.trip("meta.db in " + name + ": " + cause.getMessage(), cause);
        }
    }

    /**
     * Moves the log into meta.db, where it mostly replaces pages. The next group, perhaps a delete, can then use the log's
     * space again.
     */
    private void makeRoom() {
        try {
            sql.number("PRAGMA wal_checkpoint(PASSIVE)");
        } catch (MetadataException stillFull) {
            log.debug("checkpoint on a full disk", stillFull);
            sql.forgetFailure();
        }
    }

    private void failAll(List<Submission<?>> group, Throwable bug) {
        failure.trip("the writer of meta.db in " + name + " ended: " + bug, bug);
        synchronized (this) {
            closed = true;
            queue.drainTo(group);
        }
        group.forEach(submission -> submission.fail(bug));
    }

    /** One caller's function and its result. */
    private static final class Submission<T> {
        private final Function<SqlTransaction, T> function;
        private final CompletableFuture<T> future = new CompletableFuture<>();
        private @Nullable T result;
        private @Nullable Throwable thrown;

        Submission(Function<SqlTransaction, T> function) {
            this.function = function;
        }

        void run(SqlTransaction transaction) {
            try {
                result = function.apply(transaction);
            } catch (Throwable byTheFunction) {
                OutOfMemory.reportIfCauseOf(byTheFunction);
                thrown = byTheFunction;
            }
        }

        void complete() {
            if (thrown != null) {
                future.completeExceptionally(thrown);
            } else {
                future.complete(result);
            }
        }

        void fail(Throwable failure) {
            future.completeExceptionally(thrown != null && !(thrown instanceof MetadataException) ? thrown : failure);
        }
    }
}
