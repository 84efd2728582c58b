package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.log.LogTail;
import io.keplerfs.backend.disk.tables.Schema;
import io.keplerfs.backend.disk.tables.Tables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Reads the groups that the {@link CommitLog} has beyond {@code meta.db}. Used once.
 *
 * <p>The writer begins a group only when the one before is durable. So a power cut can tear only the last group, which nobody
 * was told of. Damage that is followed by a later group has hit an acknowledged one, and the replay refuses to go on. The
 * padding of the open segment is no later group. The replay also refuses a last group that is damaged and not just torn, see {@link
 * LogTail}.
 */
final class LogReplay {
    private final Path root;
    private final int schema;
    private final Consumer<LogEntry> target;
    private final List<LogEntry> group = new ArrayList<>();

    /** Position behind the last whole group. */
    private long end;

    /** Position behind the last entry. */
    private long next;

    /** Whether the group behind {@link #end} has a gap. */
    private boolean torn;

    private LogReplay(Path root, long from, int schema, Consumer<LogEntry> target) {
        this.root = root;
        this.end = from;
        this.schema = schema;
        this.target = target;
    }

    /** Repeats the changes behind a position in the open transaction, and returns the position behind the last whole group. */
    static long apply(Path root, long from, Tables tables) throws IOException {
        Map<Integer, String> texts = new HashMap<>();
        Consumer<LogEntry> redo = entry -> {
            if (entry instanceof LogEntry.Statement statement) {
                String text =
                        texts.merge(statement.number(), statement.text(), (last, own) -> own.isEmpty() ? last : own);
                tables.sql().updateUnlogged(text, statement.values());
            } else {
                tables.digests().apply(entry);
            }
        };
        return new LogReplay(root, from, Schema.refuseNewer(tables.sql()), redo).run();
    }

    /** Throws what {@link #apply} would throw for the log, and changes nothing. */
    static void check(Path root, long from, int schema) throws IOException {
        new LogReplay(root, from, schema, entry -> {}).run();
    }

    private long run() throws IOException {
        Path directory = root.resolve(CommitLog.DIRECTORY);
        List<Path> segments = LogFile.segments(directory);
        long first = LogSpan.segment(end);
        long last = Math.max(first, segments.isEmpty() ? 0 : LogFile.number(segments.get(segments.size() - 1)));
        for (long number = first; number <= last; number++) {
            Path file = LogFile.segment(directory, number);
            next = Math.max(end, LogSpan.startOf(number));
            if (!Files.exists(file) || Files.size(file) < LogSpan.offset(next)) {
                throw DataDirectory.lostPromises(
                        root, file + " is missing or cut short, or meta.db is older than the commit log");
            }
            long fileEnd = LogSpan.startOf(number) + Files.size(file);
            long writtenEnd = LogSpan.startOf(number) + LogFile.unpaddedBytes(file);
            LogFile.read(file, LogSpan.offset(next), (entry, span) -> visit(entry, span, writtenEnd));
            long whole = Math.max(end, LogSpan.startOf(number));
            if (fileEnd > whole && (number < last || !LogTail.isTorn(file, whole))) {
                throw damaged();
            }
        }
        return end;
    }

    private void visit(LogEntry entry, LogSpan span, long writtenEnd) throws IOException {
        torn |= span.position() != next;
        next = span.end();
        if (entry instanceof LogEntry.Statement statement && statement.isBlank()) {
            throw DataDirectory.lostPromises(root, "meta.db in " + root + " is older than the commit log beside it");
        } else if (!(entry instanceof LogEntry.Commit commit)) {
            group.add(entry);
        } else if (commit.previousEnd() != end || (torn && next < writtenEnd)) {
            throw damaged();
        } else if (commit.schema() != schema) {
            throw DataDirectory.lostPromises(root, "meta.db in " + root + " is older than the commit log beside it");
        } else if (!torn) {
            group.forEach(target);
            group.clear();
            end = next;
        }
    }

    private IOException damaged() {
        Path file = LogFile.segment(root.resolve(CommitLog.DIRECTORY), LogSpan.segment(end));
        return DataDirectory.lostPromises(
                root, "the commit log is damaged behind byte " + LogSpan.offset(end) + " of " + file);
    }
}
