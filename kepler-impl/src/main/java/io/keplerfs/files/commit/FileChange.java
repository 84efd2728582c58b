package io.keplerfs.files.commit;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.util.Optional;

/** One change of a file, as {@link FileRules} sees it. */
public sealed interface FileChange {
    /** Where the content of a {@link Write} comes from. */
    enum Origin {
        CALLER,
        /** A copy, a join or the completion of a multipart upload. The file itself may be among its sources. */
        STORED_FILES,
        /** A file system has changed a part of the version that the condition names. */
        PATCH;

        public static Origin of(PutTarget put) {
            if (MoveClaim.isPatch(put.options())) {
                return PATCH;
            }
            return put.call().demand.kind() == Demand.Kind.JOIN ? STORED_FILES : CALLER;
        }
    }

    /** Makes a new current version. The manifest of a delete or an expiry is a marker. */
    record Write(VersionId id, Manifest manifest, WriteCondition condition, Origin origin) implements FileChange {
        boolean isDelete() {
            return manifest.content() instanceof Manifest.Marker;
        }
    }

    /**
     * Asks whether an append may build on the current version. The append then commits a {@link Write}, on the condition that this version
     * and its notes are unchanged.
     *
     * @param passed a move that the append has already tried to end
     */
    record Extension(WriteCondition condition, Optional<MoveNote> passed) implements FileChange {}

    /**
     * Changes the notes or the hold of a version, which keeps its id.
     *
     * @param version empty for the version that is current at the commit
     * @param rewraps whether the note with the data key may change
     */
    record NewNotes(Optional<VersionId> version, NotesEdit edit, boolean overridesHold, boolean rewraps)
            implements FileChange {
        public static NewNotes ofCurrent(NotesEdit edit) {
            return new NewNotes(Optional.empty(), edit, false, false);
        }
    }

    /** Makes the next notes of a version, or refuses. It runs on the loop, perhaps several times. */
    interface NotesEdit {
        Notes apply(FileInfo version) throws KeplerException;
    }

    /** Removes a version, or a page of older versions that no node has any more. */
    record Removal(VersionId name, WriteCondition condition, boolean overridesHold) implements FileChange {}

    /**
     * Brings a fast write to its owners.
     *
     * @param isSuperseded whether the current value comes later than the fast write
     * @param losesCurrent whether it would replace content that its writer did not know, and that is no conflict yet
     */
    record Delivery(VersionId id, boolean isSuperseded, boolean losesCurrent) implements FileChange {}
}
