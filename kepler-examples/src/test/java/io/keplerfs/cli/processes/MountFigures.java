package io.keplerfs.cli.processes;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.bench.target.Processes;
import io.keplerfs.cli.daemon.NodeProcess;
import io.keplerfs.nio.KeplerFileSystems;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the same calls of one thread on a bucket, through the remote client, and on a {@link SeaweedMount}. Each has three nodes.
 * The two alternate within each round. It needs the program {@code weed}, Linux and FUSE, and takes more than five minutes for all rows.
 *
 * <p>The two do not promise the same. The mount syncs nothing, even with {@code force}, and its filer has the only copy of all names.
 * It answers reads from its caches, which may lack what another machine has written. KeplerFS syncs on two nodes, and reads from two.
 *
 * <p>Options: {@code -Drounds=5 -Dcalls=150 -Dwarmups=5 -Drows=write,append}. A round makes so many calls for each row. The bucket gets
 * so many rounds to warm up, and the mount, which has no JIT compiler, gets one. All rows run by default. {@code -Djvm} adds options
 * to the JVMs of the client and the nodes, such as those of a profiler.
 */
class MountFigures {
    private static final List<String> OPTIONS = List.of("rounds", "calls", "warmups", "rows");
    private static final List<String> JVM_OPTIONS = Stream.ofNullable(System.getProperty("jvm"))
            .flatMap(options -> Stream.of(options.split(" ")))
            .toList();

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void bucketBesideMount(@TempDir Path home) throws Exception {
        try (SeaweedMount mount = new SeaweedMount(home.toRealPath().resolve("seaweedfs"));
                Daemons nodes = Daemons.prepare(home, 3, Map.of())) {
            mount.start();
            List<String> asShipped = new ArrayList<>(List.of("-Xmx512m", "-XX:TieredStopAtLevel=4"));
            asShipped.addAll(NodeProcess.shippedOptions(Optional.empty()));
            asShipped.addAll(JVM_OPTIONS);
            // A copy of the jar needs no class archive, which takes longer to make than it saves here.
            Path jar = Files.copy(Daemon.JAR, home.resolve("kepler.jar"));
            nodes.all().forEach(node -> node.withJar(jar).withJvmOptions(asShipped));
            nodes.startAll();

            // The JVM of the tests has assertions on, and only the first compiler.
            List<String> command = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx512m",
                    "-cp",
                    System.getProperty("java.class.path")));
            command.addAll(JVM_OPTIONS);
            OPTIONS.stream()
                    .filter(name -> System.getProperty(name) != null)
                    .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
            command.addAll(List.of(
                    Measurement.class.getName(),
                    nodes.a().url(),
                    new Processes(nodes.all().stream().map(Daemon::pid).toList()).commaSeparated(),
                    mount.root().toString(),
                    mount.processes().commaSeparated()));
            Path log = home.resolve("figures.log");
            Process client = Daemon.builder(command, Map.of(), log).start();
            try {
                assertThat(client.waitFor()).isZero();
            } finally {
                client.destroyForcibly();
                System.out.println(Files.readString(log));
            }
        }
    }

    /** The process that measures. */
    static final class Measurement {
        private static final int ROUNDS = Integer.getInteger("rounds", 5);
        private static final int CALLS = Integer.getInteger("calls", 150);
        private static final int WARM_UPS = Integer.getInteger("warmups", 5);
        private static final int SMALL_BYTES = 4096;
        private static final int LARGE_BYTES = 100_000_000;
        private static final int LISTED_FILES = 100;
        private static final int WALKED_FILES = 150;
        private static final int WALKED_DIRECTORIES = 10;
        private static final int LOG_BYTES = 1_000_000;
        private static final int LINE_BYTES = 1000;

        /** Lets the stores finish the work of the preparation. A delete of a file that is younger than a second is a special case. */
        private static final long PAUSE_MILLIS = 1100;

        private final Random random = new Random(1);
        private final byte[] small = bytes(SMALL_BYTES);

        private interface Preparation {
            void run(Path directory) throws IOException;
        }

        private interface Call {
            void run(Path directory, int number) throws IOException;
        }

        private interface Writer {
            Path write(Path file, byte[] content, OpenOption... options) throws IOException;
        }

        /** Each round has a new directory for each row. */
        private record Row(String option, String title, Preparation preparation, Call call) {}

        private record Side(Path root, Processes processes) {
            Path directory(int round, int row) {
                return root.resolve(round + "-" + row);
            }
        }

        /** The median time of the calls of one round, and the mean CPU time of the client and all servers. */
        private record Sample(double millis, double cpuMillis) {}

        /** Takes the URL of a node and the directory of the mount, each followed by the process ids of its servers. */
        public static void main(String[] arguments) throws Exception {
            String name = "figures-" + ProcessHandle.current().pid();
            try (KeplerCluster cluster = KeplerCluster.connect(arguments[0]);
                    FileSystem bucket = KeplerFileSystems.of(cluster.createBucket(name))) {
                new Measurement()
                        .run(
                                new Side(bucket.getPath("/"), withClient(arguments[1])),
                                new Side(Files.createDirectory(Path.of(arguments[2], name)), withClient(arguments[3])));
            }
        }

        private static Processes withClient(String pids) {
            return new Processes(Stream.concat(
                            Processes.SELF.pids().stream(),
                            Stream.of(pids.split(",")).map(Long::valueOf))
                    .toList());
        }

        private List<Row> rows() {
            List<Row> all = new ArrayList<>(writingRows("", Files::write));
            all.addAll(writingRows(", with `force`", Measurement::writeAndForce));
            all.addAll(List.of(
                    new Row(
                            "delete",
                            "delete",
                            directory -> fill(directory, CALLS),
                            (directory, number) -> Files.delete(directory.resolve("file-" + number))),
                    new Row(
                            "read",
                            "read 4 KiB",
                            this::fillSharedOnce,
                            (directory, number) ->
                                    require(Arrays.equals(Files.readAllBytes(shared(directory, number)), small))),
                    new Row(
                            "attributes",
                            "read the size of a file",
                            this::fillSharedOnce,
                            (directory, number) -> require(Files.size(shared(directory, number)) == SMALL_BYTES)),
                    new Row("list", "list 100 files", this::fillSharedOnce, (directory, number) -> {
                        try (Stream<Path> files = Files.list(directory.resolveSibling("shared"))) {
                            require(files.count() == LISTED_FILES);
                        }
                    }),
                    new Row(
                            "walk",
                            "walk 150 files",
                            this::fillFlatOnce,
                            (directory, number) -> walk(directory.resolveSibling("flat"))),
                    new Row(
                            "tree",
                            "walk 150 files in 10 directories",
                            this::fillTreeOnce,
                            (directory, number) -> walk(directory.resolveSibling("tree"))),
                    new Row(
                            "open",
                            "open 100 MB and read the first 4 KiB",
                            this::writeLargeOnce,
                            (directory, number) -> readLarge(directory, 0)),
                    new Row(
                            "seek",
                            "open 100 MB and read any 4 KiB",
                            this::writeLargeOnce,
                            (directory, number) -> readLarge(
                                    directory, (long) SMALL_BYTES * random.nextInt(LARGE_BYTES / SMALL_BYTES)))));
            String option = System.getProperty("rows");
            List<String> known = all.stream().map(Row::option).distinct().toList();
            List<String> chosen = option == null ? known : List.of(option.split(","));
            assertThat(chosen).as("-Drows").isSubsetOf(known);
            return all.stream().filter(row -> chosen.contains(row.option())).toList();
        }

        /** Each write has content of its own, because KeplerFS stores equal chunks once. */
        private List<Row> writingRows(String suffix, Writer writer) {
            OpenOption[] anew = {CREATE, TRUNCATE_EXISTING, WRITE};
            return List.of(
                    new Row(
                            "write",
                            "write 4 KiB" + suffix,
                            directory -> {},
                            (directory, number) ->
                                    writer.write(directory.resolve("file-" + number), bytes(SMALL_BYTES), anew)),
                    new Row(
                            "move",
                            "write 4 KiB and move it" + suffix,
                            directory -> {},
                            (directory, number) -> Files.move(
                                    writer.write(directory.resolve(number + ".tmp"), bytes(SMALL_BYTES), anew),
                                    directory.resolve("file-" + number),
                                    ATOMIC_MOVE)),
                    new Row(
                            "append",
                            "append 1 KB to 1 MB" + suffix,
                            directory -> Files.write(directory.resolve("log"), bytes(LOG_BYTES)),
                            (directory, number) ->
                                    writer.write(directory.resolve("log"), bytes(LINE_BYTES), WRITE, APPEND)));
        }

        private static Path writeAndForce(Path file, byte[] content, OpenOption... options) throws IOException {
            try (FileChannel channel = FileChannel.open(file, options)) {
                require(channel.write(ByteBuffer.wrap(content)) == content.length);
                channel.force(true);
            }
            return file;
        }

        private void fill(Path directory, int files) throws IOException {
            for (int number = 0; number < files; number++) {
                Files.write(directory.resolve("file-" + number), small);
            }
        }

        private void fillSharedOnce(Path directory) throws IOException {
            if (Files.notExists(directory.resolveSibling("shared"))) {
                fill(Files.createDirectory(directory.resolveSibling("shared")), LISTED_FILES);
            }
        }

        private void fillFlatOnce(Path directory) throws IOException {
            if (Files.notExists(directory.resolveSibling("flat"))) {
                fill(Files.createDirectory(directory.resolveSibling("flat")), WALKED_FILES);
            }
        }

        private void fillTreeOnce(Path directory) throws IOException {
            Path tree = directory.resolveSibling("tree");
            if (Files.notExists(tree)) {
                for (int number = 0; number < WALKED_DIRECTORIES; number++) {
                    fill(
                            Files.createDirectories(tree.resolve("directory-" + number)),
                            WALKED_FILES / WALKED_DIRECTORIES);
                }
            }
        }

        private static void walk(Path top) throws IOException {
            try (Stream<Path> files = Files.find(
                    top,
                    Integer.MAX_VALUE,
                    (path, attributes) -> attributes.isRegularFile() && attributes.size() == SMALL_BYTES)) {
                require(files.count() == WALKED_FILES);
            }
        }

        private static Path shared(Path directory, int number) {
            return directory.resolveSibling("shared/file-" + number % LISTED_FILES);
        }

        private void writeLargeOnce(Path directory) throws IOException {
            if (Files.notExists(directory.resolveSibling("large"))) {
                Files.write(directory.resolveSibling("large"), bytes(LARGE_BYTES));
            }
        }

        private static void readLarge(Path directory, long position) throws IOException {
            try (FileChannel channel = FileChannel.open(directory.resolveSibling("large"))) {
                require(channel.read(ByteBuffer.allocate(SMALL_BYTES), position) == SMALL_BYTES);
            }
        }

        private void run(Side bucket, Side mount) throws Exception {
            List<Row> rows = rows();
            Sample[][][] samples = new Sample[rows.size()][2][ROUNDS];
            for (int round = -WARM_UPS; round < ROUNDS; round++) {
                List<Side> sides = round < -1 ? List.of(bucket) : List.of(bucket, mount);
                for (int row = 0; row < rows.size(); row++) {
                    for (Side side : sides) {
                        rows.get(row).preparation().run(Files.createDirectory(side.directory(round, row)));
                    }
                }
                Thread.sleep(PAUSE_MILLIS);
                for (int row = 0; row < rows.size(); row++) {
                    for (int turn = 0; turn < sides.size(); turn++) {
                        int side = Math.floorMod(round + turn, sides.size());
                        Sample sample = measure(
                                rows.get(row).call(),
                                sides.get(side).directory(round, row),
                                sides.get(side).processes());
                        if (round >= 0) {
                            samples[row][side][round] = sample;
                        }
                    }
                }
            }
            System.out.println(
                    "| | KeplerFS, ms | the mount, ms | relative speed | its range | CPU of KeplerFS, ms | CPU of the mount, ms |");
            System.out.println("|---|---|---|---|---|---|---|");
            for (int row = 0; row < rows.size(); row++) {
                print(rows.get(row), samples[row][0], samples[row][1]);
            }
        }

        private static Sample measure(Call call, Path directory, Processes processes) throws IOException {
            double[] millis = new double[CALLS];
            double cpuSeconds = processes.cpuSeconds();
            for (int number = 0; number < CALLS; number++) {
                long begun = System.nanoTime();
                call.run(directory, number);
                millis[number] = (System.nanoTime() - begun) / 1e6;
            }
            return new Sample(median(Arrays.stream(millis)), (processes.cpuSeconds() - cpuSeconds) * 1000 / CALLS);
        }

        private static void print(Row row, Sample[] bucket, Sample[] mount) {
            double[] ratios = IntStream.range(0, ROUNDS)
                    .mapToDouble(round -> mount[round].millis() / bucket[round].millis())
                    .sorted()
                    .toArray();
            System.out.printf(
                    "| %s | %.2f | %.2f | %.2f | %.2f to %.2f | %.1f | %.1f |%n",
                    row.title(),
                    median(bucket, Sample::millis),
                    median(mount, Sample::millis),
                    median(Arrays.stream(ratios)),
                    ratios[0],
                    ratios[ROUNDS - 1],
                    median(bucket, Sample::cpuMillis),
                    median(mount, Sample::cpuMillis));
        }

        private static double median(Sample[] samples, ToDoubleFunction<Sample> figure) {
            return median(Arrays.stream(samples).mapToDouble(figure));
        }

        private static double median(DoubleStream values) {
            double[] sorted = values.sorted().toArray();
            return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
        }

        private byte[] bytes(int count) {
            byte[] bytes = new byte[count];
            random.nextBytes(bytes);
            return bytes;
        }

        /** Costs less than an assertion of AssertJ, which would be measured too. */
        private static void require(boolean isRight) {
            if (!isRight) {
                throw new AssertionError("a call has returned a wrong result");
            }
        }
    }
}
