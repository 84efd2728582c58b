package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.cli.daemon.FreePorts;
import io.keplerfs.cli.daemon.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares a node that has many files with one that has 10,000: start to ready, live heap, and operations in alternation. Both
 * are processes with {@code -Xmx256m}. docs/performance.md has the command.
 */
class ManyFilesFigures {
    private static final int FEW = 10_000;
    private static final int MANY = Integer.getInteger("files", 1_000_000);
    private static final int ROUNDS = Integer.getInteger("rounds", 7);
    private static final int OPERATIONS = Integer.getInteger("operations", 10_000);
    private static final int WARM_ROUNDS = Math.min(ROUNDS, 3);
    private static final int CLIENTS = 16;

    /** One value for each round, by figure and number of files. */
    private final Map<String, Map<Integer, List<Double>>> figures = new LinkedHashMap<>();

    private final ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);

    @FunctionalInterface
    private interface Operation {
        void run(String key) throws Exception;
    }

    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS)
    void manyAgainstFew(@TempDir Path home) throws Exception {
        try (Node few = new Node(home, FEW);
                Node many = new Node(home, MANY)) {
            for (int round = -WARM_ROUNDS; round < ROUNDS; round++) {
                if (round == 0) {
                    figures.clear();
                }
                (round % 2 == 0 ? few : many).operate(round);
                (round % 2 == 0 ? many : few).operate(round);
            }
            few.noteHeap();
            many.noteHeap();
            for (int round = 0; round < ROUNDS; round++) {
                few.restart(round);
                many.restart(round);
            }
        } finally {
            clients.shutdownNow();
        }
        System.out.printf(Locale.ROOT, "%-28s %,12d %,12d  ratio%n", "medians; files:", FEW, MANY);
        figures.forEach((name, values) -> {
            double few = median(values.get(FEW));
            double many = median(values.get(MANY));
            System.out.printf(Locale.ROOT, "%-28s %,12.0f %,12.0f  %.2f%n", name, few, many, many / few);
        });
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    private final class Node implements AutoCloseable {
        private final int files;
        private final Path log;
        private final Path classArchive;
        private final Map<String, String> settings = new HashMap<>();
        private NodeProcess process;

        Node(Path home, int files) throws Exception {
            this.files = files;
            Path own = Files.createTempDirectory(home, "node");
            log = own.resolve("log");
            classArchive = own.resolve("kepler.jsa");
            long began = System.nanoTime();
            FilledDirectory.create(own.resolve("data"), files);
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began);
            try (Stream<Path> all = Files.walk(own)) {
                System.out.printf(
                        "stored %d files in %d s and %d bytes%n",
                        files,
                        seconds,
                        all.mapToLong(path -> path.toFile().length()).sum());
            }
            settings.put("NODE_ID", FilledDirectory.LABEL);
            settings.put("DATA_DIR", own.resolve("data").toString());
            for (String port : List.of("HTTP_PORT", "GOSSIP_PORT", "TRANSFER_PORT")) {
                settings.put(port, Integer.toString(FreePorts.next()));
            }
            start("writing the archive, ms", "-XX:ArchiveClassesAtExit=" + classArchive);
            process.close();
            assertThat(classArchive).exists();
            start("first start, ms");
        }

        private void note(String figure, double value) {
            figures.computeIfAbsent(figure, name -> new HashMap<>())
                    .computeIfAbsent(files, count -> new ArrayList<>())
                    .add(value);
        }

        private String url() {
            return "http://127.0.0.1:" + settings.get("HTTP_PORT");
        }

        /** Measures from the launch of the JVM until the health check over HTTP says "ready". */
        private void start(String figure, String... jvmOptions) throws IOException {
            long began = System.nanoTime();
            process = NodeProcess.start(Optional.of(Daemon.JAR), Lists.asList("-Xmx256m", jvmOptions), settings, log);
            await().atMost(Duration.ofMinutes(5))
                    .pollInterval(Duration.ofMillis(10))
                    .until(this::isReady);
            note(figure, (System.nanoTime() - began) / 1e6);
        }

        private boolean isReady() throws IOException {
            if (!process.isAlive()) {
                throw new AssertionError("the node has ended:\n" + Files.readString(log));
            }
            try {
                URI.create(url() + "/health/ready").toURL().openStream().close();
                return true;
            } catch (IOException notYet) {
                return false;
            }
        }

        /** The kill comes right after many puts, so that the node has a log to replay. */
        void restart(int round) throws Exception {
            List<String> keys = keys(ROUNDS + round, OPERATIONS);
            try (KeplerCluster cluster = KeplerCluster.connect(url())) {
                Bucket bucket = cluster.bucket(FilledDirectory.BUCKET);
                measure("put before the kill", keys, key -> bucket.put(key + "-kept", FilledDirectory.content(round)));
                process.kill();
            }
            start("ready after kill -9, ms");
            try (KeplerCluster cluster = KeplerCluster.connect(url())) {
                assertThat(cluster.bucket(FilledDirectory.BUCKET).get(keys.get(keys.size() - 1) + "-kept"))
                        .isEqualTo(FilledDirectory.content(round));
            }
            process.close();
            start("ready after a stop, ms");
            process.close();
            start("ready with the archive, ms", "-XX:SharedArchiveFile=" + classArchive);
        }

        /** New files lie all over the bucket, and are deleted again. */
        void operate(int round) throws Exception {
            try (KeplerCluster cluster = KeplerCluster.connect(url())) {
                Bucket bucket = cluster.bucket(FilledDirectory.BUCKET);
                List<String> near = keys(round, OPERATIONS);
                List<String> added = IntStream.range(0, OPERATIONS)
                        .mapToObj(i -> near.get(i) + "-" + round + "-" + i)
                        .toList();
                measure("put", added, key -> bucket.put(key, FilledDirectory.content(key.hashCode())));
                measure(
                        "get",
                        keys(round + 100, OPERATIONS),
                        key -> assertThat(bucket.get(key)).isEqualTo(FilledDirectory.contentOf(key)));
                measure("delete", added, key -> assertThat(bucket.delete(key)).isTrue());
                measure(
                        "list of 100",
                        keys(round + 200, OPERATIONS / 5),
                        key -> bucket.listPage(
                                ListOptions.prefix("").withAfter(key).withPageSize(100)));
            }
        }

        private List<String> keys(int seed, int count) {
            return new SplittableRandom(seed)
                    .ints(count, 0, files)
                    .mapToObj(FilledDirectory::key)
                    .toList();
        }

        private void measure(String name, List<String> keys, Operation operation) throws Exception {
            List<Callable<String>> calls = keys.stream()
                    .<Callable<String>>map(key -> () -> {
                        operation.run(key);
                        return key;
                    })
                    .toList();
            Duration cpuBefore = cpu();
            long began = System.nanoTime();
            for (Future<String> call : clients.invokeAll(calls)) {
                call.get();
            }
            note(name + ", 1/s", keys.size() * 1e9 / (System.nanoTime() - began));
            note(name + ", CPU us", cpu().minus(cpuBefore).toNanos() / 1e3 / keys.size());
        }

        private Duration cpu() {
            return ProcessHandle.of(process.pid())
                    .flatMap(handle -> handle.info().totalCpuDuration())
                    .orElseThrow();
        }

        /** The histogram counts what a full collection leaves, and ends with the sum of its bytes. */
        void noteHeap() throws IOException {
            String jcmd =
                    Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
            Process histogram = new ProcessBuilder(jcmd, Long.toString(process.pid()), "GC.class_histogram").start();
            String text = new String(histogram.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            note("live heap, KB", Long.parseLong(text.substring(text.lastIndexOf(' ') + 1)) / 1e3);
        }

        @Override
        public void close() {
            process.close();
        }
    }
}
