package io.keplerfs.spring;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.util.unit.DataSize;

/** Generates the metadata for IDEs and the tables of the reference page from the declarations, and compares the files with them. */
class ConfigurationReferenceTest {
    private static final Path PAGE = Path.of("../docs/reference/configuration.md");
    private static final Path METADATA = Path.of("src/main/resources/META-INF/spring-configuration-metadata.json");
    private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();

    @Test
    void thePageHasEverySettingWithItsDefaultAndMeaning() throws IOException {
        String settings = table(
                "|variable|property|default|meaning|\n|---|---|---|---|\n",
                Settings.all().stream().map(setting -> row(setting)));
        String own = table(
                "|property|default|meaning|\n|---|---|---|\n",
                PropertyNames.OWN.stream()
                        .map(one ->
                                List.of(code(KeplerProperties.PREFIX + one.name()), one.fallback(), one.meaning())));

        check(PAGE, withTable(withTable(Files.readString(PAGE), settings), own));
    }

    @Test
    void theMetadataHasEveryPropertyWithItsTypeDefaultAndMeaning() throws IOException {
        Stream<String> own = PropertyNames.OWN.stream()
                .map(one -> entry(KeplerProperties.PREFIX + one.name(), one.type(), one.fallback(), one.meaning()));
        Stream<String> settings = NodeProperties.SETTINGS.stream().map(setting -> entry(setting));
        String health = entry(
                "management.health.kepler.enabled",
                Boolean.class,
                "true",
                "Whether to make the health indicators kepler and keplerLiveness");

        check(
                METADATA,
                Stream.concat(Stream.concat(own, settings), Stream.of(health))
                        .collect(joining(",\n", "{\n  \"properties\": [\n", "\n  ]\n}\n")));
    }

    private static void check(Path file, String generated) throws IOException {
        if (Boolean.getBoolean("rewrite")) {
            Files.writeString(file, generated);
        }
        assertThat(file)
                .as("To rewrite the file, run: mvn test -pl kepler-impl -am -Dtest=ConfigurationReferenceTest "
                        + "-Dsurefire.failIfNoSpecifiedTests=false -Drewrite=true")
                .hasContent(generated);
    }

    /** Replaces the table that has the same first line. */
    private static String withTable(String page, String table) {
        int start = page.indexOf("\n" + table.substring(0, table.indexOf('\n'))) + 1;
        assertThat(start).as("start of the table in %s", PAGE).isPositive();
        return page.substring(0, start) + table + page.substring(page.indexOf("\n\n", start));
    }

    private static String table(String head, Stream<List<String>> rows) {
        return head + rows.map(cells -> "|" + String.join("|", cells) + "|").collect(joining("\n"));
    }

    private static List<String> row(Setting<?> setting) {
        String ofVariable = setting.variableDefault();
        String ofProperty = propertyDefault(setting);
        String fallback = ofProperty.isEmpty() || ofProperty.equals(ofVariable)
                ? ofVariable
                : setting.variable().isEmpty() ? ofProperty : ofVariable + " (" + ofProperty + ")";
        return List.of(
                code(setting.variable()),
                code(setting.name()),
                fallback,
                setting.meaning()
                        + sentence("**Variable:** ", setting.variableNote())
                        + sentence("**Spring:** ", setting.springNote()));
    }

    private static String entry(Setting<?> setting) {
        String fallback = propertyDefault(setting);
        String inWords = fallback.isEmpty() && setting.springNote().isEmpty() ? setting.variableDefault() : "";
        return entry(
                KeplerProperties.PREFIX + setting.name(),
                NodeProperties.typeOf(setting),
                fallback,
                setting.meaning() + sentence("", setting.springNote()) + sentence("Default: ", inWords));
    }

    private static String entry(String name, Class<?> type, String fallback, String meaning) {
        String value = type == Boolean.class || type == Integer.class ? fallback : GSON.toJson(fallback);
        return "    {\"name\": \"%s\", \"type\": \"%s\",%s \"description\": %s}"
                .formatted(
                        name,
                        type == List.class ? "java.util.List<java.lang.String>" : type.getName(),
                        fallback.isEmpty() ? "" : " \"defaultValue\": " + value + ",",
                        GSON.toJson(meaning.replace("`", "") + "."));
    }

    /** Returns the default as the property takes it, or nothing if it is no fixed value. */
    private static <T> String propertyDefault(Setting<T> setting) {
        return setting.springDefault()
                .filter(value -> !setting.name().isEmpty())
                .map(value -> asProperty(NodeProperties.typeOf(setting), value))
                .orElse("");
    }

    private static String asProperty(Class<?> type, Object value) {
        if (value instanceof Duration time) {
            return inLargestUnit(time.toSeconds(), Map.of(1L, "s", 60L, "m", 3600L, "h", 86_400L, "d"));
        } else if (type == DataSize.class) {
            return inLargestUnit(((Number) value).longValue(), Map.of(1L, "B", 1L << 10, "KB", 1L << 20, "MB"));
        } else if (value instanceof List<?> list) {
            return list.stream().map(String::valueOf).collect(joining(","));
        }
        if (value instanceof Path path) {
            return path.toString().replace(File.separatorChar, '/');
        }
        return type.isEnum() ? value.toString().toLowerCase(Locale.ROOT) : value.toString();
    }

    private static String inLargestUnit(long amount, Map<Long, String> units) {
        long unit = units.keySet().stream()
                .filter(size -> amount % size == 0)
                .max(Long::compare)
                .orElseThrow();
        return amount / unit + units.get(unit);
    }

    private static String sentence(String lead, String text) {
        return text.isEmpty() ? "" : ". " + lead + text;
    }

    private static String code(String text) {
        return text.isEmpty() ? "" : "`" + text + "`";
    }
}
