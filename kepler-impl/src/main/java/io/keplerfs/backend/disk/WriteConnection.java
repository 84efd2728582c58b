package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.FailureLatch;
import io.keplerfs.backend.disk.directory.SqliteErrors;
import io.keplerfs.backend.disk.directory.WatchedDisk;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogBatch;
import io.keplerfs.backend.disk.log.SpareFile;
import io.keplerfs.backend.disk.tables.RegisterCache;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.backend.disk.tables.Tables;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.spi.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the newest state of the tables: one SQLite transaction that stays open over thousands of groups. The {@link CommitLog}
 * makes each group durable, so SQLite writes a page once for all of them. Thread-safe.
 *
 * <p>Other connections do not see the open transaction. So short queries run here while there is one, also during the fdatasync
 * of a group. A query that may have seen that group gets its answer after the fdatasync.
 *
 * <p>A change is undone in the way a crash is: roll back, and replay the log. That spares each transaction a savepoint.
 */
final class WriteConnection {
    private static final Logger log = LoggerFactory.getLogger(WriteConnection.class);

    /** Changed rows after which the writer commits. A put changes two. This bounds the replay after a crash. */
    static final int MAX_UNCOMMITTED_ROWS = 20_000;

    private static final long MAX_UNCOMMITTED_BYTES = 48L << 20;

    /** What a changed row may take in SQLite's own log: a page of its table and of each index. */
    private static final int WORST_ROW_BYTES = 4 * MetadataDatabase.PAGE_BYTES;

    /** The writer runs a checkpoint itself if the {@link Checkpointer} lets SQLite's log grow so large. */
    private static final long MAX_WAL_BYTES = 512L << 20;

    /** No further transaction joins a group of this size. */
    private static final int MAX_GROUP_BYTES = 4 << 20;

    /** Steps of SQLite's virtual machine for which a query may keep the writer waiting: 5 to 10 ms. */
    private static final int MAX_QUERY_STEPS = 200_000;

    /** Held from the begin of a group until it is durable, and for a commit. So meta.db is never ahead of the log. Locked first. */
    private final ReentrantLock turn = new ReentrantLock(true);

    /** Guards the connection, the batch and all fields that change. */
    private final Object lock = new Object();

    private final Path root;
    private final WatchedDisk disk;
    private final SpareFile spare;
    private final Tables tables;
    private final SqlConnection sql;
    private final RegisterCache cache;
    private final CommitLog commitLog;
    private final FailureLatch failure;
    private final LogBatch batch = new LogBatch();

    /** Keys of the registers and names of the settings that the last group has changed. */
    private final Set<Object> unsynced = new HashSet<>();

    /** Completes when the last group is durable. */
    private CompletableFuture<Boolean> synced = CompletableFuture.completedFuture(true);

    /** The position up to which other connections see the log. */
    private volatile long committed;

    /** The position behind the last group that is durable. */
    private volatile long syncedUpTo;

    /** Whether the tables have changes that must be undone. */
    private boolean spoiled;

    private long rowsUntilCommit;
    private long bytesUntilCommit;

    /** @param committed the position in meta.db. The tables have the rest of the log in an open transaction, if there is a rest */
    WriteConnection(
            Path root, WatchedDisk disk, Tables tables, CommitLog commitLog, long committed, FailureLatch failure)
            throws SQLException {
        this.root = root;
        this.disk = disk;
        this.spare = SpareFile.forWriter(root, disk);
        this.tables = tables;
        this.sql = tables.sql();
        this.commitLog = commitLog;
        this.committed = committed;
        this.failure = failure;
        this.cache = tables.registers().cache();
        this.syncedUpTo = commitLog.end();
        cache.startAt(commitLog.end());
        tables.lookForPendingWrites();
        sql.logTo(batch);
        planCommit();
    }

    long committed() {
        return committed;
    }

    long durable() {
        return syncedUpTo;
    }

    /** Whether a transaction is open that has groups. */
    boolean isAhead() {
        return commitLog.end() != committed;
    }

