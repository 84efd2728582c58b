package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.spring.mapping.Attachments.Query;
import io.keplerfs.text.TimeText;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Reads one entry of {@code kepler.uploads}.
 *
 * @param property the name of the entry below {@code kepler}, such as {@code uploads.documents}
 * @param keys may be empty if an {@link Attachment} names the path
 */
record UploadSettings(
        String property,
        UploadPath path,
        Optional<String> keys,
        Optional<Duration> after,
        Optional<Duration> keep,
        boolean trustsKeys,
        boolean acceptsLoss) {
    static final String ROOT = "uploads";

    private static final List<String> FIELDS = List.of("path", "keys", "after", "keep", "trustkeys", "acceptloss");

    /** Returns the entries by name. It refuses all that it can without a database. */
    static Map<String, UploadSettings> all(KeplerProperties properties) {
        Map<String, UploadSettings> entries = new TreeMap<>();
        Set<String> seen = new HashSet<>();
        for (String key : fieldsIn(properties)) {
            String[] parts = key.split("\\.", 2);
            if (key.isEmpty()) {
                // YAML gives an empty value to a property whose entries are all commented out.
                if (properties.get(ROOT, Function.identity()).isPresent()) {
                    throw properties.invalid(ROOT, "it takes entries of the form kepler.uploads.NAME.FIELD");
                }
            } else if (parts.length < 2 || !FIELDS.contains(plain(parts[1]))) {
                throw new SetupException(
                        KeplerProperties.PREFIX + ROOT + "." + key + " is no property of KeplerFS",
                        "Write kepler.uploads.NAME.FIELD, where FIELD is path, keys, after, keep, trust-keys or accept-loss, and has one value."
                                + " Join several queries with UNION ALL");
            } else if (!parts[0].matches("[A-Za-z0-9][\\w-]*")) {
                throw new SetupException(
                        "'" + parts[0] + "' is no name for an entry of kepler.uploads",
                        "Use only letters, digits and hyphens");
            } else if (seen.add(entryOf(key)) && !isTurnedOff(properties, parts[0])) {
                UploadSettings entry = read(properties, parts[0]);
                entries.values().forEach(other -> entry.requireApartFrom(other, properties));
                entries.put(parts[0], entry);
            }
        }
        return entries;
    }

    /**
     * Returns each {@code NAME.FIELD} that is set, in an order that puts the spelling of a file before that of a variable. Variables and
     * system properties may belong to others, such as a service kepler-uploads of Kubernetes. So they count only for an entry that has a
     * path or keys.
     */
    private static Set<String> fieldsIn(KeplerProperties properties) {
        Set<String> fields = new TreeSet<>(properties.namesBelow(ROOT, /* withVariables= */ false));
        List<String> all = properties.namesBelow(ROOT, /* withVariables= */ true);
        List<String> meant = all.stream()
                .filter(key -> key.matches("(?i).+\\.(?:path|keys)"))
                .map(UploadSettings::entryOf)
                .toList();
        all.stream().filter(key -> meant.contains(entryOf(key))).forEach(fields::add);
        return fields;
    }

    private static String entryOf(String key) {
        return plain(key.split("\\.", 2)[0]);
    }

    /** Spring ignores case, hyphens and underscores when it compares names. The underscores of a variable arrive as dots. */
    private static String plain(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[-_.]", "");
    }

    /** A profile cannot remove a property, so a test without a database empties both. */
    private static boolean isTurnedOff(KeplerProperties properties, String name) {
        Map<String, String> fields = properties.map(propertyOf(name));
        return "".equals(fields.get("path")) && "".equals(fields.get("keys"));
    }

    private static String propertyOf(String name) {
        return ROOT + "." + name.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static UploadSettings read(KeplerProperties properties, String name) {
        String property = propertyOf(name);
        return new UploadSettings(
                property,
                properties
                        .get(property + ".path", UploadPath::parse)
                        .orElseThrow(
                                () -> missing(property + ".path", "a bucket and a folder, such as files/documents/")),
                properties.get(property + ".keys", Function.identity()),
                properties.get(property + ".after", TimeText::age),
                properties.get(property + ".keep", TimeText::age),
                properties.get(property + ".trust-keys", Boolean.class).orElse(false),
                properties.get(property + ".accept-loss", Boolean.class).orElse(properties.isForTestNode()));
    }

    /** The settings of a folder that only an {@link Attachment} names. */
    static UploadSettings ofAttachments(String name, UploadPath path, KeplerProperties properties) {
        return new UploadSettings(
                propertyOf(name),
                path,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                /* trustsKeys= */ false,
                properties.isForTestNode());
    }

    SetupException missingKeys() {
        return missing(
                property + ".keys",
                "a query for every key in use, such as SELECT file_key FROM document, or give an attribute the annotation"
                        + " @Attachment(\"" + path + "\")");
    }

    private static SetupException missing(String property, String value) {
        return new SetupException(KeplerProperties.PREFIX + property + " is not set", "Set it to " + value);
    }

    private void requireApartFrom(UploadSettings other, KeplerProperties properties) {
        if (path.overlaps(other.path)) {
            throw properties.invalid(property + ".path", path.describeOverlap(other.path));
        }
    }

    /** @param queries at least one */
    UploadSweeper newSweeper(KeplerCluster cluster, List<Query> queries, KeplerProperties properties) {
        String field = "keys";
        try {
            UploadSweeper sweeper = UploadSweeper.of(
                            cluster,
                            path.toString(),
                            queries.get(0).database(),
                            queries.get(0).sql())
                    .withTrustKeys(trustsKeys);
            for (Query further : queries.subList(1, queries.size())) {
                sweeper = sweeper.withFurtherQuery(further.database(), further.sql());
            }
            field = "after";
            sweeper = after.map(sweeper::withAfter).orElse(sweeper);
            field = "keep";
            return keep.map(sweeper::withKeep).orElse(sweeper);
        } catch (IllegalArgumentException refused) {
            throw properties.invalid(property + "." + field, refused.getMessage());
        }
    }
}
