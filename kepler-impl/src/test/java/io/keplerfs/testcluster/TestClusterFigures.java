package io.keplerfs.testcluster;

import io.keplerfs.Bucket;
import io.keplerfs.junit.KeplerTestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/** Prints how long a test cluster of three nodes takes to start and to recover. Run it alone, so that the first cluster meets a cold JVM. */
class TestClusterFigures {
    private static final int CLUSTERS = Integer.getInteger("clusters", 21);

    private final Map<String, List<Long>> wallMillis = new LinkedHashMap<>();
    private final Map<String, List<Long>> cpuMillis = new LinkedHashMap<>();

    private interface Step {
        void run() throws Exception;
    }

    @Test
    void startAndRecovery() throws Exception {
        for (int i = 0; i < CLUSTERS; i++) {
            try (KeplerTestCluster cluster = measure("start", () -> KeplerTestCluster.start(3))) {
                Bucket bucket = measure("first bucket", () -> cluster.cluster().createBucket("files"));
                step("awaitRedundant", cluster::awaitRedundant);
                step("isolate, put, heal, awaitRedundant", () -> {
                    cluster.isolate(0);
                    bucket.put("a", new byte[100_000]);
                    cluster.heal();
                    cluster.awaitRedundant();
                });
                step("wipe, awaitRedundant", () -> {
                    cluster.wipe(0);
                    cluster.awaitRedundant();
                });
                step("close", cluster::close);
            }
        }
        wallMillis.forEach((step, wall) ->
                System.out.printf("%-36s wall: %s | CPU: %s%n", step, summary(wall), summary(cpuMillis.get(step))));
    }

    private void step(String name, Step step) throws Exception {
        measure(name, () -> {
            step.run();
            return name;
        });
    }

    private <T> T measure(String name, Callable<T> step) throws Exception {
        Duration cpu = cpu();
        long began = System.nanoTime();
        T result = step.call();
        wallMillis.computeIfAbsent(name, first -> new ArrayList<>()).add((System.nanoTime() - began) / 1_000_000);
        cpuMillis
                .computeIfAbsent(name, first -> new ArrayList<>())
                .add(cpu().minus(cpu).toMillis());
        return result;
    }

    private static Duration cpu() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    }

    private static String summary(List<Long> millis) {
        List<Long> later = millis.stream().skip(1).sorted().toList();
        return "first %4d ms, later median %4d ms, most %4d ms"
                .formatted(millis.get(0), later.get(later.size() / 2), later.get(later.size() - 1));
    }
}
