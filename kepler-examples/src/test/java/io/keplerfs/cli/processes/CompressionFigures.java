package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.OperatingSystemMXBean;
import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.cli.LocalCluster;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Measures compression on three nodes with the files of {@code -Dsource}, by default the C headers. {@code -Dfiles} takes only so many of
 * them. The figures of CPU and speed come from nodes in this JVM, and need the optimising compiler.
 *
 * <p>It needs {@code garage} and {@code minio}.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
class CompressionFigures {
    private static final Path SOURCE = Path.of(System.getProperty("source", "/usr/include"));
    private static final int FILES = Integer.getInteger("files", Integer.MAX_VALUE);
    private static final int ROUNDS = Integer.getInteger("rounds", 5);
    private static final int RANDOM_MEGABYTES = Integer.getInteger("megabytes", 400);
    /** kepler-off has no compression. The rivals need the programs garage and minio. */
    private static final String SERVERS = System.getProperty("servers", "kepler,kepler-off,garage,minio");

    private static final String SHAPES = System.getProperty("shapes", "tar,files");
    private static final String BUCKET = CompressingRival.BUCKET;
    private static final int WARM_UP = 2;
    private static final int INLINE_BYTES = 64 * 1024;

    /** A replica that arrives after the start of a pass would wait for an hour. */
    private static final PutOptions EVERYWHERE = PutOptions.defaults().withDurability(Durability.ALL);

    private final ExecutorService clients = Executors.newFixedThreadPool(16);

    @TempDir
    private Path home;

    private List<Path> files;
    private Path tar;

    private interface Work {
        void run() throws Exception;
    }

    private interface WorkOn<T> {
        void run(T item) throws Exception;
    }

    private record Disk(long emptyBytes, long fullBytes) {}

    /** The CPU time is that of this JVM. */
    private record Cost(double seconds, double cpuSeconds) {
        static Cost of(Work work) throws Exception {
            OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
            long begunNanos = System.nanoTime();
            long cpuNanos = system.getProcessCpuTime();
            work.run();
            return new Cost((System.nanoTime() - begunNanos) / 1e9, (system.getProcessCpuTime() - cpuNanos) / 1e9);
        }

        static Cost median(List<Cost> costs) {
            double[] seconds =
                    costs.stream().mapToDouble(Cost::seconds).sorted().toArray();
            double[] cpu = costs.stream().mapToDouble(Cost::cpuSeconds).sorted().toArray();
            return new Cost(seconds[costs.size() / 2], cpu[costs.size() / 2]);
        }
    }

    @BeforeEach
    void findFiles() throws Exception {
        try (Stream<Path> all = Files.walk(SOURCE)) {
            files = all.filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
                    .sorted()
                    .limit(FILES)
                    .toList();
        }
        tar = home.resolve("all.tar");
        Path names = Files.write(
                home.resolve("names"), files.stream().map(Path::toString).toList());
        run(List.of("tar", "-cPf", tar.toString(), "-T", names.toString()));
    }

    @AfterEach
    void stopClients() {
        clients.shutdownNow();
    }

    /** The blocks of the whole data directories of running nodes, for each byte of content. */
    @Test
    void disk() throws Exception {
        for (String shape : SHAPES.split(",")) {
            List<Path> content = shape.equals("tar") ? List.of(tar) : files;
            long bytes = sizeOf(content);
            for (String server : SERVERS.split(",")) {
                Path directory = Files.createDirectory(home.resolve(server + "-" + shape));
                Disk used = server.startsWith("kepler")
                        ? diskOfKepler(directory, server.equals("kepler"), content)
                        : diskOfRival(directory, server, content);
                System.out.printf(
                        "disk %s, %d files of %d bytes: %.3f for each byte, and %.3f without the %d bytes of the empty cluster%n",
                        server,
                        content.size(),
                        bytes,
                        (double) used.fullBytes() / bytes,
                        (double) (used.fullBytes() - used.emptyBytes()) / bytes,
                        used.emptyBytes());
            }
        }
    }

