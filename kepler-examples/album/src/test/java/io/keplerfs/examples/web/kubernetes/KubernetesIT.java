package io.keplerfs.examples.web.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.util.FileSystemUtils;

/** Rolls both manifests through, with real processes in network namespaces. The logs of the pods are in {@code target/pods}. */
class KubernetesIT {
    private static final Path MANIFESTS = Path.of("..", "src", "main", "kubernetes");

    /** The promise of docs/operating/deploying.md. */
    private static final Duration LONGEST_GAP = Duration.ofSeconds(10);

    @BeforeAll
    static void requireNamespaces() {
        if (!PodNetwork.isAvailable()) {
            String missing = "this test needs Linux, root and the command ip";
            assertThat(System.getenv("CI")).as(missing).isNotEqualTo("true");
            System.out.println("skipped: " + missing);
            abort(missing);
        }
    }

    private static Controller apply(String name) throws IOException {
        Path home = Path.of("target", "pods", name).toAbsolutePath();
        FileSystemUtils.deleteRecursively(home);
        return new Controller(Manifest.read(MANIFESTS.resolve(name + ".yaml")), Files.createDirectories(home));
    }

    @Test
    void aStatefulSetServesThroughAnUpdateAndKeepsItsFilesWhenAllPodsAreKilled() throws Exception {
        try (Controller set = apply("statefulset")) {
            set.awaitRollout();
            try (Visitor visitor = new Visitor(set)) {
                set.changeTemplate();
                set.awaitRollout();
                assertThat(visitor.stop()).isLessThanOrEqualTo(LONGEST_GAP);

                // Every address that a node remembers is wrong after this.
                set.pods().forEach(Pod::kill);
                set.awaitRollout();
                visitor.assertThatEveryPictureIsThere();
            }
        }
    }

    @Test
    void aDeploymentServesThroughAnUpdateAndAnEvictionAndKeepsItsFilesOnNewDisks() throws Exception {
        try (Controller deployment = apply("deployment")) {
            deployment.awaitRollout();
            try (Visitor visitor = new Visitor(deployment)) {
                deployment.changeTemplate();
                deployment.awaitRollout();
                deployment.delete(deployment.pods().get(0));
                deployment.awaitRollout();

                assertThat(visitor.stop()).isLessThanOrEqualTo(LONGEST_GAP);
                visitor.assertThatEveryPictureIsThere();
            }
        }
    }
}
