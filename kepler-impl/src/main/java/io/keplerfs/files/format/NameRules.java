package io.keplerfs.files.format;

import com.google.common.base.Utf8;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.LostHistory;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.S3Notes;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/** Checks the names of buckets and files, and the length of metadata. */
public final class NameRules {
    /** A key must fit into a row and into an HTTP request line. */
    static final int MOST_KEY_BYTES = 1024;
    /** Metadata travels in HTTP headers, and every proxy limits their total length. */
    static final int MOST_METADATA_BYTES = 4096;

    /** A listing sends its prefix, delimiter and start to every owner. No request line holds more than this. */
    private static final int MOST_LISTING_TEXT_BYTES = 16 << 10;

    private static final Pattern CONTENT_TYPE = Pattern.compile("[ -~]{1,255}");

    private NameRules() {}

    public static void checkBucket(String name) throws InvalidRequestException {
        Objects.requireNonNull(name, "bucket name");
        if (!BucketNames.isValid(name)) {
            throw new InvalidRequestException("'" + Excerpt.of(name) + "'" + BucketNames.REFUSAL);
        }
    }

    public static void checkFile(String bucket, String key) throws InvalidRequestException {
        checkBucket(bucket);
        Objects.requireNonNull(key, "key");
        int bytes = utf8Length("key", key);
        if (bytes < 1 || bytes > MOST_KEY_BYTES) {
            throw new InvalidRequestException(
                    "the key has " + bytes + " bytes of UTF-8, allowed are 1 to " + MOST_KEY_BYTES);
        }
    }

    public static void checkPieces(List<Piece> pieces) throws InvalidRequestException {
        if (pieces.isEmpty() || pieces.size() > Bucket.MAX_PIECES) {
            throw new InvalidRequestException(
                    "a join takes 1 to " + Bucket.MAX_PIECES + " pieces, not " + pieces.size());
        }
        for (Piece piece : pieces) {
            checkFile(piece.bucket(), piece.key());
        }
    }

    public static void checkListing(ListOptions options) throws InvalidRequestException {
        checkListingText("prefix", options.prefix());
        checkListingText("delimiter", options.delimiter().orElse(""));
        checkListingText("key to list after", options.after().orElse(""));
    }

    private static void checkListingText(String what, String text) throws InvalidRequestException {
        int bytes = utf8Length(what, text);
        if (bytes > MOST_LISTING_TEXT_BYTES) {
            throw new InvalidRequestException(
                    "the " + what + " has " + bytes + " bytes, allowed are " + MOST_LISTING_TEXT_BYTES);
        }
    }

    static void checkMetadata(String contentType, Map<String, String> metadata) throws InvalidRequestException {
        if (!CONTENT_TYPE.matcher(contentType).matches()) {
            throw new InvalidRequestException("the content type needs 1 to 255 printable ASCII characters");
        } else if (metadata.containsKey("")) {
            throw new InvalidRequestException("a metadata name is empty");
        }
        int bytes = contentType.length();
        for (Map.Entry<String, String> pair : metadata.entrySet()) {
            bytes += utf8Length("metadata name", pair.getKey()) + utf8Length("metadata value", pair.getValue());
        }
        if (bytes > MOST_METADATA_BYTES) {
            throw new InvalidRequestException(
                    "content type and metadata have " + bytes + " bytes, allowed are " + MOST_METADATA_BYTES);
        }
    }

    /** Checks all that the options store with a file, except notes that come at the end. */
    public static void checkDescription(PutOptions options) throws InvalidRequestException {
        checkMetadata(options.contentType(), options.metadata());
        checkNotes(options.notes());
    }

    public static void checkNotes(Notes notes) throws InvalidRequestException {
        checkChange(Notes.NONE, notes);
    }

    /** Tags that stay as they are pass, so that a malformed note of an older release keeps no hold and no rewrap from its file. */
    public static void checkChange(Notes before, Notes notes) throws InvalidRequestException {
        if (notes.tag().length() > Notes.MAX_TAG_LENGTH) {
            throw new InvalidRequestException(
                    "the tag has " + notes.tag().length() + " characters, allowed are " + Notes.MAX_TAG_LENGTH);
        }
        checkNotes("the notes", notes.pairs(), utf8Length("tag", notes.tag()), Notes.MAX_BYTES);
        String tags = notes.pairs().get(S3Notes.TAGS);
        if (tags != null
                && !tags.equals(before.pairs().get(S3Notes.TAGS))
                && S3Names.tagsIn(tags).isEmpty()) {
            throw new InvalidRequestException(
                    "the note " + S3Notes.TAGS
                            + " must be a JSON object whose values are texts, such as {\"team\":\"sales\"}. Correct or remove it");
        }
    }

    public static void checkSettings(BucketSettings before, BucketSettings next) throws InvalidRequestException {
        if (next.versioning() == Versioning.OFF && before.versioning() != Versioning.OFF) {
            throw new InvalidRequestException("versioning cannot be turned off again. Suspend it instead");
        } else if (before.holds() && !next.holds()) {
            throw new InvalidRequestException("holds cannot be turned off again");
        } else if (next.holds() && next.versioning() != Versioning.ON) {
            throw new InvalidRequestException("a bucket with holds needs versioning on");
        }
        // The node adds the lost history after this check, so it must not count against the next change.
        checkNotes(
                "the notes of the bucket, with its S3 settings,",
                LostHistory.without(next).notes(),
                0,
                BucketSettings.MAX_NOTES_BYTES);
    }

    /** Each pair counts for the two bytes of its lengths too. */
    private static void checkNotes(String what, Map<String, String> pairs, int otherBytes, int most)
            throws InvalidRequestException {
        long bytes = otherBytes;
        for (Map.Entry<String, String> pair : pairs.entrySet()) {
            bytes += 2L + utf8Length("name of a note", pair.getKey()) + utf8Length("note", pair.getValue());
        }
        if (bytes > most) {
            throw new InvalidRequestException(what + " have " + bytes + " bytes, allowed are " + most);
        }
    }

    private static int utf8Length(String what, String text) throws InvalidRequestException {
        try {
            return Utf8.encodedLength(text);
        } catch (IllegalArgumentException loneSurrogate) {
            throw new InvalidRequestException(
                    "the " + what + " has a lone surrogate and so no UTF-8 form", loneSurrogate);
        }
    }
}
