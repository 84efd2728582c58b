package io.keplerfs.examples.web.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LongSummaryStatistics;

/** A manifest or the chart of KeplerFS in a namespace of its own, with what an operator does to it. */
final class Workload implements AutoCloseable {
    static final Path MANIFESTS = Path.of("..", "src", "main", "kubernetes").toAbsolutePath();
    private static final String SECRET = "mfrggzdfmztwq2lknnwg23tpobyxe43u";

    final Kubelet kubelet;

    private final ControlPlane plane;
    private final String namespace;

    /** Creates the namespace, with a cluster secret of that name and key. */
    Workload(ControlPlane plane, String namespace, String secretName, String secretKey, Path home)
            throws IOException, InterruptedException {
        this.plane = plane;
        this.namespace = namespace;
        plane.kubectl("create namespace " + namespace);
        // Pods that do not meet the strictest of the Pod Security Standards are refused.
        plane.kubectl("label namespace " + namespace + " pod-security.kubernetes.io/enforce=restricted");
        kubectl("create secret generic " + secretName + " --from-literal=" + secretKey + "=" + SECRET);
        kubelet = new Kubelet(plane, namespace, Files.createDirectories(home.resolve(namespace)));
    }

    void apply(String manifest) throws IOException, InterruptedException {
        kubectl("apply --warnings-as-errors -f " + MANIFESTS.resolve(manifest));
    }

    void helm(String arguments) throws IOException, InterruptedException {
        plane.run("helm --kubeconfig kubeconfig --namespace " + namespace + " " + arguments);
    }

    void kubectl(String arguments) throws IOException, InterruptedException {
        plane.kubectl("--namespace " + namespace + " " + arguments);
    }

    /** Waits until this many pods of the image are ready, and all others are gone. Returns the fewest that were ready meanwhile. */
    long awaitPods(int count, String image) {
        LongSummaryStatistics ready = new LongSummaryStatistics();
        await().atMost(Duration.ofMinutes(10))
                .failFast("a pod has a fault", () -> {
                    kubelet.assertHealthy();
                    ready.accept(kubelet.pods().stream().filter(Pod::isReady).count());
                    return false;
                })
                .untilAsserted(() -> assertThat(kubelet.pods())
                        .hasSize(count)
                        .allMatch(pod -> pod.isReady() && pod.image().equals(image)));
        return ready.getMin();
    }

    /** Evicts a pod as {@code kubectl drain} does. The disruption budget must allow that, and then protect the others. */
    void evict(Pod pod) throws IOException, InterruptedException {
        await().atMost(Duration.ofMinutes(1)).until(() -> requestEviction(pod, "") == 201);
        Pod other = kubelet.pods().stream()
                .filter(each -> each != pod && each.isReady())
                .findFirst()
                .orElseThrow();
        assertThat(requestEviction(other, "?dryRun=All"))
                .as("a second eviction")
                .isEqualTo(429);
        awaitEnd(pod);
    }

    void awaitEnd(Pod pod) {
        await().atMost(Duration.ofMinutes(10)).until(() -> {
            kubelet.assertHealthy();
            return !kubelet.pods().contains(pod);
        });
    }

    private int requestEviction(Pod pod, String query) throws IOException, InterruptedException {
        String path = "/api/v1/namespaces/" + namespace + "/pods/" + pod.name + "/eviction" + query;
        String eviction = "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"%s\"}}";
        return plane.send("POST", path, eviction.formatted(pod.name)).statusCode();
    }

    @Override
    public void close() throws InterruptedException {
        kubelet.close();
    }
}
