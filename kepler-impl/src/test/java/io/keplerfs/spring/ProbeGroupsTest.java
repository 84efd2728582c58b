package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.mock.env.MockEnvironment;

/** Checks which members the health groups get. kepler-examples/spring-start checks that Spring Boot follows. */
class ProbeGroupsTest {
    private static final String GROUP = "management.endpoint.health.group.";
    private static final String NODE = "keplerLivenessHealthIndicator";
    private static final String PROBES = "availabilityProbesHealthEndpointGroupsPostProcessor";

    private static List<String> members(String group, List<String> beanNames, String... properties) {
        MockEnvironment environment = Applications.environment(properties);
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beanNames.forEach(name -> beans.registerSingleton(name, name));
        new ProbeGroups(environment).postProcessBeanFactory(beans);
        return Binder.get(environment)
                .bind(GROUP + group + ".include", Bindable.listOf(String.class))
                .orElse(List.of());
    }

    @Test
    void theProbesKeepTheStateOfTheApplication() {
        assertThat(members("readiness", List.of(NODE, PROBES))).containsExactly("readinessState", "kepler");
        assertThat(members("liveness", List.of(NODE, PROBES))).containsExactly("livenessState", "keplerLiveness");
    }

    @Test
    void aGroupKeepsTheMembersThatTheUserGaveIt() {
        assertThat(members(
                        "readiness",
                        List.of(NODE),
                        GROUP + "readiness.include[0]=db",
                        GROUP + "readiness.include[1]=ping"))
                .containsExactly("db", "ping", "kepler");
    }

    @Test
    void aGroupThatIncludesEverythingStaysSo() {
        assertThat(members("readiness", List.of(NODE, PROBES), GROUP + "readiness.exclude=db"))
                .isEmpty();
    }

    @Test
    void noGroupIsMadeWithoutProbesOrWithoutANode() {
        assertThat(members("readiness", List.of(NODE))).isEmpty();
        assertThat(members("readiness", List.of(PROBES))).isEmpty();
    }
}
