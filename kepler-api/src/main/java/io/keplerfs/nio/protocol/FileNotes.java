package io.keplerfs.nio.protocol;

import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.S3Notes;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Names the notes that hold the attributes of a file, and says which notes outlive a change of its content.
 *
 * <p>They are ordinary notes, and need no format level. A directory has its notes on its marker, and
 * {@code nio-implicit} is {@code true} on a marker that the file system has written by itself.
 */
public final class FileNotes {
    /** As in {@code rw-r--r--}. */
    public static final String PERMISSIONS = AttributeNotes.PERMISSIONS;

    public static final String OWNER = AttributeNotes.OWNER;
    public static final String GROUP = AttributeNotes.GROUP;

    /** In ISO 8601, as the other times. */
    public static final String MODIFIED_AT = AttributeNotes.MODIFIED_AT;

    public static final String ACCESSED_AT = AttributeNotes.ACCESSED_AT;
    public static final String CREATED_AT = AttributeNotes.CREATED_AT;

    /** The size of a file that a copy has left whose source had failed. The note means nothing once the file has another size. */
    public static final String FRAGMENT = "nio-fragment";

    private FileNotes() {}

    /** The time in a note. Empty if the note is missing, or if somebody has written something else into it. */
    public static Optional<Instant> time(Notes notes, String name) {
        try {
            return Optional.ofNullable(notes.pairs().get(name)).map(Instant::parse);
        } catch (DateTimeException foreignNote) {
            return Optional.empty();
        }
    }

    /** Whether a failed copy has left this file. */
    public static boolean isFragment(FileInfo file) {
        return Long.toString(file.sizeBytes()).equals(file.notes().pairs().get(FRAGMENT));
    }

    /** The time that was set, or else that of the write. */
    public static Instant modifiedAt(FileInfo file) {
        return time(file.notes(), MODIFIED_AT).orElse(file.modifiedAt());
    }

    /** The notes with which a copy has the same attributes. */
    public static Notes withTimeOf(FileInfo file) {
        return file.notes().with(MODIFIED_AT, modifiedAt(file).toString());
    }

    /** The notes of a copy that keeps only the permissions, as on a disk. They equal the given ones if those have no other attribute. */
    public static Notes ofPlainCopy(Notes original, Instant now) {
        Notes kept = only(original, name -> name.equals(PERMISSIONS) || !isAttribute(name));
        // Empty notes would tell the node to copy those of the original.
        return kept.equals(original) ? original : kept.with(MODIFIED_AT, now.toString());
    }

    /** Only the attributes. */
    public static Notes attributesIn(Notes notes) {
        return ofNewContent(only(notes, FileNotes::isAttribute));
    }

    /** What a file keeps when all its content is replaced. */
    public static Notes afterReplacement(Notes old) {
        return ofNewContent(only(old, AttributeNotes.OF_FILE::contains));
    }

    /**
     * What a file keeps when a part of it changes: all but the notes that tell of the old content, or of its origin. The old data key
     * tells the node how to encrypt, so the write needs {@link PutOptions#withInheritance}.
     */
    public static Notes afterChange(Notes old) {
        return ofNewContent(only(old, AttributeNotes::outlivesChange));
    }

    /** Replaces all attributes, and keeps the other notes. */
    public static Notes withAttributes(Notes notes, Notes attributes) {
        return with(only(notes, name -> !isAttribute(name)), attributes.pairs());
    }

    /** Adds or replaces these pairs. */
    public static Notes with(Notes notes, Map<String, String> pairs) {
        Map<String, String> all = new HashMap<>(notes.pairs());
        all.putAll(pairs);
        return new Notes(notes.tag(), all, notes.hold());
    }

    /**
     * Returns notes that a caller can send with a copy, in place of those that the node would give it. Empty for a file of the S3
     * endpoint: the caller may not see all its notes, and only the node knows which grants a copy may keep.
     */
    public static Optional<Notes> forCopy(Notes notes) {
        Notes own = only(notes, name -> !name.equals(S3Notes.ENCRYPTION) && !name.equals(S3Notes.MULTIPART));
        return isOfS3(notes) ? Optional.empty() : Optional.of(own.withHold(Hold.NONE));
    }

    /** The notes of a copy whose bytes the caller sends. Of those of the S3 endpoint, it keeps the headers and the tags. */
    public static Notes forSentCopy(Notes notes) {
        return ofNewContent(only(
                notes,
                name -> S3Notes.isOfS3(name)
                        ? name.equals(S3Notes.TAGS) || S3Notes.OF_HEADERS.containsValue(name)
                        : isAttribute(name) || AttributeNotes.outlivesChange(name)));
    }

    /** Whether the S3 endpoint may have written or described the file. */
    public static boolean isOfS3(Notes notes) {
        return S3Notes.describeObject(notes.tag(), notes.pairs());
    }

    /** The options with which an upload begins that will be completed with the given ones. They decide how its parts are encrypted. */
    public static PutOptions forUpload(PutOptions file) {
        PutOptions described =
                PutOptions.defaults().withContentType(file.contentType()).withMetadata(file.metadata());
        return file.ifMatch()
                .filter(etag -> file.inherits())
                .map(etag -> described
                        .withIfMatch(etag)
                        .withInheritance()
                        .withNotes(only(file.notes(), S3Notes.ENCRYPTION::equals)))
                .orElse(described);
    }

    private static boolean isAttribute(String name) {
        return AttributeNotes.OF_FILE.contains(name) || name.equals(MODIFIED_AT);
    }

    private static Notes ofNewContent(Notes notes) {
        return new Notes("", notes.pairs(), Hold.NONE);
    }

    private static Notes only(Notes notes, Predicate<String> isKept) {
        Map<String, String> kept = new HashMap<>(notes.pairs());
        kept.keySet().removeIf(isKept.negate());
        return new Notes(notes.tag(), kept, notes.hold());
    }
}
