package io.keplerfs.restore;

import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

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

    /** Whether it is the file of a {@link io.keplerfs.lock.Lease}, whose next token follows from its date. */
    public static boolean isLock(long sizeBytes, Map<String, String> metadata) {
        return sizeBytes == 0 && metadata.containsKey("lease-token");
    }

    /** The notes without the note and the tag that a move has left, and without the date that a rebuild has added. */
    public static Notes withoutOwnNotes(Notes notes) {
        Notes untagged = (MoveNote.isTagOfClaim(notes.tag()) ? notes.withTag("") : notes).without(StateDate.NOTE);
        return MoveNote.in(notes.pairs()).isPresent() ? untagged.without(MoveNote.NAME) : untagged;
    }

    /**
     * Names what the present copy of a version lacks of a saved one: each pair that differs, the tag, and a hold that was firmer. The
     * traces of a move do not count, nor do the notes about the stored bytes, which a rebuild or a change of keys writes anew.
     */
    public static List<String> lackingNotes(FileInfo present, FileInfo saved, Instant now) {
        Notes has = withoutOwnNotes(present.notes());
        Notes wanted = withoutOwnNotes(saved.notes());
        Set<String> names = otherPairs(has, wanted);
        if (hasNoTimeBut(saved.modifiedAt(), wanted)
                && (hasNoTimeBut(saved.modifiedAt(), has) || hasNoTimeBut(present.modifiedAt(), has))) {
            names.remove(AttributeNotes.MODIFIED_AT);
        }
        List<String> lacking = new ArrayList<>(names);
        if (!has.tag().equals(wanted.tag())) {
            lacking.add("tag");
        }
        if (!isAsFirm(has.hold(), wanted.hold(), now)) {
            lacking.add(wanted.hold().toString());
        }
        return lacking;
    }

    /** Whether two states of a file agree in the pairs that an append keeps. */
    public static boolean haveSameLastingNotes(Notes one, Notes other) {
        return otherPairs(one, other).stream().noneMatch(AttributeNotes::outlivesChange);
    }

    private static Set<String> otherPairs(Notes one, Notes other) {
        Set<String> names = new TreeSet<>(one.pairs().keySet());
        names.addAll(other.pairs().keySet());
        names.removeIf(name -> S3Notes.OF_STORED_BYTES.contains(name)
                || Objects.equals(one.pairs().get(name), other.pairs().get(name)));
        return names;
    }

    /** A claim copies the time of the write into a note, so that the target of the move inherits it. */
    private static boolean hasNoTimeBut(Instant writtenAt, Notes notes) {
        String noted = notes.pairs().get(AttributeNotes.MODIFIED_AT);
        return noted == null || noted.equals(writtenAt.toString());
    }

    private static boolean isAsFirm(Hold present, Hold saved, Instant now) {
        boolean keepsRetention = !saved.until().isAfter(now)
                || (!present.until().isBefore(saved.until())
                        && (present.mode() == saved.mode() || present.mode() == Hold.Mode.COMPLIANCE));
        return keepsRetention && (present.legal() || !saved.legal());
    }
}
