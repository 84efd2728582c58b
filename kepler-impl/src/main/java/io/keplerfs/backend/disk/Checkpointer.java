package io.keplerfs.backend.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.disk.directory.SqlitePages;
import io.keplerfs.backend.disk.directory.WatchedDisk;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.spi.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.BitSet;
import java.util.OptionalInt;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings {@code meta.db} up to date on the disk, on a thread of its own: it commits the open transaction, and lets SQLite sync
 * its write-ahead log and copy it into the file. A power cut takes meta.db back to the last checkpoint at most, and never
 * damages it. The same thread runs the {@link LogCleaner}, the {@link Wiper}, and the trials of the {@link WatchedDisk}.
 */
final class Checkpointer {
    private static final Logger log = LoggerFactory.getLogger(Checkpointer.class);
    private static final Duration ROUND = Duration.ofSeconds(1);

    /** An operator who reads meta.db sees a state that is at most so many rounds old. */
    private static final int MAX_UNCOMMITTED_ROUNDS = 5;

    /** Bounds the replay after a power cut. Commits that share a checkpoint write each page of meta.db once. */
    private static final int MAX_UNCOPIED_ROUNDS = 30;

    /** Checkpoints before the one that stops the writer. Each has less to copy than the one before. */
    private static final int CATCH_UPS = 3;

    /** A node that nobody writes to notices after so many rounds that its disk takes no new files. */
    private static final int ROUNDS_PER_TRIAL = 10;

    /** SQLite's log keeps its largest size for the next burst. After so many quiet rounds, a large one gives its space back. */
    private static final int QUIET_ROUNDS_TO_TRUNCATE = 10;

    /** The background jobs of a node write a little even if it has no clients. */
    private static final long QUIET_ROUND_BYTES = 16 << 10;

    private static final long KEPT_WAL_BYTES = 4L << 20;

    /** Writes wait for some tens of milliseconds while these pages are wiped, and then have the time of the pause. */
    static final int WIPED_PAGES = 2048;

    private static final int WIPE_PAUSE_MILLIS = 200;

    /** How long writes may wait for a query that uses SQLite's log, and how often in a row before the wiping is given up. */
    private static final int QUERY_WAIT_MILLIS = 20;

    private static final int WIPE_ATTEMPTS = 10;

    private final WriteAheadLog wal;
    private final WriteConnection writing;
    private final CommitLog commitLog;
    private final long maxWalBytes;
    private final WatchedDisk disk;
    private final FreePages freePages;
    private final CountDownLatch closing = new CountDownLatch(1);
    private @Nullable Thread thread;

    // Guarded by this.
    private long durable;
    private long shrunkAt = -1;

    // Confined to the thread.
    private long committedBefore;
    private int uncommittedRounds;
    private int roundsSinceCopy;
    private long appendedBefore;
    private long quietRounds;
    private long rounds;

    Checkpointer(
            WriteAheadLog wal,
            WriteConnection writing,
            CommitLog commitLog,
            long maxWalBytes,
            WatchedDisk disk,
            FreePages freePages) {
        this.freePages = freePages;
        this.disk = disk;
        this.wal = wal;
        this.writing = writing;
        this.commitLog = commitLog;
        this.maxWalBytes = maxWalBytes;
    }

    void start(DiskOptions options, LogCleaner cleaner, Wiper wiper) {
        thread = options.thread("store-checkpoint", () -> runRounds(cleaner, wiper, options.root()));
        thread.start();
    }

    private void runRounds(LogCleaner cleaner, Wiper wiper, Path root) {
        boolean failureLogged = false;
        while (!Uninterruptibles.awaitUninterruptibly(closing, ROUND.toMillis(), TimeUnit.MILLISECONDS)) {
            // An interrupt would close every file that the cleaner reads from now on.
            Thread.interrupted();
            try {
                lookForRoom(root);
                round(cleaner);
                wipe(wiper, root);
                failureLogged = false;
            } catch (IOException | RuntimeException failed) {
                if (!failureLogged) {
                    log.warn("no checkpoint in {}, so its commit log grows: {}", root, failed.toString());
                }
                failureLogged = true;
            }
        }
    }

    private static void wipe(Wiper wiper, Path root) {
        try {
            wiper.step();
        } catch (IOException failed) {
            log.warn("deleted data stays in {} until the next try: {}", root, failed.toString());
        }
    }

    private void lookForRoom(Path root) {
        if (disk.isRefusing()) {
            // A trial takes all the room that is left for a moment, so no group may need it.
            writing.turn().lock();
            try {
                disk.lookForRoom();
            } finally {
                writing.turn().unlock();
            }
        } else if (++rounds % ROUNDS_PER_TRIAL == 0) {
            disk.checkRoom();
            StartReserve reserve = new StartReserve(root, disk);
            if (!reserve.isNeeded()) {
                reserve.take();
            }
        }
    }

