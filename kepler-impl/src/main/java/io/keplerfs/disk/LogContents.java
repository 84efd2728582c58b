package io.keplerfs.disk;

import io.keplerfs.disk.OfflineDirectory.FastWrite;
import io.keplerfs.disk.OfflineDirectory.NewestPlaces;
import io.keplerfs.disk.OfflineDirectory.Place;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Finds the newest values in the {@link CommitLog} and the {@link OldJournal} of a stopped node, without {@code meta.db}. */
final class LogContents {
    private final NewestPlaces places = new NewestPlaces(new HashMap<>(), new HashMap<>());
    private final Set<Long> obsolete = new HashSet<>();
    private final List<Path> files;
    private boolean complete = true;
    private long oldSequence;
    private long end;
    private long behindLastEntry;
    private int segmentsInUse;

    /** Reads all files, and adds what is wrong with them to the notes. */
    LogContents(Path root, List<String> notes) throws IOException {
        List<Path> segments = LogFile.segments(root.resolve(CommitLog.DIRECTORY));
        files = new ArrayList<>(new OldJournal(root).files());
        files.addAll(segments);
        for (Path file : files) {
            int damaged = LogFile.read(file, 0, (entry, span) -> visit(entry, span, file));
            if (damaged > 0) {
                complete = false;
                notes.add(file.getFileName() + " is damaged: " + damaged + " places skipped");
            }
        }
        if (segments.size() < segmentsInUse || (files.isEmpty() && Files.isDirectory(root))) {
            complete = false;
            notes.add("the commit log is not complete: segments are missing");
        }
        // An old journal may have left values out.
        complete &= files.size() == segments.size();
        places.registers().values().removeIf(place -> obsolete.contains(place.at()));
        places.fastWrites().values().removeIf(place -> obsolete.contains(place.at()));
    }

    private void visit(LogEntry entry, LogSpan span, Path file) {
        boolean followsDamage = span.position() != behindLastEntry && LogSpan.offset(span.position()) > 0;
        behindLastEntry = span.end();
        if (entry instanceof LogEntry.Accepted it) {
            places.registers().put(it.key(), new Place(it.ballot(), file, span.position()));
        } else if (entry instanceof LogEntry.Fast it) {
            places.fastWrites().put(new FastWrite(it.key(), it.id()), new Place(it.ballot(), file, span.position()));
        } else if (entry instanceof LogEntry.Obsolete it && !followsDamage) {
            // The mark follows the value that replaces. If that is damaged, an older version is better than none.
            obsolete.add(it.position());
        } else if (entry instanceof LogEntry.Commit it) {
            end = span.end();
            segmentsInUse = it.segments();
        } else if (entry instanceof LogEntry.OldGroup it) {
            oldSequence = it.sequence();
        } else if (entry instanceof LogEntry.OldRemoval it) {
            if (it.id() == null) {
                places.registers().remove(it.key());
            } else {
                places.fastWrites().remove(new FastWrite(it.key(), it.id()));
            }
        }
    }

    NewestPlaces places() {
        return places;
    }

    boolean isEmpty() {
        return files.isEmpty();
    }

    /** Whether a register that the log lacks was removed. */
    boolean isComplete() {
        return complete;
    }

    boolean isAheadOf(ReadOnlyDatabase database) throws IOException {
        return end > 0 ? end > database.number(CommitLog.POSITION) : oldSequence > database.number(OldJournal.SEQUENCE);
    }
}
