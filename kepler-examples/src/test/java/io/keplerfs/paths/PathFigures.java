package io.keplerfs.paths;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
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
 * Measures calls on paths beside the same calls on {@link Bucket}. Three processes run, and the one that measures has a heap of 128 MB.
 * The two sides alternate, and each figure is a median. The disk needs 6 × rounds × the size of the large file.
 *
 * <p>Options: {@code -Dmegabytes=1000 -Drounds=5 -Dsmall=500 -Dappends=10000 -Dfiles=100000 -Devents=200}. A size of 0 skips its part.
 */
class PathFigures {
    private static final List<String> OPTIONS = List.of("megabytes", "rounds", "small", "appends", "files", "events");
    private static final long BYTES = Long.getLong("megabytes", 1000) * 1_000_000;
    private static final int ROUNDS = Integer.getInteger("rounds", 5);
    private static final int SMALL_ROUNDS = Integer.getInteger("small", 500);
    private static final int APPENDS = Integer.getInteger("appends", 10_000);
    private static final int FILES = Integer.getInteger("files", 100_000);
    private static final int EVENTS = Integer.getInteger("events", 200);

    private static final int BUFFER_BYTES = 64 << 10;
    private static final int WATCHED_BUCKETS = 10;
    private static final String FIGURE = "figure: ";
    private static final String END = "figures are complete";

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void pathsBesideBucket(@TempDir Path home) throws IOException {
        List<Instance> all = Instance.three(home);
        try (Instance measuring = all.get(0);
                Instance gateway = all.get(1);
                Instance third = all.get(2)) {
            gateway.start(Instance.class, "-Xmx256m");
            third.start(Instance.class, "-Xmx256m");
            Stream<String> given = OPTIONS.stream()
                    .filter(name -> System.getProperty(name) != null)
                    .map(name -> "-D" + name + "=" + System.getProperty(name));
            measuring.start(
                    Measurement.class,
                    Stream.concat(Stream.of("-Xmx128m", "-Dgateway=" + gateway.url()), given)
                            .toArray(String[]::new));
            try {
                measuring.awaitLine(END, Duration.ofHours(1));
            } finally {
                measuring.linesAfter(FIGURE).forEach(System.out::println);
            }
        }
    }

    /** The process that measures. */
    static final class Measurement {
        private static final Map<NodeId, Long> SENT_BYTES = new ConcurrentHashMap<>();

        private final KeplerCluster cluster;
        private final Bucket bucket;
        private final Path root;
        private final Random random = new Random(1);

        private interface Step {
            void run(int round) throws Exception;
        }

        private Measurement(KeplerCluster cluster) {
            this.cluster = cluster;
            this.bucket = cluster.bucket(Instance.BUCKET);
            this.root = KeplerFileSystems.of(bucket).getPath("/");
        }

        public static void main(String[] arguments) throws Exception {
            Instance.haltOnFailure();
            KeplerOptions options = Instance.options(List.of(arguments))
                    .wrapTransport(CountingTransport::new)
                    .build();
            Measurement measurement =
                    new Measurement(Instance.ready(KeplerNode.start(options)).cluster());
            measurement.smallFiles();
            measurement.appends();
            measurement.events();
            measurement.walk();
            measurement.largeFile(options.chunkSizeBytes());
            System.out.println(END);
            Runtime.getRuntime().halt(0);
        }

        private void largeFile(int chunkBytes) throws Exception {
            if (BYTES == 0) {
                return;
            }
            Path file = root.resolve("large");
            // Each write has content of its own, because the cluster stores equal chunks once.
            double[] writes = medianMillis(
                    ROUNDS,
                    round -> bucket.put("large", new SeededStream(2L * round, BYTES)),
                    round -> write(file, new SeededStream(2L * round + 1, BYTES)));
            printSpeeds("write through a FileChannel", writes[0], writes[1]);
            double[] reads = medianMillis(
                    ROUNDS,
                    round -> read(Channels.newChannel(bucket.open("large"))),
                    round -> read(FileChannel.open(file)),
                    round -> read(Files.newByteChannel(file)));
            printSpeeds("read through a FileChannel", reads[0], reads[1]);
            printSpeeds("read through a byte channel", reads[0], reads[2]);

            printSent("append", chunkBytes, round -> Files.write(file, kilobyte(), APPEND));
            printSent("patch", chunkBytes, round -> {
                try (FileChannel channel = FileChannel.open(file, WRITE)) {
                    channel.write(ByteBuffer.wrap(kilobyte()), random.nextLong(BYTES - 1000));
                }
            });
            assertThat(Files.size(file)).isEqualTo(BYTES + 1000L * ROUNDS);
        }