    /** Runs the transactions of one group, each through {@link #run}, and returns when they are durable. For the writer. */
    void writeGroup(Runnable transactions) throws IOException {
        CompletableFuture<Boolean> durable = new CompletableFuture<>();
        turn.lock();
        try {
            if (append(commitLog.beginGroup(), transactions, durable)) {
                commitLog.sync();
                syncedUpTo = commitLog.end();
            }
        } catch (IOException | SQLException failed) {
            IOException refusal = explain(failed);
            durable.completeExceptionally(refusal);
            throw refusal;
        } catch (RuntimeException | Error bug) {
            failure.trip("the writer of " + root + " ended: " + bug, bug);
            durable.completeExceptionally(bug);
            throw bug;
        } finally {
            turn.unlock();
        }
        durable.complete(true);
    }

    /** @return whether the group has changed anything */
    private boolean append(long position, Runnable transactions, CompletableFuture<Boolean> durable)
            throws IOException, SQLException {
        synchronized (lock) {
            failure.check();
            if (!isAhead()) {
                sql.run("BEGIN IMMEDIATE");
            }
            batch.begin(position);
            cache.beginGroup(position);
            unsynced.clear();
            boolean logged = false;
            try {
                transactions.run();
                // An interrupt would close the file of the log.
                Thread.interrupted();
                if (batch.size() > 0) {
                    commitLog.append(batch);
                    synced = durable;
                }
                logged = true;
                return batch.size() > 0;
            } finally {
                endGroup(logged);
            }
        }
    }

    private void endGroup(boolean logged) {
        rowsUntilCommit -= batch.changedRows();
        bytesUntilCommit -= batch.size();
        if (!logged) {
            batch.rewind(0);
        }
        if (spoiled || !logged) {
            cache.clear();
        }
        if (spoiled || !logged || !isAhead()) {
            restore();
        }
    }

    /** Whether another transaction may join the group. */
    boolean groupIsOpen() {
        return !spoiled && batch.size() < MAX_GROUP_BYTES;
    }

    /**
     * Runs one transaction of the group. If it fails, its changes are undone and the group ends before it.
     *
     * @throws SQLException if a statement has failed, even if the function caught that
     */
    <T> T run(Function<SqlTransaction, T> function, long nowMillis) throws SQLException {
        SqlTransaction transaction = new SqlTransaction(tables, OptionalLong.of(nowMillis), unsynced);
        long changes = sql.changes();
        int mark = batch.size();
        boolean kept = false;
        try {
            T result = transaction.run(function, steps -> false);
            kept = true;
            return result;
        } catch (SQLException failed) {
            // SQLite may have ended its transaction.
            spoiled |= !SqliteErrors.concernsOneRow(failed);
            throw failed;
        } finally {
            if (!kept && sql.changes() != changes) {
                batch.rewind(mark);
                spoiled = true;
            }
        }
    }

    /** Makes the tables agree with the log again. */
    private void restore() {
        try {
            spoiled = false;
            if (isAhead()) {
                // So that a series of failures does not replay the same groups again and again.
                rowsUntilCommit = 0;
                if (replay(root, committed, tables) != commitLog.end()) {
                    throw new IOException("its last group is damaged");
                }
            } else {
                tables.rollBack();
            }
        } catch (IOException | SQLException | RuntimeException | Error stuck) {
            OutOfMemory.reportIfCauseOf(stuck);
            failure.trip("the commit log in " + root + " cannot be replayed: " + stuck.getMessage(), stuck);
        }
    }

    /** Begins a new transaction with the groups behind a position, and returns their end. It works on a full disk too. */
    static long replay(Path root, long from, Tables tables) throws IOException, SQLException {
        tables.rollBack();
        tables.sql().pragma("cache_spill = OFF");
        tables.sql().run("BEGIN IMMEDIATE");
        return LogReplay.apply(root, from, tables);
    }

    /** Turns a failure into the exception for callers. Makes room on a full disk, and fails the store if meta.db is in doubt. */
    IOException explain(Exception failed) {
        String what = "not written to the metadata in " + root + ": " + failed.getMessage();
        if (failed instanceof SQLException error ? disk.isFull(error) : failed instanceof DiskFullException) {
            // SQLite takes all that it gets, so a quarter stays for the commit log.
            spare.shrinkTo(spare.bytes() / 4);
            return new DiskFullException("disk full: " + what + "; make room on its disk", failed);
        }
        if (failed instanceof SQLException error && SqliteErrors.leavesDoubt(error)) {
            failure.trip("meta.db in " + root + ": " + failed.getMessage(), failed);
        }
        return new IOException(what, failed);
    }

