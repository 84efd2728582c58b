package io.keplerfs.base.wire;

import com.google.common.base.Utf8;
import java.util.regex.Pattern;

/** Makes a file name that a user has chosen safe for keys and headers. */
public final class FileNames {
    /** Common file systems allow no longer name. */
    public static final int MAX_NAME_BYTES = 255;

    /** What could name another directory, end a header or hide the real ending of the name, and what has no form in UTF-8 or XML. */
    private static final Pattern MISLEADING =
            Pattern.compile("[/\\\\\\p{Cc}\\p{Cs}\\u202A-\\u202E\\u2066-\\u2069\\uFFFE\\uFFFF]");

    private static final Pattern NOT_PLAIN = Pattern.compile("[^A-Za-z0-9 ._()+-]");

    /** A shortened name keeps this many characters of its end, which is enough for endings such as ".tar.gz". */
    private static final int KEPT_AT_END = 16;

    private FileNames() {}

    /**
     * Replaces each misleading character with an underscore. A name that is too long loses its middle.
     *
     * @param maxBytes the limit in UTF-8, at least 64
     */
    public static String sanitize(String wanted, int maxBytes) {
        String name = MISLEADING.matcher(wanted).replaceAll("_");
        if (Utf8.encodedLength(name) <= maxBytes) {
            return name;
        }
        String end = name.substring(name.offsetByCodePoints(name.length(), -KEPT_AT_END));
        int freeBytes = maxBytes - Utf8.encodedLength(end);
        int cut = 0;
        while (true) {
            int next = name.offsetByCodePoints(cut, 1);
            freeBytes -= Utf8.encodedLength(name.substring(cut, next));
            if (freeBytes < 0) {
                return name.substring(0, cut) + end;
            }
            cut = next;
        }
    }

    /** The value of Content-Disposition that makes a browser save a file under the {@linkplain #sanitize sanitized} name (RFC 6266). */
    public static String attachment(String wanted, int maxBytes) {
        return disposition("attachment", sanitize(wanted, maxBytes));
    }

    /** As {@link #attachment}, but the browser shows the file, and uses the name if the user saves it. */
    public static String inline(String wanted, int maxBytes) {
        return disposition("inline", sanitize(wanted, maxBytes));
    }

    private static String disposition(String kind, String name) {
        return kind + "; filename=\"" + NOT_PLAIN.matcher(name).replaceAll("_") + "\"; filename*=UTF-8''"
                + PercentEncoding.COMPONENT.encode(name);
    }
}
