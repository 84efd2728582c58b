package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Measures {@code kepler import} against {@code rclone copy}, from one MinIO into one node, to whose S3 port rclone writes. The runs
 * alternate, and include the start of each program. Each run of large objects gets other bytes, because the node would not store the same
 * ones again. Small ones are inline, and always stored.
 */
class ImportFigures {
    private static final int ROUNDS = Integer.getInteger("rounds", 3);
    private static final int SMALL_FILES = Integer.getInteger("files", 3000);
    private static final int MEGABYTES = Integer.getInteger("megabytes", 512);
    private static final int LARGE_FILES = 8;

    /** rclone runs as it comes, unless {@code -Drclone} has options such as {@code --transfers=16}. */
    private static final List<String> PROGRAMS =
            List.of("kepler import", "rclone copy " + System.getProperty("rclone", ""));

    private final Random random = new Random(1);
    private int runs;
    private OffsiteServer minio;
    private S3Daemons node;

    @TempDir
    private Path home;

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void importAgainstRclone() throws Exception {
        try (OffsiteServer source = OffsiteServer.start("minio", Files.createDirectory(home.resolve("minio")));
                S3Daemons target =
                        S3Daemons.start(Daemons.prepare(home, 1, Map.of("_JAVA_OPTIONS", "-XX:TieredStopAtLevel=4")))) {
            minio = source;
            node = target;
            source.createBucket("small", false);
            source.createBucket("large", false);
            fill("small", SMALL_FILES, 4096);
            for (String program : PROGRAMS) { // warms both ports of the node up
                millis(program, "small", "run-" + ++runs);
            }
            compare("small", SMALL_FILES, 4096);
            compare("large", LARGE_FILES, (int) (((long) MEGABYTES << 20) / LARGE_FILES));
        }
    }

    private void compare(String from, int files, int sizeBytes) throws Exception {
        Map<String, List<Long>> times = new HashMap<>();
        for (int run = 0; run < ROUNDS * PROGRAMS.size(); run++) {
            String program = PROGRAMS.get((run + run / PROGRAMS.size()) % PROGRAMS.size());
            String to = "run-" + ++runs;
            if (from.equals("large")) {
                fill(from, files, sizeBytes);
            }
            times.computeIfAbsent(program, first -> new ArrayList<>()).add(millis(program, from, to));
            try (KeplerCluster cluster = node.daemons().a().connect()) {
                assertThat(cluster.bucket(to).stream("").map(FileInfo::sizeBytes))
                        .hasSize(files)
                        .containsOnly((long) sizeBytes);
            }
        }
        for (String program : PROGRAMS) {
            System.out.printf(
                    "%d objects of %d bytes: %-26s ms %s, %.2f times the median of the import%n",
                    files,
                    sizeBytes,
                    program,
                    times.get(program),
                    median(times.get(program)) / median(times.get(PROGRAMS.get(0))));
        }
    }

    private void fill(String bucket, int files, int sizeBytes) {
        long seed = random.nextLong();
        IntStream.range(0, files).parallel().forEach(number -> {
            byte[] content = new byte[sizeBytes];
            new Random(seed + number).nextBytes(content);
            minio.client()
                    .putObject(
                            put -> put.bucket(bucket).key(number / 100 + "/" + number), RequestBody.fromBytes(content));
        });
    }

    private long millis(String program, String from, String to) throws Exception {
        List<String> command = new ArrayList<>(List.of(program.split(" ")));
        boolean isRclone = program.startsWith("rclone");
        command.set(
                0,
                isRclone
                        ? ToolCheck.program("rclone")
                        : Daemon.JAR.resolveSibling("kepler/bin/kepler").toString());
        command.addAll(
                isRclone
                        ? List.of("--metadata", "minio:" + from, "kepler:" + to)
                        : List.of(minio.url() + "/" + from, to));
        Path log = home.resolve(to + ".log");
        ProcessBuilder copy = Daemon.builder(command, isRclone ? ofRclone() : ofKepler(), log);

        long begun = System.nanoTime();
        int exitCode = copy.start().waitFor();
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);

        assertThat(exitCode).as(Files.readString(log)).isZero();
        return millis;
    }

    /** Without a class archive, as before the first start of a node. */
    private Map<String, String> ofKepler() {
        return Map.of(
                "JAVA_HOME", System.getProperty("java.home"),
                "KEPLER_URL", node.daemons().a().url(),
                "KEPLER_KEY", node.key().credentials().bearerToken(),
                "AWS_ACCESS_KEY_ID", OffsiteServer.KEY_ID,
                "AWS_SECRET_ACCESS_KEY", OffsiteServer.SECRET);
    }

    private Map<String, String> ofRclone() {
        S3Endpoint endpoint = node.endpoint(node.daemons().a());
        Map<String, String> variables =
                new HashMap<>(Map.of("AWS_EC2_METADATA_DISABLED", "true", "RCLONE_CONFIG", "/dev/null"));
        variables.putAll(remote("MINIO", "Minio", minio.url(), OffsiteServer.KEY_ID, OffsiteServer.SECRET));
        variables.putAll(remote("KEPLER", "Other", endpoint.url().toString(), endpoint.keyId(), endpoint.secret()));
        return variables;
    }

    private static Map<String, String> remote(String name, String provider, String url, String keyId, String secret) {
        String prefix = "RCLONE_CONFIG_" + name + "_";
        return Map.of(
                prefix + "TYPE", "s3",
                prefix + "PROVIDER", provider,
                prefix + "ENDPOINT", url,
                prefix + "ACCESS_KEY_ID", keyId,
                prefix + "SECRET_ACCESS_KEY", secret);
    }

    private static double median(List<Long> values) {
        List<Long> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2.0;
    }
}
