package io.keplerfs.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.StreamSupport;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Adds the indicators of an embedded node to the health groups {@code readiness} and {@code liveness}, by overriding their properties.
 *
 * <p>It runs when all beans are declared and none is made. So it knows if the indicators exist and if probes are on, which an
 * {@code EnvironmentPostProcessor} would have to guess.
 */
final class ProbeGroups implements BeanFactoryPostProcessor {
    /** Spring Boot has this bean if probes are on. */
    private static final String PROBES = "availabilityProbesHealthEndpointGroupsPostProcessor";

    /** What Spring Boot's own groups do. A group from properties would inherit the settings of the endpoint instead. */
    private static final Map<String, String> PROBE_SETTINGS = Map.of(
            "show-details", "never",
            "show-components", "never",
            "status.order", "down,out-of-service,up,unknown",
            "status.http-mapping.down", "503",
            "status.http-mapping.out-of-service", "503");

    private final ConfigurableEnvironment environment;

    ProbeGroups(ConfigurableEnvironment environment) {
        this.environment = environment;
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        if (beans.containsBean("keplerLivenessHealthIndicator")) {
            Map<String, Object> overrides = new HashMap<>(adding("kepler", "readiness", beans.containsBean(PROBES)));
            overrides.putAll(adding("keplerLiveness", "liveness", beans.containsBean(PROBES)));
            environment.getPropertySources().addFirst(new MapPropertySource("keplerProbeGroups", overrides));
        }
    }

    private Map<String, String> adding(String indicator, String group, boolean probesOn) {
        String prefix = "management.endpoint.health.group." + group;
        List<String> included = Binder.get(environment)
                .bind(prefix + ".include", Bindable.listOf(String.class))
                .orElse(List.of());
        Map<String, String> overrides = new HashMap<>();
        if (!included.isEmpty()) {
            overrides.put(prefix + ".include", String.join(",", included) + "," + indicator);
        } else if (probesOn && !isConfigured(prefix)) { // A configured group without a list includes everything.
            overrides.put(prefix + ".include", group + "State," + indicator);
            PROBE_SETTINGS.forEach((name, value) -> overrides.put(prefix + "." + name, value));
        }
        return overrides;
    }

    private boolean isConfigured(String prefix) {
        return StreamSupport.stream(
                        ConfigurationPropertySources.get(environment).spliterator(), false)
                .anyMatch(source -> source.containsDescendantOf(ConfigurationPropertyName.of(prefix))
                        == ConfigurationPropertyState.PRESENT);
    }
}
