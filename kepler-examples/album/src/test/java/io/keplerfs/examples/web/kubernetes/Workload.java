package io.keplerfs.examples.web.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** One manifest of KeplerFS in a namespace of its own, with what an operator does to it. */
final class Workload implements AutoCloseable {
    private static final Path MANIFESTS =
            Path.of("..", "src", "main", "kubernetes").toAbsolutePath();
    private static final String SECRET = "mfrggzdfmztwq2lknnwg23tpobyxe43u";

    final Kubelet kubelet;

    private final ControlPlane plane;
    private final String namespace;

    /** Applies the manifest of this name, after a secret of that name and key. */
    Workload(ControlPlane plane, String manifest, String secretName, String secretKey, Path home)
            throws IOException, InterruptedException {
        this.plane = plane;
        namespace = manifest;
        plane.kubectl("create namespace " + namespace);
        // Pods that do not meet the strictest of the Pod Security Standards are refused.
        plane.kubectl("label namespace " + namespace + " pod-security.kubernetes.io/enforce=restricted");
        kubectl("create secret generic " + secretName + " --from-literal=" + secretKey + "=" + SECRET);
        kubectl("apply --warnings-as-errors -f " + MANIFESTS.resolve(manifest + ".yaml"));
        kubelet = new Kubelet(plane, namespace, Files.createDirectories(home.resolve(manifest)));
    }

    void kubectl(String arguments) throws IOException, InterruptedException {
        plane.kubectl("--namespace " + namespace + " " + arguments);
    }

    /** Waits until this many pods of the image are ready, and all others are gone. */
    void awaitPods(int count, String image) {
        await().atMost(Duration.ofMinutes(10))
                .failFast("a pod has a fault", () -> {
                    kubelet.assertHealthy();
                    return false;
                })
                .untilAsserted(() -> assertThat(kubelet.pods())
                        .hasSize(count)
                        .allMatch(pod -> pod.isReady() && pod.image().equals(image)));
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