    private void round(LogCleaner cleaner) throws IOException {
        long appended = commitLog.appendedBytes() - appendedBefore;
        appendedBefore += appended;
        uncommittedRounds = writing.isAhead() && writing.committed() == committedBefore ? uncommittedRounds + 1 : 0;
        quietRounds = appended < QUIET_ROUND_BYTES ? quietRounds + 1 : 0;
        committedBefore = writing.committed();
        try {
            if (appended == 0 || ++roundsSinceCopy >= MAX_UNCOPIED_ROUNDS) {
                roundsSinceCopy = 0;
                // Also before the commit: on a full disk that needs the room in SQLite's log.
                copy();
                checkpoint();
                shrink(FreePages.REWRITE_WHILE_RUNNING);
            } else if (uncommittedRounds >= MAX_UNCOMMITTED_ROUNDS) {
                writing.commit();
            }
            restartLongWal();
            if (quietRounds >= QUIET_ROUNDS_TO_TRUNCATE) {
                truncateWal();
            }
        } catch (DiskFullException full) {
            cleaner.clean();
            throw full;
        } finally {
            cleaner.count();
        }
        while (closing.getCount() > 0 && cleaner.clean()) {
            restartLongWal();
        }
    }

    /** See {@link FreePages#release}. Writes wait meanwhile. Reads nothing unless meta.db has changed. */
    synchronized void shrink(long mostRewrittenBytes) throws IOException {
        if (writing.committed() == shrunkAt) {
            return;
        }
        long before = writing.committed();
        if (!freePages.areMany(mostRewrittenBytes)) {
            shrunkAt = before;
            return;
        }
        writing.turn().lock();
        try {
            writing.commit();
            shrunkAt = freePages.release() ? shrunkAt : writing.committed();
        } finally {
            writing.turn().unlock();
        }
        try {
            // The file gets shorter with the checkpoint.
            wal.copy();
        } catch (SQLException failed) {
            throw writing.explain(failed);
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
        try {
            if (committed != durable && wal.copy()) {
                durable = committed;
            }
        } catch (SQLException failed) {
            throw writing.explain(failed);
        }
    }

    /** SQLite reuses its log only in a transaction that begins after a complete checkpoint. A busy writer must wait for that. */
    private synchronized void restartLongWal() throws IOException {
        if ((!writing.isAhead() && writing.committed() == durable) || wal.sizeBytes() <= maxWalBytes) {
            return;
        }
        for (int i = 0; i < CATCH_UPS; i++) {
            long before = durable;
            if (checkpoint() == before || wal.sizeBytes() <= maxWalBytes) {
                return;
            }
        }
        writing.turn().lock();
        try {
            checkpoint();
        } finally {
            writing.turn().unlock();
        }
    }

    /** On a disk that takes no more, the room in the log is all that the next commit has. */
    private synchronized void truncateWal() throws IOException {
        if (wal.sizeBytes() <= KEPT_WAL_BYTES || disk.isRefusing()) {
            return;
        }
        writing.turn().lock();
        try {
            if (!writing.isAhead() && writing.committed() == durable) {
                wal.truncate(0);
            }
        } catch (SQLException failed) {
            throw writing.explain(failed);
        } finally {
            writing.turn().unlock();
        }
    }

    /**
     * Zeroes the unused bytes of meta.db batch by batch, and empties SQLite's log. Between two batches SQLite may move bytes to a page
     * that is done already. So each batch also takes the pages in the log, and no other checkpoint runs meanwhile.
     *
     * @return the number of batches, or 0 if a long query or the end of the store has cut the work short
     */
    synchronized int wipePages(Disk.InPlace database) throws IOException {
        BitSet changed = new BitSet();
        // The first batch then has little to copy while writes wait.
        checkpoint();
        int batches = 0;
        for (int failures = 0; failures < WIPE_ATTEMPTS; ) {
            int from = 1 + batches * WIPED_PAGES;
            SqlitePages.prefetch(database, MetadataDatabase.PAGE_BYTES, from, from + WIPED_PAGES);
            changed.set(from, from + WIPED_PAGES);
            OptionalInt pages = wipeBatch(database, changed, from);
            if (pages.isPresent()) {
                database.force();
                changed.clear();
                batches++;
                if (pages.getAsInt() < from + WIPED_PAGES) {
                    return batches;
                }
            }
            failures = pages.isPresent() ? 0 : failures + 1;
            if (Uninterruptibles.awaitUninterruptibly(closing, WIPE_PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
                break;
            }
        }
        return 0;
    }

    /**
     * Wipes these pages, after adding those below the batch that are in SQLite's log.
     *
     * @return the number of all pages, or empty if a query is in the way
     */
    private OptionalInt wipeBatch(Disk.InPlace database, BitSet numbers, int from) throws IOException {
        try (Disk.InPlace walFile = disk.openInPlace(wal.path())) {
            int count;
            writing.turn().lock();
            try {
                writing.commit();
                numbers.or(SqlitePages.pagesIn(walFile, MetadataDatabase.PAGE_BYTES)
                        .get(0, from));
                if (!wal.truncate(QUERY_WAIT_MILLIS)) {
                    return OptionalInt.empty();
                }
                durable = writing.committed();
                writing.forgetPages();
                SqlitePages pages = new SqlitePages(database, MetadataDatabase.PAGE_BYTES);
                for (int number = numbers.nextSetBit(0); number >= 0; number = numbers.nextSetBit(number + 1)) {
                    pages.wipe(number);
                }
                count = pages.count();
            } catch (SQLException failed) {
                throw writing.explain(failed);
            } finally {
                writing.turn().unlock();
            }
            walFile.force();
            return OptionalInt.of(count);
        }
    }

    void stop() {
        closing.countDown();
        if (thread != null) {
            Uninterruptibles.joinUninterruptibly(thread);
        }
    }
}
