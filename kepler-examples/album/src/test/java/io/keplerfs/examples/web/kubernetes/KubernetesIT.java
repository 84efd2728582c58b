package io.keplerfs.examples.web.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.util.FileSystemUtils;

/**
 * Follows docs/operating/deploying.md with the manifests and the chart, under the real controllers of Kubernetes. {@code .ci/recipes/kubernetes}
 * runs it in a network namespace of its own. The logs are in {@code target/kubernetes}.
 */
class KubernetesIT {
    private static final Path HOME = Path.of("target", "kubernetes").toAbsolutePath();

    /** The promise of docs/internals/testing.md. */
    private static final Duration LONGEST_GAP = Duration.ofSeconds(10);

    /** Each test takes minutes, and Maven reports only after the last one. */
    @RegisterExtension
    static final AfterEachCallback PROGRESS = test -> System.out.println(test.getDisplayName()
            + test.getExecutionException()
                    .map(failure -> " has failed: " + failure)
                    .orElse(" has passed"));

    private static ControlPlane plane;

    @BeforeAll
    static void startControlPlane() throws IOException, InterruptedException {
        FileSystemUtils.deleteRecursively(HOME);
        plane = ControlPlane.start(Files.createDirectories(HOME));
        String node = "{\"metadata\": {\"name\": \"%s\"}}".formatted(Kubelet.NODE);
        assertThat(plane.send("POST", "/api/v1/nodes", node).statusCode()).isEqualTo(201);
        Pod.prepareAlbum(plane);
    }

    @AfterAll
    static void stopControlPlane() {
        if (plane != null) {
            plane.close();
        }
    }

    @Test
    void aStatefulSetServesThroughAnUpdateAndANewDiskAndKeepsItsFilesWhenAllPodsAreKilled() throws Exception {
        try (Workload set = new Workload(plane, "statefulset", "album", "cluster-secret", HOME)) {
            set.apply("statefulset.yaml");
            set.awaitPods(3, "album:1");
            try (Visitor visitor = new Visitor(() -> set.kubelet.endpoints("album"), new Site.Album())) {
                set.kubectl("set image statefulset/album album=album:2");
                set.awaitPods(3, "album:2");

                Pod withOldDisk = set.kubelet.pod("album-2");
                set.kubectl("delete pvc data-album-2 --wait=false");
                set.kubectl("delete pod album-2 --wait=false");
                set.awaitEnd(withOldDisk);
                set.awaitPods(3, "album:2");
                assertThat(set.kubelet.pod("album-2").claims()).isNotEqualTo(withOldDisk.claims());
                assertThat(visitor.stop()).isLessThanOrEqualTo(LONGEST_GAP);

                // Every address that a node remembers is wrong after this.
                List<Pod> killed = set.kubelet.pods();
                killed.forEach(Pod::kill);
                killed.forEach(set::awaitEnd);
                set.awaitPods(3, "album:2");
                visitor.assertThatEveryPictureIsThere();
            }
        }
    }

    @Test
    void aDeploymentServesThroughAnUpdateAnEvictionAndAScaleDownAndKeepsItsFilesOnNewDisks() throws Exception {
        try (Workload deployment = new Workload(plane, "deployment", "album", "cluster-secret", HOME)) {
            deployment.apply("deployment.yaml");
            deployment.awaitPods(3, "album:1");
            try (Visitor visitor = new Visitor(() -> deployment.kubelet.endpoints("album"), new Site.Album())) {
                deployment.kubectl("set image deployment/album album=album:2");
                deployment.awaitPods(3, "album:2");

                deployment.evict(deployment.kubelet.pods().get(0));
                deployment.awaitPods(3, "album:2");

                deployment.kubectl("scale deployment album --replicas=4");
                deployment.awaitPods(4, "album:2");
                deployment.kubectl("scale deployment album --replicas=3");
                deployment.awaitPods(3, "album:2");

                assertThat(visitor.stop()).isLessThanOrEqualTo(LONGEST_GAP);
                visitor.assertThatEveryPictureIsThere();
            }
        }
    }

