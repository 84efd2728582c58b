package io.keplerfs.examples.web.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stands in for a node of Kubernetes, with the scheduler and the name server: it runs the pods of one namespace as processes, and
 * reports their state. It decides nothing. The real controllers create and delete the pods, and choose the addresses of the services.
 */
final class Kubelet implements AutoCloseable {
    static final String NODE = "stand-in";

    private final ControlPlane plane;
    private final String namespace;
    private final Path home;
    private final PodNetwork network = new PodNetwork();
    private final Map<String, Pod> podsByUid = new ConcurrentHashMap<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final ScheduledFuture<?> rounds;
    private volatile Manifest endpointSlices = new Manifest(null);

    /** @param home an empty folder for the files and logs of the pods */
    Kubelet(ControlPlane plane, String namespace, Path home) {
        this.plane = plane;
        this.namespace = namespace;
        this.home = home;
        rounds = thread.scheduleWithFixedDelay(this::round, 0, 500, TimeUnit.MILLISECONDS);
    }

    List<Pod> pods() {
        return List.copyOf(podsByUid.values());
    }

    Pod pod(String name) {
        return pods().stream().filter(pod -> pod.name.equals(name)).findFirst().orElseThrow();
    }

    /** The addresses to which a service sends requests. */
    List<InetSocketAddress> endpoints(String service) {
        return slices().filter(slice -> serviceOf(slice).equals(service))
                .flatMap(slice -> readyAddresses(slice)
                        .map(address -> new InetSocketAddress(
                                address,
                                slice.at("ports")
                                        .item("name", "http")
                                        .at("port")
                                        .number(0))))
                .toList();
    }

    /** Throws if a pod has a fault, or this stand-in has failed. */
    void assertHealthy() throws Exception {
        if (rounds.isDone()) {
            rounds.get();
        }
    }

