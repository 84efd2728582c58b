package io.keplerfs.spring;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import io.keplerfs.settings.StoredLabel;
import io.keplerfs.spring.testnode.TestNode;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/** Makes the options of a node from properties. {@link Settings} declares their names, types and defaults. */
final class NodeProperties {
    static final List<Setting<?>> SETTINGS =
            Settings.all().stream().filter(setting -> !setting.name().isEmpty()).toList();

    private static final int LONGEST_LABEL = 63;

    /** YAML turns the word off into false. */
    private static final Map<String, Integer> PORT_WORDS = Map.of("any", 0, "off", -1, "false", -1);

    private NodeProperties() {}

    /** Starts from the defaults for an application, which has a web server of its own. */
    static KeplerOptions.Builder builder(KeplerProperties properties, Environment environment) {
        KeplerOptions.Builder node = KeplerOptions.builder().label(defaultLabel(environment));
        SETTINGS.forEach(setting -> apply(setting, properties, node));
        var unused = properties.clusterSecrets(); // refuses both properties of the secret at once
        Settings.TOGETHER.forEach(files -> requireAllOrNone(files, properties));
        if (hasBackup(properties)) {
            node.backupBuckets(bucketsOfAllProperties(properties));
        }
        if (properties.isForTestNode()) {
            TestNode.complete(node, properties::isSet, environment);
        }
        return node.targets(properties.targets());
    }

    static boolean hasBackup(KeplerProperties properties) {
        return properties
                .get("backup", String.class)
                .filter(name -> !Words.keyword(name).equals(KeplerOptions.NO_BACKUP))
                .or(() -> properties.get("restore-from", String.class))
                .isPresent();
    }

    /** The backup covers the buckets of the node's options, and other properties name buckets too. */
    private static List<String> bucketsOfAllProperties(KeplerProperties properties) {
        return Stream.of(
                        properties.backupBuckets().stream(),
                        properties.expiry().keySet().stream(),
                        UploadSettings.all(properties).values().stream()
                                .map(entry -> entry.path().bucket()))
                .flatMap(names -> names)
                .distinct()
                .toList();
    }

    /** Returns the type to which Spring converts the property. */
    static Class<?> typeOf(Setting<?> setting) {
        Class<?> type = setting.kind().type();
        return setting.name().contains("bytes") ? DataSize.class : type == Path.class ? String.class : type;
    }

    @SuppressWarnings("unchecked") // read returns the type of the setting's kind
    private static <T> void apply(Setting<T> setting, KeplerProperties properties, KeplerOptions.Builder node) {
        try {
            read(setting, properties)
                    .map(value -> (T) value)
                    // A port, a host or a kind of disks that is set counts as asked for, and the builder has the same
                    // default.
                    .or(() -> Settings.NODE_PORTS.contains(setting)
                                    || setting.equals(Settings.DISKS)
                                    || setting.equals(Settings.BIND_HOST)
                            ? Optional.empty()
                            : setting.springDefault())
                    .ifPresent(value -> node.set(setting, value));
        } catch (IllegalArgumentException refused) {
            throw properties.invalid(setting.name(), PropertyNames.translate(refused));
        }
    }

    static Optional<?> read(Setting<?> setting, KeplerProperties properties) {
        Class<?> type = setting.kind().type();
        if (type == List.class) {
            return Optional.of(properties.list(setting.name())).filter(list -> !list.isEmpty());
        } else if (typeOf(setting) == DataSize.class) {
            Optional<DataSize> size = properties.get(setting.name(), DataSize.class);
            return type == Long.class ? size.map(DataSize::toBytes) : size.map(NodeProperties::bytes);
        }
        if (Settings.AGES.contains(setting)) {
            return properties.get(setting.name(), TimeText::age);
        }
        if (setting.equals(Settings.S3_PORT) || setting.equals(Settings.HTTP_PORT)) {
            return properties
                    .get(setting.name(), text -> PORT_WORDS.get(Words.keyword(text)))
                    .or(() -> properties.get(setting.name(), Integer.class));
        }
        return type == Boolean.class
                ? properties.get(setting.name(), setting.kind().reader())
                : properties.get(setting.name(), type);
    }

    /** Prefers the label of the data directory to the default, because a new container has a new host name. */
    static KeplerOptions withStoredLabel(KeplerOptions options, Environment environment) {
        if (hasChosenLabel(options, environment) || options.storeFactory().isPresent() || !options.ownsData()) {
            return options;
        }
        return StoredLabel.in(options.dataDirectory())
                .or(() -> drawsLabel(options) ? Optional.of(withRandomEnd(options.label())) : Optional.empty())
                .map(label -> options.toBuilder().label(label).build())
                .orElse(options);
    }

    /** Nodes that register themselves have equal configuration, and may share a host. Their data directories keep the drawn labels. */
    private static boolean drawsLabel(KeplerOptions options) {
        return options.seedProvider().filter(SeedProvider::registersNodes).isPresent()
                && options.storeFactory().isEmpty();
    }

    private static String withRandomEnd(String label) {
        String end = "-" + UUID.randomUUID().toString().substring(0, 8);
        return label.substring(0, Math.min(label.length(), LONGEST_LABEL - end.length())) + end;
    }

    private static boolean hasChosenLabel(KeplerOptions options, Environment environment) {
        return new KeplerProperties(environment).get("label", String.class).isPresent()
                || !options.label().equals(defaultLabel(environment));
    }

    /** Refuses the name of the application as the label of a node that has others beside it. They would all have that label. */
    static KeplerOptions checkLabel(KeplerOptions options, Environment environment) {
        boolean isChosen =
                hasChosenLabel(options, environment) || StringUtils.hasText(environment.getProperty("HOSTNAME"));
        if (!isChosen
                && !drawsLabel(options)
                && options.ownsData()
                && (!options.seeds().isEmpty() || options.seedProvider().isPresent())) {
            throw new SetupException(
                    "The node has seeds, but neither kepler.label nor HOSTNAME is set, so every instance would be called "
                            + options.label(),
                    "Set kepler.label to a name that only this instance has, and keeps");
        }
        return options;
    }

    private static String defaultLabel(Environment environment) {
        String name = Stream.of("HOSTNAME", "spring.application.name")
                .map(property -> environment.getProperty(property, ""))
                .filter(StringUtils::hasText)
                .findFirst()
                .orElse("node")
                .replaceAll("[^A-Za-z0-9._-]", "-");
        return name.substring(0, Math.min(name.length(), LONGEST_LABEL));
    }

    private static void requireAllOrNone(List<Setting<?>> files, KeplerProperties properties) {
        List<String> names = files.stream().map(Setting::name).toList();
        long given = files.stream()
                .filter(file -> read(file, properties).isPresent())
                .count();
        if (given > 0 && given < names.size()) {
            throw new SetupException(
                    "Only some of kepler." + String.join(", kepler.", names) + " are set", "Set all of them, or none");
        }
    }

    private static int bytes(DataSize size) {
        if (size.toBytes() != (int) size.toBytes()) {
            throw new IllegalArgumentException(size.toBytes() + " bytes are out of range");
        }
        return (int) size.toBytes();
    }
}
