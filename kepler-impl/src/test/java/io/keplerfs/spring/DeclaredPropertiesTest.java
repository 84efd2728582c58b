package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import com.google.common.io.Resources;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.keplerfs.InMemoryNetwork;
import java.io.IOException;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;

/** Each property of the metadata must be read. Its name there is not enough. */
@Tag("long")
class DeclaredPropertiesTest {
    private static final String PROBLEMS = "kepler.web.problems";
    private static final String HEALTH = "management.health.kepler.enabled";
    private static final Set<String> OF_CLIENTS = Set.of("kepler.urls", "kepler.key", "kepler.ca-file");

    static Stream<String> properties() throws IOException {
        List<String> names = new ArrayList<>();
        for (URL file : Collections.list(DeclaredPropertiesTest.class
                .getClassLoader()
                .getResources("META-INF/spring-configuration-metadata.json"))) {
            for (JsonElement property : JsonParser.parseString(Resources.toString(file, UTF_8))
                    .getAsJsonObject()
                    .getAsJsonArray("properties")) {
                names.add(property.getAsJsonObject().get("name").getAsString());
            }
        }

        return names.stream().filter(name -> name.contains("kepler") && !name.equals(PROBLEMS) && !name.equals(HEALTH));
    }

    /** Only code that reads a property can notice that its placeholder is not set. */
    @ParameterizedTest
    @MethodSource("properties")
    void anApplicationReadsTheProperty(String property) {
        Applications.inMemory()
                .withPropertyValues(
                        OF_CLIENTS.contains(property)
                                ? new String[] {"kepler.mode=client", "kepler.urls=http://127.0.0.1:1"}
                                : new String[0])
                .withPropertyValues(property + "=${NOT_SET}")
                .run(application -> {
                    assertThat(application).hasFailed();
                    assertThat(Throwables.getStackTraceAsString(application.getStartupFailure()))
                            .contains(property + " is invalid");
                });
    }

    @Test
    void theProbesKeepKeplerIfAnApplicationTurnsTheDefaultIndicatorsOff() {
        Applications.inMemory()
                .withPropertyValues("management.health.defaults.enabled=false")
                .run(application ->
                        assertThat(application).hasBean("keplerHealthIndicator").hasSingleBean(ProbeGroups.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"kepler.backup", "kepler.restore-from"})
    void aClientRefusesATargetThatOnlyNodesUse(String property) {
        Applications.inMemory()
                .withPropertyValues("kepler.mode=client", "kepler.urls=http://127.0.0.1:1", property + "=offsite")
                .run(application ->
                        assertThat(application).getFailure().hasStackTraceContaining("a client runs no backup"));
    }

    @Test
    void twoPropertiesTurnBeansOff() {
        WebApplicationContextRunner web = new WebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(KeplerAutoConfiguration.class))
                .withBean(KeplerOptionsCustomizer.class, () -> Applications.joining(InMemoryNetwork.create()));

        web.withPropertyValues(PROBLEMS + "=false")
                .run(application -> assertThat(application)
                        .doesNotHaveBean(KeplerExceptionHandler.class)
                        .hasBean("keplerHealthIndicator"));
        web.withPropertyValues(HEALTH + "=false")
                .run(application -> assertThat(application)
                        .doesNotHaveBean(HealthIndicator.class)
                        .hasSingleBean(KeplerExceptionHandler.class));
    }
}
