package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.Notes;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.AnswerHeaders;
import io.keplerfs.text.S3Notes;
import java.io.ByteArrayOutputStream;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Describes an object that no mirror has written, as the S3 endpoint would after a put with its headers. */
final class PlainHeaders {
    private static final Pattern METADATA = Pattern.compile("x-(?:amz|goog)-meta-(.+)");

    /** A word of RFC 2047, in which servers send what is not ASCII. The groups are its charset, and its text in one of two encodings. */
    private static final Pattern ENCODED_WORD =
            Pattern.compile("(?i)\\G=\\?([a-z0-9][\\w-]*)(?:\\*[\\w-]*)?\\?(?:b\\?([^?]*)|q\\?([^?]*))\\?=\\s*");

    private static final CharMatcher PRINTABLE = CharMatcher.inRange(' ', '~');

    private PlainHeaders() {}

    /** @throws InvalidRequestException if a header that the file would keep is no UTF-8 */
    static Site.Description describe(AnswerHeaders headers) throws InvalidRequestException {
        Map<String, String> metadata = new HashMap<>();
        Notes notes = Notes.NONE;
        for (Map.Entry<String, List<String>> header : headers.map().entrySet()) {
            String name = header.getKey();
            String value = String.join(",", header.getValue());
            Matcher ofUser = METADATA.matcher(name);
            String note = S3Notes.OF_HEADERS.get(name);
            if (AnswerHeaders.hasLostBytes(value)
                    && (ofUser.matches() || note != null || name.equals("content-type"))) {
                throw new InvalidRequestException(
                        "the header " + name + " of the object is no UTF-8. Set it again at the source");
            } else if (ofUser.matches()) {
                metadata.put(ofUser.group(1), text(value));
            } else if (note != null && !value.isEmpty()) {
                notes = notes.with(note, value);
            }
        }
        String type =
                headers.firstValue("Content-Type").filter(any -> !any.isBlank()).orElse(FileInfo.DEFAULT_CONTENT_TYPE);
        return new Site.Description(type, metadata, notes, List.of());
    }

    /** Encoded printable ASCII stays as it is, because the endpoint would not encode it again. */
    private static String text(String value) {
        return ofWords(value)
                .or(() -> decoded(value.getBytes(ISO_8859_1), UTF_8))
                .filter(text -> !PRINTABLE.matchesAllOf(text))
                .orElse(value);
    }

    /** Empty unless the value has only encoded words of one charset. A long text has several, and one may end inside a character. */
    private static Optional<String> ofWords(String value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Set<Charset> charsets = new HashSet<>();
        int end = 0;
        try {
            for (Matcher word = ENCODED_WORD.matcher(value); word.find(); end = word.end()) {
                charsets.add(Charset.forName(word.group(1)));
                bytes.writeBytes(
                        word.group(2) != null ? Base64.getDecoder().decode(word.group(2)) : ofQ(word.group(3)));
            }
        } catch (IllegalArgumentException onlyLooksEncoded) {
            return Optional.empty();
        }
        return end == value.length() && charsets.size() == 1
                ? decoded(bytes.toByteArray(), charsets.iterator().next())
                : Optional.empty();
    }

    /** The encoding Q is that of a form, with other signs for an escape and a space. */
    private static byte[] ofQ(String text) {
        String form =
                text.replace("%", "%25").replace("+", "%2B").replace('=', '%').replace('_', '+');
        return URLDecoder.decode(form, ISO_8859_1).getBytes(ISO_8859_1);
    }

    private static Optional<String> decoded(byte[] bytes, Charset charset) {
        try {
            return Optional.of(
                    charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
        } catch (CharacterCodingException otherCharset) {
            return Optional.empty();
        }
    }
}
