package io.keplerfs.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.spi.DiskFullException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings {@code meta.db} up to date on the disk, on a thread of its own: it commits the open transaction, and lets SQLite sync
 * its write-ahead log and copy it into the file. A power cut takes meta.db back to the last checkpoint at most, and never
 * damages it. The same thread runs the {@link LogCleaner}.
 */
final class Checkpointer {
    private static final Logger log = LoggerFactory.getLogger(Checkpointer.class);
    private static final Duration ROUND = Duration.ofSeconds(1);

    /** An operator who reads meta.db sees a state that is at most so many rounds old. */
    private static final int MAX_UNCOMMITTED_ROUNDS = 5;

    /** Checkpoints before the one that stops the writer. Each has less to copy than the one before. */
    private static final int CATCH_UPS = 2;

    private final SqlConnection sql;
    private final WriteConnection writing;
    private final CommitLog commitLog;
    private final long maxWalPages;
    private final CountDownLatch closing = new CountDownLatch(1);
    private @Nullable Thread thread;

    // Guarded by this.
    private long durable;
    private long walPages;

    // Confined to the thread.
    private long endBefore;
    private long committedBefore;
    private int uncommittedRounds;
    private boolean failureLogged;

    Checkpointer(SqlConnection sql, WriteConnection writing, CommitLog commitLog, long maxWalBytes) {
        this.sql = sql;
        this.writing = writing;
        this.commitLog = commitLog;
        this.maxWalPages = maxWalBytes / MetadataDatabase.PAGE_BYTES;
    }

    void start(DiskOptions options, LogCleaner cleaner) {
        thread = options.thread("store-checkpoint", () -> {
            while (!Uninterruptibles.awaitUninterruptibly(closing, ROUND)) {
                try {
                    round(cleaner);
                    failureLogged = false;
                } catch (IOException | RuntimeException failed) {
                    if (!failureLogged) {
                        log.warn(
                                "no checkpoint in {}, so its commit log grows: {}",
                                options.directory(),
                                failed.toString());
                    }
                    failureLogged = true;
                }
            }
        });
        thread.start();
    }

    private void round(LogCleaner cleaner) throws IOException {
        boolean idle = commitLog.end() == endBefore;
        uncommittedRounds = writing.isAhead() && writing.committed() == committedBefore ? uncommittedRounds + 1 : 0;
        endBefore = commitLog.end();
        committedBefore = writing.committed();
        try {
            // Also before a commit: on a full disk that needs the room in SQLite's log.
            copy();
            if (idle || uncommittedRounds >= MAX_UNCOMMITTED_ROUNDS) {
                checkpoint();
            }
            restartLongWal();
        } catch (DiskFullException full) {
            cleaner.clean();
            throw full;
        }
        while (closing.getCount() > 0 && cleaner.clean()) {
            restartLongWal();
        }
    }

    /** Returns the position up to which meta.db is durable. No running query sees an earlier state. */
    synchronized long checkpoint() throws IOException {
        writing.commit();
        copy();
        return durable;
    }

    private synchronized void copy() throws IOException {
        long committed = writing.committed();
        if (committed == durable) {
            return;
        }
        try {
            // The columns: whether it was refused, pages in the log, pages copied. An older query holds the copying up.
            walPages = sql.first(
                            "PRAGMA wal_checkpoint(PASSIVE)",
                            row -> row.int32(1) == 0 && row.int64(2) == row.int64(3) ? row.int64(2) : -1)
                    .orElseThrow();
            durable = walPages < 0 ? durable : committed;
        } catch (MetadataException failed) {
            sql.forgetFailure();
            throw writing.explain(failed.sqlCause());
        }
    }

    /** SQLite reuses its log only in a transaction that begins after a complete checkpoint. A busy writer must wait for that. */
    private synchronized void restartLongWal() throws IOException {
        for (int i = 0; i < CATCH_UPS && walPages > maxWalPages; i++) {
            checkpoint();
        }
        if (walPages > maxWalPages) {
            writing.turn().lock();
            try {
                checkpoint();
                walPages = 0;
            } finally {
                writing.turn().unlock();
            }
        }
    }

    void stop() {
        closing.countDown();
        if (thread != null) {
            Uninterruptibles.joinUninterruptibly(thread);
        }
    }
}
