package io.keplerfs.spring;

import io.keplerfs.text.BucketAndKey;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the {@code kepler:} locations that reach a resource loader. A location is literal, because the loader cannot tell a setting from
 * a name that a program has built. Quotes before the scheme belong to no name, so they enclose the location.
 */
final class Locations {
    /** Spring adds a slash to the location of static resources, even after its closing quote. */
    private static final Pattern ADDED_SLASH = Pattern.compile("(?<=[\"'\\u201c\\u201d\\u2019])/\\z");

    private Locations() {}

    /** Empty if the text is no {@code kepler:} location. */
    static Optional<String> ofResource(String text) {
        return BucketAndKey.literalLocation(text).or(() -> inQuotes(text));
    }

    private static Optional<String> inQuotes(String text) {
        Matcher slashed = ADDED_SLASH.matcher(text);
        return slashed.find()
                ? BucketAndKey.locationInSetting(text.substring(0, slashed.start()))
                        .map(folder -> folder.endsWith("/") ? folder : folder + "/")
                : BucketAndKey.locationInSetting(text);
    }
}
