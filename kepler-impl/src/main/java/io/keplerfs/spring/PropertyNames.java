package io.keplerfs.spring;

import com.google.common.base.CaseFormat;
import io.keplerfs.settings.Setting;
import io.keplerfs.spring.KeplerProperties.Discovery;
import io.keplerfs.spring.KeplerProperties.Mode;
import io.keplerfs.spring.testnode.TestNode;
import io.keplerfs.text.Words;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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
    /** A property that is no setting of a node. Its default is text, and empty if there is none. */
    record Own(String name, Class<?> type, String fallback, String meaning) {}

    static final List<Own> OWN = List.of(
            new Own("enabled", Boolean.class, "true", "Whether to create the beans of KeplerFS"),
            new Own("mode", Mode.class, "embedded", "Whether to run a node, or a `client` of `kepler.urls`"),
            new Own("urls", List.class, "", "Addresses of gateways for a client, such as `http://127.0.0.1:3000`"),
            new Own("key", String.class, "", "Access key of a client. Default is the root key of the cluster secret"),
            new Own("ca-file", String.class, "", "PEM file with further certificates that a client trusts"),
            new Own(
                    "discovery",
                    Discovery.class,
                    "none",
                    "`jdbc` finds the other nodes through the application's database. It needs `kepler.disks`"),
            new Own(
                    "discovery-name",
                    String.class,
                    "",
                    "Name of the cluster in the database. Default is `spring.application.name`"),
            new Own(
                    "discovery-create-table",
                    Boolean.class,
                    "false",
                    "Whether the node creates the table `kepler_seeds` if it is missing"),
            new Own(
                    "discovery-loopback",
                    Boolean.class,
                    "false",
                    "Whether a node on loopback uses the database too, for a cluster on one machine"),
            new Own(
                    "targets",
                    Map.class,
                    "",
                    "Targets of a node, as `kepler.targets.NAME.FIELD` with the fields of the file"),
            new Own(
                    UploadSettings.ROOT,
                    Map.class,
                    "",
                    "Folders whose files stay while a row names them, as `kepler.uploads.NAME.FIELD` with `path`, `keys`, `after`, `keep`, `trust-keys` and `accept-loss`"),
            new Own("expiry.files", List.class, "", "Expiry rules to set at the start, such as `exports/tmp/=2h`"),
            new Own("expiry.old-versions", List.class, "", "Expiry rules for old versions, to set at the start"),
            new Own("expiry.uploads", List.class, "", "Expiry rules for unfinished uploads, to set at the start"),
            new Own(
                    "observations.enabled",
                    Boolean.class,
                    "true",
                    "Whether calls show in traces, if there is an observation registry"),
            new Own(
                    "observations.keys",
                    Boolean.class,
                    "false",
                    "Whether spans show the keys of files, and the messages of failures"),
            new Own(
                    TestNode.SWITCH,
                    Boolean.class,
                    "true",
                    "Whether a Spring test runs a node alone, instead of using the cluster settings of the application"),
            new Own("web.problems", Boolean.class, "true", "Whether unhandled failures become problem details"));

    static final List<String> ALL = named(type -> true);

    /** These may also be given element by element. */
    private static final List<String> LISTS = named(type -> type == List.class);

    /** A word like {@code GOSSIP_PORT} or {@code gossipPort} that is no part of a path. */
    private static final Pattern SETTING =
            Pattern.compile("(?<![\\w/'])(?:[A-Z]+(?:_[A-Z]+)+|[a-z]+(?:[A-Z][a-z]+)+)(?![\\w/])");

    /** Settings whose names are ordinary words. */
    private static final Pattern ONE_WORD =
            Pattern.compile("\\b(?:DISKS|BACKUP|AUTOPILOT|INITIAL_BUCKETS) \\((disks|backup|autopilot|buckets)\\)");

    private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("kepler");

    private static final ConfigurationPropertyName TARGETS = ROOT.append("targets");
    private static final ConfigurationPropertyName UPLOADS = ROOT.append(UploadSettings.ROOT);

    private PropertyNames() {}

    private static List<String> named(Predicate<Class<?>> hasType) {
        return Stream.concat(
                        OWN.stream().filter(own -> hasType.test(own.type())).map(Own::name),
                        NodeProperties.SETTINGS.stream()
                                .filter(setting -> hasType.test(setting.kind().type()))
                                .map(Setting::name))
                .map(name -> KeplerProperties.PREFIX + name)
                .toList();
    }

    /** @param name a property in any spelling, or an environment variable */
    static boolean isSecret(String name) {
        return name.toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z]", "")
                .matches(
                        "kepler(key|initialkeysecret|clustersecrets?|targets(.*(secret|secretaccesskey|url|sessiontoken|authorization|proxy))?)");
    }

    /** Returns the message with properties in place of the variables and builder methods that it names. */
    static String translate(Exception failure) {
        String message = String.valueOf(failure.getMessage());
        return SETTING.matcher(ONE_WORD.matcher(message).replaceAll("kepler.$1"))
                .replaceAll(word -> propertyFor(word.group()))
                .replaceAll("(kepler\\.[a-z.-]+)(=true)?, \\1\\b", "$1$2")
                .replaceAll("(kepler\\.[a-z.-]+) \\((\\1|httpTls|nodeTls|seeds)\\)", "$1");
    }

    private static String propertyFor(String word) {
        CaseFormat format = word.contains("_") ? CaseFormat.UPPER_UNDERSCORE : CaseFormat.LOWER_CAMEL;
        String sameName = word.equals("KEPLER_CA_FILE") ? "ca-file" : format.to(CaseFormat.LOWER_HYPHEN, word);
        return Stream.concat(
                        Stream.of(sameName),
                        NodeProperties.SETTINGS.stream()
                                .filter(setting -> setting.variable().equals(word))
                                .map(Setting::name))
                .map(name -> KeplerProperties.PREFIX + name)
                .filter(ALL::contains)
                .findFirst()
                .orElse(word);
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

    /**
     * Returns the rest of each name below a property, and an empty one if the property itself has a value.
     *
     * @param withVariables whether environment variables and system properties count
     */
    static List<String> below(Environment environment, String property, boolean withVariables) {
        ConfigurationPropertyName parent = ConfigurationPropertyName.of(property);
        return StreamSupport.stream(
                        ConfigurationPropertySources.get(environment).spliterator(), false)
                .filter(source -> withVariables || new UnboundElementsSourceFilter().apply(source))
                .flatMap(source -> source instanceof IterableConfigurationPropertySource names
                        ? names.stream()
                                .filter(name ->
                                        parent.isAncestorOf(name) || (parent.equals(name) && hasValue(source, name)))
                        : Stream.empty())
                .map(name -> IntStream.range(parent.getNumberOfElements(), name.getNumberOfElements())
                        .mapToObj(index -> name.getElement(index, ConfigurationPropertyName.Form.ORIGINAL))
                        .collect(Collectors.joining(".")))
                .toList();
    }

    private static boolean hasValue(ConfigurationPropertySource source, ConfigurationPropertyName name) {
        ConfigurationProperty property = source.getConfigurationProperty(name);
        return property != null && property.getValue() instanceof CharSequence text && !text.isEmpty();
    }

    private static boolean isKnown(ConfigurationPropertyName name) {
        if (TARGETS.isAncestorOf(name)) {
            return !TARGETS.isParentOf(name);
        } else if (UPLOADS.isAncestorOf(name)) {
            return true; // UploadSettings checks these.
        }
        boolean isElement = name.isNumericIndex(name.getNumberOfElements() - 1);
        return (isElement ? LISTS : ALL)
                .stream().map(ConfigurationPropertyName::of).anyMatch((isElement ? name.getParent() : name)::equals);
    }

    private static String mostSimilar(String name) {
        int prefix = KeplerProperties.PREFIX.length();
        return KeplerProperties.PREFIX
                + Words.mostSimilar(
                        name.substring(prefix),
                        ALL.stream().map(known -> known.substring(prefix)).toList());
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
