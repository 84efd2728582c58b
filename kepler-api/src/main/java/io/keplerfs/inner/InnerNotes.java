package io.keplerfs.inner;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import java.util.concurrent.CompletableFuture;

/** The part of {@code InnerBucket} that {@code CurrentNotes} needs. It names neither, so that they form no cycle. */
public interface InnerNotes {
    /**
     * Replaces the notes of the version that is current at the commit, if it has the notes that were seen. So an append in between does
     * not make it fail. It neither compares nor changes the notes that {@code CurrentNotes.withoutKey} leaves out.
     *
     * @param ifFile whether that version must be of the file that was seen
     */
    CompletableFuture<FileInfo> replaceCurrentNotesAsync(
            FileInfo seen, Notes notes, boolean overridesHold, boolean ifFile);

    /** Replaces all notes of the version that was seen, if it is still the current one and has the notes that were seen. */
    CompletableFuture<FileInfo> replaceNotesIfCurrentAsync(FileInfo seen, Notes notes, boolean overridesHold);
}
