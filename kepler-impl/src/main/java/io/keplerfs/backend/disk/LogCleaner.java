package io.keplerfs.backend.disk;

import com.google.common.collect.EvictingQueue;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.log.SpareFile;
import io.keplerfs.backend.disk.tables.Tables;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns the space of values that were replaced or removed. It takes segments of the {@link CommitLog} that are mostly unused
 * through these steps. A crash between them leaves a segment that is cleaned again.
 * <ol>
 * <li>Ordinary transactions append the values that rows still point to. They also repeat each {@link LogEntry.Obsolete} whose
 *     value is in another segment, or a rebuild would bring deleted files back.
 * <li>A checkpoint makes meta.db durable. Then no replay and no query needs the segment.
 * <li>The file is deleted.
 * </ol>
 */
final class LogCleaner {
    private static final Logger log = LoggerFactory.getLogger(LogCleaner.class);

    /** Segments that share a checkpoint. */
    private static final int SEGMENTS_AT_ONCE = 4;

    /** Limits of one transaction, which keep the others in its group waiting for a few milliseconds. */
    private static final int PAGE_ENTRIES = 256;

    private static final int PAGE_BYTES = 1 << 20;

    /** After so many runs, about six hours, the cleaner forgets {@link #otherBytes} and looks at those segments again. */
    private static final int RUNS_TO_FORGET = 20_000;

    static final int RUNS_REMEMBERED = 8;

    private final Path root;
    private final Disk disk;
    private final MetadataDatabase metadata;
    private final CommitLog commitLog;
    private final SpareFile spare;

    /** By segment: needed bytes that the table does not count. They are repeated marks, and the values of damaged rows. */
    private final Map<Long, Long> otherBytes = new ConcurrentHashMap<>();

    /** Segments after the first step. */
    private final Set<Long> emptied = new HashSet<>();

    /** The position up to which meta.db must be durable before they are deleted. 0 until their counts are removed. */
    private long emptiedAt;

    /** The live bytes of the segments in the last runs, oldest first. */
    private final Queue<Map<Long, Long>> history = EvictingQueue.create(RUNS_REMEMBERED);

    private long runs;

    /** The segments up to this one are cleaned for a smaller gain than usual. */
    private volatile long compactUpTo = -1;

    private volatile long valueBytes;

    /** The end of the log when {@link #valueBytes} was counted. */
    private long countedAt = -1;

    private record Found(LogEntry entry, LogSpan span) {}

    private record Candidate(long segment, long liveBytes) {}

    LogCleaner(Path root, Disk disk, MetadataDatabase metadata, CommitLog commitLog) {
        this.root = root;
        this.disk = disk;
        this.metadata = metadata;
        this.commitLog = commitLog;
        this.spare = SpareFile.forCleaner(root, disk, commitLog.segmentBytes());
    }

    /** A node that hands over half of its shards has half of each segment left, which would usually stay as it is. Thread-safe. */
    void compact() {
        compactUpTo = LogSpan.segment(commitLog.end());
    }

    /** The bytes of the log that rows point to, as of the last {@link #count}. Thread-safe. */
    long valueBytes() {
        return valueBytes;
    }

    /** Reads nothing unless the log has grown. */
    synchronized void count() throws IOException {
        long end = commitLog.end();
        if (end != countedAt) {
            valueBytes =
                    liveBytes().values().stream().mapToLong(Long::longValue).sum();
            countedAt = end;
        }
    }

    /** @return whether there may be more to do at once */
    synchronized boolean clean() throws IOException {
        if (++runs % RUNS_TO_FORGET == 0) {
            otherBytes.clear();
        }
        List<Candidate> chosen = emptied.isEmpty() ? fitting(candidates()) : List.of();
        if (chosen.size() + emptied.size() > 0 && disk.freeBytes(root) < spare.bytes()) {
            spare.release();
            // The rows that meta.db lacks get their room first. If moved values took it, no checkpoint could ever free
            // a segment.
            metadata.checkpoint();
            chosen = fitting(chosen);
        }
        for (Candidate candidate : chosen) {
            empty(candidate.segment());
        }
        if (!emptied.isEmpty()) {
            deleteEmptied();
        }
        if (emptied.isEmpty() && commitLog.sizes().size() > 1) {
            spare.ensure();
        }
        SpareFile.forWriter(root, disk).ensure();
        return chosen.size() == SEGMENTS_AT_ONCE;
    }

    /** Empties a segment, however little that gains. False if it stays, because of a damaged row or for lack of room. */
    synchronized boolean cleanNow(long segment) throws IOException {
        Candidate candidate = new Candidate(segment, liveBytes().getOrDefault(segment, 0L));
        if (commitLog.sizes().containsKey(segment)
                && !fitting(List.of(candidate)).isEmpty()) {
            empty(segment);
        }
        if (!emptied.isEmpty()) {
            deleteEmptied();
        }
        return !commitLog.sizes().containsKey(segment);
    }

    /** Whether a segment that no longer counts is still on the disk. */
    synchronized boolean hasEmptied() {
        return !emptied.isEmpty();
    }

    private Map<Long, Long> liveBytes() throws IOException {
        return metadata.read(snapshot -> snapshot.tables().values().liveBytes());
    }

