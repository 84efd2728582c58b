package io.keplerfs.backup.site;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import com.google.common.hash.Hashing;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names the files of a {@link KeplerSite} in its bucket. A name is the folder and the key. A folder leaves no room for the longest keys,
 * so there a key above 720 bytes has this name, and the site's object {@code .kepler/notes/<SHA-256>} has the key:
 *
 * <pre>
 * folder | the key's whole characters within 720 bytes | "-" | SHA-256 of the key in hexadecimal digits | ".long"
 * </pre>
 *
 * <p>What follows the folder then has more than 720 bytes itself, so no other key has that name.
 *
 * @param folder empty, or with a slash at its end
 */
public record FolderNames(String folder) {
    private static final int KEPT_BYTES = 720;
    private static final Pattern HASHED = Pattern.compile("-([0-9a-f]{64})\\.long\\z");

    public String of(String key) {
        return isLong(key) ? startOf(key) + "-" + hashOf(key) + ".long" : folder + key;
    }

    /** The beginning of the names of all keys that begin with this. */
    public String startOf(String prefix) {
        if (!isLong(prefix)) {
            return folder + prefix;
        }
        CharBuffer text = CharBuffer.wrap(prefix);
        UTF_8.newEncoder().encode(text, ByteBuffer.allocate(KEPT_BYTES), true);
        return folder + prefix.substring(0, text.position());
    }

    /** The name without the folder. It is the key, unless the name has a {@linkplain #holderOfKey hash}. */
    public String relative(String name) {
        return name.substring(folder.length());
    }

    /** The name of the object that has the key of this name. Empty if the name has the whole key. */
    public Optional<String> holderOfKey(String name) {
        Matcher hashed = HASHED.matcher(name);
        return isLong(relative(name)) && hashed.find()
                ? Optional.of(folder + Site.OWN_PREFIX + hashed.group(1))
                : Optional.empty();
    }

    private boolean isLong(String key) {
        return !folder.isEmpty() && Utf8.encodedLength(key) > KEPT_BYTES;
    }

    private static String hashOf(String key) {
        return Hashing.sha256().hashString(key, UTF_8).toString();
    }
}