    @Test
    void daemonsServeThroughAnUpdateAnEvictionAndAScaleDown() throws Exception {
        try (Workload daemons = new Workload(plane, "daemon", "kepler", "secret", HOME)) {
            daemons.apply("daemon.yaml");
            daemons.awaitPods(3, "kepler:1");
            Site gateway = gateway(daemons.kubelet.pod("kepler-0"));
            try (Visitor visitor = new Visitor(() -> daemons.kubelet.endpoints("kepler-clients"), gateway)) {
                daemons.kubectl("set image statefulset/kepler kepler=kepler:2");
                daemons.awaitPods(3, "kepler:2");

                daemons.evict(daemons.kubelet.pod("kepler-1"));
                daemons.awaitPods(3, "kepler:2");

                daemons.kubectl("scale statefulset kepler --replicas=4");
                daemons.awaitPods(4, "kepler:2");
                daemons.kubelet.pod("kepler-0").run("kepler drain kepler-3 --wait");
                daemons.kubectl("scale statefulset kepler --replicas=3");
                daemons.awaitPods(3, "kepler:2");

                assertThat(visitor.stop()).isLessThanOrEqualTo(LONGEST_GAP);
                visitor.assertThatEveryPictureIsThere();
            }
        }
    }

    @Test
    void theChartServesWithTlsThroughAnUpgradeThatRestartsOneNodeAtATime() throws Exception {
        try (Workload release = new Workload(plane, "chart", "files-kepler", "secret", HOME)) {
            Path chart = Workload.MANIFESTS.resolve("chart");
            Site gateway = prepareValues(release);
            release.helm("install files " + chart + " -f values.yaml");
            release.awaitPods(3, "kepler:1");
            var s3 = new InetSocketAddress(
                    release.kubelet.pod("files-kepler-0").namespace.address(), 9000);
            assertThat(gateway.get(s3, "/pictures").body()).asString(UTF_8).contains("<Error>");

            try (Visitor visitor = new Visitor(() -> release.kubelet.endpoints("files-kepler-clients"), gateway)) {
                release.helm("package " + chart + " --version 2.0.0 --app-version 2");
                release.helm("upgrade files kepler-2.0.0.tgz -f values.yaml");
                assertThat(release.awaitPods(3, "kepler:2"))
                        .as("fewest ready pods")
                        .isEqualTo(2);

                assertThat(visitor.stop()).isLessThanOrEqualTo(LONGEST_GAP);
                visitor.assertThatEveryPictureIsThere();
            }
        }
    }

    /** Writes values.yaml, creates the secrets that it names, and returns a client with its access key. */
    private static Site prepareValues(Workload release) throws IOException, InterruptedException {
        String secret = "onswg4tforzwky3smv2hgzldojsxi43f";
        plane.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=files.example.com -keyout tls.key -out tls.crt");
        release.kubectl("create secret tls certificate --cert tls.crt --key tls.key");
        release.kubectl("create secret generic app --from-literal=id=visitor --from-literal=secret=" + secret);
        Files.writeString(HOME.resolve("values.yaml"), """
                tls: { secretName: certificate }
                s3: { enabled: true }
                ingress: { host: files.example.com, s3Host: s3.example.com, tlsSecretName: certificate }
                settings: { INITIAL_BUCKETS: pictures, TRASH_RETENTION_S: 2592000 }
                secretSettings: { INITIAL_KEY_ID: { name: app, key: id } }
                secretFiles: { INITIAL_KEY_SECRET_FILE: { name: app, key: secret } }
                """);
        return new Site.Gateway("https", "pictures", "kfs_visitor_" + secret);
    }

