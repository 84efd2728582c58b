package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import java.net.URLDecoder;
import java.util.regex.Pattern;

/** How a server writes a key in a listing that was asked for with {@code encoding-type=url}. */
enum KeySpelling {
    /** As it is, but for the characters that XML lacks. */
    PLAIN,
    /** Percent-encoded, and a plus sign is a space, as at AWS. */
    FORM,
    /** Percent-encoded, and a plus sign is itself. */
    PATH;

    /** Takes the place of a character that XML 1.0 lacks, and of bytes that are not UTF-8. */
    static final char LOST = '\uFFFD';

    static final CharMatcher NOT_IN_XML = CharMatcher.inRange('\0', '\u001f')
            .and(CharMatcher.noneOf("\t\n\r"))
            .or(CharMatcher.anyOf("\uFFFE\uFFFF"))
            .precomputed();

    private static final Pattern BROKEN_ESCAPE = Pattern.compile("%(?![0-9a-fA-F]{2})");

    /** Never fails, because one odd key must not end a listing. A text that no encoder has written stays as it is. */
    String read(String text) {
        return this == PLAIN || BROKEN_ESCAPE.matcher(text).find()
                ? text
                : URLDecoder.decode(this == PATH ? text.replace("+", "%2B") : text, UTF_8);
    }

    /** The name as it arrives from a server that does not encode it. */
    static String inXml(String name) {
        return NOT_IN_XML.replaceFrom(name, LOST);
    }

    /** Whether the name at the server may be another one. */
    static boolean mayHaveLoss(String name) {
        return name.indexOf(LOST) >= 0;
    }
}
