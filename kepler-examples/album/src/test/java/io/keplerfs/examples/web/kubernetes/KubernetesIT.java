package io.keplerfs.examples.web.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.util.FileSystemUtils;

/**
 * Follows docs/operating/deploying.md with the three manifests, under the real controllers of Kubernetes. {@code .ci/recipes/kubernetes}
 * runs it in a network namespace of its own. The logs are in {@code target/kubernetes}.
 */
class KubernetesIT {
    private static final Path HOME = Path.of("target", "kubernetes").toAbsolutePath();

    /** The promise of docs/operating/deploying.md. */
    private static final Duration LONGEST_GAP = Duration.ofSeconds(10);

    private static ControlPlane plane;

    @BeforeAll
    static void startControlPlane() throws IOException, InterruptedException {
        FileSystemUtils.deleteRecursively(HOME);
        plane = ControlPlane.start(Files.createDirectories(HOME));
        String node = "{\"metadata\": {\"name\": \"%s\"}}".formatted(Kubelet.NODE);
        assertThat(plane.send("POST", "/api/v1/nodes", node).statusCode()).isEqualTo(201);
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

    private static Site gateway(Pod pod) throws IOException, InterruptedException {
        pod.run("kepler mb pictures");
        String key = pod.run("kepler access new visitor --read pictures --write pictures")
                .lines()
                .filter(line -> line.startsWith("kfs_"))
                .findFirst()
                .orElseThrow();
        return new Site.Gateway("pictures", key);
    }
}
