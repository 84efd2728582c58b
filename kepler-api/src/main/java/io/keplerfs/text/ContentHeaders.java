package io.keplerfs.text;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the headers that an S3 client or an import has stored with a file, and that tell a browser what to do with its bytes. */
public final class ContentHeaders {
    public static final String ENCODING = "Content-Encoding";
    public static final String DISPOSITION = "Content-Disposition";
    public static final String CACHE_CONTROL = "Cache-Control";

    /** This metadata has the name that the user has given an upload. */
    public static final String FILE_NAME = "kepler-filename";

    private static final List<String> NAMES = List.of(ENCODING, DISPOSITION, "Content-Language", CACHE_CONTROL);

    /** A longer value is left out. Proxies allow as little as 4 KiB for all headers of a response. */
    private static final int MAX_LENGTH = 2048;

    private static final Pattern NOT_IN_VALUE = Pattern.compile("[^\\t -~\\x80-\\xff]");

    /** A directive is a name with an optional value, and a quoted value may have commas. */
    private static final Pattern DIRECTIVE = Pattern.compile("([^,=\\s]+)(?:\\s*=\\s*(?:\"([^\"]*)\"|([^,\\s]*)))?");

    /** The other directives are for shared caches, or allow a response to be used after its end. */
    private static final List<String> PASSED_ON = List.of("no-store", "no-transform", "must-revalidate", "immutable");

    /** A snapshot that knows the headers even if its caller may not see the notes. */
    public interface Holder {
        Map<String, String> contentHeaders();
    }

    private ContentHeaders() {}

    /** The name for a download: that of the upload, or else the last segment of the key. */
    public static String fileName(String key, Map<String, String> metadata) {
        return metadata.getOrDefault(FILE_NAME, key.substring(key.lastIndexOf('/') + 1));
    }

    /** The headers in the notes of a file, by name. */
    public static Map<String, String> inNotes(Map<String, String> notes) {
        return notes.isEmpty()
                ? Map.of()
                : of(name -> notes.get(S3Notes.OF_HEADERS.getOrDefault(name.toLowerCase(Locale.ROOT), "")));
    }

    /** The headers that have a value, by name. Notes may be any text, so characters that could end a header are removed. */
    public static Map<String, String> of(Function<String, @Nullable String> valueOf) {
        Map<String, String> headers = new LinkedHashMap<>();
        for (String name : NAMES) {
            String stored = valueOf.apply(name);
            String value = stored == null
                    ? ""
                    : NOT_IN_VALUE.matcher(stored).replaceAll("").strip();
            if (!value.isEmpty() && value.length() <= MAX_LENGTH) {
                headers.put(name, value);
            }
        }
        return headers;
    }

    /**
     * The stored Cache-Control, limited to the cache of the caller. The writer of a file does not decide who may read it, but
     * {@code public} or {@code s-maxage} would let a proxy give it to anybody (RFC 9111, section 3.5).
     *
     * @param mostSeconds the limit of {@code max-age}
     */
    static String privateCaching(@Nullable String stored, long mostSeconds) {
        if (stored == null) {
            return "private, no-cache";
        }
        Map<String, String> directives = new LinkedHashMap<>();
        for (Matcher found = DIRECTIVE.matcher(stored.toLowerCase(Locale.ROOT)); found.find(); ) {
            String value = found.group(2) != null ? found.group(2) : found.group(3);
            directives.putIfAbsent(found.group(1), value == null ? "" : value);
        }
        String age = directives.getOrDefault("max-age", "");
        // Without either directive, a browser would guess a lifetime from Last-Modified.
        StringBuilder header = new StringBuilder("private, ")
                .append(
                        age.matches("\\d{1,18}") && !directives.containsKey("no-cache")
                                ? "max-age=" + Math.min(Long.parseLong(age), Math.max(0, mostSeconds))
                                : "no-cache");
        PASSED_ON.stream().filter(directives::containsKey).forEach(name -> header.append(", " + name));
        return header.toString();
    }
}
