package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.time.Duration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.mock.env.MockEnvironment;

/** Makes the applications and nodes of these tests. */
final class Applications {
    static final Duration PATIENCE = Duration.ofSeconds(30);

    private Applications() {}

    static ApplicationContextRunner plain() {
        return new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(KeplerAutoConfiguration.class));
    }

    static ApplicationContextRunner inMemory() {
        return inMemory(InMemoryNetwork.create());
    }

    static ApplicationContextRunner inMemory(InMemoryNetwork network) {
        return plain().withBean(KeplerOptionsCustomizer.class, () -> joining(network));
    }

    static KeplerOptionsCustomizer joining(InMemoryNetwork network) {
        return node -> node.transport(network::newTransport)
                .membership(network::newMembership)
                .store(network::newStore);
    }

    static KeplerNode node(String label, InMemoryNetwork network) throws IOException {
        return KeplerNode.start(KeplerOptions.inMemory(label, network).build());
    }

    /** @param properties each as {@code name=value} */
    static MockEnvironment environment(String... properties) {
        MockEnvironment environment = new MockEnvironment();
        for (String property : properties) {
            environment.setProperty(property.split("=", 2)[0], property.split("=", 2)[1]);
        }
        return environment;
    }

    /** What Spring Boot prints for this failure of a start. */
    static String analysis(Throwable failure) {
        FailureAnalysis analysis = new SetupException.Analyzer().analyze(failure);
        assertThat(analysis).as("analysis of %s", failure).isNotNull();
        return analysis.getDescription() + " " + analysis.getAction();
    }
}
