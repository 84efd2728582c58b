package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps large inline files open in a JVM with a small heap. */
class BusyReadersTest {
    @Test
    void finishedGetsNeitherCostASnapshotItsContentNorCountAsRefused(@TempDir Path directory) throws Exception {
        run(Program.class, directory, "-Xmx256m", "-Xmn192m", "-XX:+UseSerialGC");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-XX:+UseSerialGC", "-XX:+UseG1GC"})
    void streamsThatExceedTheHeapOutliveTheirFile(String collector, @TempDir Path directory) throws Exception {
        run(ManyStreams.class, directory, "-Xmx128m", "-XX:+DisableExplicitGC", collector);
    }

    private static void run(Class<?> program, Path directory, String... flags) throws Exception {
        Path output = directory.resolve("output");
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(flags));
        command.addAll(List.of(
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                program.getName(),
                directory.resolve("node").toString()));
        Process child = new ProcessBuilder(command)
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

    static final class ManyStreams {
        private ManyStreams() {}

        private static byte[] content(int seed) {
            byte[] content = new byte[128 << 10];
            new Random(seed).nextBytes(content);
            return content;
        }

        public static void main(String[] arguments) throws IOException {
            try (KeplerNode node = KeplerNode.start(
                    KeplerOptions.local("a", Path.of(arguments[0])).fsync(false).build())) {
                Bucket bucket = node.cluster().createBucket("files");
                int files = 10;
                for (int file = 0; file < files; file++) {
                    bucket.put("file" + file, content(file));
                }
                List<InputStream> open = new ArrayList<>();
                while (open.size() < 2000) {
                    InputStream stream = bucket.open("file" + open.size() % files);
                    stream.skipNBytes(1);
                    open.add(stream);
                }
                for (int file = 0; file < files; file++) {
                    bucket.delete("file" + file);
                }

                for (int at = 0; at < open.size(); at++) {
                    byte[] whole = content(at % files);
                    assertThat(Arrays.mismatch(open.get(at).readAllBytes(), Arrays.copyOfRange(whole, 1, whole.length)))
                            .isEqualTo(-1);
                }
            }
        }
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

                // The JVM may report what a collection has freed a moment later.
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
