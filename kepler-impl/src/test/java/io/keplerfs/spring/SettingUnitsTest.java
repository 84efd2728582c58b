package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Every declared size and time takes its unit, as a variable or flag and as a property. A new number counts as a size. */
class SettingUnitsTest {
    private static final List<Setting<?>> COUNTS =
            List.of(Settings.EXPECTED_NODES, Settings.REPLICATION_FACTOR, Settings.WEIGHT, Settings.MINIMUM_OWNERS);

    static Stream<Named<Setting<?>>> sizes() {
        return named(Settings.all().stream()
                .filter(setting -> Number.class.isAssignableFrom(setting.kind().type()))
                .filter(setting -> !COUNTS.contains(setting) && !setting.name().endsWith("port")));
    }

    static Stream<Named<Setting<?>>> times() {
        return named(Settings.all().stream().filter(setting -> setting.kind().type() == Duration.class));
    }

    private static Stream<Named<Setting<?>>> named(Stream<Setting<?>> settings) {
        return settings.map(setting -> Named.of(setting.variable() + " " + setting.name(), setting));
    }

    @ParameterizedTest
    @MethodSource("sizes")
    void aSizeTakesItsUnit(Setting<?> setting) {
        long bytes =
                setting.find(Map.of()).orElse(null) instanceof Number usual ? usual.longValue() / 2048 * 1024 : 65536;

        for (String text : List.of(bytes + "B", bytes / 1024 + "KiB", bytes / 1024 + " kib")) {
            assertThat(readings(setting, text))
                    .as(text)
                    .map(value -> ((Number) value).longValue())
                    .containsOnly(bytes);
        }
    }

    @ParameterizedTest
    @MethodSource("times")
    void aTimeTakesItsUnit(Setting<?> setting) {
        for (String text : List.of("90s", "1m30s", "1.5 minutes", "90000ms", "PT1M30S")) {
            assertThat(readings(setting, text)).as(text).containsOnly(Duration.ofSeconds(90));
        }
    }

    /** The values of the variable and of the property, as far as the setting has them. */
    private static List<Object> readings(Setting<?> setting, String text) {
        Object ofVariable = setting.kind().reader().apply(text);
        if (setting.name().isEmpty()) {
            return List.of(ofVariable);
        }
        StandardEnvironment environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .addFirst(new MapPropertySource("test", Map.of("kepler." + setting.name(), text)));
        return List.of(
                ofVariable,
                NodeProperties.read(setting, new KeplerProperties(environment)).orElseThrow());
    }
}
