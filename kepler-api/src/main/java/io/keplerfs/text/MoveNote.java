package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text of the note by which a file system claims a version for a move. File systems write it, and nodes read it to check conditions:
 *
 * <pre>
 * 1 open|released  source key  source version  target key  replaced version, or zeros  id of the copy
 * </pre>
 *
 * <p>One blank separates the fields, and the keys are URL-encoded.
 */
public record MoveNote(boolean isOpen, String sourceKey, String source, String targetKey, String replaced, String id) {
    public static final String NAME = "nio-move";

    /** The tag that the condition of an append finds on the source and on the target of a move. Its caller knows no ETag yet. */
    public static final String IN_MOVE_TAG = "nio-in-move";

    private static final Pattern FORMAT =
            Pattern.compile("1 (open|released) (\\S+) ([0-9a-f]{32}) (\\S+) ([0-9a-f]{32}) ([0-9a-f]{32})");

    private static final String CLAIMED = "-moved";
    private static final String UNCLAIMED = "-unclaimed";
    private static final Pattern CLAIMED_TAG = Pattern.compile("[0-9a-f]{32}" + CLAIMED);

    /** Empty if the note is missing, or if somebody has written something else into it. */
    public static Optional<MoveNote> in(Map<String, String> notes) {
        Matcher fields = FORMAT.matcher(notes.getOrDefault(NAME, ""));
        try {
            return fields.matches()
                    ? Optional.of(new MoveNote(
                            fields.group(1).equals("open"),
                            URLDecoder.decode(fields.group(2), UTF_8),
                            fields.group(3),
                            URLDecoder.decode(fields.group(4), UTF_8),
                            fields.group(5),
                            fields.group(6)))
                    : Optional.empty();
        } catch (IllegalArgumentException foreignNote) {
            return Optional.empty();
        }
    }

    /** Whether this version is the source of the move. A copy inherits the note, and is not. */
    public boolean hasSource(String key, String etag) {
        return sourceKey.equals(key) && source.equals(etag);
    }

    /** The tag that a condition finds on a version with an open claim. It has not the form of an ETag, so the S3 endpoint ignores it. */
    public static String claimedTag(String etag) {
        return etag + CLAIMED;
    }

    /** The tag that a condition finds on every other version. A delete has no condition that a tag is missing. */
    public static String unclaimedTag(String etag) {
        return etag + UNCLAIMED;
    }

    /** The one of these two tags that a version has, besides the tag in its notes. */
    public static String tagOf(String key, String etag, Map<String, String> notes) {
        return in(notes)
                        .filter(note -> note.isOpen && note.hasSource(key, etag))
                        .isPresent()
                ? claimedTag(etag)
                : unclaimedTag(etag);
    }

    /** Whether an append that must not find this tag is refused by a version with these notes. */
    public static boolean refusesAppend(Optional<String> ifNotTag, Map<String, String> notes) {
        return ifNotTag.equals(Optional.of(IN_MOVE_TAG))
                && in(notes).filter(MoveNote::isOpen).isPresent();
    }

    /** The tag that the commit of such an append must not find, once it knows the version. */
    public static String forCommit(String ifNotTag, String etag) {
        return ifNotTag.equals(IN_MOVE_TAG) ? claimedTag(etag) : ifNotTag;
    }

    /** Whether a condition names one of the two tags of this version, as only a file system does. */
    public static boolean isTagOf(String etag, String tag) {
        return tag.equals(claimedTag(etag)) || tag.equals(unclaimedTag(etag));
    }

    /** Whether a claim has put this tag into the notes, of this version or of its original. */
    public static boolean isTagOfClaim(String tag) {
        return CLAIMED_TAG.matcher(tag).matches();
    }

    /** The value of the note. */
    public String text() {
        return String.join(
                " ",
                "1",
                isOpen ? "open" : "released",
                URLEncoder.encode(sourceKey, UTF_8),
                source,
                URLEncoder.encode(targetKey, UTF_8),
                replaced,
                id);
    }
}
