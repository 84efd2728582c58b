package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.micrometer.observed.ObservedKeplerCluster;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

class ObservationConfigurationTest {
    /** Its registry needs the cluster, as it does through a meter of the application that reads a bucket. */
    @Configuration(proxyBeanMethods = false)
    static class Tracing {
        final List<Observation.Context> spans = new CopyOnWriteArrayList<>();

        @Bean
        ObservationRegistry registry(KeplerCluster cluster) {
            ObservationRegistry registry = ObservationRegistry.create();
            registry.observationConfig().observationHandler(spans::add);
            return registry;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theClusterBeanIsObservedAndShowsKeysOnRequest(boolean keys) {
        Applications.inMemory()
                .withUserConfiguration(Tracing.class)
                .withPropertyValues(keys ? new String[] {"kepler.observations.keys=true"} : new String[0])
                .run(application -> {
                    application
                            .getBean(KeplerCluster.class)
                            .createBucket("files")
                            .put("a.txt", new byte[1]);

                    List<Observation.Context> spans = application.getBean(Tracing.class).spans;
                    assertThat(spans)
                            .map(Observation.Context::getContextualName)
                            .containsExactly("kepler createBucket", "kepler put");
                    assertThat(spans.get(1).toString().contains("a.txt")).isEqualTo(keys);
                });
    }

    @Test
    void aClientIsObservedToo() {
        Applications.plain()
                .withUserConfiguration(Tracing.class)
                .withPropertyValues("kepler.mode=client", "kepler.urls=http://127.0.0.1:1")
                .run(application ->
                        assertThat(application.getBean(KeplerCluster.class)).isInstanceOf(ObservedKeplerCluster.class));
    }

    @Test
    void withoutARegistryOrItsClassOrWhenTurnedOffNothingIsAddedToACall() {
        for (ApplicationContextRunner runner : List.of(
                Applications.inMemory(),
                Applications.inMemory().withClassLoader(new FilteredClassLoader("io.micrometer.observation")),
                Applications.inMemory()
                        .withUserConfiguration(Tracing.class)
                        .withPropertyValues("kepler.observations.enabled=false"))) {
            runner.run(application -> assertThat(application.getBean(KeplerCluster.class))
                    .isSameAs(application.getBean(KeplerNode.class).cluster()));
        }
    }
}
