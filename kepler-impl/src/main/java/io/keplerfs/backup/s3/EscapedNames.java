package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.spi.RegisterKey;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Gives another name to a key that some server or proxy would change, hide or refuse. These names sort as their keys do:
 *
 * <pre>
 * .kepler/keys/ | the key's UTF-8 in hexadecimal digits, with a slash after each 200 | .hex
 * </pre>
 *
 * <p>Of a key that is too long for this, the name has the first 350 bytes, and {@code -<SHA-256 of the key>.long} in place of
 * {@code .hex}. The object {@code .kepler/notes/<SHA-256>} then has the key.
 *
 * <p>A key is too long above 501 bytes. In a folder, a name may have only 800 bytes, and a key is too long above 390. These limits are
 * the same for all folders, so a backup can move from one to another.
 */
final class EscapedNames {
    static final String PREFIX = ".kepler/keys/";

    /** The order of S3, which differs from that of Java's strings. */
    static final Comparator<String> BYTE_ORDER = RegisterKey::compareKeys;

    /** Its name has the 1,024 bytes that S3 allows. */
    static final int MAX_KEY_BYTES = 501;

    private static final int MAX_NAME_BYTES_IN_FOLDER = 800;
    private static final int MAX_KEY_BYTES_IN_FOLDER = 390;
    private static final String END = ".hex";
    private static final int KEPT_BYTES = 350;
    private static final Pattern HASHED = Pattern.compile(Pattern.quote(PREFIX) + "[0-9a-f/]+-([0-9a-f]{64})\\.long");
    private static final int DIGITS_OF_SEGMENT = 200;

    /** Servers that store names as files allow 255 bytes, and add some of their own. */
    private static final int MAX_SEGMENT_BYTES = 240;

    /** XML cannot list these characters, and SeaweedFS turns a backslash into a slash. */
    private static final Pattern CHARACTER = Pattern.compile("[\\x00-\\x1f\\x7f\\\\\\uFFFE\\uFFFF]");

    /** What cleans a path removes the first kind. MinIO and SeaweedFS use the other names for themselves. */
    private static final Pattern SEGMENT = Pattern.compile(
            "[\\p{IsWhite_Space}]*\\.{0,2}[\\p{IsWhite_Space}]*|xl\\.meta|.*__XLDIR__|\\.uploads|.*\\.versions",
            Pattern.DOTALL);

    private EscapedNames() {}

    /** Whether an object under this very name could be refused, end up as another one, or be missing from listings. */
    static boolean isUnsafe(String key) {
        return key.startsWith(PREFIX)
                || key.equals("soap") // AWS takes this path for another protocol
                || hasLongSegment(key)
                || CHARACTER.matcher(key).find()
                || Splitter.on('/').splitToList(key).stream().anyMatch(SEGMENT.asMatchPredicate());
    }

    static boolean isUnsafe(String key, String folder) {
        return isUnsafe(key) || (!folder.isEmpty() && key.getBytes(UTF_8).length > MAX_NAME_BYTES_IN_FOLDER);
    }

    private static int maxKeyBytes(String folder) {
        return folder.isEmpty() ? MAX_KEY_BYTES : MAX_KEY_BYTES_IN_FOLDER;
    }

    private static boolean hasLongSegment(String key) {
        return Splitter.on('/').splitToList(key).stream()
                .anyMatch(segment -> segment.getBytes(UTF_8).length > MAX_SEGMENT_BYTES);
    }

    static String of(String key) {
        return of(key, "");
    }

    /** The name within this folder. */
    static String of(String key, String folder) {
        byte[] bytes = PercentEncoding.utf8(key);
        return bytes.length <= maxKeyBytes(folder)
                ? name(bytes)
                : name(Arrays.copyOf(bytes, KEPT_BYTES))
                        .replace(END, "-" + Hashing.sha256().hashBytes(bytes) + ".long");
    }

    /** The hash of the key, if the name is that of a long one. */
    static Optional<String> hashIn(String name) {
        Matcher hashed = HASHED.matcher(name);
        return hashed.matches() ? Optional.of(hashed.group(1)) : Optional.empty();
    }

    /** The name after which the keys above this one begin. */
    static String position(String key, String folder) {
        byte[] bytes = key.getBytes(UTF_8);
        return name(Arrays.copyOf(bytes, Math.min(bytes.length, maxKeyBytes(folder))));
    }

    /** The beginning of the escaped names of all keys with this prefix. */
    static String prefixOf(String prefix) {
        byte[] bytes = prefix.getBytes(UTF_8);
        return name(Arrays.copyOf(bytes, Math.min(bytes.length, KEPT_BYTES))).replace(END, "");
    }

    /** A prefix that every server accepts, and that all safe keys with this prefix have. Empty if no such key is safe. */
    static Optional<String> plainPrefixOf(String prefix, String folder) {
        if (!isUnsafe(prefix, folder)) {
            return Optional.of(prefix);
        }
        return isUnsafe(prefix + "x", folder)
                ? Optional.empty()
                : Optional.of(prefix.substring(0, prefix.lastIndexOf('/') + 1));
    }

    private static String name(byte[] key) {
        String digits = HexFormat.of().formatHex(key);
        return PREFIX + String.join("/", Splitter.fixedLength(DIGITS_OF_SEGMENT).split(digits)) + END;
    }

    /** Empty unless {@link #of} makes this name of a short key. */
    static Optional<String> keyOf(String name) {
        if (!name.startsWith(PREFIX) || !name.endsWith(END)) {
            return Optional.empty();
        }
        try {
            String digits = name.substring(PREFIX.length(), name.length() - END.length());
            return Optional.of(new String(HexFormat.of().parseHex(digits.replace("/", "")), UTF_8))
                    .filter(key -> !key.isEmpty() && of(key).equals(name));
        } catch (IllegalArgumentException noDigits) {
            return Optional.empty();
        }
    }
}
