package io.keplerfs.base.encryption;

import com.google.common.base.Splitter;
import java.util.List;

/**
 * The tag of a part that is encrypted, or that came through S3.
 *
 * <pre>
 * name " " salt " " checksum        salt and checksum may be empty. The tag of any other part is only its name
 * </pre>
 *
 * <p>The salt has hexadecimal digits. For a part from S3, the name is its ETag. The Java and
 * HTTP APIs encrypt too. The name is then the tag that the part would have unencrypted, or the letter {@code a} if an
 * append wrote it.
 *
 * @param name stands for the content, and has no blank
 * @param salt gives the part a {@link Keystream} of its own. Empty if the part is not encrypted
 */
public record SaltedTag(String name, String salt, String checksum) {
    /** The name of each part that an append has encrypted. */
    public static final String APPENDED = "a";

    public static SaltedTag parse(String tag) {
        List<String> fields = Splitter.on(' ').splitToList(tag);
        return fields.size() == 3
                ? new SaltedTag(fields.get(0), fields.get(1), fields.get(2))
                : new SaltedTag(tag, "", "");
    }

    /** For a part that would have this tag if it were not encrypted. */
    public static SaltedTag of(String plainTag, String salt) {
        return new SaltedTag(plainTag.replace(" ", "%20"), salt, "");
    }

    /** A writer may choose a part by the tag that it has given, which lacks the salt. */
    public static boolean isChosenBy(String stored, String chosen) {
        String salt = parse(stored).salt;
        return stored.equals(chosen)
                || (!salt.isEmpty() && stored.equals(of(chosen, salt).toString()));
    }

    @Override
    public String toString() {
        return name + " " + salt + " " + checksum;
    }
}
