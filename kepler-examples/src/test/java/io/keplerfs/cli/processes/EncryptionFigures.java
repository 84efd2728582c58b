package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.LocalCluster;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures puts and gets of large files in an encrypted bucket beside a plain one, on three nodes in this JVM. The goal is 0.75 of the plain speed.
 * Each put has new bytes, so that the plain bucket shares no chunk. It needs the optimising compiler, which has the instructions for AES.
 */
class EncryptionFigures {
    private static final int BYTES = Integer.getInteger("megabytes", 100) * 1_000_000;
    private static final int ROUNDS = Integer.getInteger("rounds", 7);
    private static final int WARM_UP = 2;
    private static final List<String> BUCKETS = List.of("plain", "encrypted");

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void putAndGet(@TempDir Path home) throws Exception {
        Path keys = Files.write(home.resolve("keys"), List.of("default " + "A".repeat(42) + "E="));
        try (LocalCluster nodes = LocalCluster.onDisk(home)) {
            nodes.start(3, options -> options.encryptionKeyFile(keys).fsync(true));
            nodes.a().cluster().createBucket("plain");
            nodes.a().cluster().createBucket("encrypted", BucketSettings.DEFAULTS.withEncryption());
            measure("embedded", nodes.a().cluster());
            try (KeplerCluster remote = KeplerCluster.connect(
                    nodes.a().httpUri().orElseThrow().toString(), Credentials.root(LocalCluster.SECRET))) {
                measure("remote", remote);
            }
        }
    }

    private static void measure(String way, KeplerCluster cluster) throws Exception {
        Map<String, List<Double>> speeds = new HashMap<>();
        Random random = new Random(way.hashCode());
        byte[] content = new byte[BYTES];
        for (int round = 0; round < WARM_UP + ROUNDS; round++) {
            for (int turn = 0; turn < BUCKETS.size(); turn++) {
                Bucket bucket = cluster.bucket(BUCKETS.get((round + turn) % BUCKETS.size()));
                random.nextBytes(content);
                double put = megabytesPerSecond(() -> bucket.put("file", content));
                double get = megabytesPerSecond(() -> {
                    try (InputStream in = bucket.open("file")) {
                        return assertThat(in.transferTo(OutputStream.nullOutputStream()))
                                .isEqualTo(BYTES);
                    }
                });
                assertThat(bucket.find("file").orElseThrow().isEncrypted())
                        .isEqualTo(bucket.name().equals("encrypted"));
                if (round >= WARM_UP) {
                    speeds.computeIfAbsent("put " + bucket.name(), first -> new ArrayList<>())
                            .add(put);
                    speeds.computeIfAbsent("get " + bucket.name(), first -> new ArrayList<>())
                            .add(get);
                }
            }
        }
        for (String call : List.of("put", "get")) {
            double plain = median(speeds.getOrDefault(call + " plain", List.of()));
            double encrypted = median(speeds.getOrDefault(call + " encrypted", List.of()));
            System.out.printf(
                    "%s %s: plain %.0f MB/s, encrypted %.0f MB/s, ratio %.2f%n",
                    way, call, plain, encrypted, encrypted / plain);
        }
    }

    private static double megabytesPerSecond(Callable<?> call) throws Exception {
        long begun = System.nanoTime();
        call.call();
        return BYTES * 1e3 / (System.nanoTime() - begun);
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }
}
