package io.keplerfs.follow.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Utf8;
import com.google.common.io.BaseEncoding;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.follow.mirror.Site;
import io.keplerfs.text.S3Notes;
import java.net.http.HttpHeaders;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Describes an object that no mirror has written, as the S3 endpoint would after a put with its headers. */
final class PlainHeaders {
    private static final Pattern METADATA = Pattern.compile("x-(?:amz|goog)-meta-(.+)");

    /** RFC 2047, in which AWS sends what is not ASCII. */
    private static final Pattern ENCODED = Pattern.compile("=\\?UTF-8\\?B\\?([^?]*)\\?=");

    private PlainHeaders() {}

    static Site.Description describe(HttpHeaders headers) {
        Map<String, String> metadata = new HashMap<>();
        Notes notes = Notes.NONE;
        for (Map.Entry<String, List<String>> header : headers.map().entrySet()) {
            String name = Ascii.toLowerCase(header.getKey());
            String value = String.join(",", header.getValue());
            Matcher ofUser = METADATA.matcher(name);
            String note = S3Notes.OF_HEADERS.get(name);
            if (ofUser.matches()) {
                metadata.put(ofUser.group(1), text(value));
            } else if (note != null && !value.isEmpty()) {
                notes = notes.with(note, value);
            }
        }
        String type =
                headers.firstValue("Content-Type").filter(any -> !any.isBlank()).orElse(FileInfo.DEFAULT_CONTENT_TYPE);
        return new Site.Description(type, metadata, notes, List.of());
    }

    /** Encoded ASCII stays as it is, because the endpoint would not encode it again. */
    private static String text(String value) {
        Matcher encoded = ENCODED.matcher(value);
        byte[] bytes = encoded.matches() && BaseEncoding.base64().canDecode(encoded.group(1))
                ? BaseEncoding.base64().decode(encoded.group(1))
                : value.getBytes(ISO_8859_1);
        String text = new String(bytes, UTF_8);
        return Utf8.isWellFormed(bytes) && !CharMatcher.ascii().matchesAllOf(text) ? text : value;
    }
}
