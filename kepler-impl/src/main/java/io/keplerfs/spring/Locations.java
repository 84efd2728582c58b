package io.keplerfs.spring;

import static java.lang.StackWalker.Option.RETAIN_CLASS_REFERENCE;
import static java.lang.StackWalker.Option.SHOW_HIDDEN_FRAMES;

import io.keplerfs.text.BucketAndKey;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertyResolver;
import org.springframework.core.env.PropertySourcesPropertyResolver;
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

    /** The scheme, a comment or a trailing blank. The rest of the location may still be a placeholder. */
    private static final Pattern SIGN_OF_SETTING = Pattern.compile("(?iU)kepler:|\\s(#|,|\\z)");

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

    /** A source that lists no names may be a remote store of secrets. It is only asked for the placeholders of a likely location. */
    private static boolean isValueOfProperty(String text, ConfigurableEnvironment environment) {
        MutablePropertySources listed = new MutablePropertySources();
        environment.getPropertySources().stream()
                .filter(EnumerablePropertySource.class::isInstance)
                .forEach(listed::addLast);
        PropertyResolver amongListed = new PropertySourcesPropertyResolver(listed);
        return listed.stream()
                .flatMap(source -> Stream.of(((EnumerablePropertySource<?>) source).getPropertyNames())
                        .flatMap(name -> textOf(() -> source.getProperty(name)).stream()))
                .filter(value ->
                        SIGN_OF_SETTING.matcher(resolved(value, amongListed)).find())
                .map(value -> resolved(value, environment))
                .flatMap(value -> Stream.concat(Stream.of(value), Stream.of(value.split(","))))
                .anyMatch(value -> text.equals(value) || text.equals(value.trim()));
    }

    private static String resolved(String value, PropertyResolver resolver) {
        return textOf(() -> resolver.resolvePlaceholders(value)).orElse(value);
    }

    private static Optional<String> textOf(Supplier<@Nullable Object> property) {
        try {
            return property.get() instanceof CharSequence text ? Optional.of(text.toString()) : Optional.empty();
        } catch (RuntimeException broken) {
            // Spring reports that to the bean which uses this property.
            return Optional.empty();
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
