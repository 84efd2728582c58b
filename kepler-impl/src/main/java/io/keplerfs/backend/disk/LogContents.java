package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.OfflineDirectory.Place;
import io.keplerfs.backend.disk.OfflineDirectory.ValueId;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.migration.OldJournal;
import io.keplerfs.base.wire.MalformedMessageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the newest values in the {@link CommitLog} and the {@link OldJournal} of a stopped node, without {@code meta.db}. */
final class LogContents {
    private final Map<ValueId, Place> places = new HashMap<>();
    private final Set<Long> obsolete = new HashSet<>();
    private final List<Path> files;
    private final boolean complete;
    private long oldSequence;
    private long end;
    private long behindLastEntry;
    private int segmentsInUse;
    private boolean hasGaps;

    /** Reads all files, and adds what is wrong with them to the notes. */
    LogContents(Path root, List<String> notes) throws IOException {
        List<Path> segments = LogFile.segments(root.resolve(CommitLog.DIRECTORY));
        files = new ArrayList<>(new OldJournal(root).files());
        files.addAll(segments);
        int notesBefore = notes.size();
        for (Path file : files) {
            read(file, notes);
        }
        if (segments.size() < segmentsInUse || (files.isEmpty() && Files.isDirectory(root))) {
            notes.add("the commit log is not complete: segments are missing");
            hasGaps = true;
        }
        // An old journal may have left values out.
        complete = notes.size() == notesBefore && files.size() == segments.size();
        places.values().removeIf(place -> obsolete.contains(place.at()));
    }

    private void read(Path file, List<String> notes) throws IOException {
        try {
            int damaged = LogFile.read(file, 0, (entry, span) -> visit(entry, span, file));
            boolean isLast = file.equals(files.get(files.size() - 1));
            if (damaged > 0 && isLast && endsWithPadding(file)) {
                damaged--;
            }
            if (damaged > 0) {
                notes.add(file.getFileName() + " is damaged: " + damaged + " places skipped");
                hasGaps |= !isLast;
            }
        } catch (IOException unreadable) {
            if (unreadable.getCause() instanceof MalformedMessageException) {
                throw unreadable;
            }
            notes.add(file.getFileName() + " cannot be read to its end: " + unreadable);
            hasGaps = true;
        }
    }

    /** Whether only zeros follow the last group, and no more than the open segment is padded with. */
    private boolean endsWithPadding(Path file) throws IOException {
        if (!file.endsWith(LogFile.segment(Path.of(CommitLog.DIRECTORY), LogFile.number(file)))) {
            return false;
        }
        long whole = Math.max(0, end - LogSpan.startOf(LogFile.number(file)));
        long rest = Files.size(file) - whole;
        return rest > 0 && rest <= CommitLog.PADDING_BYTES && LogFile.unpaddedBytes(file) == whole;
    }

    private void visit(LogEntry entry, LogSpan span, Path file) {
        boolean followsDamage = span.position() != behindLastEntry && LogSpan.offset(span.position()) > 0;
        hasGaps |= followsDamage && LogSpan.segment(span.position()) > 0;
        if (followsDamage && entry instanceof LogEntry.Split it && it.content().end() == span.position()) {
            return; // its content is the damaged entry, so the damage goes on
        }
        behindLastEntry = span.end();
        if (entry instanceof LogEntry.Accepted it) {
            places.put(new ValueId(it.key(), null), new Place(it.ballot(), file, span.position()));
        } else if (entry instanceof LogEntry.Split it) {
            places.put(new ValueId(it.key(), null), new Place(it.ballot(), file, span.position()));
        } else if (entry instanceof LogEntry.Fast it) {
            places.put(new ValueId(it.key(), it.id()), new Place(it.ballot(), file, span.position()));
        } else if (entry instanceof LogEntry.Obsolete it && !followsDamage) {
            // The mark follows the value that replaces. If that is damaged, an older version is better than none.
            obsolete.add(it.position());
        } else if (entry instanceof LogEntry.Commit it) {
            end = span.end();
            segmentsInUse = it.segments();
        } else if (entry instanceof LogEntry.OldGroup it) {
            oldSequence = it.sequence();
        } else if (entry instanceof LogEntry.OldRemoval it) {
            places.remove(new ValueId(it.key(), it.id()));
        }
    }

    Map<ValueId, Place> places() {
        return places;
    }

    boolean isEmpty() {
        return files.isEmpty();
    }

    /** Whether more is lost than the torn end that a crash leaves. */
    boolean hasGaps() {
        return hasGaps;
    }

    /** Whether a register that the log lacks was removed. */
    boolean isComplete() {
        return complete;
    }

    boolean isAheadOf(ReadOnlyDatabase database) {
        return end > 0 ? end > database.number(CommitLog.POSITION) : oldSequence > database.number(OldJournal.SEQUENCE);
    }
}
