package io.keplerfs.spring;

import com.google.common.base.CaseFormat;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.env.Environment;

/** Knows the names of all properties. It finds misspelt ones, and puts the right ones into messages of the library. */
final class PropertyNames {
    static final List<String> ALL = Stream.concat(
                    Stream.of(
                            "enabled",
                            "mode",
                            "urls",
                            "key",
                            "ca-file",
                            "buckets",
                            "on-shutdown",
                            "drain-timeout",
                            "web.problems"),
                    NodeProperties.names())
            .map(name -> KeplerProperties.PREFIX + name)
            .toList();

    private static final Set<String> LISTS = Set.of(
            "kepler.urls",
            "kepler.buckets",
            "kepler.seeds",
            "kepler.cluster-secrets",
            "kepler.http-access.hosts",
            "kepler.http-access.origins");

    /** The variables of the standalone node that are not the name of their property in upper case. */
    private static final Map<String, String> VARIABLES = Map.of(
            "NODE_ID", "label",
            "DATA_DIR", "data-directory",
            "INSECURE_NETWORK", "allow-insecure-network",
            "HTTP_AUTH", "http-access.auth",
            "HTTP_TLS_CERT", "http-tls.certificate",
            "HTTP_TLS_KEY", "http-tls.key",
            "NODE_TLS_CERT", "node-tls.certificate",
            "NODE_TLS_KEY", "node-tls.key",
            "NODE_TLS_CA", "node-tls.authorities",
            "KEPLER_CA_FILE", "ca-file");

    /** A word like {@code GOSSIP_PORT} or {@code gossipPort} that is no part of a path. */
    private static final Pattern SETTING =
            Pattern.compile("(?<![\\w/'])(?:[A-Z]+(?:_[A-Z]+)+|[a-z]+(?:[A-Z][a-z]+)+)(?![\\w/])");

    private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("kepler");

    private PropertyNames() {}

    /** @param name a property in any spelling, or an environment variable */
    static boolean isSecret(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "").matches("kepler(key|clustersecrets?)");
    }

    /** Returns the message with properties in place of the variables and builder methods that it names. */
    static String translate(Exception failure) {
        return SETTING.matcher(String.valueOf(failure.getMessage()))
                .replaceAll(word -> propertyFor(word.group()))
                .replaceAll("(kepler\\.[a-z.-]+)(=true)?, \\1\\b", "$1$2")
                .replaceAll("(kepler\\.[a-z.-]+) \\((\\1|httpTls|nodeTls)\\)", "$1");
    }

    private static String propertyFor(String word) {
        CaseFormat format = word.contains("_") ? CaseFormat.UPPER_UNDERSCORE : CaseFormat.LOWER_CAMEL;
        String name = KeplerProperties.PREFIX + VARIABLES.getOrDefault(word, format.to(CaseFormat.LOWER_HYPHEN, word));
        return ALL.contains(name) ? name : word;
    }

    /**
     * Refuses unknown properties below {@code kepler}. Like Spring Boot, it leaves out environment variables and system properties:
     * Kubernetes sets {@code KEPLER_PORT} for a service of that name.
     */
    static void check(Environment environment) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource names
                    && new UnboundElementsSourceFilter().apply(source)) {
                names.stream()
                        .filter(ROOT::isAncestorOf)
                        .filter(name -> !isKnown(name))
                        .findFirst()
                        .ifPresent(name -> {
                            throw new SetupException(
                                    name + origin(environment, name) + " is no property of KeplerFS",
                                    "Correct or remove it. The most similar one is " + mostSimilar(name.toString()));
                        });
            }
        }
    }

    private static boolean isKnown(ConfigurationPropertyName name) {
        boolean isElement = name.isNumericIndex(name.getNumberOfElements() - 1);
        return (isElement ? LISTS : ALL)
                .stream().map(ConfigurationPropertyName::of).anyMatch((isElement ? name.getParent() : name)::equals);
    }

    private static String mostSimilar(String name) {
        return ALL.stream()
                .max(Comparator.comparingDouble(
                        known -> (double) sharedPairs(known, name) / (known.length() + name.length())))
                .orElseThrow();
    }

    private static long sharedPairs(String one, String other) {
        return IntStream.range(KeplerProperties.PREFIX.length(), one.length())
                .filter(end ->
                        other.indexOf(one.substring(end - 1, end + 1), KeplerProperties.PREFIX.length() - 1) >= 0)
                .count();
    }

    /** Returns the file and line of a property in brackets, or nothing if they are unknown. */
    static String origin(Environment environment, ConfigurationPropertyName name) {
        return StreamSupport.stream(
                        ConfigurationPropertySources.get(environment).spliterator(), false)
                .flatMap(source -> Stream.ofNullable(source.getConfigurationProperty(name)))
                .findFirst()
                .map(ConfigurationProperty::getOrigin)
                .map(origin -> " (" + origin + ")")
                .orElse("");
    }
}