        private static void write(Path file, InputStream content) throws IOException {
            byte[] buffer = new byte[BUFFER_BYTES];
            try (FileChannel channel = FileChannel.open(file, CREATE, WRITE, TRUNCATE_EXISTING)) {
                for (int count = content.read(buffer); count >= 0; count = content.read(buffer)) {
                    assertThat(channel.write(ByteBuffer.wrap(buffer, 0, count))).isEqualTo(count);
                }
            }
        }

        private static void read(ReadableByteChannel channel) throws IOException {
            ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
            long total = 0;
            try (channel) {
                for (int count = 0; count >= 0; count = channel.read(buffer.clear())) {
                    total += count;
                }
            }
            assertThat(total).isEqualTo(BYTES);
        }

        private static void printSpeeds(String what, double bucketMillis, double pathMillis) {
            print(
                    "%s, %d MB: %.0f MB/s, Bucket %.0f MB/s, ratio %.2f (goal: at least 0.85)",
                    what,
                    BYTES / 1_000_000,
                    BYTES / pathMillis / 1000,
                    BYTES / bucketMillis / 1000,
                    bucketMillis / pathMillis);
        }

        /** Counts all requests to the one node that gets most, so replicas do not count twice. */
        private void printSent(String what, int chunkBytes, Step change) throws Exception {
            long most = 0;
            for (int round = 0; round < ROUNDS; round++) {
                awaitEmptyQueues();
                SENT_BYTES.clear();
                change.run(round);
                most = Math.max(most, Collections.max(SENT_BYTES.values()));
            }
            print(
                    "%s of 1 KB: at most %d bytes sent to a replica, %.3f chunks (goal: at most 2)",
                    what, most, (double) most / chunkBytes);
        }

        private void smallFiles() throws Exception {
            if (SMALL_ROUNDS == 0) {
                return;
            }
            Path directory = Files.createDirectory(root.resolve("small"));
            double[] times = medianMillis(
                    SMALL_ROUNDS,
                    round -> bucket.put("small/put-" + round, kilobyte()),
                    round -> Files.move(
                            Files.write(directory.resolve(round + ".tmp"), kilobyte()),
                            directory.resolve("moved-" + round),
                            ATOMIC_MOVE));
            print(
                    "write and atomic move of 1 KB: %.2f ms, put %.2f ms, ratio %.2f (goal: at most 5)",
                    times[1], times[0], times[1] / times[0]);
        }

        /** Lets two files grow, so that early and late appends can alternate. */
        private void appends() throws Exception {
            if (APPENDS == 0) {
                return;
            }
            int rounds = Math.min(51, APPENDS);
            Path young = appendTo("young.log", Math.min(100, APPENDS) - rounds / 2);
            Path old = appendTo("old.log", APPENDS - rounds / 2);
            double[] times = medianMillis(
                    rounds,
                    round -> Files.write(young, kilobyte(), APPEND),
                    round -> Files.write(old, kilobyte(), APPEND));
            print(
                    "append number %d of 1 KB: %.2f ms, number 100 %.2f ms, ratio %.2f (goal: at most 2)",
                    APPENDS, times[1], times[0], times[1] / times[0]);
        }

        private Path appendTo(String name, int count) throws IOException {
            Path file = root.resolve(name);
            for (int append = 0; append < count; append++) {
                Files.write(file, kilobyte(), CREATE, APPEND);
            }
            assertThat(Files.size(file)).isEqualTo(1000L * count);
            return file;
        }

