package io.keplerfs.text;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a file, a prefix or a bucket: {@code bucket/key}, also after {@code kepler://}, {@code s3://} or {@code kepler:}.
 *
 * @param key all text after the first slash, exactly as it was given. It can be empty
 */
public record BucketAndKey(String bucket, String key) {
    /** Begins the advice behind a missing bucket. It reaches commands as text, and some leave it out. */
    public static final String ADVICE_TO_CREATE = ". Create it first, with 'kepler mb ";

    /** Follows a refused name in a message. */
    public static final String NO_BUCKET_NAME = " is not a bucket name. It needs 3 to 63 characters of a-z 0-9 . -,"
            + " begins and ends with a letter or digit, and has no '..'";

    /** The scheme, after whatever quotes, blanks and invisible characters. */
    private static final Pattern LOCATION = Pattern.compile("(?i)[\\s\\p{Z}\\p{Cf}\\p{Pi}\\p{Pf}\"'`\\u201e]*kepler:");

    private static final Pattern UNQUOTED_LOCATION = Pattern.compile("(?i)[\\s\\p{Z}\\p{Cf}]*kepler:");

    private static final Pattern COMMENT_OR_END = Pattern.compile("\\s#\\s|\\z");

    private static final Pattern SCHEME = Pattern.compile("(?i)^((kepler|s3a?)://|kepler:)");

    /**
     * Reads a {@code kepler:} location that a program may have built. All text after the scheme stays as it is.
     *
     * @return empty if it is no location, or if a quote comes before it, which only a setting has
     */
    public static Optional<String> literalLocation(String text) {
        Matcher start = UNQUOTED_LOCATION.matcher(text);
        return start.lookingAt() ? Optional.of("kepler:" + text.substring(start.end())) : Optional.empty();
    }

    /**
     * Reads a setting that may be a {@code kepler:} location, without the quotes, blanks and comment around it. No comment begins inside the
     * quotes.
     *
     * @return empty if it is something else, such as a local path
     * @throws IllegalArgumentException if the location has a quote that is not closed
     */
    public static Optional<String> locationInSetting(String value) {
        if (!LOCATION.matcher(value).lookingAt()) {
            return Optional.empty();
        }
        for (Matcher end = COMMENT_OR_END.matcher(value); end.find(); ) {
            Optional<String> location = literalLocation(Words.clean(value.substring(0, end.start())));
            if (location.isPresent()) {
                return location;
            }
        }
        throw new IllegalArgumentException("the quotes of " + Excerpt.of(Words.trim(value))
                + " do not enclose the whole location. Leave them out");
    }

    public static BucketAndKey parse(String text) {
        String[] parts = SCHEME.matcher(text).replaceFirst("").split("/", 2);
        if (parts[0].isEmpty()) {
            throw new IllegalArgumentException("'" + Excerpt.of(text) + "' names no bucket. Write BUCKET/KEY");
        }
        return new BucketAndKey(parts[0], parts.length == 2 ? parts[1] : "");
    }

    /** Reads a name that has no key, such as {@code docs}, {@code docs/} or {@code s3://docs}. */
    public static String bucketOnly(String text) {
        BucketAndKey name = parse(Words.clean(text));
        if (!name.key.isEmpty()) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(text) + "' names something inside a bucket. The bucket is " + name.bucket);
        }
        return name.bucket;
    }

    /** Whether a bucket can have this name. It needs no escaping in a URL. */
    public static boolean isBucketName(String name) {
        int last = name.length() - 1;
        for (int i = 0; i <= last; i++) {
            char c = name.charAt(i);
            boolean isSeparator = (c == '.' || c == '-') && i > 0 && i < last;
            if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || isSeparator)) {
                return false;
            }
        }
        return name.length() >= 3 && name.length() <= 63 && !name.contains("..");
    }
}