    /** The segments that are worth cleaning, those that gain most first. */
    private List<Candidate> candidates() throws IOException {
        Store.Usage usage = new Store.Usage(0, 0, disk.freeBytes(root), disk.totalBytes(root));
        NavigableMap<Long, Long> sizes = new TreeMap<>(commitLog.sizes());
        if (sizes.lastEntry().getValue() < commitLog.segmentBytes() / 8
                || (!usage.isNearlyFull() && sizes.lastKey() > compactUpTo)) {
            sizes.pollLastEntry();
        }
        Map<Long, Long> live = sizes.isEmpty() ? new HashMap<>() : liveBytes();
        otherBytes.forEach((segment, bytes) -> live.merge(segment, bytes, Long::sum));
        history.add(live);
        sizes.entrySet()
                .removeIf(it -> !isWorthIt(it.getKey(), it.getValue(), live.getOrDefault(it.getKey(), 0L), usage));

        return sizes.keySet().stream()
                .map(segment -> new Candidate(segment, live.getOrDefault(segment, 0L)))
                .sorted(Comparator.comparingLong(Candidate::liveBytes))
                .toList();
    }

    /** The first candidates, as far as the disk has room for their values. */
    private List<Candidate> fitting(List<Candidate> candidates) {
        long room = Math.max(disk.freeBytes(root), spare.heldBytes()) / 3 * 2;
        int count = 0;
        for (Candidate candidate : candidates) {
            room -= candidate.liveBytes();
            count += room >= 0 && count < SEGMENTS_AT_ONCE ? 1 : 0;
        }
        return candidates.subList(0, count);
    }

    /** The fuller the disk is, the more the cleaner copies for a byte that it gains. */
    private boolean isWorthIt(long segment, long size, long live, Store.Usage usage) {
        if (usage.isNearlyFull() || segment <= compactUpTo) {
            return size - live >= size / (usage.isFull() ? 32 : 8);
        }
        // While a caller is deleting the files of a segment, the rest is likely to follow.
        boolean shrinking = history.element().getOrDefault(segment, live) - live > size / 100;
        return live <= size / (shrinking ? 32 : 2);
    }

    private void empty(long segment) throws IOException {
        if (segment == commitLog.sizes().lastKey()) {
            commitLog.endSegment();
            // The first transaction may join a group that has begun already.
            metadata.writeNow(transaction -> true);
            metadata.writeNow(transaction -> true);
            if (segment == commitLog.sizes().lastKey()) {
                return; // the disk takes no new file
            }
        }
        if (!moveNeeded(segment)) {
            postpone(segment);
            return;
        }
        if (liveBytes().getOrDefault(segment, 0L) != 0) {
            // A row, its value or the count is damaged.
            metadata.repair().restoreAll();
            if (metadata.read(snapshot -> snapshot.tables().values().isNeeded(segment))) {
                log.warn("{} stays until its damaged rows are replaced; check the disk", commitLog.file(segment));
                metadata.noteDamagedRow();
                postpone(segment);
                return;
            }
        }
        emptied.add(segment);
        emptiedAt = 0;
        commitLog.retire(segment);
    }

    private void postpone(long segment) {
        otherBytes.put(segment, commitLog.sizes().getOrDefault(segment, 0L));
    }

    /** False if the file could not be opened, or the thread was interrupted. A later try may find its marks. */
    private boolean moveNeeded(long segment) {
        List<Found> page = new ArrayList<>();
        try {
            LogFile.read(commitLog.file(segment), 0, (entry, span) -> {
                if (entry instanceof LogEntry.Kept || isNeededMark(entry, segment)) {
                    page.add(new Found(entry, span));
                    if (page.size() == PAGE_ENTRIES
                            || span.end() - page.get(0).span().position() > PAGE_BYTES) {
                        move(page);
                    }
                }
            });
        } catch (IOException unreadable) {
            // The count tells the caller whether values are left.
            log.warn("{} cannot be read to its end: {}", commitLog.file(segment), unreadable.toString());
            if (unreadable instanceof ClosedChannelException
                    || (unreadable instanceof FileSystemException && !(unreadable instanceof NoSuchFileException))) {
                return false;
            }
        }
        move(page);
        return true;
    }

    private boolean isNeededMark(LogEntry entry, long segment) {
        long target = entry instanceof LogEntry.Obsolete mark ? LogSpan.segment(mark.position()) : segment;
        return target != segment && (commitLog.sizes().containsKey(target) || emptied.contains(target));
    }

    /** A failure is a CompletionException, which tells it from a read error. */
    private void move(List<Found> page) {
        metadata.write(transaction -> {
                    Tables tables = transaction.tables();
                    for (Found found : page) {
                        if (found.entry() instanceof LogEntry.Content content) {
                            tables.registers().moveContent(content, found.span());
                        } else if (found.entry() instanceof LogEntry.Fast fast) {
                            tables.pendingWrites().move(fast, found.span());
                        } else if (found.entry() instanceof LogEntry.Kept value) {
                            tables.registers().move(value, found.span());
                        } else {
                            LogSpan repeated = tables.sql().log(found.entry());
                            otherBytes.merge(LogSpan.segment(repeated.position()), (long) repeated.bytes(), Long::sum);
                        }
                    }
                    return true;
                })
                .join();
        page.clear();
    }

    private void deleteEmptied() throws IOException {
        if (emptiedAt == 0) {
            metadata.change(transaction -> emptied.forEach(segment -> {
                transaction.tables().values().forget(segment);
                transaction.tables().wipes().forget(segment);
            }));
            emptiedAt = commitLog.end();
        }
        Lock deleting = metadata.segmentsInUse().writeLock();
        if (metadata.checkpoint() >= emptiedAt && deleting.tryLock()) {
            try {
                for (long segment : emptied) {
                    Files.deleteIfExists(commitLog.file(segment));
                    metadata.segments().forget(segment);
                }
                disk.forceDirectory(root.resolve(CommitLog.DIRECTORY));
                emptied.clear();
            } finally {
                deleting.unlock();
            }
        }
    }
}
