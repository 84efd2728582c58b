package io.keplerfs.spring;

import static java.lang.StackWalker.Option.RETAIN_CLASS_REFERENCE;
import static java.lang.StackWalker.Option.SHOW_HIDDEN_FRAMES;

import io.keplerfs.text.BucketAndKey;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.io.ResourceLoader;

/**
 * Reads the {@code kepler:} locations that reach a resource loader. Thread-safe.
 *
 * <p>A setting loses its comment and its outer blanks, and a name that a program passes is literal. Both arrive through {@code
 * getResource}, and Spring has no hook before that call for static resources or for the locations that Spring Boot resolves itself. So the
 * class that has called the loader decides. A program may also pass a setting on, so the exact value of a property counts as one too.
 */
final class Locations {
    /** Spring adds a slash to the location of static resources, even after its closing quote. */
    private static final Pattern ADDED_SLASH = Pattern.compile("(?<=[\"'\\u201c\\u201d\\u2019\\r]|/\\s)/\\z");

    /** The parts of Spring that configure beans. Its proxies, expressions and views are absent, because they pass on a program's names. */
    private static final List<String> READERS_OF_SETTINGS = List.of(
            "org.springframework.beans.",
            "org.springframework.boot.",
            "org.springframework.context.",
            "org.springframework.core.",
            "org.springframework.jdbc.",
            "org.springframework.orm.",
            "org.springframework.security.",
            "org.springframework.web.reactive.config.",
            "org.springframework.web.reactive.resource.",
            "org.springframework.web.servlet.config.",
            "org.springframework.web.servlet.resource.");

    /** The frame of a method reference is hidden, and belongs to the class that has made the reference. */
    private static final StackWalker STACK =
            StackWalker.getInstance(Set.of(RETAIN_CLASS_REFERENCE, SHOW_HIDDEN_FRAMES));

    private Locations() {}

    /** For a protocol resolver, on the thread of its loader. Empty if the text is no {@code kepler:} location. */
    static Optional<String> ofResource(String text, ConfigurableEnvironment environment) {
        Optional<String> literal = BucketAndKey.literalLocation(text);
        Optional<String> setting = inSetting(text);
        return literal.isEmpty()
                        || literal.equals(setting)
                        || isCalledForSetting()
                        || isValueOfProperty(text, environment)
                ? setting
                : literal;
    }

    private static boolean isValueOfProperty(String text, ConfigurableEnvironment environment) {
        return environment.getPropertySources().stream()
                .flatMap(source -> source instanceof EnumerablePropertySource<?> listed
                        ? Stream.of(listed.getPropertyNames()).map(listed::getProperty)
                        : Stream.empty())
                .filter(CharSequence.class::isInstance)
                .map(value -> resolved(String.valueOf(value), environment))
                .flatMap(value -> Stream.concat(Stream.of(value), Stream.of(value.split(","))))
                .anyMatch(value -> text.equals(value) || text.equals(value.trim()));
    }

    private static String resolved(String value, ConfigurableEnvironment environment) {
        try {
            return environment.resolvePlaceholders(value);
        } catch (IllegalArgumentException circular) {
            // Spring reports that to the bean which uses this property.
            return value;
        }
    }

    private static Optional<String> inSetting(String text) {
        Matcher slashed = ADDED_SLASH.matcher(text);
        return slashed.find()
                ? BucketAndKey.locationInSetting(text.substring(0, slashed.start()))
                        .map(folder -> folder.endsWith("/") ? folder : folder + "/")
                : BucketAndKey.locationInSetting(text);
    }

    /** One loader may delegate to another, so the caller is the first class outside all of them. */
    private static boolean isCalledForSetting() {
        return STACK.walk(frames -> frames.map(StackWalker.StackFrame::getDeclaringClass)
                .dropWhile(type -> !ResourceLoader.class.isAssignableFrom(type))
                .dropWhile(ResourceLoader.class::isAssignableFrom)
                .limit(1)
                .anyMatch(caller -> readsSettings(caller.getName())));
    }

    static boolean readsSettings(String className) {
        return READERS_OF_SETTINGS.stream().anyMatch(className::startsWith);
    }
}
