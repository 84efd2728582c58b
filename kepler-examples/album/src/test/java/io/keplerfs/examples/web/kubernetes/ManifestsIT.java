package io.keplerfs.examples.web.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what only a busy or unlucky pod would show. */
class ManifestsIT {
    /** The default of {@code spring.lifecycle.timeout-per-shutdown-phase}. */
    private static final int REQUESTS_SECONDS = 30;
    /** What docs/java/spring.md#stopping asks for beside requests and drain. */
    private static final int CLOSING_SECONDS = 15;

    private static Manifest read(String name) throws IOException {
        return Manifest.read(Path.of("..", "src", "main", "kubernetes", name + ".yaml"));
    }

    private static Manifest pod(Manifest objects) {
        return objects.items()
                .map(object -> object.at("spec.template"))
                .filter(Manifest::exists)
                .findFirst()
                .orElseThrow();
    }

    private static Manifest container(Manifest pod) {
        return pod.at("spec.containers").items().findFirst().orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"autoscaling", "daemon", "deployment", "statefulset"})
    void clientsHaveAServiceWithReadyPodsOnly(String name) throws IOException {
        Manifest objects = read(name);
        Manifest pod = pod(objects);

        List<Manifest> forClients = objects.items()
                .filter(object -> object.at("kind").is("Service"))
                .filter(service -> !service.at("spec.publishNotReadyAddresses").is("true"))
                .toList();

        assertThat(forClients).singleElement().satisfies(service -> {
            assertThat(service.at("spec.selector").selects(pod.at("metadata.labels")))
                    .isTrue();
            String port = service.at("spec.ports")
                    .item("name", "http")
                    .at("targetPort")
                    .text();
            assertThat(container(pod).at("ports").item("name", port).exists()).isTrue();
        });
        assertThat(container(pod).at("readinessProbe").exists()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"autoscaling", "deployment", "statefulset"})
    void theGracePeriodCoversEveryStepOfAStop(String name) throws IOException {
        Manifest pod = pod(read(name));
        List<Manifest> hook =
                container(pod).at("lifecycle.preStop.exec.command").items().toList();
        Manifest variables = container(pod).at("env");
        boolean drains = variables.item("name", "KEPLER_DISKS").at("value").is("temporary");
        String drain = drains
                ? variables.item("name", "KEPLER_DRAIN_TIMEOUT").at("value").text()
                : "0s";

        assertThat(hook.get(0).text()).isEqualTo("sleep");
        assertThat(pod.at("spec.terminationGracePeriodSeconds").number(30))
                .isGreaterThanOrEqualTo(hook.get(1).number(0) + REQUESTS_SECONDS + seconds(drain) + CLOSING_SECONDS);
    }

    /** The kubelet also runs the hook and awaits the stop after a failed probe. A frozen JVM answers neither the hook nor the signal. */
    @ParameterizedTest
    @ValueSource(strings = {"autoscaling", "daemon", "deployment", "statefulset"})
    void aContainerThatFailsAProbeIsRestartedWithinAMinute(String name) throws IOException {
        Manifest pod = pod(read(name));
        int ofPod = pod.at("spec.terminationGracePeriodSeconds").number(30);

        for (String probe : List.of("startupProbe", "livenessProbe")) {
            assertThat(container(pod)
                            .at(probe + ".terminationGracePeriodSeconds")
                            .number(ofPod))
                    .as(probe)
                    .isLessThanOrEqualTo(60);
        }
    }

    /** https://github.com/hazelcast/hazelcast/issues/22256 */
    @ParameterizedTest
    @ValueSource(strings = {"autoscaling", "daemon", "deployment", "statefulset"})
    void aServiceMeshLearnsThePortsBetweenNodes(String name) throws IOException {
        Manifest ports = read(name).item("spec.clusterIP", "None").at("spec.ports");

        assertThat(ports.item("port", "4000").at("name").text()).startsWith("tcp-");
        assertThat(ports.item("port", "5000").at("name").text()).startsWith("tcp-");
    }

    @Test
    void theAutoscalerRemovesOnlyPodsWithoutData() throws IOException {
        Manifest objects = read("autoscaling");
        Manifest target = objects.item("kind", "HorizontalPodAutoscaler").at("spec.scaleTargetRef");
        Manifest scaled = objects.item("kind", target.at("kind").text());
        Manifest pod = scaled.at("spec.template");
        Manifest budget = objects.item("kind", "PodDisruptionBudget").at("spec.selector.matchLabels");

        assertThat(scaled.at("metadata.name")).isEqualTo(target.at("name"));
        assertThat(scaled.at("spec.replicas").exists()).isFalse();
        assertThat(container(pod)
                        .at("env")
                        .item("name", "KEPLER_OWNS_DATA")
                        .at("value")
                        .text())
                .isEqualTo("false");
        assertThat(budget.selects(pod.at("metadata.labels"))).isFalse();
    }

    /** docs/operating/operations.md asks for the delay and 30 s. */
    @Test
    void composeWaitsForTheDelayAndTheStop() throws IOException {
        Manifest compose = Manifest.read(Path.of("..", "src", "main", "docker", "compose.yaml"))
                .items()
                .findFirst()
                .orElseThrow();

        assertThat(seconds(compose.at("x-node.stop_grace_period").text()))
                .isGreaterThanOrEqualTo(compose.at("x-settings.STOP_DELAY_S").number(0) + 30);
    }

    private static int seconds(String duration) {
        return Integer.parseInt(duration.replaceFirst("s$", ""));
    }
}
