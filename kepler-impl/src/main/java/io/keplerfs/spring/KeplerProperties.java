package io.keplerfs.spring;

import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import io.keplerfs.spring.testnode.TestNode;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.PathText;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.SystemText;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import io.keplerfs.values.Target;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.NestedExceptionUtils;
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

    /** How the node finds the others, apart from seeds and beans. */
    enum Discovery {
        NONE,
        JDBC
    }

    private final Environment environment;
    private final Binder binder;
    private final boolean isForTestNode;

    KeplerProperties(Environment environment) {
        this(environment, TestNode.isInTest(environment) && wantsTestNode(environment));
    }

    private static boolean wantsTestNode(Environment environment) {
        return new KeplerProperties(environment, /* isForTestNode= */ false)
                .getOrDefault(TestNode.SWITCH, Boolean.class);
    }

    private KeplerProperties(Environment environment, boolean isForTestNode) {
        this.environment = environment;
        this.isForTestNode = isForTestNode;
        this.binder = new Binder(
                isForTestNode ? TestNode.sources(environment) : ConfigurationPropertySources.get(environment),
                value -> value instanceof String text ? environment.resolveRequiredPlaceholders(text) : value);
    }

    /** Whether the properties of the real cluster are left out. See {@link TestNode}. */
    boolean isForTestNode() {
        return isForTestNode;
    }

    boolean isSet(String name) {
        return get(name, String.class).isPresent();
    }

    <T> Optional<T> get(String name, Class<T> type) {
        return get(name, text -> convert(text, type));
    }

    /** @param reader throws an IllegalArgumentException that says what is allowed */
    <T> Optional<T> get(String name, Function<String, T> reader) {
        try {
            return bind(name, Bindable.of(String.class))
                    .map(String::strip)
                    .filter(text -> !(PropertyNames.isSecret(PREFIX + name) ? text : Words.clean(text)).isEmpty())
                    .map(reader);
        } catch (IllegalArgumentException refused) {
            throw invalid(name, refused.getMessage());
        }
    }

    /** Reads one of {@link PropertyNames#OWN} that has a default. */
    <T> T getOrDefault(String name, Class<T> type) {
        return get(name, type)
                .or(() -> PropertyNames.OWN.stream()
                        .filter(own -> own.name().equals(name))
                        .findAny()
                        .map(own -> convert(own.fallback(), type)))
                .orElseThrow();
    }

    List<String> list(String name) {
        return bind(name, Bindable.listOf(String.class)).orElse(List.of()).stream()
                .filter(text -> !text.isBlank())
                .toList();
    }

    /** Returns the values below a property, by the rest of their names. */
    Map<String, String> map(String name) {
        return bind(name, Bindable.mapOf(String.class, String.class)).orElse(Map.of());
    }

    /** Returns the rest of each name below a property, and reads no value. */
    List<String> namesBelow(String name, boolean withVariables) {
        return PropertyNames.below(environment, PREFIX + name, withVariables);
    }

    List<String> buckets() {
        return bucketsOf(Settings.BUCKETS);
    }

    List<String> backupBuckets() {
        return bucketsOf(Settings.BACKUP_BUCKETS);
    }

    private List<String> bucketsOf(Setting<List<String>> setting) {
        try {
            return setting.kind().check().apply(setting.name(), list(setting.name()));
        } catch (IllegalArgumentException refused) {
            throw invalid(setting.name(), refused.getMessage());
        }
    }

    /** The name of the application, or else its main package. Empty if it has neither. */
    String application(BeanFactory beans) {
        List<String> packages = AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of();
        return environment.getProperty("spring.application.name", packages.isEmpty() ? "" : packages.get(0));
    }

    /** Reads the lists of {@code BUCKET/PREFIX=AGE}, and returns the rules by bucket. */
    Map<String, List<ExpiryRule>> expiry() {
        Map<String, List<ExpiryRule>> rules = new TreeMap<>();
        for (ExpiryRule.Kind kind : ExpiryRule.Kind.values()) {
            String name = "expiry." + kind.word();
            try {
                list(name).forEach(text -> addRule(text, kind, rules));
            } catch (IllegalArgumentException refused) {
                throw invalid(name, refused.getMessage());
            }
        }
        return rules;
    }

    private static void addRule(String text, ExpiryRule.Kind kind, Map<String, List<ExpiryRule>> rules) {
        int equals = text.lastIndexOf('=');
        if (equals < 0) {
            throw new IllegalArgumentException("'" + text + "' has no age. Write it as exports/tmp/=2h");
        }
        BucketAndKey place = BucketAndKey.parse(text.substring(0, equals).strip());
        if (!BucketAndKey.isBucketName(place.bucket())) {
            throw new IllegalArgumentException("'" + place.bucket() + "'" + BucketAndKey.NO_BUCKET_NAME);
        }
        List<ExpiryRule> ofBucket = rules.computeIfAbsent(place.bucket(), bucket -> new ArrayList<>());
        ofBucket.add(new ExpiryRule(place.key(), kind, TimeText.age(text.substring(equals + 1))));
        var unused = BucketSettings.DEFAULTS.withExpiryRules(ofBucket); // refuses a second age for one prefix
    }

    /** Reads {@code kepler.targets.NAME.FIELD}, with the fields of the file of targets. */
    List<Target> targets() {
        Map<String, Map<String, String>> fields = new TreeMap<>();
        new TreeMap<>(map("targets")).forEach((path, value) -> {
            String[] parts = path.split("\\.", 2);
            // The variable KEPLER_TARGETS_FILE has no field. A list has a number for each element.
            if (parts.length == 2) {
                fields.computeIfAbsent(parts[0], name -> new HashMap<>())
                        .merge(parts[1].replaceAll("[.\\[]\\d+]?$|\\.", ""), value, (one, next) -> one + "," + next);
            }
        });
        try {
            return fields.entrySet().stream()
                    .map(target -> Target.of(target.getKey(), target.getValue()))
                    .toList();
        } catch (IllegalArgumentException refused) {
            throw invalid("targets", refused.getMessage());
        }
    }

    /** Returns the secrets as they are written: the one that is used, and then others that are accepted. */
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
            Optional<T> value =
                    binder.bind(PREFIX + name, type).map(Optional::of).orElse(Optional.empty());
            value.map(String::valueOf).ifPresent(text -> SystemText.requireDecoded("its value", text));
            return value;
        } catch (IllegalArgumentException undecoded) {
            throw invalid(name, undecoded.getMessage());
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

    /** A time needs a unit, because Spring's users would take 86400 for milliseconds, and those of the daemon for seconds. */
    private static <T> T convert(String text, Class<T> type) {
        if (type.isEnum()) {
            return type.cast(constant(type, text));
        }
        Map<Class<?>, Function<String, ?>> readers = Map.of(
                String.class, Function.identity(),
                Boolean.class, Words::truth,
                Integer.class, KeplerProperties::number,
                Duration.class, KeplerProperties::duration,
                Path.class, PathText::setting,
                DataSize.class, size -> DataSize.ofBytes(SizeText.BINARY.bytesPerSecond(size, 1)));
        return type.cast(Objects.requireNonNull(readers.get(type)).apply(text));
    }

    /** Spring reads {@code 1M} as a minute in every property, so only an age that deletes refuses it. */
    private static Duration duration(String text) {
        return TimeText.duration(text.replace('M', 'm'));
    }

    @SuppressWarnings({"unchecked", "rawtypes"}) // the caller has checked that it is an enum
    private static Object constant(Class<?> type, String text) {
        Optional<?> found = Words.constant((Class) type, text);
        return found.orElseThrow(() -> new IllegalArgumentException("'" + text + "' is not one of "
                + Arrays.toString(type.getEnumConstants()).toLowerCase(Locale.ROOT)));
    }

    private static int number(String text) {
        try {
            return Words.number(text, Integer.MIN_VALUE, Integer.MAX_VALUE);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException("'" + text + "' is not a whole number", malformed);
        }
    }

    /** Makes the exception for a value that can never work. It says where the value is written. */
    SetupException invalid(String name, @Nullable String why) {
        return new SetupException(
                PREFIX + name + " is invalid: " + why,
                "Correct " + PREFIX + name
                        + PropertyNames.origin(environment, ConfigurationPropertyName.of(PREFIX + name)));
    }
}
