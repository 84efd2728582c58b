package io.keplerfs.base.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.text.S3Notes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The part of a mirror's format that its target needs too, in order to tell the source's data keys from its own.
 *
 * <ul>
 *   <li>A KeplerFS target that encrypts the copy of a plain file drops {@code s3.checksum} and {@code s3.multipart}. So
 *       that copy also has them with {@code kepler.origin.} before their names. The fingerprint tells such a copy from
 *       that of an encrypted file.
 *   <li>A noncurrent copy at KeplerFS has its ACL in the note
 *       {@code s3.inactiveAcl.<CRC-32 of kepler.origin, as little-endian hex>}.
 * </ul>
 */
public final class CopyNotes {
    /** The note that has the origin of a copy. If the original has a note with that name, its value follows after a line break. */
    public static final String ORIGIN = "kepler.origin";

    /** The number of hexadecimal digits in each half of a fingerprint. */
    public static final int HALF = 16;

    /** An origin begins with its format, a blank and the fingerprint. The second half of that is the hash of the description. */
    private static final int HASH_IN_ORIGIN = 2 + HALF;

    private CopyNotes() {}

    /** Whether a mirror has sent the file with exactly these notes. That is false if the target has encrypted it. */
    public static boolean isAsSent(String contentType, Map<String, String> metadata, Notes notes) {
        String origin = notes.pairs().get(ORIGIN);
        return origin != null
                && origin.regionMatches(HASH_IN_ORIGIN, hash(contentType, metadata, ofOriginal(notes)), 0, HALF);
    }

    /** Moves the ACL of a copy into a note in which it has no effect. {@link #ofOriginal} still finds it. */
    public static Notes withInactiveAcl(Notes ofCopy) {
        String acl = ofCopy.pairs().get(S3Notes.ACL);
        return acl == null ? ofCopy : ofCopy.without(S3Notes.ACL).with(nameOfInactiveAcl(ofCopy), acl);
    }

    /** The name depends on the origin, because the original may be a former copy that has such a note itself. */
    private static String nameOfInactiveAcl(Notes ofCopy) {
        return "s3.inactiveAcl." + Hashing.crc32().hashString(ofCopy.pairs().getOrDefault(ORIGIN, ""), UTF_8);
    }

    /** Takes the origin out of the notes of a copy, and puts an inactive ACL back. */
    public static Notes ofOriginal(Notes stored) {
        String inactive = nameOfInactiveAcl(stored);
        String acl = stored.pairs().get(inactive);
        Notes ofCopy = acl == null ? stored : stored.without(inactive).with(S3Notes.ACL, acl);
        String[] lines = ofCopy.pairs().getOrDefault(ORIGIN, "").split("\n", 2);
        return lines.length == 1 ? ofCopy.without(ORIGIN) : ofCopy.with(ORIGIN, lines[1]);
    }

    /** Returns the SHA-256 of a description, in hexadecimal digits. A hold does not count. */
    public static String hash(String contentType, Map<String, String> metadata, Notes notes) {
        Hasher hasher = Hashing.sha256().newHasher();
        add(hasher, inAHeader(contentType));
        add(hasher, notes.tag());
        for (Map<String, String> pairs : List.of(metadata, notes.pairs())) {
            hasher.putInt(pairs.size());
            new TreeMap<>(pairs).forEach((name, value) -> {
                add(hasher, name);
                add(hasher, value);
            });
        }
        return hasher.hash().toString();
    }

    /** HTTP drops the blanks at the ends of a type, and takes no empty one. */
    public static String inAHeader(String contentType) {
        return contentType.isBlank() ? FileInfo.DEFAULT_CONTENT_TYPE : contentType.strip();
    }

    /** Adds a text after its length, so that two lists of texts never give the same bytes. */
    public static void add(Hasher hasher, String text) {
        byte[] bytes = text.getBytes(UTF_8);
        hasher.putInt(bytes.length).putBytes(bytes);
    }
}
