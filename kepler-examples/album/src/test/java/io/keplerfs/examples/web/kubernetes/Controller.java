package io.keplerfs.examples.web.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.examples.web.AlbumClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Does for one StatefulSet or Deployment what Kubernetes does: it starts and replaces pods, and keeps the services up to date. It
 * runs on the thread of the test. Other threads may call {@link #endpoints}.
 */
final class Controller implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    private final Manifest manifest;
    private final Manifest workload;
    private final int replicas;
    private final Path home;
    private final PodNetwork network = new PodNetwork();
    private final List<Pod> pods = new CopyOnWriteArrayList<>();
    private int revision = 1;
    private int started;

    Controller(Manifest manifest, Path home) {
        this.manifest = manifest;
        this.workload = manifest.items()
                .filter(object -> object.at("spec.template").exists())
                .findFirst()
                .orElseThrow();
        this.replicas = workload.at("spec.replicas").number(1);
        this.home = home;
    }

    /** Has all pods replaced, as a new image does. */
    void changeTemplate() {
        revision++;
    }

    List<Pod> pods() {
        return List.copyOf(pods);
    }

    /** Works until the right pods are ready, and all others are gone. */
    void awaitRollout() {
        await().atMost(PATIENCE).pollInSameThread().until(() -> {
            reconcile();
            return pods.size() == replicas && pods.stream().allMatch(pod -> pod.isReady() && pod.revision == revision);
        });
    }

    /** The pods to which the service with a cluster address sends requests. */
    List<AlbumClient> endpoints(Duration timeout) {
        Manifest service = services()
                .filter(each -> !each.at("spec.clusterIP").is("None"))
                .findFirst()
                .orElseThrow();
        Manifest port =
                service.at("spec.ports").items().findFirst().orElseThrow().at("targetPort");
        return published(service).map(pod -> pod.client(port, timeout)).toList();
    }

    private void reconcile() throws IOException {
        for (Pod pod : pods) {
            assertThat(pod.fault()).as("fault of %s, see %s", pod, pod.log()).isEmpty();
            if (pod.isGone()) {
                report("is gone", pod);
                pod.kill();
                network.remove(pod.namespace);
                pods.remove(pod);
            }
        }
        if (workload.at("kind").is("StatefulSet")) {
            reconcileStatefulSet();
        } else {
            reconcileDeployment();
        }
        publishNames();
    }

    /** A pod gets its successor when it is gone. The old pod with the highest number stops when all are ready. */
    private void reconcileStatefulSet() throws IOException {
        boolean parallel = workload.at("spec.podManagementPolicy").is("Parallel");
        for (int number = 0; number < replicas; number++) {
            String name = workload.at("metadata.name").text() + "-" + number;
            Optional<Pod> pod =
                    pods.stream().filter(each -> each.name.equals(name)).findFirst();
            if (pod.isEmpty()) {
                start(name);
            }
            if (!parallel && pod.filter(Pod::isReady).isEmpty()) {
                return;
            }
        }
        if (pods.stream().allMatch(Pod::isReady)
                && !workload.at("spec.updateStrategy.type").is("OnDelete")) {
            outdated().max(Comparator.comparing(pod -> pod.name)).ifPresent(this::delete);
        }
    }

    /** Pods that are stopping do not count. So the next new pod starts while an old one still drains. */
    private void reconcileDeployment() throws IOException {
        assertThat(workload.at("spec.strategy.type").text()).isEqualTo("RollingUpdate");
        int surge = workload.at("spec.strategy.rollingUpdate.maxSurge").number((replicas + 3) / 4);
        int unavailable =
                workload.at("spec.strategy.rollingUpdate.maxUnavailable").number(replicas / 4);
        while (running().count() < replicas + surge
                && running().count() - outdated().count() < replicas) {
            start(workload.at("metadata.name").text() + "-r" + revision + "-" + ++started);
        }
        if (pods.stream().filter(Pod::isReady).count() > replicas - unavailable) {
            outdated().findFirst().ifPresent(this::delete);
        }
    }

    private Stream<Pod> running() {
        return pods.stream().filter(pod -> !pod.isTerminating());
    }

    private Stream<Pod> outdated() {
        return running().filter(pod -> pod.revision < revision);
    }

    private void start(String name) throws IOException {
        Pod pod = new Pod(name, revision, workload, network.add(), home);
        pods.add(pod);
        report("starts", pod);
    }

    void delete(Pod pod) {
        report("is deleted", pod);
        pod.delete();
    }

    /** The name of a headless service has the addresses of its pods. */
    private void publishNames() throws IOException {
        String lines = services()
                .filter(service -> service.at("spec.clusterIP").is("None"))
                .flatMap(service -> published(service)
                        .map(pod -> pod.namespace.address() + " "
                                + service.at("metadata.name").text() + "\n"))
                .collect(Collectors.joining());
        for (Pod pod : pods) {
            pod.knowHosts(lines);
        }
    }

    private Stream<Manifest> services() {
        return manifest.items()
                .filter(object -> object.at("kind").is("Service"))
                .filter(service -> service.at("spec.selector").selects(workload.at("spec.template.metadata.labels")));
    }

    private Stream<Pod> published(Manifest service) {
        return pods.stream()
                .filter(pod -> pod.isReady()
                        || service.at("spec.publishNotReadyAddresses").is("true"));
    }

    private static void report(String event, Pod pod) {
        System.out.println(LocalTime.now().truncatedTo(ChronoUnit.SECONDS) + " " + pod + " " + event);
    }

    @Override
    public void close() {
        pods.forEach(Pod::kill);
        network.close();
    }
}