        private void walk() throws Exception {
            if (FILES == 0) {
                return;
            }
            for (int first = 0; first < FILES; first += 200) {
                CompletableFuture.allOf(IntStream.range(first, Math.min(first + 200, FILES))
                                .mapToObj(file -> bucket.putAsync("tree/" + file / 1000 + "/" + file, new byte[10]))
                                .toArray(CompletableFuture<?>[]::new))
                        .join();
            }
            double[] times = medianMillis(
                    ROUNDS,
                    round -> assertThat(bucket.stream(ListOptions.prefix("tree/"))
                                    .filter(file -> file.sizeBytes() == 10)
                                    .count())
                            .isEqualTo(FILES),
                    round -> {
                        try (Stream<Path> found =
                                Files.find(root.resolve("tree"), 9, (path, attributes) -> attributes.size() == 10)) {
                            assertThat(found.count()).isEqualTo(FILES);
                        }
                    });
            print(
                    "walk of %d files, 1000 in a directory: %.0f ms, listing %.0f ms, ratio of speeds %.2f (goal: at least 0.5)",
                    FILES, times[1], times[0], times[0] / times[1]);
        }

        /** A quiet feed is the slowest. So changes come after pauses, and several buckets are watched at once to save time. */
        private void events() throws Exception {
            if (EVENTS == 0) {
                return;
            }
            List<Double> delays = new ArrayList<>();
            ExecutorService threads = Executors.newCachedThreadPool();
            try (KeplerCluster other = KeplerCluster.connect(System.getProperty("gateway"))) {
                List<Callable<List<Double>>> watches = IntStream.range(0, WATCHED_BUCKETS)
                        .<Callable<List<Double>>>mapToObj(number -> () -> delaysOfEvents(other, "watched-" + number))
                        .toList();
                for (Future<List<Double>> watch : threads.invokeAll(watches)) {
                    delays.addAll(watch.get());
                }
            } finally {
                threads.shutdownNow();
            }
            Collections.sort(delays);
            print(
                    "start of a put until its event on another instance, %d times: median %.0f ms, p99 %.0f ms (goal: at most 1000)",
                    delays.size(),
                    delays.get(delays.size() / 2),
                    delays.get((int) Math.ceil(0.99 * delays.size()) - 1));
        }

        private List<Double> delaysOfEvents(KeplerCluster other, String name) throws Exception {
            List<Double> delays = new ArrayList<>();
            try (FileSystem files = KeplerFileSystems.of(cluster.createBucket(name))) {
                WatchService service = files.newWatchService();
                WatchKey key = files.getPath("/").register(service, ENTRY_CREATE);
                while (delays.size() * WATCHED_BUCKETS < EVENTS) {
                    Thread.sleep(random.nextInt(1500));
                    String file = "file-" + delays.size();
                    long begun = System.nanoTime();
                    other.bucket(name).put(file, kilobyte());
                    service.take();
                    delays.add((System.nanoTime() - begun) / 1e6);
                    assertThat(key.pollEvents())
                            .map(event -> event.context().toString())
                            .containsExactly(file);
                    key.reset();
                }
            }
            return delays;
        }

        /** Runs the sides in turn, and begins each round with another one. */
        private double[] medianMillis(int rounds, Step... sides) throws Exception {
            double[][] millis = new double[sides.length][rounds];
            for (int round = 0; round < rounds; round++) {
                for (int turn = 0; turn < sides.length; turn++) {
                    int side = (round + turn) % sides.length;
                    if (round < ROUNDS) { // only a large write leaves work for the next side
                        awaitEmptyQueues();
                    }
                    long begun = System.nanoTime();
                    sides[side].run(round);
                    millis[side][round] = (System.nanoTime() - begun) / 1e6;
                }
            }
            return Arrays.stream(millis)
                    .mapToDouble(side -> Arrays.stream(side).sorted().toArray()[rounds / 2])
                    .toArray();
        }

        private void awaitEmptyQueues() throws IOException, InterruptedException {
            while (cluster.status().queued() > 0) {
                Thread.sleep(200);
            }
        }

        private byte[] kilobyte() {
            byte[] bytes = new byte[1000];
            random.nextBytes(bytes);
            return bytes;
        }

        @SuppressWarnings("AnnotateFormatMethod") // that annotation is no dependency of this module
        private static void print(String format, Object... values) {
            System.out.println(FIGURE + format.formatted(values));
        }

        private static final class CountingTransport extends ForwardingTransport {
            CountingTransport(Transport transport) {
                super(transport);
            }

            @Override
            public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
                SENT_BYTES.merge(
                        to.id(),
                        (long) request.head().remaining() + request.body().remaining(),
                        Long::sum);
                return super.call(to, lane, request, timeout);
            }
        }
    }
}
