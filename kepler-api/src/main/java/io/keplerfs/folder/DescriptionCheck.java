package io.keplerfs.folder;

import io.keplerfs.CopyAccess;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.text.S3Notes;

/** Says whether a stored file has the content type, the metadata and the notes that a transfer would give it. */
final class DescriptionCheck {
    private DescriptionCheck() {}

    /** A local file has no description, so only what the options give counts. What another writer has set stays. */
    static boolean fitsUpload(FileInfo stored, PutOptions put) {
        Notes notes = put.notes();
        return (!namesType(put) || put.contentType().equals(stored.contentType()))
                && (put.metadata().isEmpty() || put.metadata().equals(stored.metadata()))
                && (notes.tag().isEmpty() || notes.tag().equals(stored.notes().tag()))
                && stored.notes().pairs().entrySet().containsAll(notes.pairs().entrySet())
                && isHeldIfWanted(stored, notes);
    }

    /** Follows the rules of {@link io.keplerfs.Bucket#join} for what a copy inherits. */
    static boolean fitsCopy(FileInfo original, FileInfo copy, PutOptions put) {
        boolean inherits = put.notes().equals(Notes.NONE) && put.notesAtEnd().isEmpty();
        boolean inheritsType = inherits && put.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE);
        Notes notes = inherits ? original.notes() : put.notes();
        return copy.contentType().equals(inheritsType ? original.contentType() : put.contentType())
                && copy.metadata().equals(inherits && put.metadata().isEmpty() ? original.metadata() : put.metadata())
                && (put.notesAtEnd().isPresent() || hasNotes(ofContent(copy.notes()), ofContent(notes)))
                && isHeldIfWanted(copy, put.notes());
    }

    /** A copy may be encrypted under another key than its original. */
    private static Notes ofContent(Notes notes) {
        Notes left = notes;
        for (String name : S3Notes.OF_STORED_BYTES) {
            left = left.without(name);
        }
        return left;
    }

    /** A copy may lack grants, because {@link CopyAccess} drops some by the settings of the buckets. It never has more. */
    private static boolean hasNotes(Notes copy, Notes wanted) {
        CopyAccess noGrants = CopyAccess.UNKNOWN_SOURCE;
        return noGrants.notesOf(copy)
                        .withHold(Hold.NONE)
                        .equals(noGrants.notesOf(wanted).withHold(Hold.NONE))
                && CopyAccess.canResultIn(wanted, copy);
    }

    /** Only options that were given a type keep it for any name. */
    private static boolean namesType(PutOptions put) {
        return put.withContentTypeOf("any.html").contentType().equals(put.contentType());
    }

    /** The end of a retention moves with each call, and is no reason for another version. */
    private static boolean isHeldIfWanted(FileInfo stored, Notes wanted) {
        return wanted.hold().equals(Hold.NONE) || !stored.notes().hold().equals(Hold.NONE);
    }
}
