package io.keplerfs.cli.processes;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures {@code kepler put -r} against {@code rclone copy} to the S3 port of the same node, of three processes. The runs alternate,
 * and include the start of each program. Each run gets other bytes, because the nodes would not store the same ones again.
 * docs/internals/scale.md has the command.
 */
class FolderFigures {
    private static final int ROUNDS = Integer.getInteger("rounds", 3);
    private static final int SMALL_FILES = Integer.getInteger("files", 20_000);
    private static final Path JDK = Path.of(System.getProperty("tree", System.getProperty("java.home")));

    /** For example {@code --transfers=16}. Without it, both programs run as they come. */
    private static final String RCLONE_FLAGS = System.getProperty("rclone", "");

    /** The daemons of other tests save the optimising compiler, and so hash slowly. */
    private static final Map<String, String> FULL_COMPILER = Map.of("_JAVA_OPTIONS", "-XX:TieredStopAtLevel=4");

    private final Random random = new Random(1);
    private int runs;

    @TempDir
    private Path home;

    /** Writes files with new bytes, and returns their sizes. */
    private interface Tree {
        LongSummaryStatistics writeTo(Path directory) throws IOException;
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void putAgainstRclone() throws Exception {
        try (S3Daemons nodes = S3Daemons.start(Daemons.prepare(home, 3, FULL_COMPILER))) {
            for (boolean rclone : List.of(false, true)) { // warms the nodes up
                millis(nodes, "warm", directory -> smallFiles(directory, SMALL_FILES / 10), rclone);
            }
            compare(nodes, "jdk", this::jdk);
            compare(nodes, "small", directory -> smallFiles(directory, SMALL_FILES));
        }
    }

    private void compare(S3Daemons nodes, String name, Tree tree) throws Exception {
        List<Long> kepler = new ArrayList<>();
        List<Long> rclone = new ArrayList<>();
        for (int run = 0; run < 2 * ROUNDS; run++) {
            boolean isRclone = run % 4 == 1 || run % 4 == 2; // each goes first in turn
            (isRclone ? rclone : kepler).add(millis(nodes, name, tree, isRclone));
        }
        System.out.printf(
                "%s: kepler ms %s, median %d. rclone ms %s, median %d. kepler is %.2f times as fast%n",
                name, kepler, median(kepler), rclone, median(rclone), (double) median(rclone) / median(kepler));
    }

    private long millis(S3Daemons nodes, String name, Tree tree, boolean rclone) throws Exception {
        Path directory = home.resolve(name);
        LongSummaryStatistics sizes = tree.writeTo(directory);
        String bucket = "run-" + ++runs;
        ProcessBuilder command = rclone ? rclone(nodes, directory, bucket) : kepler(nodes, directory, bucket);
        Path log = home.resolve("client.log");
        nodes.daemons().awaitSettled();

        long begun = System.nanoTime();
        int exitCode = command.redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start()
                .waitFor();
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);

        assertThat(exitCode).as(Files.readString(log)).isZero();
        try (KeplerCluster cluster = nodes.daemons().b().connect()) {
            Bucket written = cluster.bucket(bucket);
            assertThat(written.stream("").mapToLong(FileInfo::sizeBytes).summaryStatistics())
                    .hasToString(sizes.toString());
        }
        return millis;
    }

    private static ProcessBuilder kepler(S3Daemons nodes, Path directory, String bucket) {
        String launcher = Daemon.JAR.resolveSibling("kepler/bin/kepler").toString();
        ProcessBuilder command =
                new ProcessBuilder(launcher, "put", "-r", directory.toString(), bucket + "/", "--create-bucket");
        command.environment().put("JAVA_HOME", System.getProperty("java.home"));
        command.environment().put("KEPLER_URL", nodes.daemons().a().url());
        command.environment().put("KEPLER_KEY", nodes.key().credentials().bearerToken());
        return command;
    }

    private static ProcessBuilder rclone(S3Daemons nodes, Path directory, String bucket) {
        S3Endpoint endpoint = nodes.endpoint(nodes.daemons().a());
        ProcessBuilder command = new ProcessBuilder("rclone", "copy", directory.toString(), "kepler:" + bucket);
        Stream.of(RCLONE_FLAGS.split(" ")).filter(flag -> !flag.isEmpty()).forEach(command.command()::add);
        command.environment().keySet().retainAll(List.of("PATH"));
        command.environment()
                .putAll(Map.of(
                        "AWS_EC2_METADATA_DISABLED", "true",
                        "RCLONE_CONFIG", "/dev/null",
                        "RCLONE_CONFIG_KEPLER_TYPE", "s3",
                        "RCLONE_CONFIG_KEPLER_PROVIDER", "Other",
                        "RCLONE_CONFIG_KEPLER_ENDPOINT", endpoint.url().toString(),
                        "RCLONE_CONFIG_KEPLER_ACCESS_KEY_ID", endpoint.keyId(),
                        "RCLONE_CONFIG_KEPLER_SECRET_ACCESS_KEY", endpoint.secret()));
        return command;
    }

    /** The regular files of the JDK. Both programs skip links. */
    private LongSummaryStatistics jdk(Path directory) throws IOException {
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        try (Stream<Path> paths = Files.walk(JDK)) {
            for (Path file : paths.filter(path -> Files.isRegularFile(path, NOFOLLOW_LINKS))
                    .toList()) {
                byte[] content = Files.readAllBytes(file);
                for (int index = 0; index < content.length; index += 1024) {
                    content[index] = (byte) random.nextInt();
                }
                write(directory.resolve(JDK.relativize(file)), content, sizes);
            }
        }
        return sizes;
    }

    /** Files of 4 KiB, a hundred in each directory. */
    private LongSummaryStatistics smallFiles(Path directory, int count) throws IOException {
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        byte[] content = new byte[4096];
        for (int number = 0; number < count; number++) {
            random.nextBytes(content);
            write(directory.resolve(number / 100 + "/" + number + ".txt"), content, sizes);
        }
        return sizes;
    }

    private static void write(Path file, byte[] content, LongSummaryStatistics sizes) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, content);
        sizes.accept(content.length);
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }
}