    private Disk diskOfKepler(Path directory, boolean compress, List<Path> content) throws Exception {
        try (Daemons nodes = Daemons.start(directory, 3, Map.of("COMPRESS", "" + compress));
                KeplerCluster cluster = nodes.a().connect()) {
            Bucket bucket = cluster.createBucket(BUCKET);
            List<Path> directories =
                    nodes.all().stream().map(Daemon::dataDirectory).toList();
            long empty = diskOf(directories);
            forEach(content, file -> bucket.put(keyOf(file), Files.readAllBytes(file)));
            nodes.awaitSettled();
            if (compress) {
                compressChunks(cluster);
            }
            for (Daemon node : nodes.all()) {
                System.out.println(node.label() + " peak memory, "
                        + run(List.of("grep", "VmHWM", "/proc/" + node.pid() + "/status")));
            }
            // A quiet node gives the space of SQLite's log back.
            TimeUnit.SECONDS.sleep(15);
            return new Disk(empty, diskOf(directories));
        }
    }

    private static long sizeOf(List<Path> content) {
        return content.stream().mapToLong(file -> file.toFile().length()).sum();
    }

    private Disk diskOfRival(Path directory, String server, List<Path> content) throws Exception {
        try (CompressingRival rival = new CompressingRival(directory)) {
            switch (server) {
                case "garage" -> rival.startGarage();
                case "minio" -> rival.startMinio();
                default ->
                    throw new IllegalArgumentException("'" + server + "' is not kepler, kepler-off, garage or minio");
            }
            long empty = diskOf(rival.dataDirectories());
            forEach(
                    content,
                    file -> rival.client()
                            .putObject(
                                    put -> put.bucket(BUCKET).key(keyOf(file)).contentType("text/plain"),
                                    RequestBody.fromFile(file)));
            long[] last = {0};
            await("the third replicas have arrived")
                    .atMost(Daemons.PATIENCE)
                    .pollInterval(Duration.ofSeconds(2))
                    .until(() -> {
                        long before = last[0];
                        last[0] = diskOf(rival.dataDirectories());
                        return last[0] <= before;
                    });
            return new Disk(empty, last[0]);
        }
    }

    @Test
    void cpu() throws Exception {
        try (LocalCluster nodes = start(true)) {
            KeplerCluster cluster = nodes.a().cluster();
            Bucket bucket = cluster.bucket(BUCKET);
            bucket.put("tar", Files.readAllBytes(tar), EVERYWHERE);
            nodes.awaitHealthy();
            printCpu("compression of text, on each node", Cost.of(() -> compressChunks(cluster)), 3 * Files.size(tar));
            printCpu("get of the tar", median(() -> read(bucket, "tar")), Files.size(tar));

            List<byte[]> small = smallFiles();
            putAll(bucket, "", small);
            Cost gets = median(() -> forEach(numbersOf(small), number -> read(bucket, "" + number)));
            printCpu(
                    "gets of small files",
                    gets,
                    small.stream().mapToLong(file -> file.length).sum());

            byte[] noise = new byte[20_000_000];
            Random random = new Random(1);
            int count = Math.max(1, RANDOM_MEGABYTES / 20);
            for (int i = 0; i < count; i++) {
                random.nextBytes(noise);
                bucket.put("random-" + i, noise, EVERYWHERE);
            }
            nodes.awaitHealthy();
            printCpu("random data, on each node", Cost.of(() -> compressChunks(cluster)), 3L * count * noise.length);
        }
    }

    /** Chunks wait for an hour, so no pass runs beside these puts. */
    @Test
    void puts() throws Exception {
        try (LocalCluster off = start(false);
                LocalCluster on = start(true)) {
            List<Bucket> sides =
                    List.of(off.a().cluster().bucket(BUCKET), on.a().cluster().bucket(BUCKET));
            List<byte[]> small = smallFiles();
            compare("small puts", round -> () -> putAll(sides.get(round % 2), round + "/", small));
            byte[] large = Files.readAllBytes(tar);
            compare("large puts", round -> {
                // Another offset in each round, so that no chunk is shared.
                byte[] shifted = Arrays.copyOfRange(large, round, large.length);
                return () -> sides.get(round % 2).put("tar-" + round, shifted);
            });
        }
    }