    private void round() {
        try {
            for (Manifest object : plane.get(path("pods")).at("items").items().toList()) {
                follow(object);
            }
            endpointSlices = plane.get("/apis/discovery.k8s.io/v1/namespaces/" + namespace + "/endpointslices");
            publishNames();
        } catch (IOException | InterruptedException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private void follow(Manifest object) throws IOException, InterruptedException {
        String uid = object.at("metadata.uid").text();
        String path = path("pods/" + object.at("metadata.name").text());
        boolean isDeleted = object.at("metadata.deletionTimestamp").exists();
        Pod pod = podsByUid.get(uid);
        if (pod == null && !isDeleted) {
            start(object, path);
        } else if (pod == null || pod.isGone()) {
            remove(uid, path);
        } else {
            assertThat(pod.fault()).as("fault of %s, see %s", pod, pod.log()).isEmpty();
            if (isDeleted && !pod.isTerminating()) {
                report("is deleted", pod);
                pod.delete();
            }
            reportState(pod, object, path);
        }
    }

    private void start(Manifest object, String path) throws IOException, InterruptedException {
        Optional<Map<String, Path>> claims = claims(object);
        if (claims.isEmpty() || !bind(object, path)) {
            return;
        }
        Pod pod = new Pod(
                object,
                network.add(),
                claims.get(),
                secrets(),
                plane.get(path("configmaps")).at("items"),
                home);
        podsByUid.put(object.at("metadata.uid").text(), pod);
        report("starts", pod);
    }

    /** Kubernetes deletes an unbound pod at once, so no later round would stop its process. */
    private boolean bind(Manifest object, String path) throws IOException, InterruptedException {
        String binding = """
                {"metadata": {"name": "%s", "uid": "%s"}, "target": {"kind": "Node", "name": "%s"}}
                """;
        String name = object.at("metadata.name").text();
        String uid = object.at("metadata.uid").text();
        return write("POST", path + "/binding", binding.formatted(name, uid, NODE));
    }

    /** Returns a folder for each volume with a claim. Empty while a claim is missing or being deleted, as the scheduler waits then. */
    private Optional<Map<String, Path>> claims(Manifest object) throws IOException, InterruptedException {
        Manifest all = plane.get(path("persistentvolumeclaims")).at("items");
        Map<String, Path> folders = new HashMap<>();
        for (Manifest volume : object.at("spec.volumes").items().toList()) {
            Manifest name = volume.at("persistentVolumeClaim.claimName");
            if (name.exists()) {
                Manifest claim = all.item("metadata.name", name.text());
                if (!claim.exists() || claim.at("metadata.deletionTimestamp").exists()) {
                    return Optional.empty();
                }
                folders.put(
                        volume.at("name").text(),
                        home.resolve("claim-" + claim.at("metadata.uid").text()));
            }
        }
        return Optional.of(folders);
    }

    private Pod.Secrets secrets() throws IOException, InterruptedException {
        Manifest all = plane.get(path("secrets")).at("items");
        return name -> {
            Manifest data = all.item("metadata.name", name).at("data");
            return data.keys()
                    .collect(Collectors.toMap(
                            key -> key,
                            key -> new String(
                                    Base64.getDecoder().decode(data.field(key).text()), UTF_8)));
        };
    }

    private void reportState(Pod pod, Manifest object, String path) throws IOException, InterruptedException {
        String ready = pod.isReady() ? "True" : "False";
        if (!object.at("status.conditions").item("type", "Ready").at("status").is(ready)) {
            write("PATCH", path + "/status", """
                    {"status": {"phase": "Running", "podIP": "%1$s", "podIPs": [{"ip": "%1$s"}],
                                "conditions": [{"type": "Ready", "status": "%2$s"}]}}
                    """.formatted(pod.namespace.address(), ready));
        }
    }

    private void remove(String uid, String path) throws IOException, InterruptedException {
        Pod pod = podsByUid.remove(uid);
        if (pod != null) {
            report("is gone", pod);
            pod.kill();
            network.remove(pod.namespace);
        }
        write("DELETE", path, "{\"gracePeriodSeconds\": 0, \"preconditions\": {\"uid\": \"%s\"}}".formatted(uid));
    }

    /** Returns false if a controller has deleted the pod since it was listed. */
    private boolean write(String method, String path, String json) throws IOException, InterruptedException {
        HttpResponse<String> response = plane.send(method, path, json);
        assertThat(response.statusCode()).as(response.body()).isIn(200, 201, 404, 409);
        return response.statusCode() < 300;
    }

    /** The name of a headless service has the addresses of its pods. */
    private void publishNames() throws IOException {
        String lines = slices().filter(slice -> slice.at("metadata.labels")
                        .field("service.kubernetes.io/headless")
                        .exists())
                .flatMap(slice -> readyAddresses(slice).map(address -> address + " " + serviceOf(slice) + "\n"))
                .collect(Collectors.joining());
        for (Pod pod : podsByUid.values()) {
            pod.knowHosts(lines);
        }
    }

    private Stream<Manifest> slices() {
        return endpointSlices.at("items").items();
    }

    private static String serviceOf(Manifest slice) {
        return slice.at("metadata.labels").field("kubernetes.io/service-name").text();
    }

    private static Stream<String> readyAddresses(Manifest slice) {
        return slice.at("endpoints")
                .items()
                .filter(endpoint -> endpoint.at("conditions.ready").is("true"))
                .flatMap(endpoint -> endpoint.at("addresses").items())
                .map(Manifest::text);
    }

    private String path(String resource) {
        return "/api/v1/namespaces/" + namespace + "/" + resource;
    }

    private static void report(String event, Pod pod) {
        System.out.println(LocalTime.now().truncatedTo(ChronoUnit.SECONDS) + " " + pod + " " + event);
    }

    @Override
    public void close() throws InterruptedException {
        thread.shutdown();
        thread.awaitTermination(1, TimeUnit.MINUTES);
        podsByUid.values().forEach(Pod::kill);
        network.close();
    }
}
