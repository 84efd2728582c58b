import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.Disks;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Writes for {@code .ci/saved-writes}, through nodes with temporary disks and directly to their target. Both go through one relay that
 * delays each answer. For each step, it prints the side, its puts in a second, and the requests for each put.
 *
 * <p>Arguments: port of the target, its key, its secret, milliseconds of delay, nodes, rounds, seconds of a step.
 */
public final class SavedWrites {
    private static final int WRITERS = 32;
    private static final int FILE_BYTES = 4096;
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final ExecutorService THREADS = Executors.newCachedThreadPool();

    private interface Side {
        void put(int writer, String key, byte[] content) throws Exception;
    }

    private SavedWrites() {}

    public static void main(String[] arguments) {
        try {
            measure(arguments);
        } catch (Exception failure) {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private static void measure(String[] arguments) throws Exception {
        DelayingRelay relay = DelayingRelay.start(Integer.parseInt(arguments[0]), Long.parseLong(arguments[3]));
        String url = relay.url();
        List<Bucket> buckets =
                startNodes(Integer.parseInt(arguments[4]), Target.s3("offsite", url, arguments[1], arguments[2]));
        Side kepler =
                (writer, key, content) -> buckets.get(writer % buckets.size()).put(key, content);

        HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        Side direct = (writer, key, content) -> {
            HttpRequest put = HttpRequest.newBuilder(URI.create(url + "/direct/" + key))
                    .PUT(HttpRequest.BodyPublishers.ofByteArray(content))
                    .build();
            HttpResponse<String> answer = client.send(put, HttpResponse.BodyHandlers.ofString());
            if (answer.statusCode() != 200) {
                throw new IOException("the target answers " + answer.body());
            }
        };

        Duration step = Duration.ofSeconds(Long.parseLong(arguments[6]));
        run(relay, "warm-up", direct, step.dividedBy(2));
        run(relay, "warm-up", kepler, step.multipliedBy(6));
        for (int round = Integer.parseInt(arguments[5]); round > 0; round--) {
            run(relay, "direct", direct, step);
            run(relay, "kepler", kepler, step);
        }
    }

    private static void run(DelayingRelay relay, String name, Side side, Duration time) throws Exception {
        long requestsBefore = relay.requests();
        long beganNanos = System.nanoTime();
        List<Callable<Long>> writers = IntStream.range(0, WRITERS)
                .<Callable<Long>>mapToObj(writer -> () -> {
                    long puts = 0;
                    for (; System.nanoTime() - beganNanos < time.toNanos(); puts++) {
                        byte[] content = new byte[FILE_BYTES];
                        ThreadLocalRandom.current().nextBytes(content);
                        side.put(writer, "documents/" + UUID.randomUUID(), content);
                    }
                    return puts;
                })
                .toList();

        long puts = 0;
        for (Future<Long> writer : THREADS.invokeAll(writers)) {
            puts += writer.get();
        }
        double seconds = (System.nanoTime() - beganNanos) / 1e9;
        // The mirror then writes its index, which must not slow the other side.
        Thread.sleep(500);
        System.out.println(name + " " + puts / seconds + " " + (double) (relay.requests() - requestsBefore) / puts);
    }

    private static List<Bucket> startNodes(int count, Target target) throws Exception {
        List<Integer> ports = new ArrayList<>();
        while (ports.size() < count) {
            try (DatagramSocket free = new DatagramSocket(0, LOOPBACK)) {
                ports.add(free.getLocalPort());
            }
        }

        String secret = UUID.randomUUID().toString();
        List<Callable<Bucket>> starts = ports.stream()
                .<Callable<Bucket>>map(port -> () -> {
                    KeplerNode node = KeplerNode.start(KeplerOptions.builder()
                            .label("node-" + port)
                            .dataDirectory(Path.of("node-" + port))
                            .gossipPort(port)
                            .transferPort(0)
                            .seeds(ports.stream()
                                    .map(seed -> "127.0.0.1:" + seed)
                                    .toList())
                            .expectedNodes(count)
                            .clusterSecret(secret)
                            .disks(Disks.TEMPORARY)
                            .buckets(List.of("files"))
                            .targets(List.of(target))
                            .backup(target.name())
                            .build());
                    if (!node.awaitReady(Duration.ofMinutes(1))) {
                        throw new IOException("a node is not ready: " + node.health());
                    }
                    return node.cluster().bucket("files");
                })
                .toList();

        List<Bucket> buckets = new ArrayList<>();
        for (Future<Bucket> started : THREADS.invokeAll(starts)) {
            buckets.add(started.get());
        }
        return buckets;
    }
}
