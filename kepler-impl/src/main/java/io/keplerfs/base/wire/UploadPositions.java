package io.keplerfs.base.wire;

import com.google.common.base.CharMatcher;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import java.util.Optional;

/**
 * Makes and reads the places of uploads in their listing. A place is the key of the upload's record, and the cursor of a page.
 *
 * <pre>
 * place   key | U+0001 | id
 * id      32 hexadecimal digits: 16 of the time at which the upload began, and 16 of a hash
 * </pre>
 *
 * <p>U+0000 and U+0001 in a key would sort it among the uploads of a shorter key. So the place has U+0001 x and
 * U+0001 y for them, and the id ends with eight zeros to tell so. Uploads of such keys from format level 1 are listed once, but out of order.
 */
public final class UploadPositions {
    public static final int ID_LENGTH = 32;

    private static final char SEPARATOR = '\1';
    private static final String ESCAPED = "00000000";
    private static final CharMatcher LOW = CharMatcher.inRange('\0', SEPARATOR);

    private UploadPositions() {}

    /** The id for an upload of this key. */
    public static String orderedId(String key, String id) {
        return LOW.matchesAnyOf(key) ? id.substring(0, ID_LENGTH - ESCAPED.length()) + ESCAPED : id;
    }

    public static String of(String key, String id) {
        return (id.endsWith(ESCAPED) ? key.replace("\1", "\1y").replace("\0", "\1x") : key) + SEPARATOR + id;
    }

    public static String keyOf(String position) {
        String key = position.substring(0, position.length() - ID_LENGTH - 1);
        return position.endsWith(ESCAPED) ? key.replace("\1x", "\0").replace("\1y", "\1") : key;
    }

    public static String idOf(String position) {
        return position.substring(position.length() - ID_LENGTH);
    }

    /** Compares places or keys as listings do. */
    public static boolean isAbove(String one, String other) {
        return RegisterKey.compareKeys(one, other) > 0;
    }

    /** The common prefix that a listing shows for this key, if any. */
    public static Optional<String> folderOf(String key, String prefix, String delimiter) {
        return key.startsWith(prefix) ? new Fold(prefix, delimiter).of(key) : Optional.empty();
    }

    /** What the places of all keys with this prefix begin with. Those of other keys may too. */
    public static String begin(String prefix) {
        int low = LOW.indexIn(prefix);
        return low < 0 ? prefix : prefix.substring(0, low);
    }

    /** A place below the uploads of higher keys. It is above those of this key, unless that has U+0000 or U+0001. */
    public static String afterKey(String key) {
        return LOW.matchesAnyOf(key) ? begin(key) : key + SEPARATOR + 'g';
    }

    /** As {@link #afterKey}, for all keys with this prefix. */
    public static String afterFolder(String folder) {
        return LOW.matchesAnyOf(folder) ? begin(folder) : Fold.end(folder);
    }
}
