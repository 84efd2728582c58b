package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints how many calls a node completes at its best, and when 10,000 virtual threads offer ten times as many. Needs JDK 25 and
 * {@code -Xmx256m}.
 *
 * <p>A blocked thread offers nothing. So the threads are measured alone, and then with async calls that add the rest of the load.
 */
class OverloadFigures {
    private static final int THREADS = 10_000;
    private static final int ROUNDS = Integer.getInteger("rounds", 5);

    /** The length of a period. The figures of the tenfold load are those of its first two periods, and of the next two. */
    private static final int SECONDS = Integer.getInteger("seconds", 4);

    /** What the threads do: put, stream or get. */
    private static final String CALL = System.getProperty("call", "put");

    private static final PutOptions OPTIONS = PutOptions.defaults();

    private final byte[] content = new byte[Integer.getInteger("bytes", 4096)];
    private final AtomicLong offered = new AtomicLong();
    private final AtomicLong completed = new AtomicLong();
    private final Map<String, Long> failures = new ConcurrentHashMap<>();
    private Bucket files;

    /** Calls a second. */
    private record Rates(double offered, double completed) {
        Rates mean(Rates other) {
            return new Rates((offered + other.offered) / 2, (completed + other.completed) / 2);
        }
    }

    @Test
    void tenfoldLoad(@TempDir Path directory) throws Exception {
        assumeTrue(Runtime.version().feature() >= 21, "needs virtual threads");
        try (KeplerNode node = KeplerNode.start(KeplerOptions.local("a", directory)
                .httpPort(KeplerOptions.NO_HTTP)
                .build())) {
            files = node.cluster().createBucket("files");
            files.put("read", content);
            // The compilers need this long for all paths, and would otherwise favour whatever is measured last.
            measure(THREADS, 10 * measure(128, 0, 5 * SECONDS).completed(), 5 * SECONDS);
            double[] best = new double[ROUNDS];
            double[] waiting = new double[ROUNDS];
            double[] onset = new double[ROUNDS];
            double[] tenfold = new double[ROUNDS];
            for (int i = 0; i < ROUNDS; i++) {
                best[i] = Math.max(
                        measure(64, 0, SECONDS).completed(),
                        measure(256, 0, SECONDS).completed());
                waiting[i] = measure(THREADS, 0, SECONDS).completed();
                List<Rates> periods = measure(THREADS, 10 * best[i], SECONDS, 4);
                onset[i] = periods.get(0).mean(periods.get(1)).completed();
                Rates flood = periods.get(2).mean(periods.get(3));
                tenfold[i] = flood.completed();
                System.out.printf(
                        "best %.0f/s | %d threads %.0f/s | with %.0f/s offered first %.0f/s, then %.0f/s%n",
                        best[i], THREADS, waiting[i], flood.offered(), onset[i], tenfold[i]);
            }
            System.out.printf(
                    "%s of %d bytes, heap %d MiB, medians: best %.0f/s | %d threads %.0f/s (%.2f) | tenfold load in its first %d s %.0f/s (%.2f), then %.0f/s (%.2f) | failures %s%n",
                    CALL,
                    content.length,
                    Runtime.getRuntime().maxMemory() >> 20,
                    median(best),
                    THREADS,
                    median(waiting),
                    median(waiting) / median(best),
                    2 * SECONDS,
                    median(onset),
                    median(onset) / median(best),
                    median(tenfold),
                    median(tenfold) / median(best),
                    failures);
            assertThat(failures.keySet()).isSubsetOf("UnavailableException");
            assertThat(node.health().live()).isTrue();
        }
    }

    private Rates measure(int threads, double offersPerSecond, int seconds) throws Exception {
        return measure(threads, offersPerSecond, seconds, 1).get(0);
    }

    /** Returns the rates of several periods that follow each other under the same load. */
    private List<Rates> measure(int threads, double offersPerSecond, int seconds, int periods) throws Exception {
        ExecutorService callers = (ExecutorService)
                Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
        CountDownLatch started = new CountDownLatch(threads);
        for (int i = 0; i < threads; i++) {
            callers.execute(() -> {
                started.countDown();
                while (!callers.isShutdown()) {
                    call();
                }
            });
        }
        started.await();
        // The start of 10,000 threads often costs a full collection, which is no work of the node.
        TimeUnit.SECONDS.sleep(1);
        List<Rates> rates = new ArrayList<>();
        while (rates.size() < periods) {
            rates.add(offer(threads, offersPerSecond, seconds));
        }
        callers.shutdown();
        await().atMost(Duration.ofMinutes(2))
                .until(() -> callers.isTerminated()
                        && offered.get() == failures.values().stream().reduce(completed.get(), Long::sum));
        return rates;
    }

    private Rates offer(int threads, double offersPerSecond, int seconds) {
        long cpuBefore = cpuMicros();
        long collectionsBefore = collectionMillis();
        long offeredBefore = offered.get();
        long completedBefore = completed.get();
        long begunNanos = System.nanoTime();
        double elapsed = 0;
        for (; elapsed < seconds; elapsed = (System.nanoTime() - begunNanos) / 1e9) {
            if (offered.get() - offeredBefore < offersPerSecond * elapsed) {
                callAsync();
            } else {
                LockSupport.parkNanos(5_000_000);
            }
        }
        Rates rates =
                new Rates((offered.get() - offeredBefore) / elapsed, (completed.get() - completedBefore) / elapsed);
        System.out.printf(
                "%d threads: %.0f calls/s, %d ms of collections, %.0f us of CPU for each completed call%n",
                threads,
                rates.completed(),
                collectionMillis() - collectionsBefore,
                (cpuMicros() - cpuBefore) / (rates.completed() * elapsed));
        return rates;
    }

    private static long collectionMillis() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(collector -> collector.getCollectionTime())
                .sum();
    }

    private static long cpuMicros() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos() / 1000;
    }

    private String nextKey() {
        return "file/" + offered.incrementAndGet() % 50_000;
    }

    private void call() {
        String key = nextKey();
        try {
            switch (CALL) {
                case "put" -> files.put(key, content, OPTIONS);
                case "stream" -> files.put(key, new BufferedInputStream(new ByteArrayInputStream(content), 1), OPTIONS);
                default -> {
                    try (InputStream file = files.open("read")) {
                        file.transferTo(OutputStream.nullOutputStream());
                    }
                }
            }
            count(null);
        } catch (IOException | RuntimeException | OutOfMemoryError failure) {
            count(failure);
            // The pause that a refusal asks for.
            LockSupport.parkNanos(1_000_000_000);
        }
    }

    private void callAsync() {
        String key = nextKey();
        CompletableFuture<?> call = CALL.equals("get") ? files.getAsync("read") : files.putAsync(key, content, OPTIONS);
        // With whenComplete, the caller would pay for a CompletionException and its stack trace.
        var unused = call.handle((result, failure) -> {
            count(failure);
            return true;
        });
    }

    private void count(Throwable failure) {
        if (failure == null) {
            completed.incrementAndGet();
        } else {
            failures.merge(failure.getClass().getSimpleName(), 1L, Long::sum);
        }
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
