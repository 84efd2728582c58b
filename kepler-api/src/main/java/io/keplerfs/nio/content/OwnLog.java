package io.keplerfs.nio.content;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.inner.CurrentNotes;
import io.keplerfs.nio.protocol.FileNotes;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * The log that an appender may truncate. Its creation time tells a log that has grown from the next one, because appends, patches and
 * moves keep that note, and a put drops it. Without the note, only the version tells. Not thread-safe.
 */
public final class OwnLog {
    private FileInfo known;

    /** The bytes that the log had when the appender came to it after a rotation. */
    private long foreignBytes;

    /** Set if the caller may not change the notes, or if they are full. */
    private boolean isNoteRefused;

    public OwnLog(FileInfo opened) {
        known = opened;
    }

    public boolean mayCut(FileInfo current, long newSize) {
        return isSameLog(current) && newSize >= foreignBytes;
    }

    private boolean isSameLog(FileInfo file) {
        return file.version().equals(known.version())
                || (createdAt(known).isPresent() && createdAt(known).equals(createdAt(file)));
    }

    private static Optional<Instant> createdAt(FileInfo file) {
        return FileNotes.time(file.notes(), FileNotes.CREATED_AT);
    }

    /** Tells that the appender has added bytes at an offset, which has made this version. */
    public void appended(FileInfo longer, long offset) {
        boolean continuesWithoutNote = createdAt(known).isEmpty() && offset == known.sizeBytes();
        foreignBytes = isSameLog(longer) || continuesWithoutNote ? Math.min(foreignBytes, offset) : offset;
        known = longer;
    }

    public void truncated(FileInfo shorter) {
        known = shorter;
    }

    /** Tells of attributes that the appender's file system has set, which may include the creation time. */
    public void described(Map<String, String> attributes) {
        known = known.withNotes(FileNotes.with(known.notes(), attributes));
    }

    /** Gives the log a creation time unless it has one. No append must fail for that. */
    public void noteCreationTime(Bucket bucket) {
        if (isNoteRefused || createdAt(known).isPresent()) {
            return;
        }
        try {
            known = bucket.annotate(known.key(), Optional.empty(), this::withCreationTime);
        } catch (ForbiddenException | InvalidRequestException | UnsupportedOperationException refused) {
            isNoteRefused = true;
        } catch (KeplerException leftToNextAppend) {
            // Until then, the version tells.
        }
    }

    /** Other notes than the known ones may have a creation time by now, or belong to the next log. */
    private Notes withCreationTime(Notes present) {
        return CurrentNotes.withoutKey(present).equals(CurrentNotes.withoutKey(known.notes()))
                ? FileNotes.withDistinctCreation(
                        present, FileNotes.modifiedAt(known), known.etag().hashCode())
                : present;
    }
}
