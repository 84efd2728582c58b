package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.migration.OldJournal;
import io.keplerfs.backend.disk.tables.PendingWriteTable;
import io.keplerfs.backend.disk.tables.RegisterTable;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores registers and fast writes from what this node has. A damaged row gets its value back from the log, if that fits the
 * row's checksum. A row with a value that the log lacks gives it to the log, which also converts the rows of earlier releases.
 * {@code register.DamagedRegisters} replaces the remaining registers, because that takes the other owners.
 */
record ValueRepair(Path root, MetadataDatabase metadata) {
    private static final Logger log = LoggerFactory.getLogger(ValueRepair.class);
    private static final int PAGE_ROWS = 250;

    /** Reads every register and fast write. Returns the replacements of the registers that stay damaged. */
    List<RegisterRow> restoreAll() throws IOException {
        Map<RegisterKey, RegisterRow> damaged = new LinkedHashMap<>();
        RegisterKey cursor = null;
        do {
            cursor = checkPage(cursor, damaged);
        } while (cursor != null);
        restoreFastWrites();
        if (!damaged.isEmpty()) {
            restoreRegisters(damaged.keySet());
        }
        return List.copyOf(damaged.values());
    }

    void restoreFastWrites() throws IOException {
        List<PendingWriteTable.Stored> faulty =
                metadata.read(snapshot -> snapshot.tables().pendingWrites().faulty());
        Map<PendingWriteTable.Stored, PendingWriteRow> originals = new HashMap<>();
        faulty.stream().filter(PendingWriteTable.Stored::isWhole).forEach(row -> originals.put(row, row.write()));
        if (originals.size() < faulty.size()) {
            readLog((entry, span) -> faulty.forEach(row -> {
                if (entry instanceof LogEntry.Fast fast && !originals.containsKey(row) && row.isRowOf(fast.row())) {
                    log.warn("restoring a damaged fast write of {} from the log; check the disk", fast.key());
                    originals.put(row, fast.row());
                }
            }));
        }
        if (!originals.isEmpty()) {
            metadata.change(
                    transaction -> originals.forEach(transaction.tables().pendingWrites()::replace));
        }
    }

    /** @return the next cursor, null at the end */
    private @Nullable RegisterKey checkPage(@Nullable RegisterKey cursor, Map<RegisterKey, RegisterRow> damaged)
            throws IOException {
        List<RegisterTable.Check> page =
                metadata.read(snapshot -> snapshot.tables().registers().check(cursor, PAGE_ROWS));
        page.forEach(row -> row.replacement().ifPresent(replacement -> damaged.put(row.key(), replacement)));
        List<RegisterTable.Check> unlogged =
                page.stream().filter(RegisterTable.Check::isUnlogged).toList();
        if (!unlogged.isEmpty()) {
            metadata.change(transaction ->
                    unlogged.forEach(row -> transaction.tables().registers().logAgain(row.key())));
        }
        // A damaged key would be a wrong cursor.
        return page.size() < PAGE_ROWS
                ? null
                : page.stream()
                        .reduce((last, row) -> row.isSound() || !last.isSound() ? row : last)
                        .orElseThrow()
                        .key();
    }

    /** Removes the registers that it restores from the set. */
    private void restoreRegisters(Set<RegisterKey> damaged) throws IOException {
        Map<RegisterKey, LogEntry.Accepted> newest = new HashMap<>();
        readLog((entry, span) -> {
            if (entry instanceof LogEntry.Accepted value && damaged.contains(value.key())) {
                newest.put(value.key(), value);
            } else if (entry instanceof LogEntry.Split split && damaged.contains(split.key())) {
                joined(split, span).ifPresent(value -> newest.put(value.key(), value));
            }
        });
        for (LogEntry.Accepted value : newest.values()) {
            if (metadata.writeNow(transaction -> transaction.restoreDamaged(value))) {
                log.warn("restored the damaged row of register {} from the log; check the disk", value.key());
                damaged.remove(value.key());
            }
        }
    }

    /** Empty if the content is damaged, or belongs to a replaced value and is gone. */
    private Optional<LogEntry.Accepted> joined(LogEntry.Split split, LogSpan span) {
        try {
            Path segment = LogFile.segment(root.resolve(CommitLog.DIRECTORY), LogSpan.segment(span.position()));
            return Optional.of(LogFile.joined(split, segment));
        } catch (IOException lost) {
            return Optional.empty();
        }
    }

    /** Reads all of it, because the position in a damaged row may be wrong. */
    private void readLog(LogFile.Visitor visitor) throws IOException {
        Lock keeping = metadata.segmentsInUse().readLock();
        keeping.lock();
        try {
            List<Path> files = new ArrayList<>(new OldJournal(root).files());
            files.addAll(LogFile.segments(root.resolve(CommitLog.DIRECTORY)));
            for (Path file : files) {
                try {
                    LogFile.read(file, 0, visitor);
                } catch (IOException unreadable) {
                    log.warn("{} cannot be read to its end: {}", file, unreadable.toString());
                }
            }
        } finally {
            keeping.unlock();
        }
    }
}
