package io.keplerfs.nio.content;

import io.keplerfs.FileInfo;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.nio.protocol.FileNotes;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides what a draft may overwrite if somebody has changed its name since the channel has seen it. {@code NextVersion} carries the
 * verdict out. Change this table rather than adding a case elsewhere.
 *
 * <pre>
 * row      of                                       if somebody has changed the name
 * append   APPEND                                   adds to whichever file has the name, so it needs no verdict
 * replace  the first store after TRUNCATE_EXISTING  wins, unless a hole covers the other's bytes. A stalled one is refused if it would
 *                                                   replace its retry, or cut off what others have appended or edited
 * create   a plain writer of a new file             writes over the start of that file, or is refused
 * edit     all others                               is refused
 * </pre>
 *
 * <p>Four rules complete the table:
 *
 * <ol>
 *   <li>An appender truncates only the log that it has opened or begun ({@code AppendingFile}).
 *   <li>A store keeps the attributes of the file that it finds, or else those that the channel knew last ({@code NextVersion}).
 *   <li>A file system stores its own appended bytes before it reads or copies their file ({@code BucketFileSystem.storeAppendsTo}),
 *       and the edits of its channels before a copy ({@code OpenFile.storeEditsOf}).
 *   <li>Its move takes its writers along, and its delete discards their drafts, except those of copies ({@code OpenFile.endsWith}).
 *       A name is missing unless it has a file, or a draft that would create one ({@code OpenFile.wouldCreate}).
 * </ol>
 *
 * @param isStalled whether the writer may have given up halfway, and its retry may have overtaken it
 * @param isCopy whether the store ends a copy that replaces. Such a copy is one call, so it may take effect after all changes beside it
 * @param hasFileIds false if each append looks like a new file
 */
public record OverwriteRule(Row row, boolean isStalled, boolean isCopy, boolean hasFileIds) {
    /** A sender rarely tries again sooner. A quicker writer saves the condition, which costs a round trip. */
    public static final Duration STALLED_AFTER = Duration.ofSeconds(2);

    public enum Row {
        REPLACE,
        CREATE,
        EDIT
    }

    public enum Verdict {
        /** The draft becomes the content of the file. */
        STORE,
        /** The draft is written over the start of the file. */
        MERGE,
        /** The content stays, because it already begins with the draft. */
        KEEP,
        REFUSE
    }

    /** Whether the verdict is to store, whichever file has the name. Any other store may replace only the version that was judged. */
    public boolean alwaysWins(Draft draft) {
        return row == Row.REPLACE && !draft.hasHoles() && !isStalled;
    }

    /** Judges a draft whose name now has another version, or no file. */
    public Verdict judge(Draft draft, Optional<FileInfo> current) throws IOException {
        if (current.isEmpty()) {
            return row == Row.EDIT ? Verdict.REFUSE : Verdict.STORE;
        }
        FileInfo other = current.get();
        return switch (row) {
            case REPLACE -> draft.hasHoleOver(other) ? Verdict.REFUSE : replace(draft, other);
            case CREATE -> draft.hasHoleOver(other) ? Verdict.REFUSE : create(draft, other);
            case EDIT -> Verdict.REFUSE;
        };
    }

    private Verdict replace(Draft draft, FileInfo other) throws IOException {
        if (!isStalled || FileNotes.isFragment(other)) {
            return Verdict.STORE;
        } else if (!draft.isBeginningOf(other)) {
            // On a disk, the open has emptied the file, and what others have written beyond the draft since then stays.
            return !isCopy && isChangedInPlace(other) && other.sizeBytes() > draft.sizeBytes()
                    ? Verdict.REFUSE
                    : Verdict.STORE;
        }
        // A copy is one call, so it may have taken effect just before the write of the longer file.
        return isCopy ? Verdict.KEEP : Verdict.REFUSE;
    }

    /** Whether an append or an edit may have made this version. */
    private boolean isChangedInPlace(FileInfo file) {
        return !(hasFileIds && file.fileId().equals(file.version()))
                && MoveClaim.behind(file).isEmpty();
    }

    private static Verdict create(Draft draft, FileInfo other) throws IOException {
        if (draft.isSmall()) {
            return draft.sizeBytes() == 0 ? Verdict.KEEP : Verdict.MERGE;
        } else if (other.sizeBytes() <= draft.sizeBytes()) {
            return Verdict.STORE;
        }
        return draft.isBeginningOf(other) ? Verdict.KEEP : Verdict.REFUSE;
    }
}
