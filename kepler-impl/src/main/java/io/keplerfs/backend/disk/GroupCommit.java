package io.keplerfs.backend.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.disk.directory.FailureLatch;
import io.keplerfs.backend.disk.directory.SqliteErrors;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.base.async.OutOfMemory;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs all transactions on one thread, in the order of their arrival. Those that are queued at a moment form a group, which
 * shares one append to the {@link io.keplerfs.backend.disk.log.CommitLog} and one fdatasync. Callers hear of the result after that. A group that changes
 * nothing writes nothing.
 *
 * <p>Each function runs exactly once. One that throws or finds a damaged row fails alone. If the log cannot be written, the
 * whole group fails.
 *
 * <p>Other threads add to the queue only under the lock, so that nothing follows {@link #end}.
 */
final class GroupCommit {
    private static final Logger log = LoggerFactory.getLogger(GroupCommit.class);

    /** More transactions gain little from sharing an fsync, and the first caller of the group would wait longer. */
    private static final int MAX_GROUP = 1_000;

    /** Some seconds of work. Beyond it callers get an error, before the heap fills. */
    private static final int MAX_QUEUED = 65_536;

    private static final long LOG_PAUSE_MILLIS = 60_000;

    private final WriteConnection connection;
    private final FailureLatch failure;
    private final DataDirectory directory;
    private final LongAdder damagedRows;

    private final LongSupplier wallMillis;
    private final String name;
    private final LinkedBlockingQueue<Submission<?>> queue = new LinkedBlockingQueue<>();
    private final Submission<Boolean> end = new Submission<>(transaction -> true);
    private final Thread thread;
    private String loggedDamage = "";
    private long failureLoggedMillis;

    @GuardedBy("this")
    private boolean closed;

    /** @param damagedRows counts the functions that met one */
    GroupCommit(
            WriteConnection connection,
            DiskOptions options,
            FailureLatch failure,
            DataDirectory directory,
            LongAdder damagedRows) {
        this.connection = connection;
        this.failure = failure;
        this.directory = directory;
        this.damagedRows = damagedRows;

        this.wallMillis = options.wallMillis();
        this.name = options.directory().toString();
        this.thread = options.thread("store-writer", this::run);
    }

    void start() {
        thread.start();
    }

    synchronized <T> CompletableFuture<T> submit(Function<SqlTransaction, T> function) {
        if (closed || queue.size() >= MAX_QUEUED) {
            String why = closed ? "closed" : "overloaded: " + MAX_QUEUED + " transactions wait for its disk; try later";
            return CompletableFuture.failedFuture(new IOException("store of " + name + " is " + why));
        }
        Submission<T> submission = new Submission<>(function);
        queue.add(submission);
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
                // An interrupt would close the file of the log.
                Thread.interrupted();
                commit(group);
                last = group.contains(end);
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
            directory.checkMounted(failure);
            connection.writeGroup(() -> runQueued(group));
            group.forEach(submission -> submission.complete(null));
        } catch (IOException refused) {
            logOnceAMinute(group.size(), refused);
            group.forEach(submission -> submission.complete(refused));
        }
        connection.commitIfDue();
    }

    /** Runs the group's first transaction, and adds queued ones for as long as there is room. */
    private void runQueued(List<Submission<?>> group) {
        run(group.get(0));
        while (group.size() < MAX_GROUP && connection.groupIsOpen() && queue.drainTo(group, 1) == 1) {
            run(group.get(group.size() - 1));
        }
    }

    private <T> void run(Submission<T> submission) {
        try {
            submission.result = connection.run(submission.function, wallMillis.getAsLong());
        } catch (SQLException failed) {
            submission.thrown = connection.explain(failed);
            if (SqliteErrors.concernsOneRow(failed)) {
                logDamage(String.valueOf(failed.getMessage()));
                damagedRows.increment();
            } else {
                logOnceAMinute(1, failed);
            }
        } catch (Throwable byTheFunction) {
            OutOfMemory.reportIfCauseOf(byTheFunction);
            submission.thrown = byTheFunction;
        }
    }

    /** Logs it once, because every request for the row meets it. */
    private void logDamage(String damage) {
        if (!damage.equals(loggedDamage)) {
            loggedDamage = damage;
            log.error("meta.db in {} has a damaged row: {}", name, damage);
        }
    }

    /** On a full disk every group can fail. */
    private void logOnceAMinute(int transactions, Exception failed) {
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

    private void failAll(List<Submission<?>> group, Throwable bug) {
        failure.trip("the writer of meta.db in " + name + " ended: " + bug, bug);
        synchronized (this) {
            closed = true;
            queue.drainTo(group);
        }
        group.forEach(submission -> submission.complete(bug));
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

        /** @param ofGroup why the group is not durable, null if it is */
        void complete(@Nullable Throwable ofGroup) {
            Throwable failed = thrown != null ? thrown : ofGroup;
            if (failed != null) {
                future.completeExceptionally(failed);
            } else {
                future.complete(result);
            }
        }
    }
}
