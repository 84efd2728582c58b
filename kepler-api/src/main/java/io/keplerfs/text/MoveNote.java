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
 *
 * <p>On the source version, an open {@code nio-move} is the claim that reserves the file for this move. On the version
 * with the id of the copy, it tells where that came from. On any other it means nothing. A claim also sets the tag
 * {@code <version of the source>-moved}, unless a writer has given the file a tag. That serves older nodes, which do
 * not read the note. No copy inherits that tag.
 */
public record MoveNote(boolean isOpen, String sourceKey, String source, String targetKey, String replaced, String id) {
    public static final String NAME = "nio-move";

    private static final Pattern FORMAT =
            Pattern.compile("1 (open|released) (\\S+) ([0-9a-f]{32}) (\\S+) ([0-9a-f]{32}) ([0-9a-f]{32})");

    private static final Pattern STORED_TAG = Pattern.compile("[0-9a-f]{32}-moved");

    /** Empty if the note is missing, or if somebody has written something else into it. */
    public static Optional<MoveNote> in(Map<String, String> notes) {
        String note = notes.get(NAME);
        if (note == null) {
            return Optional.empty();
        }
        Matcher fields = FORMAT.matcher(note);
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

    /** Whether a move has claimed this version. The keys do not tell, because a wrapper of the bucket may have changed them. */
    public static boolean claims(String etag, Map<String, String> notes) {
        return in(notes).filter(note -> note.isOpen && note.source.equals(etag)).isPresent();
    }

    /** Whether a claim has stored this tag, on this version or on its original. */
    public static boolean isTagOfClaim(String tag) {
        return STORED_TAG.matcher(tag).matches();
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
