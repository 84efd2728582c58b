package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.math.Quantiles;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.sim.Figure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares puts of 4 KiB with and without versions, on three nodes with disks and without sockets. The nodes take turns with each key. */
class VersionedPutFigures {
    private static final int ROUNDS = Integer.getInteger("rounds", 5);
    private static final int WARMUPS = Integer.getInteger("warmups", 3);
    private static final int PUTS = Integer.getInteger("puts", 10_000);
    private static final int KEYS = Integer.getInteger("keys", 200);
    private static final int CLIENTS = 32;

    @TempDir
    private Path directory;

    @Test
    void versionedBesidePlain() throws Exception {
        List<Path> disks = Stream.of("a", "b", "c").map(directory::resolve).toList();
        ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);
        try (DiskCluster cluster =
                new DiskCluster(disks, RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1)), 4 << 20)) {
            cluster.node(0).cluster().createBucket("plain");
            cluster.node(0).cluster().createBucket("versioned", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            List<Double> ratios = new ArrayList<>();
            for (int round = 0; round < WARMUPS + ROUNDS; round++) {
                double plain = putsPerSecond(cluster, clients, "plain", round);
                ratios.add(putsPerSecond(cluster, clients, "versioned", round) / plain);
            }
            Figure.print("versioned.to.plain", Quantiles.median().compute(ratios.subList(WARMUPS, ratios.size())));
            assertThat(cluster.node(1).cluster().bucket("versioned").get("0-0")).hasSize(4096);
        } finally {
            clients.shutdownNow();
        }
    }

    private static double putsPerSecond(DiskCluster cluster, ExecutorService clients, String bucket, int round)
            throws Exception {
        AtomicInteger next = new AtomicInteger();
        Callable<Boolean> client = () -> {
            byte[] content = new byte[4096];
            for (int put = next.getAndIncrement(); put < PUTS; put = next.getAndIncrement()) {
                ThreadLocalRandom.current().nextBytes(content);
                int key = put % KEYS;
                cluster.node((key + put / KEYS) % 3).cluster().bucket(bucket).put(round + "-" + key, content);
            }
            return true;
        };
        long begunNanos = System.nanoTime();
        Duration cpu = cpuTime();
        long written = writtenBytes();
        for (Future<Boolean> done : clients.invokeAll(Collections.nCopies(CLIENTS, client))) {
            done.get();
        }
        double rate = PUTS * 1e9 / (System.nanoTime() - begunNanos);
        Figure.print(bucket + ".puts.per.second", rate);
        Figure.print(bucket + ".cpu.micros.per.put", cpuTime().minus(cpu).toNanos() / 1e3 / PUTS);
        Figure.print(bucket + ".written.bytes.per.put", (double) (writtenBytes() - written) / PUTS);
        return rate;
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    /** What all three nodes have passed to the system, whether it has reached the disk or not. Needs Linux. */
    private static long writtenBytes() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/io")).stream()
                .filter(line -> line.startsWith("wchar: "))
                .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
                .sum();
    }
}
