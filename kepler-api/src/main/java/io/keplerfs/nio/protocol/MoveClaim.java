package io.keplerfs.nio.protocol;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * The claim of a mover on one version of a file. It is a {@link MoveNote}, and has all that another process needs to complete the move.
 * The copy inherits the note, and so knows where it came from. On any other version, the note means nothing.
 *
 * @param replaced the version that the target must have, or {@link VersionId#NONE} if it must not exist
 */
public record MoveClaim(
        boolean isOpen, String sourceKey, VersionId source, String targetKey, VersionId replaced, VersionId id) {
    static final String NOTE = MoveNote.NAME;

    /** The claim that is on its way to move this very version. */
    public static Optional<MoveClaim> on(FileInfo file) {
        return everOn(file).filter(MoveClaim::isOpen);
    }

    /** As {@link #on}, or the claim that was released last. */
    static Optional<MoveClaim> everOn(FileInfo file) {
        return in(file.notes())
                .filter(claim -> claim.source.equals(file.version()) && claim.sourceKey.equals(file.key()));
    }

    /** The claim whose copy this version is. */
    static Optional<MoveClaim> behind(FileInfo file) {
        return in(file.notes()).filter(claim -> claim.isOpen && claim.id.equals(file.version()));
    }

    static Optional<MoveClaim> in(Notes notes) {
        return MoveNote.in(notes.pairs())
                .map(note -> new MoveClaim(
                        note.isOpen(),
                        note.sourceKey(),
                        VersionId.parse(note.source()),
                        note.targetKey(),
                        VersionId.parse(note.replaced()),
                        VersionId.parse(note.id())));
    }

    /**
     * Adds the condition that the file still has this version, and that no mover has claimed it. Otherwise a change could be built on
     * content that has moved away, and that content would exist twice.
     */
    public static PutOptions ifUnchanged(PutOptions options, FileInfo file) {
        return options.withIfMatch(file.etag()).withIfNotTag(MoveNote.claimedTag(file.etag()));
    }

    /** Whether the notes have a tag that no claim has set. */
    static boolean hasTagOfWriter(Notes notes) {
        return AttributeNotes.isTagOfWriter(notes.tag());
    }

    /** Whether the target must not exist. */
    public boolean createsTarget() {
        return replaced.equals(VersionId.NONE);
    }

    /** Whether the two claims differ at most in their mover. The condition on the target lets only one of them make its copy. */
    boolean isSameMoveAs(MoveClaim other) {
        return sourceKey.equals(other.sourceKey)
                && source.equals(other.source)
                && targetKey.equals(other.targetKey)
                && replaced.equals(other.replaced);
    }

    MoveClaim released() {
        return new MoveClaim(false, sourceKey, source, targetKey, replaced, id);
    }

    /** An open claim also sets the tag, because a node of an older release does not read the note when it checks a condition. */
    Notes addTo(Notes notes) {
        MoveNote note =
                new MoveNote(isOpen, sourceKey, source.toString(), targetKey, replaced.toString(), id.toString());
        Notes noted = notes.with(NOTE, note.text());
        return hasTagOfWriter(notes) ? noted : noted.withTag(isOpen ? MoveNote.claimedTag(source.toString()) : "");
    }

    /** The condition of the copy. It waits for a claim on its target, or two opposite moves could swap their files. */
    PutOptions condition() {
        return createsTarget()
                ? PutOptions.ifAbsent()
                : conditionInRing().withIfNotTag(MoveNote.claimedTag(replaced.toString()));
    }

    /** The condition of the copy that goes first among moves that wait for each other. */
    PutOptions conditionInRing() {
        return PutOptions.ifMatch(replaced.toString());
    }
}
