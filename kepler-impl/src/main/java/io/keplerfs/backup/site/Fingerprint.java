package io.keplerfs.backup.site;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.base.encryption.CopyNotes;
import java.util.Map;

/**
 * Tells without a look at the bytes whether a copy is of a version. It has 16 hexadecimal digits for the id of the version, and 16
 * for type, metadata and notes. The second half outlasts a restore, which gives the file a new id.
 *
 * <p>Each half is the start of a SHA-256. The first is of the text of the version's id, and the second is of type, tag,
 * metadata and notes. Each text there follows its length in bytes, and the sorted pairs follow their number. Both take
 * 4 bytes, the lowest first.
 */
public final class Fingerprint {
    private static final int HALF = CopyNotes.HALF;

    private Fingerprint() {}

    public static String of(FileInfo file) {
        return half(Hashing.sha256().newHasher().putString(file.etag(), UTF_8))
                + describing(file.contentType(), file.metadata(), file.notes());
    }

    /** For a file that is no version of the source. */
    public static String of(Site.Description description) {
        return "0".repeat(HALF) + describing(description.contentType(), description.metadata(), description.notes());
    }

    /** Whether both files have the same type, metadata and notes. */
    public static boolean describeAlike(String one, String other) {
        return one.regionMatches(HALF, other, HALF, HALF);
    }

    private static String describing(String contentType, Map<String, String> metadata, Notes notes) {
        return CopyNotes.hash(contentType, metadata, notes).substring(0, HALF);
    }

    private static String half(Hasher hasher) {
        return hasher.hash().toString().substring(0, HALF);
    }
}
