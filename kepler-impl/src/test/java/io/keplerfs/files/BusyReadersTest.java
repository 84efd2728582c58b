package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keeps a snapshot of a large inline file beside many finished gets, in a JVM that clears soft references as soon as it may. */
class BusyReadersTest {
    @Test
    void finishedGetsNeitherCostASnapshotItsContentNorCountAsRefused(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-Xmn192m",
                        "-XX:+UseSerialGC",
                        "-XX:SoftRefLRUPolicyMSPerMB=0",
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Program.class.getName(),
                        directory.resolve("node").toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(child.waitFor(5, TimeUnit.MINUTES)).isTrue();
        } finally {
            child.destroyForcibly();
        }

        assertThat(child.exitValue()).as(Files.readString(output)).isZero();
    }

    static final class Program {
        /** They need more than the budget, and make too little garbage for a collection. */
        private static final int GETS = 150;

        private Program() {}

        public static void main(String[] arguments) throws IOException, InterruptedException {
            byte[] content = new byte[100_000];
            new Random(1).nextBytes(content);
            try (KeplerNode node = KeplerNode.start(
                    KeplerOptions.local("a", Path.of(arguments[0])).fsync(false).build())) {
                Bucket bucket = node.cluster().createBucket("files");
                bucket.put("busy", content);
                bucket.put("kept", content);
                System.gc();
                getOften(bucket);
                FileSnapshot kept = bucket.snapshot("kept", GetOptions.defaults());
                bucket.delete("kept");

                // A soft reference outlasts one collection. The JVM reports what that has freed a moment later.
                for (int collection = 0; collection < 3; collection++) {
                    System.gc();
                    do {
                        bucket.get("busy");
                        Thread.sleep(10);
                    } while (measure(node, "kepler_limit_used_ratio") > 0.5);
                    getOften(bucket);
                }

                assertThat(kept.stream().readAllBytes()).isEqualTo(content);
                assertThat(measure(node, "kepler_limit_refused_total")).isZero();
            }
        }

        private static void getOften(Bucket bucket) throws IOException {
            for (int get = 0; get < GETS; get++) {
                bucket.get("busy");
            }
        }

        private static double measure(KeplerNode node, String name) {
            return node.measures().stream()
                    .filter(measure ->
                            measure.name().equals(name) && measure.labels().contains("held_content"))
                    .findFirst()
                    .orElseThrow()
                    .value();
        }
    }
}
