package io.keplerfs.files.commit;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** One change of a file, as {@link FileRules} sees it. */
public sealed interface FileChange {
    /** Where the content of a {@link Write} comes from. Nodes send the position of a constant, so add new ones at the end. */
    enum Origin {
        CALLER,
        /** A copy, a join or the completion of a multipart upload. The file itself may be among its sources. */
        STORED_FILES,
        /** A file system has changed a part of the version that the condition names. */
        PATCH,
        /** A file system has replaced all content, and the file keeps the attributes that it has at the commit. */
        REWRITE,
        /** A restore writes a version that its cluster had written while the bucket kept versions. */
        RESTORED_VERSION,
        /** A restore writes a version that the next one without versioning replaces. */
        RESTORED_FILE,
        /** As {@link #REWRITE}, but the file also gets those attributes of the write that it lacks. */
        REWRITE_WITH_ATTRIBUTES;

        public boolean isRestore() {
            return this == RESTORED_VERSION || this == RESTORED_FILE;
        }

        public static Origin of(PutTarget put) {
            if (put.options().restoredDate().isPresent()) {
                return put.options().restoredAsVersioned() ? RESTORED_VERSION : RESTORED_FILE;
            } else if (isPatch(put)) {
                return PATCH;
            } else if (put.options().keepsAttributes()) {
                return REWRITE;
            } else if (put.options().addsAttributes()) {
                return REWRITE_WITH_ATTRIBUTES;
            }
            return put.call().demand.kind() == Demand.Kind.JOIN ? STORED_FILES : CALLER;
        }

        /**
         * Clients of every release mark a patch by inheriting from the version under the condition of {@link MoveClaim#ifUnchanged}. The
         * copy of a move is no patch.
         */
        private static boolean isPatch(PutTarget put) {
            return put.options().inherits()
                    && put.condition().excludesClaim()
                    && !put.options().notes().pairs().containsKey(MoveNote.NAME);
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
     */
    record Extension(WriteCondition condition) implements FileChange {}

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
     * @param written names as its ancestors the versions that its node knew
     * @param isAtOnce whether nothing has held the delivery up
     * @param mayHideDelete whether a later tombstone may have been removed without its node's knowledge
     * @param overwritten the pending writes that a later write through its node has replaced
     * @param kept the versions that are already kept as conflicts
     * @param mergedMillis for a write of a former cluster, when the files of that cluster began to arrive
     */
    record Delivery(
            RegisterValue written,
            boolean isAtOnce,
            boolean mayHideDelete,
            Set<VersionId> overwritten,
            Set<VersionId> kept,
            OptionalLong mergedMillis)
            implements FileChange {}
}
