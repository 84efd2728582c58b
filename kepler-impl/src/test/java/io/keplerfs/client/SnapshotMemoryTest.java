package io.keplerfs.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.gateway.http.RealGateways;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A remote client holds more snapshots of small files than fit into its heap. */
@Tag("long")
class SnapshotMemoryTest {
    @Test
    void snapshotsThatExceedTheHeapOutliveTheirFile(@TempDir Path directory) throws Exception {
        hold(900, true, directory, directory);
    }

    @Test
    void withoutATemporaryDirectoryAllThatFitIntoTheHeapOutliveTheirFile(@TempDir Path directory) throws Exception {
        hold(300, true, directory, directory.resolve("missing"));
    }

    @Test
    void withoutATemporaryDirectoryThoseThatExceedTheHeapAreFetchedAgain(@TempDir Path directory) throws Exception {
        hold(900, false, directory, directory.resolve("missing"));
    }

    private static void hold(int count, boolean deletes, Path directory, Path temporary) throws Exception {
        Path output = directory.resolve("output");
        try (RealGateways cluster = new RealGateways(1, options -> options)) {
            Process child = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xmx48m",
                            "-XX:+ExitOnOutOfMemoryError",
                            "-XX:TieredStopAtLevel=1",
                            "-XX:SoftRefLRUPolicyMSPerMB=60000", // so a slow machine frees no more than a fast one
                            "-Djava.io.tmpdir=" + temporary,
                            "-cp",
                            System.getProperty("java.class.path"),
                            Program.class.getName(),
                            cluster.url(0),
                            Integer.toString(count),
                            Boolean.toString(deletes))
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertThat(child.waitFor()).as(Files.readString(output)).isZero();
            } finally {
                child.destroyForcibly();
            }
        }
    }

    static final class Program {
        private Program() {}

        public static void main(String[] arguments) throws IOException {
            byte[] content = new byte[60_000];
            new Random(1).nextBytes(content);
            try (KeplerCluster remote = KeplerCluster.connect(arguments[0])) {
                Bucket bucket = remote.bucket("box");
                bucket.put("small", content);
                List<FileSnapshot> held = new ArrayList<>();
                while (held.size() < Integer.parseInt(arguments[1])) {
                    held.add(bucket.snapshot("small", GetOptions.defaults()));
                }
                if (Boolean.parseBoolean(arguments[2])) {
                    bucket.delete("small");
                }
                for (FileSnapshot snapshot : held) {
                    assertThat(Arrays.mismatch(snapshot.stream().readAllBytes(), content))
                            .isEqualTo(-1);
                }
            }
        }
    }
}
