package io.keplerfs.inner;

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
    /** The claim that is on its way to move this very version. */
    public static Optional<MoveClaim> on(FileInfo file) {
        return everOn(file).filter(MoveClaim::isOpen);
    }

    /** As {@link #on}, or the claim that was released last. */
    public static Optional<MoveClaim> everOn(FileInfo file) {
        return in(file.notes())
                .filter(claim -> claim.source.equals(file.version()) && claim.sourceKey.equals(file.key()));
    }

    /** The claim whose copy this version is. */
    public static Optional<MoveClaim> behind(FileInfo file) {
        return in(file.notes()).filter(claim -> claim.isOpen && claim.id.equals(file.version()));
    }

    public static Optional<MoveClaim> in(Notes notes) {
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
        return options.withIfMatch(file.etag()).withIfUnclaimed();
    }

    /** Whether a version has an open claim in its notes, as the source and the copy of a move do. */
    public static boolean isOpenIn(FileInfo file) {
        return in(file.notes()).filter(MoveClaim::isOpen).isPresent();
    }

    /** The notes that a copy takes from this version. It gets no tag of a claim, no claim of an earlier move, and no mark of the trash or of an outbox. */
    public static Notes forCopyOf(VersionId version, Notes notes) {
        Notes untagged = TrashEntry.withoutMark(hasTagOfWriter(notes) ? notes : notes.withTag(""))
                .without(OutboxNote.NAME);
        return in(notes).filter(claim -> !claim.source.equals(version)).isPresent()
                ? untagged.without(MoveNote.NAME)
                : untagged;
    }

    /** Whether the notes have a tag that no claim has set. */
    static boolean hasTagOfWriter(Notes notes) {
        return AttributeNotes.isTagOfWriter(notes.tag());
    }

    /** Whether the target must not exist. */
    public boolean createsTarget() {
        return replaced.equals(VersionId.NONE);
    }

    /** Whether the copy of this claim came too late, which a target that came and went lets happen. Its inherited notes tell. */
    boolean isVoidIn(FileInfo copy) {
        return createsTarget()
                && in(copy.notes())
                        .filter(noted -> noted.source.equals(source) && !(noted.isOpen && noted.id.equals(id)))
                        .isPresent();
    }

    /** Whether the two claims differ at most in their mover. The condition on the target lets only one of them make its copy. */
    boolean isSameMoveAs(MoveClaim other) {
        return sourceKey.equals(other.sourceKey)
                && source.equals(other.source)
                && targetKey.equals(other.targetKey)
                && replaced.equals(other.replaced);
    }

    /**
     * This claim with the keys that the bucket itself has, because a wrapper may have put a prefix before them.
     *
     * @param key that of the source or of the copy, with the prefix
     * @return empty if the claim names another file
     */
    public Optional<MoveClaim> withPrefixOf(String key, boolean isSource) {
        String named = isSource ? sourceKey : targetKey;
        if (!key.endsWith(named)) {
            return Optional.empty();
        }
        String prefix = key.substring(0, key.length() - named.length());
        return Optional.of(new MoveClaim(isOpen, prefix + sourceKey, source, prefix + targetKey, replaced, id));
    }

    public MoveClaim released() {
        return new MoveClaim(false, sourceKey, source, targetKey, replaced, id);
    }

    /** An open claim also sets the tag, because a node of an older release does not read the note when it checks a condition. */
    public Notes addTo(Notes notes) {
        MoveNote note =
                new MoveNote(isOpen, sourceKey, source.toString(), targetKey, replaced.toString(), id.toString());
        Notes noted = notes.with(MoveNote.NAME, note.text());
        return hasTagOfWriter(notes)
                ? noted
                : noted.withTag(isOpen ? new Trait.Claim(source.toString(), true).tag() : "");
    }

    /** The condition of the copy. It waits for a claim on its target, or two opposite moves could swap their files. */
    PutOptions condition() {
        return createsTarget() ? PutOptions.ifAbsent() : conditionInRing().withIfUnclaimed();
    }

    /** The condition of the copy that goes first among moves that wait for each other. */
    PutOptions conditionInRing() {
        return PutOptions.ifMatch(replaced.toString());
    }
}
