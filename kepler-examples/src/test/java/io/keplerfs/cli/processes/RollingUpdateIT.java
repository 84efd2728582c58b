package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.UnavailableException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replaces each of three processes while a client writes. After each start the test waits for {@code /health/redundant} and for
 * nothing else, as an operator does.
 */
@Tag("long")
class RollingUpdateIT {
    private static final String BUCKET = "updates";
    /** The longest time for which the cluster may refuse a write during an update. */
    private static final Duration LONGEST_REFUSAL = Duration.ofSeconds(10);

    private static final int LARGEST = 200_000;

    @TempDir
    private static Path home;

    private static Daemons daemons;

    private final CountDownLatch updated = new CountDownLatch(1);

    @BeforeAll
    static void oneCluster() throws Exception {
        daemons = Daemons.start(home, 3, Map.of("NETWORK", "local"));
        new Http().createBucket(daemons.a(), BUCKET);
    }

    @AfterAll
    static void stop() {
        if (daemons != null) {
            daemons.close();
        }
    }

    @Test
    @Tag("gate")
    void noFileIsLostWhenEachNodeIsKilledAndStartedAgain() throws Exception {
        update(Daemon::kill);
    }

    @Test
    void noFileIsLostWhenEachNodeIsStoppedAndStartsWithAnEmptyDisk() throws Exception {
        update(daemon -> {
            daemon.terminate();
            daemon.with("DATA_DIR", daemon.dataDirectory() + "-new");
        });
    }

    private interface Stop {
        void of(Daemon daemon) throws InterruptedException;
    }

    private void update(Stop stop) throws Exception {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            daemons.awaitRedundant();
            String urls = daemons.all().stream().map(Daemon::url).collect(Collectors.joining(","));
            Future<Map<String, byte[]>> client = thread.submit(() -> write(urls));
            for (Daemon daemon : daemons.all()) {
                stop.of(daemon);
                daemon.start();
                daemons.awaitRedundant();
            }
            updated.countDown();
            Map<String, byte[]> written = client.get();

            assertThat(written).isNotEmpty();
            try (KeplerCluster cluster = KeplerCluster.connect(urls)) {
                for (Map.Entry<String, byte[]> file : written.entrySet()) {
                    try (InputStream content = cluster.bucket(BUCKET).open(file.getKey())) {
                        assertThat(content.readAllBytes()).as(file.getKey()).isEqualTo(file.getValue());
                    }
                }
            }
        } finally {
            thread.shutdownNow();
        }
    }

    /** Writes files through any node that answers, and returns those that were acknowledged. */
    private Map<String, byte[]> write(String urls) throws Exception {
        Map<String, byte[]> written = new LinkedHashMap<>();
        Random random = new Random(1);
        try (KeplerCluster cluster = KeplerCluster.connect(urls)) {
            while (!updated.await(20, TimeUnit.MILLISECONDS)) {
                byte[] content = new byte[random.nextInt(LARGEST)];
                random.nextBytes(content);
                String key = "file-" + written.size();
                long began = System.nanoTime();
                while (!put(cluster.bucket(BUCKET), key, content)) {
                    assertThat(Duration.ofNanos(System.nanoTime() - began))
                            .as("refusal of " + key)
                            .isLessThan(LONGEST_REFUSAL);
                }
                written.put(key, content);
            }
        }
        return written;
    }

    private static boolean put(Bucket bucket, String key, byte[] content) throws Exception {
        try {
            bucket.put(key, content);
            return true;
        } catch (UnavailableException | IndeterminateException refused) {
            return false;
        }
    }
}
