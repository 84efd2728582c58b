package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures what {@code /health/redundant} costs three processes that take puts at a constant rate. Rounds in which each node is asked
 * every five seconds alternate with rounds without a probe. One put in ten has a chunk, and one in ten overwrites a file.
 *
 * <p>The options are {@code -Dputs=150} per second, {@code -Drounds=5} of each kind, and {@code -Dseconds=10} per round.
 */
class RedundancyFigures {
    private static final int PUTS_PER_SECOND = Integer.getInteger("puts", 150);
    private static final int ROUNDS = Integer.getInteger("rounds", 5);
    private static final int SECONDS = Integer.getInteger("seconds", 10);
    private static final int PROBE_EVERY_SECONDS = 5;
    private static final int MOST_RUNNING_PUTS = 64;

    private record Probe(double millis, boolean green, String body) {}

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Random random = new Random(1);
    private final Semaphore running = new Semaphore(MOST_RUNNING_PUTS);
    private final AtomicInteger failedPuts = new AtomicInteger();
    private final List<CompletableFuture<Probe>> probes = new ArrayList<>();
    private int puts;

    @TempDir
    private Path home;

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void probesUnderLoad() throws Exception {
        try (Daemons nodes = Daemons.start(home);
                KeplerCluster a = nodes.a().connect();
                KeplerCluster b = nodes.b().connect();
                KeplerCluster c = nodes.c().connect()) {
            a.createBucket("load");
            List<Bucket> buckets = List.of(a.bucket("load"), b.bucket("load"), c.bucket("load"));
            nodes.awaitRedundant();
            // The nodes compile their code in this round.
            round(nodes.all(), buckets, true);
            probes.clear();
            List<double[]> with = new ArrayList<>();
            List<double[]> without = new ArrayList<>();
            for (int round = 0; round < 2 * ROUNDS; round++) {
                // Each kind goes first in every other pair, so a drift favours neither.
                boolean probed = (round + 1) / 2 % 2 == 0;
                (probed ? with : without).add(round(nodes.all(), buckets, probed));
            }
            running.acquire(MOST_RUNNING_PUTS);
            IntStream.range(0, buckets.size())
                    .forEach(node -> printCpu(nodes.all().get(node), node, with, without));
            printProbes();
            assertThat(failedPuts).hasValue(0);
        }
    }

    /** Returns the CPU of each node, in milliseconds per second of the load. */
    private double[] round(List<Daemon> nodes, List<Bucket> buckets, boolean probed) throws InterruptedException {
        long[] before = nodes.stream().mapToLong(RedundancyFigures::cpuMillis).toArray();
        long beganNanos = System.nanoTime();
        int putsPerProbe = Math.max(1, PROBE_EVERY_SECONDS * PUTS_PER_SECOND / nodes.size());
        for (int put = 0; put < SECONDS * PUTS_PER_SECOND; put++) {
            TimeUnit.NANOSECONDS.sleep(beganNanos + put * 1_000_000_000L / PUTS_PER_SECOND - System.nanoTime());
            put(buckets.get(put % buckets.size()));
            if (probed && put % putsPerProbe == 0) {
                probes.add(probe(nodes.get(put / putsPerProbe % nodes.size())));
            }
        }
        return IntStream.range(0, nodes.size())
                .mapToDouble(node -> (cpuMillis(nodes.get(node)) - before[node]) / (double) SECONDS)
                .toArray();
    }

    private void put(Bucket bucket) throws InterruptedException {
        int number = puts++;
        byte[] content = new byte[number % 10 == 0 ? 100_000 : 4_000];
        random.nextBytes(content);
        running.acquire();
        CompletableFuture<?> unused = bucket.putAsync(
                        number % 10 == 5 ? "hot " + number % 7 : "file " + number, content)
                .whenComplete((stored, failure) -> {
                    failedPuts.addAndGet(failure == null ? 0 : 1);
                    running.release();
                });
    }

    private CompletableFuture<Probe> probe(Daemon node) {
        long beganNanos = System.nanoTime();
        return http.sendAsync(
                        HttpRequest.newBuilder(node.uri("/health/redundant")).build(),
                        HttpResponse.BodyHandlers.ofString())
                .thenApply(answer ->
                        new Probe((System.nanoTime() - beganNanos) / 1e6, answer.statusCode() == 200, answer.body()));
    }

    private static long cpuMillis(Daemon node) {
        return ProcessHandle.of(node.pid())
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow()
                .toMillis();
    }

    private static void printCpu(Daemon daemon, int node, List<double[]> with, List<double[]> without) {
        List<Double> probed = with.stream().map(round -> round[node]).toList();
        List<Double> left = without.stream().map(round -> round[node]).toList();
        System.out.printf(
                "%s: CPU in ms per second is %.1f with the probe %s, and %.1f without %s. The probe adds %.1f %%%n",
                daemon.label(), median(probed), probed, median(left), left, 100 * (median(probed) / median(left) - 1));
    }

    private void printProbes() {
        List<Probe> answers = probes.stream().map(CompletableFuture::join).toList();
        List<Double> millis = answers.stream().map(Probe::millis).toList();
        System.out.printf(
                "%d of %d probes were green. The median took %.1f ms, and the slowest %.1f ms%n",
                answers.stream().filter(Probe::green).count(), answers.size(), median(millis), Collections.max(millis));
        answers.stream()
                .filter(probe -> !probe.green())
                .forEach(probe -> System.out.println(probe.body().strip()));
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
