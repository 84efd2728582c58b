package io.keplerfs.base.wire;

import com.google.common.base.CharMatcher;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/**
 * Percent-encodes text for URLs and HTTP headers (RFC 3986, section 2.1), and decodes it.
 *
 * <p>Both directions are exact. Text that cannot be converted is refused with IllegalArgumentException. The decoders of the JDK
 * and of Netty put U+FFFD instead of bad UTF-8, which would make one name out of two.
 */
public enum PercentEncoding {
    /** For a path. Keeps the unreserved characters (RFC 3986, section 2.3) and the slash, so a key stays readable. */
    PATH("-._~/"),
    /** For a single path segment or a query parameter. Keeps the unreserved characters. */
    COMPONENT("-._~"),
    /** For a header name. Keeps the characters of a token (RFC 9110, section 5.6.2) except the percent sign. */
    HEADER_NAME("!#$&'*+-.^_`|~"),
    /** For a header value. Keeps printable ASCII except the percent sign. */
    HEADER_VALUE(" !\"#$&'()*+,-./:;<=>?@[\\]^_`{|}~");

    private static final String HEX = "0123456789ABCDEF";

    private final String plainMarks;

    PercentEncoding(String plainMarks) {
        this.plainMarks = plainMarks;
    }

    /** Encodes the text. Refuses half a surrogate pair. */
    public String encode(String text) {
        byte[] utf8 = utf8(text);
        StringBuilder encoded = new StringBuilder(utf8.length + 16);
        for (int i = 0; i < utf8.length; i++) {
            // HTTP drops spaces at both ends of a header value.
            boolean spaceAtAnEnd = utf8[i] == ' ' && (i == 0 || i == utf8.length - 1);
            if (isPlain(utf8[i]) && !spaceAtAnEnd) {
                encoded.append((char) utf8[i]);
            } else {
                encoded.append('%').append(HEX.charAt((utf8[i] >> 4) & 15)).append(HEX.charAt(utf8[i] & 15));
            }
        }
        return encoded.toString();
    }

    /**
     * Decodes text that any of the encodings made. Refuses broken escapes and bytes that are not UTF-8.
     *
     * @param encoded each character is one byte, as it came over the network
     */
    public static String decode(String encoded) {
        if (encoded.indexOf('%') < 0 && CharMatcher.ascii().matchesAllOf(encoded)) {
            return encoded;
        }
        ByteBuffer utf8 = ByteBuffer.allocate(encoded.length());
        for (int i = 0; i < encoded.length(); i++) {
            if (encoded.charAt(i) == '%') {
                utf8.put((byte) (digit(encoded, i, 1) << 4 | digit(encoded, i, 2)));
                i += 2;
            } else if (encoded.charAt(i) > 0xFF) {
                throw new IllegalArgumentException("this is not percent-encoded UTF-8: '" + encoded + "'");
            } else {
                utf8.put((byte) encoded.charAt(i));
            }
        }
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(utf8.flip()).toString();
        } catch (CharacterCodingException notUtf8) {
            throw new IllegalArgumentException("this is not percent-encoded UTF-8: '" + encoded + "'", notUtf8);
        }
    }

    private static int digit(String encoded, int escape, int place) {
        int at = escape + place;
        int digit = at < encoded.length() ? Character.digit(encoded.charAt(at), 16) : -1;
        if (digit < 0) {
            throw new IllegalArgumentException("the percent sign at character " + escape
                    + " needs two hexadecimal digits after it, or is itself written %25: '" + encoded + "'");
        }
        return digit;
    }

    /** Converts text to UTF-8. Refuses half a surrogate pair, for which {@link String#getBytes} writes a question mark. */
    public static byte[] utf8(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        if (!new String(bytes, StandardCharsets.UTF_8).equals(text)) {
            throw new IllegalArgumentException("the text has half a surrogate pair, so it has no UTF-8 form");
        }
        return bytes;
    }

    private boolean isPlain(byte character) {
        return (character >= 'a' && character <= 'z')
                || (character >= 'A' && character <= 'Z')
                || (character >= '0' && character <= '9')
                || plainMarks.indexOf(character) >= 0;
    }

    /**
     * Spells the key of a file as the end of a URL. Many clients remove the path segments {@code .} and {@code ..} even if they are
     * escaped. A key with such a segment therefore has its slashes escaped, which makes it a single segment. The keys {@code .} and
     * {@code ..} themselves become the query parameter {@code key}.
     */
    public static String ofKey(String key) {
        if (key.equals(".") || key.equals("..")) {
            return "?key=" + key;
        }
        String segments = "/" + key + "/";
        return (segments.contains("/./") || segments.contains("/../") ? COMPONENT : PATH).encode(key);
    }
}
