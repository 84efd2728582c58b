package io.keplerfs.follow.targets;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import okhttp3.Headers;

/**
 * The headers of an answer of a target.
 *
 * @param map by their names in lower case. A value has one character for each byte, as at the S3 endpoint
 */
public record AnswerHeaders(Map<String, List<String>> map) {
    public static final AnswerHeaders NONE = new AnswerHeaders(Map.of());

    /** OkHttp reads a header as UTF-8, and puts this in place of each other byte. */
    private static final String LOST_BYTE = asBytes("\uFFFD");

    static AnswerHeaders of(Headers headers) {
        Map<String, List<String>> map = new TreeMap<>();
        for (int i = 0; i < headers.size(); i++) {
            map.computeIfAbsent(Ascii.toLowerCase(headers.name(i)), first -> new ArrayList<>())
                    .add(asBytes(headers.value(i)));
        }
        return new AnswerHeaders(Collections.unmodifiableMap(map));
    }

    private static String asBytes(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /** Whether the server has sent this value in another charset than UTF-8, so that some of its bytes are unknown. */
    public static boolean hasLostBytes(String value) {
        return value.contains(LOST_BYTE);
    }

    public Optional<String> firstValue(String name) {
        return map.getOrDefault(Ascii.toLowerCase(name), List.of()).stream().findFirst();
    }
}