    /** No kubelet serves this namespace, so no pod starts. The storage is the case of https://github.com/bitnami/charts/issues/6969. */
    @Test
    void theChartRefusesAnUpgradeThatRemovesTwoNodesOrChangesTheStorage() throws Exception {
        String upgrade = "helm --kubeconfig kubeconfig upgrade --install --reuse-values kepler "
                + Workload.MANIFESTS.resolve("chart") + " --set ";
        plane.run(upgrade + "nodes=5,storage.size=2048Mi"); // Kubernetes stores that as 2Gi.

        assertThatThrownBy(() -> plane.run(upgrade + "nodes=3")).hasMessageContaining("kepler drain kepler-4");
        for (String change : List.of("storage.size=3Gi", "storage.className=fast")) {
            assertThatThrownBy(() -> plane.run(upgrade + change)).hasMessageContaining("cannot change its storage");
        }
        plane.run(upgrade + "nodes=4");
    }

    /** https://github.com/hazelcast/hazelcast/issues/16714 */
    @Test
    void ninePodsWithoutDataComeAndGoAtOnceAndNoDataMoves() throws Exception {
        scalePodsWithoutData("at-once", 9, 0);
    }

    @Test
    void ninePodsWithoutDataComeAndGoOneByOneAndNoDataMoves() throws Exception {
        scalePodsWithoutData("one-by-one", 1, 2, 3, 4, 5, 6, 7, 8, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0);
    }

    /** Sets the replicas in place of the autoscaler, which has no metrics here. Chunks change their owners only with a new view. */
    private static void scalePodsWithoutData(String namespace, int... counts) throws Exception {
        try (Workload album = new Workload(plane, namespace, "album", "cluster-secret", HOME)) {
            album.apply("autoscaling.yaml");
            album.kubectl("scale deployment album-web --replicas=0");
            album.awaitPods(3, "album:1");
            List<Pod> owners = album.kubelet.pods();
            double epoch = viewEpoch(owners.get(0));

            try (Visitor visitor = new Visitor(() -> album.kubelet.endpoints("album"), new Site.Album())) {
                for (int count : counts) {
                    album.kubectl("scale deployment album-web --replicas=" + count);
                    album.awaitPods(3 + count, "album:1");
                    await().atMost(Duration.ofMinutes(1))
                            .until(() -> album.kubelet.endpoints("album").size() == 3 + count);
                    visitor.awaitPictures(1 + count);
                    assertThat(album.kubelet.pods())
                            .filteredOn(pod -> Files.exists(pod.file("/data")))
                            .containsExactlyInAnyOrderElementsOf(owners);
                }
                visitor.stop();
                visitor.assertThatEveryPictureIsThere();
            }
            assertThat(viewEpoch(owners.get(0))).isEqualTo(epoch);
        }
    }

    private static double viewEpoch(Pod pod) {
        var address = new InetSocketAddress(pod.namespace.address(), 8080);
        return await().atMost(Duration.ofMinutes(1))
                .until(
                        () -> {
                            // The meters of the view appear once another meter has been read.
                            new Site.Album().get(address, "/actuator/metrics/kepler.ready");
                            byte[] json = new Site.Album()
                                    .get(address, "/actuator/metrics/kepler.view.epoch")
                                    .body();
                            return Manifest.parse(new String(json, UTF_8))
                                    .items()
                                    .flatMap(meter -> meter.at("measurements").items())
                                    .mapToDouble(measurement -> Double.parseDouble(
                                            measurement.at("value").text()))
                                    .sum();
                        },
                        epoch -> epoch > 0);
    }

    private static Site gateway(Pod pod) throws IOException, InterruptedException {
        pod.run("kepler mb pictures");
        String key = pod.run("kepler access new visitor --read pictures --write pictures")
                .lines()
                .filter(line -> line.startsWith("kfs_"))
                .findFirst()
                .orElseThrow();
        return new Site.Gateway("http", "pictures", key);
    }
}