    /**
     * Runs a query on the open transaction.
     *
     * @param brief whether to give the query up when it keeps the writer waiting
     * @return empty if no transaction is open, or if the query was given up
     */
    <T> Optional<CompletableFuture<T>> query(Function<SqlTransaction, T> function, boolean brief)
            throws IOException, SQLException {
        synchronized (lock) {
            failure.check();
            if (!isAhead()) {
                return Optional.empty();
            }
            SqlTransaction snapshot = new SqlTransaction(tables, OptionalLong.empty(), unsynced);
            try {
                T result = snapshot.run(function, steps -> brief && steps > MAX_QUERY_STEPS);
                return Optional.of(
                        snapshot.mustAwaitSync()
                                ? synced.thenApply(durable -> result)
                                : CompletableFuture.completedFuture(result));
            } catch (SQLException failed) {
                giveUp(failed, brief);
                return Optional.empty();
            }
        }
    }

    /** Throws the failure of a query, unless another try may succeed. */
    private void giveUp(SQLException failed, boolean brief) throws SQLException {
        boolean damagedRow = SqliteErrors.concernsOneRow(failed);
        if (!damagedRow && !SqliteErrors.isInterrupt(failed)) {
            // A query makes room in the cache by writing pages. If that fails, SQLite ends the transaction.
            restore();
        }
        if (damagedRow || !brief) {
            throw failed;
        }
    }

    /** The writer calls this between groups. */
    void commitIfDue() {
        boolean due;
        synchronized (lock) {
            due = rowsUntilCommit <= 0 || bytesUntilCommit <= 0;
        }
        if (due) {
            tryCommit();
        }
    }

    /** A failure loses nothing. The {@link Checkpointer} tries again and reports it. */
    boolean tryCommit() {
        try {
            commit();
            return true;
        } catch (IOException failed) {
            log.debug("commit of meta.db", failed);
            return false;
        }
    }

    /** Lets other connections see all groups so far. SQLite does not sync them. */
    void commit() throws IOException {
        turn.lock();
        try {
            synchronized (lock) {
                failure.check();
                if (isAhead()) {
                    commitOpen();
                }
            }
        } catch (SQLException failed) {
            throw explain(failed);
        } finally {
            turn.unlock();
        }
    }

    private void commitOpen() throws SQLException {
        try {
            tables.commitAt(commitLog.end(), disk);
            committed = commitLog.end();
            batch.forgetTexts();
            sql.pragma("cache_spill = ON");
        } catch (SQLException failed) {
            if (SqliteErrors.leavesDoubt(failed) && !disk.isFull(failed)) {
                failure.trip("meta.db in " + root + ": " + failed.getMessage(), failed);
            }
            throw failed;
        } finally {
            if (isAhead()) {
                restore();
            }
            planCommit();
        }
    }

    /** Batches shrink with the free space, so that SQLite's log fits. */
    private void planCommit() throws SQLException {
        long room = Math.min(MAX_WAL_BYTES, disk.freeBytes(root) / 4);
        rowsUntilCommit = Math.max(100, Math.min(MAX_UNCOMMITTED_ROWS, room / WORST_ROW_BYTES));
        bytesUntilCommit = Math.min(MAX_UNCOMMITTED_BYTES, room);
        sql.pragma("wal_autocheckpoint = " + (room / MetadataDatabase.PAGE_BYTES + 1));
    }

    /** Makes SQLite read each page from the file again. Otherwise its next change would bring wiped bytes back. */
    void forgetPages() throws SQLException {
        synchronized (lock) {
            sql.runToEnd("PRAGMA shrink_memory");
        }
    }

    /** See {@link CommitLog#allowPadding}. */
    void allowPadding() {
        turn.lock();
        try {
            commitLog.allowPadding();
        } finally {
            turn.unlock();
        }
    }

    /** While a thread holds this lock, no group begins. */
    ReentrantLock turn() {
        return turn;
    }
}
