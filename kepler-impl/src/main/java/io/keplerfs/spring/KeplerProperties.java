package io.keplerfs.spring;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.env.Environment;
import org.springframework.util.unit.DataSize;

/**
 * Reads the properties below {@code kepler}. Names are given without that prefix. An empty value counts as not set.
 *
 * <p>It is no {@code @ConfigurationProperties} class. Such a class would repeat every option and default of the builder, and would
 * take an unresolved {@code ${SECRET}} for the secret.
 */
final class KeplerProperties {
    static final String PREFIX = "kepler.";

    /** What the application runs. */
    enum Mode {
        EMBEDDED,
        CLIENT
    }

    /** What the node does before it is closed. */
    enum OnShutdown {
        LEAVE,
        DRAIN
    }

    private final Environment environment;
    private final Binder binder;

    KeplerProperties(Environment environment) {
        this.environment = environment;
        this.binder = new Binder(
                ConfigurationPropertySources.get(environment),
                value -> value instanceof String text ? environment.resolveRequiredPlaceholders(text) : value);
    }

    <T> Optional<T> get(String name, Class<T> type) {
        return bind(name, Bindable.of(String.class))
                .map(String::strip)
                .filter(text -> !text.isEmpty())
                .map(text -> convert(name, text, type));
    }

    /** Reads one of {@link PropertyNames#OWN} that has a default. */
    <T> T getOrDefault(String name, Class<T> type) {
        return get(name, type)
                .or(() -> PropertyNames.OWN.stream()
                        .filter(own -> own.name().equals(name))
                        .findAny()
                        .map(own -> convert(name, own.fallback(), type)))
                .orElseThrow();
    }

    List<String> list(String name) {
        return bind(name, Bindable.listOf(String.class)).orElse(List.of()).stream()
                .filter(text -> !text.isBlank())
                .toList();
    }

    /** Returns the secret that is used, and then others that are accepted. */
    List<String> clusterSecrets() {
        List<String> several = list("cluster-secrets");
        Optional<String> one = get("cluster-secret", String.class);
        if (one.isPresent() && !several.isEmpty()) {
            throw new SetupException(
                    "kepler.cluster-secret and kepler.cluster-secrets are both set", "Remove one of them");
        }
        return one.map(List::of).orElse(several);
    }

    private <T> Optional<T> bind(String name, Bindable<T> type) {
        try {
            return binder.bind(PREFIX + name, type).map(Optional::of).orElse(Optional.empty());
        } catch (BindException unreadable) {
            // The cause quotes the value.
            throw PropertyNames.isSecret(PREFIX + name)
                    ? invalid(name, "it has a placeholder that is not set, or it is no text")
                    : invalid(
                            name,
                            NestedExceptionUtils.getMostSpecificCause(unreadable)
                                    .getMessage());
        }
    }

    private <T> T convert(String name, String text, Class<T> type) {
        // Spring would read 86400 as milliseconds, and the variables of the standalone node have seconds.
        if (type == Duration.class && text.matches("[+-]?0*[1-9][0-9]*")) {
            throw invalid(name, "'" + text + "' is not " + expected(type));
        }
        try {
            return Objects.requireNonNull(
                    ApplicationConversionService.getSharedInstance().convert(text, type));
        } catch (ConversionException malformed) {
            throw invalid(name, "'" + text + "' is not " + expected(type));
        }
    }

    private static String expected(Class<?> type) {
        if (type.isEnum()) {
            return "one of " + Arrays.toString(type.getEnumConstants()).toLowerCase(Locale.ROOT);
        }
        return Map.<Class<?>, String>of(
                        Duration.class, "a time with a unit, such as 30s, 10m or 7d",
                        DataSize.class, "a size, such as 16KB or 4MB",
                        Boolean.class, "true or false")
                .getOrDefault(type, "a whole number");
    }

    /** Makes the exception for a value that can never work. It says where the value is written. */
    SetupException invalid(String name, @Nullable String why) {
        return new SetupException(
                PREFIX + name + " is invalid: " + why,
                "Correct " + PREFIX + name
                        + PropertyNames.origin(environment, ConfigurationPropertyName.of(PREFIX + name)));
    }
}
