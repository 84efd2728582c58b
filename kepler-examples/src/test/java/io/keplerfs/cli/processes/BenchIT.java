package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.cli.content.Sha256;
import io.keplerfs.cli.daemon.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code kepler bench} as a process against real nodes. */
@Tag("long")
class BenchIT {
    @TempDir
    private Path home;

    @Test
    void itStartsMeasuresAndRemovesClustersOfItsOwn() throws Exception {
        Path json = home.resolve("report.json");

        Daemon.Outcome outcome = Daemon.run(
                Map.of(),
                home.resolve("bench.log"),
                "bench",
                "--runs=1",
                "--settle=0s",
                "--dir=" + home.resolve("work"),
                "--json-file=" + json,
                "-w=5MB ops=put,get,copy,delete files=2 time=1ms warmup=0s",
                "-w=100B ops=get,list files=1001 clients=16 consistency=local rate=100 time=30ms warmup=0s",
                "-t=local nodes=2 jar=" + Daemon.JAR + " jvm=-XX:TieredStopAtLevel=1 -Xlog:gc:"
                        + home.resolve("gc.log"),
                "-t=embedded nodes=1 preload=3");

        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
        assertThat(home.resolve("gc.log")).exists();
        assertCleanedUp(outcome.output());
        JsonObject put = JsonParser.parseString(Files.readString(json))
                .getAsJsonObject()
                .getAsJsonArray("steps")
                .get(0)
                .getAsJsonObject();
        JsonObject figures =
                put.getAsJsonObject("targets").getAsJsonObject("local").getAsJsonObject("figures");
        assertThat(figures.getAsJsonObject("cpu_seconds_per_gb").get("value").getAsDouble())
                .isPositive();
        if (Files.exists(Path.of("/proc/self/io"))
                && Set.of("ext4", "xfs").contains(Files.getFileStore(home).type())) {
            assertThat(figures.getAsJsonObject("written_per_byte_stored")
                            .get("value")
                            .getAsDouble())
                    .isGreaterThanOrEqualTo(2);
        }
    }

    @Test
    void itComparesTheS3PortWithTheNativeApiOfTheSameNodes() throws Exception {
        Daemon.Outcome outcome = Daemon.run(
                Map.of(),
                home.resolve("bench.log"),
                "bench",
                "--runs=1",
                "--settle=0s",
                "--dir=" + home.resolve("work"),
                "-w=100kB ops=put,get,copy,list,delete files=2 time=1ms warmup=0s",
                "-t=local nodes=1 api=s3,http jvm=-XX:TieredStopAtLevel=1");

        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
        assertThat(outcome.output()).containsPattern("local-s3 is ready, (pids \\d+)\\Rlocal-http is ready, \\1");
        assertThat(home.resolve("work")).isEmptyDirectory();
    }

    @Test
    void whenItIsStoppedItEndsItsNodesAndLeavesAClusterWithKeysAndHttpsAsItWas() throws Exception {
        try (Daemon node = secureNode().start()) {
            String url = "https://127.0.0.1:" + node.port("HTTP_PORT");
            try (KeplerCluster cluster = KeplerCluster.connect(url, Credentials.from(node.settings()))) {
                await().atMost(Daemons.PATIENCE)
                        .failFast(node::requireRunning)
                        .ignoreExceptions()
                        .untilAsserted(() -> cluster.createBucket("theirs").put("file", new byte[1]));
                assertThat(Daemon.run(Map.of(), home.resolve("untrusted.log"), "bench", "--url=" + url)
                                .output())
                        .contains("cannot connect", "certif");

                String output = stopAfterFirstGets(url, node.settings());

                assertThat(output).contains("stopping").doesNotContain("failed");
                assertCleanedUp(output);
                assertThat(cluster.buckets()).hasSize(1);
                assertThat(cluster.bucket("theirs").list("")).hasSize(1);
            }
        }
    }

    private String stopAfterFirstGets(String url, Map<String, String> variables) throws Exception {
        Path log = home.resolve("bench.log");
        Process bench = Daemon.launch(
                List.of(
                        "bench",
                        "--url=" + url,
                        "-t=local nodes=1",
                        "--dir=" + home.resolve("work"),
                        "-w=300kB ops=get files=3 warmup=1ms time=1h"),
                variables,
                log);
        try {
            await().atMost(Daemons.PATIENCE)
                    .until(() -> !bench.isAlive() || Files.readString(log).contains("warm-up"));
            List<String> shipped = Files.readAllLines(Daemon.JAR.resolveSibling("kepler.options"));
            ProcessHandle node = bench.children().findFirst().orElseThrow();
            assertThat(node.info().arguments().orElseThrow())
                    .containsAll(shipped.stream()
                            .filter(line -> line.startsWith("-"))
                            .toList());
            bench.destroy();
            assertThat(bench.waitFor(Daemons.PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            return Files.readString(log);
        } finally {
            bench.destroyForcibly();
        }
    }

    private Daemon secureNode() throws Exception {
        return SelfSignedCertificate.createIn(home)
                .giveTo(new Daemon("node-a", home, FreePorts.next(), 0, 0))
                .with("CLUSTER_SECRET", Sha256.of(new SeededStream(1, 32)));
    }

    private void assertCleanedUp(String output) {
        Matcher pids = Pattern.compile("local is ready, pids (.*)").matcher(output);
        assertThat(pids.find()).as(output).isTrue();
        assertThat(pids.group(1).split(","))
                .allMatch(pid -> ProcessHandle.of(Long.parseLong(pid)).isEmpty());
        assertThat(home.resolve("work")).isEmptyDirectory();
    }
}
