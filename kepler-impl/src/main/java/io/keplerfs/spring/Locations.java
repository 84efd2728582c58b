package io.keplerfs.spring;

import io.keplerfs.text.BucketAndKey;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * Reads the {@code kepler:} locations that Spring passes on. Thread-safe.
 *
 * <p>The value of a property loses its comment and its outer blanks, and a name that the program has built is literal. Spring passes both
 * in the same way. So if the two readings of a text differ, this class looks for the text among the values of the properties.
 */
record Locations(ConfigurableEnvironment environment) {
    /** Spring adds a slash to the location of static resources, even after its closing quote. */
    private static final Pattern ADDED_SLASH = Pattern.compile("(?<=[\"'\\u201c\\u201d\\u2019\\r]|/\\s)/\\z");

    /** Empty if the text is no {@code kepler:} location. */
    Optional<String> ofResource(String text) {
        Optional<String> literal = BucketAndKey.literalLocation(text);
        Optional<String> setting = resourceInSetting(text);
        return literal.isEmpty() || literal.equals(setting) || isValueOfProperty(text) ? setting : literal;
    }

    private static Optional<String> resourceInSetting(String text) {
        Matcher slashed = ADDED_SLASH.matcher(text);
        return slashed.find()
                ? BucketAndKey.locationInSetting(text.substring(0, slashed.start()))
                        .map(folder -> folder.endsWith("/") ? folder : folder + "/")
                : BucketAndKey.locationInSetting(text);
    }

    private boolean isValueOfProperty(String text) {
        return values().flatMap(value -> Stream.concat(Stream.of(value), Stream.of(value.split(","))))
                .flatMap(value -> Stream.of(value, value.trim()))
                .anyMatch(value -> text.equals(value) || (!value.endsWith("/") && text.equals(value + "/")));
    }

    /**
     * Spring converts a text to a path only to configure a bean, never for a request. So a comment or a blank is also dropped after the
     * last slash of a folder, and if a property has brought it, as in {@code kepler:files/${folder}}.
     */
    Optional<String> ofPath(String text) {
        Optional<String> literal = BucketAndKey.literalLocation(text);
        Optional<String> setting = BucketAndKey.locationInSetting(text);
        if (literal.isEmpty() || literal.equals(setting)) {
            return setting;
        }
        String kept = setting.orElseThrow();
        int dropped = literal.get().length() - kept.length();
        boolean isSetting =
                kept.endsWith("/") || values().anyMatch(value -> value.length() > dropped && text.endsWith(value));
        return isSetting ? setting : literal;
    }

    private Stream<String> values() {
        return environment.getPropertySources().stream()
                .flatMap(source -> source instanceof EnumerablePropertySource<?> listed
                        ? Stream.of(listed.getPropertyNames()).map(listed::getProperty)
                        : Stream.empty())
                .filter(CharSequence.class::isInstance)
                .map(value -> resolved(String.valueOf(value)));
    }

    private String resolved(String value) {
        try {
            return environment.resolvePlaceholders(value);
        } catch (IllegalArgumentException circular) {
            // Spring reports that to the bean which uses this property.
            return value;
        }
    }
}
