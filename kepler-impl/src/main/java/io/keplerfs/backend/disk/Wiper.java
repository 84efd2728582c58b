package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.SqlitePages;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.tables.Tables;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Overwrites what deleted and replaced data has left in the {@link CommitLog} and in {@code meta.db}. A <i>pass</i> begins when the
 * oldest such deletion is as old as the trash may get, so a node without deletions writes nothing. Thread-safe.
 *
 * <ol>
 * <li>In each segment, it finds the values that no row points to, and the statements, which repeat keys and short values. Once a
 *     checkpoint has made them needless for queries and replays, it puts {@linkplain LogEntry#blank blanks} in their places.
 * <li>{@link SqlitePages} zeroes the unused bytes of meta.db, and SQLite's log is emptied.
 * </ol>
 *
 * <p>The {@link LogCleaner} would copy a whole segment for one deleted file, and so copy most of a large log every day. Its copies
 * would also lie between new statements again. It gets only the segments whose entries or counts are damaged. That includes a
 * blank that a power cut has torn: the pass is repeated after a restart, and finds it.
 */
public final class Wiper {
    private static final Logger log = LoggerFactory.getLogger(Wiper.class);

    /** A query that has held up the wiping of a segment may be over after so many steps. */
    private static final int STEPS_AFTER_QUERY = 3;

    /** The same for an error, and for the wiping of meta.db, whose attempts keep writes waiting. */
    private static final int STEPS_AFTER_FAILURE = 30;

    /** With a short retention, the wiping of meta.db takes at most about a twentieth of the time. */
    private static final int STEPS_PER_BATCH_OF_PAGES = 5;

    private final Path root;
    private final Disk disk;
    private final MetadataDatabase metadata;
    private final CommitLog commitLog;
    private final LongSupplier wallMillis;

    /** The time of the latest {@link #request} that no step has looked at, or {@link Long#MIN_VALUE}. */
    private final AtomicLong requested = new AtomicLong(Long.MIN_VALUE);

    // Guarded by this.
    private final Queue<Long> segments = new ArrayDeque<>();
    private boolean isInPass;
    private long restingSteps;

    Wiper(Path root, Disk disk, MetadataDatabase metadata, CommitLog commitLog, LongSupplier wallMillis) {
        this.root = root;
        this.disk = disk;
        this.metadata = metadata;
        this.commitLog = commitLog;
        this.wallMillis = wallMillis;
    }

    /** Lets the next steps wipe what was deleted at this time or before. Returns at once. */
    void request(long deletedUntilMillis) {
        requested.set(deletedUntilMillis);
    }

    /**
     * Wipes one segment, or meta.db. The {@link Checkpointer} takes one step a second.
     *
     * @return whether a pass is unfinished
     */
    synchronized boolean step() throws IOException {
        if (restingSteps > 0) {
            restingSteps--;
        } else if (hasRoom() && (isInPass || beginIfDue())) {
            restingSteps = STEPS_AFTER_FAILURE;
            restingSteps = segments.isEmpty() ? wipeDatabase() : wipeNextSegment();
        }
        return isInPass;
    }

    /** A disk without room needs its last bytes, and those of SQLite's log, for deletes. */
    private boolean hasRoom() {
        return disk.freeBytes(root) >= Store.Usage.reserveBytes(disk.totalBytes(root)) / 2;
    }

    private boolean beginIfDue() throws IOException {
        long until = requested.getAndSet(Long.MIN_VALUE);
        if (until == Long.MIN_VALUE
                || !metadata.read(snapshot -> snapshot.tables().wipes().isDue(until, wallMillis.getAsLong()))) {
            return false;
        }
        metadata.change(transaction -> transaction.tables().wipes().beginPass());
        List<Long> all = List.copyOf(commitLog.sizes().keySet());
        segments.addAll(metadata.readCommitted(snapshot -> unwiped(all, snapshot.tables())));
        isInPass = true;
        return true;
    }

    private static List<Long> unwiped(List<Long> all, Tables tables) {
        Map<Long, Long> live = tables.values().liveBytes();
        return all.stream()
                .filter(segment -> !tables.wipes().isWiped(segment, live.getOrDefault(segment, 0L)))
                .toList();
    }

    /** @return the number of steps to rest */
    private long wipeNextSegment() throws IOException {
        long segment = segments.element();
        if (commitLog.sizes().containsKey(segment)) {
            Survey survey = metadata.readCommitted(snapshot -> new Survey(segment, snapshot.tables()));
            if (!survey.isSound) {
                cleanDamaged(segment);
            } else if (!overwrite(segment, survey)) {
                return STEPS_AFTER_QUERY;
            }
        }
        segments.remove();
        return 0;
    }

    private void cleanDamaged(long segment) throws IOException {
        if (!metadata.cleaner().cleanNow(segment)) {
            log.warn("{} is damaged, and keeps its deleted data until it can be cleaned", commitLog.file(segment));
            metadata.change(transaction -> transaction.tables().wipes().noteDeletion(transaction.nowMillis()));
        }
    }

    /** False if a query or a backup may still need the entries. */
    private boolean overwrite(long segment, Survey survey) throws IOException {
        Lock changing = metadata.segmentsInUse().writeLock();
        if (metadata.checkpoint() < survey.position || !changing.tryLock()) {
            return false;
        }
        try (Disk.InPlace file = disk.openInPlace(commitLog.file(segment))) {
            for (LogSpan span : survey.needless) {
                file.write(LogSpan.offset(span.position()), LogEntry.blank(span));
            }
            // Also without a write: a killed process may have left blanks that are not durable.
            file.force();
        } finally {
            changing.unlock();
        }
        if (segment < LogSpan.segment(survey.position)) {
            metadata.change(transaction -> transaction.tables().wipes().noteWiped(segment, survey.liveBytes));
        }
        return true;
    }

    /** @return the number of steps to rest */
    private long wipeDatabase() throws IOException {
        if (metadata.cleaner().hasEmptied()) {
            return 0;
        }
        int batches = metadata.wipePages();
        if (batches == 0) {
            return STEPS_AFTER_FAILURE;
        }
        metadata.change(transaction -> transaction.tables().wipes().endPass());
        isInPass = false;
        log.debug("wiped deleted data from {}", root);
        return (batches - 1L) * STEPS_PER_BATCH_OF_PAGES;
    }

    /** Compares a segment with one committed state of the tables. */
    private final class Survey {
        /** The tables have the log up to here. */
        final long position;

        final List<LogSpan> needless = new ArrayList<>();
        long liveBytes;

        /** Whether the segment is whole, and its count agrees. Otherwise a damaged row may need a value that seems dead. */
        final boolean isSound;

        Survey(long segment, Tables tables) {
            position = tables.settings().number(CommitLog.POSITION);
            isSound = isWhole(segment, tables)
                    && liveBytes == tables.values().liveBytes().getOrDefault(segment, 0L);
        }

        private boolean isWhole(long segment, Tables tables) {
            Path file = commitLog.file(segment);
            long length = Math.max(0, position - LogSpan.startOf(segment));
            try {
                return LogFile.readFirst(file, length, (entry, span) -> visit(entry, span, tables)) == 0;
            } catch (IOException unreadable) {
                log.warn("{} cannot be read to its end: {}", file, unreadable.toString());
                return false;
            }
        }

        private void visit(LogEntry entry, LogSpan span, Tables tables) {
            if (entry instanceof LogEntry.Kept value) {
                int live = value instanceof LogEntry.Content content
                        ? tables.values().liveBytes(content, span)
                        : tables.wipes().liveBytes(value, span);
                liveBytes += live;
                if (live == 0) {
                    needless.add(span);
                }
            } else if (entry instanceof LogEntry.Statement statement
                    && !statement.values().stream().allMatch(Number.class::isInstance)) {
                needless.add(span);
            }
        }
    }
}
