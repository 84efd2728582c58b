package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.io.Closer;
import com.google.common.math.Quantiles;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures {@code kepler restore} on three processes, after each key was overwritten. One file in a hundred has a chunk. With
 * {@code -Dother=JAR}, the runs alternate with those of another release, which has nodes of its own. The times include the start of the command.
 */
class RestoreFigures {
    private static final int KEYS = Integer.getInteger("keys", 100_000);
    private static final int ROUNDS = Integer.getInteger("rounds", 5);
    private static final int AT_A_TIME = 32;
    private static final String BUCKET = "reports";

    private final Closer started = Closer.create();

    @TempDir
    private Path home;

    @AfterEach
    void stop() throws IOException {
        started.close();
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void restore() throws Exception {
        List<Release> releases = new ArrayList<>(List.of(new Release(Daemon.JAR)));
        if (System.getProperty("other") != null) {
            releases.add(new Release(Path.of(System.getProperty("other"))));
        }
        for (int round = 0; round < ROUNDS; round++) {
            for (Release release : round % 2 == 0 ? releases : Lists.reverse(releases)) {
                release.restore(round % 2 == 1);
            }
        }
        for (Release release : releases) {
            System.out.printf(
                    "%s: %d keys in ms %s, %.2f times the median of this build%n",
                    release.jar,
                    KEYS,
                    release.millis,
                    release.median() / releases.get(0).median());
        }
    }

    private final class Release {
        private final Path jar;
        private final Daemons daemons;
        private final KeplerCluster cluster;
        private final Instant whenSound;
        private final Instant whenDamaged;
        private final long chunks;
        private final List<Long> millis = new ArrayList<>();

        Release(Path jar) throws Exception {
            this.jar = jar;
            daemons = Daemons.prepare(
                    Files.createTempDirectory(home, "nodes"), 3, Map.of("_JAVA_OPTIONS", "-XX:TieredStopAtLevel=4"));
            started.register(daemons::close);
            daemons.all().forEach(node -> node.withJar(jar));
            daemons.startAll();
            cluster = daemons.a().connect();
            started.register(cluster::close);
            cluster.createBucket(BUCKET, BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            Bucket bucket = cluster.bucket(BUCKET);
            putAll(bucket, false);
            whenSound = Instant.now();
            daemons.awaitRedundant();
            chunks = chunks(cluster);
            putAll(bucket, true);
            whenDamaged = Instant.now();
        }

        /** The rounds go back and forth between the two states, so each changes every key. */
        void restore(boolean toDamaged) throws Exception {
            String time = (toDamaged ? whenDamaged : whenSound).toString();
            Path log = home.resolve("restore.log");
            long begun = System.nanoTime();
            int exitCode = Daemon.java(
                            List.of("-jar", jar.toString(), "restore", BUCKET + "/", "--to", time),
                            Map.of("KEPLER_URL", daemons.a().url()),
                            log)
                    .waitFor();
            millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));

            assertThat(exitCode).as(Files.readString(log)).isZero();
            assertThat(chunks(cluster)).isEqualTo(chunks);
            assertThat(cluster.bucket(BUCKET).stream("").map(FileInfo::sizeBytes))
                    .hasSize(KEYS)
                    .allMatch(size -> (size == 1) == toDamaged);
        }

        double median() {
            return Quantiles.median().compute(millis);
        }
    }

    private static long chunks(KeplerCluster cluster) throws Exception {
        return cluster.members().stream().mapToLong(Member::chunks).sum();
    }

    private static void putAll(Bucket bucket, boolean damaged) {
        for (int first = 0; first < KEYS; first += AT_A_TIME) {
            CompletableFuture.allOf(IntStream.range(first, Math.min(KEYS, first + AT_A_TIME))
                            .mapToObj(number ->
                                    bucket.putAsync("file-" + number, damaged ? new byte[1] : content(number)))
                            .toArray(CompletableFuture[]::new))
                    .join();
        }
    }

    private static byte[] content(int number) {
        byte[] content = new byte[number % 100 == 0 ? 100_000 : 1024];
        new Random(number).nextBytes(content);
        return content;
    }
}
