package io.keplerfs.backend.tcp;

import com.sun.management.OperatingSystemMXBean;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures what TLS between nodes costs, in five minutes. Two clusters that differ in nothing else take turns, so that both meet
 * the same compiler and the same load of the machine. All nodes and callers share this process and its cores.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
class TlsFigures {
    private static final int ROUNDS = Integer.getInteger("rounds", 75);
    private static final int WARM_UP_ROUNDS = 36;
    private static final Duration TURN = Duration.ofMillis(250);
    private static final int CALLERS = Integer.getInteger("callers", 32);
    private static final int FILES = 2000;
    private static final int CHUNK_BYTES = 4 << 20;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final byte[] small = new byte[4096];

    private interface Operation {
        /** @param number random and not negative */
        void run(int number) throws Exception;
    }

    private record Turn(double perSecond, double cpuMicros) {}

    @AfterEach
    void close() throws Exception {
        threads.shutdownNow();
        Collections.reverse(open);
        for (AutoCloseable one : open) {
            one.close();
        }
    }

    @Test
    void withAndWithoutTls(@TempDir Path directory) throws Exception {
        new Random(1).nextBytes(small);
        List<KeplerNode> plain = cluster(directory.resolve("plain"), false);
        List<KeplerNode> tls = cluster(directory.resolve("tls"), true);
        System.out.printf(
                "medians of %d rounds, %d callers, 3 nodes with fsync, %d cores, Java %s%n",
                ROUNDS, CALLERS, Runtime.getRuntime().availableProcessors(), Runtime.version());
        for (boolean http : new boolean[] {false, true}) {
            List<Bucket> without = buckets(plain, http);
            List<Bucket> with = buckets(tls, http);
            String way = http ? "over HTTP" : "embedded";
            compare("4 KB gets/s, " + way, 1, CALLERS, get(without), get(with));
            compare("4 KB puts/s, " + way, 1, CALLERS, put(without), put(with));
        }
        compare("MB/s of one connection", CHUNK_BYTES / 1e6, 2, transfer(false), transfer(true));
    }

    private Operation put(List<Bucket> buckets) {
        return number -> buckets.get(number % buckets.size()).put("new-" + number, small);
    }

    private static Operation get(List<Bucket> buckets) {
        return number -> buckets.get(number % buckets.size()).get("file-" + number % FILES);
    }

    private Operation transfer(boolean tls) throws IOException {
        TcpNodes nodes = new TcpNodes();
        open.add(nodes);
        Transport.Handler sink = (from, request, responder) -> responder.respond(TcpNodes.message("stored"));
        TcpNodes.Node one = tls ? nodes.startWithSecret(sink, Optional.empty()) : nodes.start(sink);
        TcpNodes.Node two = tls ? nodes.startWithSecret(sink, Optional.empty()) : nodes.start(sink);
        Message chunk = TcpNodes.chunk(CHUNK_BYTES);
        return number -> one.call(two.peer(), Lane.BULK, chunk).join();
    }

    private List<KeplerNode> cluster(Path directory, boolean tls) throws IOException {
        List<KeplerNode> nodes = new ArrayList<>();
        for (String label : List.of("a", "b", "c")) {
            KeplerOptions.Builder options = KeplerOptions.local(label, directory.resolve(label))
                    .seeds(nodes.stream()
                            .map(seed -> "127.0.0.1:" + seed.address().gossipPort())
                            .toList());
            KeplerNode node = KeplerNode.start((tls ? options.transport(AlwaysTlsTransport::new) : options).build());
            open.add(node);
            nodes.add(node);
        }
        RelayTest.awaitSettled(nodes);
        Bucket bucket = nodes.get(0).cluster().createBucket("files");
        for (int i = 0; i < FILES; i++) {
            bucket.put("file-" + i, small);
        }
        return nodes;
    }

    private List<Bucket> buckets(List<KeplerNode> nodes, boolean http) {
        List<KeplerCluster> clients = nodes.stream()
                .map(node -> http
                        ? KeplerCluster.connect(node.httpUri().orElseThrow().toString())
                        : node.cluster())
                .toList();
        open.addAll(clients);
        return clients.stream().map(client -> client.bucket("files")).toList();
    }

    /** The ratio is the median of the ratios of the rounds. Its 95 % interval reaches the root of their number to either side. */
    private void compare(String name, double unitsPerOperation, int callers, Operation plain, Operation tls)
            throws Exception {
        List<Turn> without = new ArrayList<>();
        List<Turn> with = new ArrayList<>();
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            boolean tlsFirst = round % 2 == 0;
            Turn first = turn(tlsFirst ? tls : plain, callers);
            Turn second = turn(tlsFirst ? plain : tls, callers);
            if (round >= 0) {
                with.add(tlsFirst ? first : second);
                without.add(tlsFirst ? second : first);
            }
        }
        int reach = (int) Math.min((ROUNDS - 1) / 2, Math.round(Math.sqrt(ROUNDS)));
        double[] ratios = IntStream.range(0, ROUNDS)
                .mapToDouble(i -> with.get(i).perSecond / without.get(i).perSecond)
                .sorted()
                .toArray();
        System.out.printf(
                Locale.ROOT,
                "%-24s plain %6.0f  TLS %6.0f  ratio %.3f (95 %%: %.3f to %.3f)  CPU us each: plain %.0f TLS %.0f%n",
                name,
                median(without, Turn::perSecond) * unitsPerOperation,
                median(with, Turn::perSecond) * unitsPerOperation,
                ratios[ROUNDS / 2],
                ratios[ROUNDS / 2 - reach],
                ratios[ROUNDS / 2 + reach],
                median(without, Turn::cpuMicros) / unitsPerOperation,
                median(with, Turn::cpuMicros) / unitsPerOperation);
    }

    private static double median(List<Turn> turns, ToDoubleFunction<Turn> figure) {
        return turns.stream().mapToDouble(figure).sorted().toArray()[turns.size() / 2];
    }

    private Turn turn(Operation operation, int callers) throws Exception {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        long cpuBefore = system.getProcessCpuTime();
        long start = System.nanoTime();
        Callable<Integer> caller = () -> {
            int count = 0;
            do {
                operation.run(ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE));
                count++;
            } while (System.nanoTime() - start < TURN.toNanos());
            return count;
        };
        long done = 0;
        for (Future<Integer> count : threads.invokeAll(Collections.nCopies(callers, caller))) {
            done += count.get();
        }
        return new Turn(
                done * 1e9 / (System.nanoTime() - start), (system.getProcessCpuTime() - cpuBefore) / 1e3 / done);
    }
}