    /** @param turns the work of each turn. Even ones are without compression */
    private static void compare(String what, IntFunction<Work> turns) throws Exception {
        List<List<Cost>> costs = List.of(new ArrayList<>(), new ArrayList<>());
        for (int round = 0; round < WARM_UP + ROUNDS; round++) {
            for (int side : List.of(round % 2, 1 - round % 2)) {
                Cost cost = Cost.of(turns.apply(2 * round + side));
                if (round >= WARM_UP) {
                    costs.get(side).add(cost);
                }
            }
        }
        Cost off = Cost.median(costs.get(0));
        Cost on = Cost.median(costs.get(1));
        System.out.printf(
                "%s: off %.2f s and %.2f s of CPU, on %.2f s and %.2f s of CPU. Speed ratio %.2f, by CPU %.2f%n",
                what,
                off.seconds(),
                off.cpuSeconds(),
                on.seconds(),
                on.cpuSeconds(),
                off.seconds() / on.seconds(),
                off.cpuSeconds() / on.cpuSeconds());
    }

    private LocalCluster start(boolean compress) throws Exception {
        LocalCluster nodes = LocalCluster.onDisk(home.resolve("compress-" + compress));
        nodes.start(3, options -> options.compress(compress).fsync(true));
        nodes.a().cluster().createBucket(BUCKET);
        return nodes;
    }

    private static void compressChunks(KeplerCluster cluster) throws IOException {
        ClusterRepair repair = ClusterAdmin.of(cluster).repair();
        repair.start(RepairJob.COMPRESSION);
        await().atMost(Daemons.PATIENCE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> repair.status().nodes().stream()
                        .allMatch(node -> node.compression().orElseThrow().pendingChunks() == 0));
    }

    private List<byte[]> smallFiles() throws IOException {
        List<byte[]> small = new ArrayList<>();
        for (Path file : files) {
            if (Files.size(file) <= INLINE_BYTES) {
                small.add(Files.readAllBytes(file));
            }
        }
        return small;
    }

    private void putAll(Bucket bucket, String prefix, List<byte[]> contents) throws Exception {
        forEach(numbersOf(contents), number -> bucket.put(prefix + number, contents.get(number)));
    }

    private static List<Integer> numbersOf(List<?> items) {
        return IntStream.range(0, items.size()).boxed().toList();
    }

    private static void read(Bucket bucket, String key) throws IOException {
        try (InputStream in = bucket.open(key)) {
            in.transferTo(OutputStream.nullOutputStream());
        }
    }

    private <T> void forEach(List<T> items, WorkOn<T> work) throws Exception {
        List<Callable<T>> calls = items.stream()
                .<Callable<T>>map(item -> () -> {
                    work.run(item);
                    return item;
                })
                .toList();
        for (Future<T> call : clients.invokeAll(calls)) {
            call.get();
        }
    }

    private static Cost median(Work work) throws Exception {
        List<Cost> costs = new ArrayList<>();
        for (int round = 0; round < WARM_UP + ROUNDS; round++) {
            costs.add(Cost.of(work));
        }
        return Cost.median(costs.subList(WARM_UP, costs.size()));
    }

    private static void printCpu(String what, Cost cost, long bytes) {
        System.out.printf("cpu, %s: %.2f s a GB%n", what, cost.cpuSeconds() * 1e9 / bytes);
    }

    private String keyOf(Path file) {
        return (file.equals(tar) ? home : SOURCE).relativize(file).toString();
    }

    private static long diskOf(List<Path> directories) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("du", "-skc"));
        directories.forEach(directory -> command.add(directory.toString()));
        List<String> lines = run(command).lines().toList();
        return 1024 * Long.parseLong(lines.get(lines.size() - 1).split("\\s")[0]);
    }

    private static String run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        // du fails if a temporary file vanishes, and still prints its sum.
        assertThat(process.waitFor() == 0 || !output.isEmpty())
                .as("%s succeeds", command)
                .isTrue();
        return output;
    }
}
