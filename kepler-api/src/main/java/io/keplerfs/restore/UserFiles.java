package io.keplerfs.restore;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.ReservedKeys;

/**
 * Tells the files of users from the locks, reservations, drafts and claims of a file system. Those belong to a process that ran at the
 * time of the backup, so no tool restores or reports them.
 */
public final class UserFiles {
    private UserFiles() {}

    /** A lease is empty, so a file with its name and with content belongs to a user. */
    public static boolean includes(String key, long sizeBytes) {
        return !ReservedKeys.isDraft(key) && !(sizeBytes == 0 && ReservedKeys.hasLeaseName(key));
    }

    public static boolean includes(FileInfo file) {
        return includes(file.key(), file.sizeBytes());
    }

    /** The notes without the note and the tag that a move has left, and without the date that a rebuild has added. */
    public static Notes withoutOwnNotes(Notes notes) {
        Notes untagged = (MoveNote.isTagOfClaim(notes.tag()) ? notes.withTag("") : notes).without(StateDate.NOTE);
        return MoveNote.in(notes.pairs()).isPresent() ? untagged.without(MoveNote.NAME) : untagged;
    }
}
