package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.ByteSource;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.common.math.Quantiles;
import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.cli.daemon.FreePorts;
import io.keplerfs.cli.daemon.NodeProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;

/**
 * Measures how soon files arrive at a mirror, and whether they come back. Each node and the restore have a heap of 256 MB.
 * docs/performance.md has the command.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
class MirrorFigures {
    private static final int PUTS_PER_SECOND = Integer.getInteger("rate", 100);
    private static final int SECONDS = Integer.getInteger("seconds", 60);

    /** Java compiles a method fully after about 5,000 calls. Until then, five processes on two cores fall behind. */
    private static final int WARM_UP_FILES = Integer.getInteger("warmup", 10_000);

    private static final int FILES = Integer.getInteger("files", 10_000);
    private static final long LARGE_BYTES = Long.getLong("megabytes", 6000) * 1_000_000;
    private static final int PART_BYTES = 5 << 20;

    private static final Duration IN_TIME = Duration.ofSeconds(2);

    /** A look that begins after {@link #IN_TIME} counts as a miss, so it is planned a little earlier. */
    private static final Duration LOOK_AFTER = IN_TIME.minusMillis(100);

    @TempDir
    private Path home;

    private interface Work {
        void on(int file) throws IOException;
    }

    /** The daemons of other tests save the optimising compiler. These have it, and the options of the launcher. */
    private static Map<String, String> shippedOptions() throws IOException {
        return Map.of(
                "_JAVA_OPTIONS",
                "-XX:TieredStopAtLevel=4 " + String.join(" ", NodeProcess.shippedOptions(Optional.empty())));
    }

    static List<String> servers() {
        return OffsiteServer.kinds("kepler-http,seaweedfs,minio");
    }

    private OffsiteServer offsite(String kind) throws IOException {
        OffsiteServer server = OffsiteServer.start(kind, Files.createDirectory(home.resolve("offsite")));
        server.createBucket("photos", true);
        Files.writeString(home.resolve("targets.json"), server.targets());
        Files.writeString(home.resolve("s3.keys"), "default " + "A".repeat(42) + "E=\n");
        return server;
    }

    private Daemons cluster(String name, int nodes) throws IOException {
        Daemons daemons = Daemons.prepare(Files.createDirectory(home.resolve(name)), nodes, shippedOptions());
        for (Daemon daemon : daemons.all()) {
            daemon.with("TARGETS_FILE", home.resolve("targets.json").toString())
                    .with("S3_KEY_FILE", home.resolve("s3.keys").toString())
                    .with("S3_PORT", Integer.toString(FreePorts.next()));
        }
        return daemons;
    }

    private static void mirror(KeplerCluster cluster) throws IOException {
        Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
        mirrors.add("photos", "offsite", MirrorOptions.defaults());
        FollowerStatus status = await().atMost(Duration.ofHours(1))
                .pollInterval(Duration.ofSeconds(1))
                .until(
                        () -> mirrors.list().get(0),
                        now -> now.lag().isPresent() || now.state() == FollowerStatus.State.STOPPED);
        assertThat(status.warning()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("servers")
    void arrival(String kind) throws Exception {
        ScheduledExecutorService puts = Executors.newScheduledThreadPool(32);
        ScheduledExecutorService looks = Executors.newScheduledThreadPool(32);
        try (OffsiteServer offsite = offsite(kind);
                Daemons daemons = cluster("source", Integer.getInteger("nodes", 3))) {
            daemons.startAll();
            try (KeplerCluster cluster = daemons.a().connect()) {
                Bucket bucket = cluster.createBucket("photos");
                mirror(cluster);
                warmUp(cluster, offsite);
                List<Future<Future<Boolean>>> arrivals = new ArrayList<>();
                long begun = System.nanoTime();
                for (int i = 0; i < SECONDS * PUTS_PER_SECOND; i++) {
                    int file = WARM_UP_FILES + i;
                    arrivals.add(puts.schedule(
                            () -> putAndLook(bucket, file, offsite, looks),
                            i * 1000L / PUTS_PER_SECOND,
                            TimeUnit.MILLISECONDS));
                }
                int inTime = 0;
                for (Future<Future<Boolean>> arrival : arrivals) {
                    inTime += arrival.get().get() ? 1 : 0;
                }
                double putSeconds = secondsSince(begun) - LOOK_AFTER.toMillis() / 1e3;
                System.out.printf(
                        "%s: %.0f puts a second, %.1f %% of %d had arrived 2 s after their acknowledgement%n",
                        kind,
                        arrivals.size() / putSeconds,
                        100.0 * inTime / (SECONDS * PUTS_PER_SECOND),
                        SECONDS * PUTS_PER_SECOND);
            }
        } finally {
            puts.shutdownNow();
            looks.shutdownNow();
        }
    }

    private static void warmUp(KeplerCluster cluster, OffsiteServer offsite) throws Exception {
        Bucket bucket = cluster.bucket("photos");
        eachFile(WARM_UP_FILES, file -> {
            bucket.put(keyOf(file), new SeededStream(file, 4096), PutOptions.defaults());
            has(offsite, keyOf(file));
        });
        Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
        await().atMost(Duration.ofMinutes(30))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> mirrors.list().get(0).lag().orElseThrow().compareTo(IN_TIME) < 0);
    }

    private static Future<Boolean> putAndLook(
            Bucket bucket, int file, OffsiteServer offsite, ScheduledExecutorService looks) throws IOException {
        bucket.put(keyOf(file), new SeededStream(file, 4096), PutOptions.defaults());
        long end = System.nanoTime() + IN_TIME.toNanos();
        return looks.schedule(
                () -> System.nanoTime() - end < 0 && has(offsite, keyOf(file)),
                LOOK_AFTER.toNanos(),
                TimeUnit.NANOSECONDS);
    }

    private static boolean has(OffsiteServer offsite, String key) {
        try {
            offsite.client().headObject(head -> head.bucket("photos").key(key));
            return true;
        } catch (NoSuchKeyException notYet) {
            return false;
        }
    }

    /** Mirrors files that are written once, in turns with the jar in {@code -Dbaseline}. The first round only warms up. */
    @Test
    @EnabledIfSystemProperty(named = "baseline", matches = ".+")
    void besideBaseline() throws Exception {
        try (OffsiteServer offsite = offsite(servers().get(0));
                Daemons baseline = cluster("baseline", 1);
                Daemons current = cluster("current", 1)) {
            baseline.a().withJar(Path.of(System.getProperty("baseline")));
            baseline.startAll();
            current.startAll();
            try (KeplerCluster ofBaseline = baseline.a().connect();
                    KeplerCluster ofCurrent = current.a().connect()) {
                List<KeplerCluster> sides = List.of(ofBaseline, ofCurrent);
                List<Double> ratios = new ArrayList<>();
                for (int round = 0; round <= Integer.getInteger("rounds", 5); round++) {
                    double[] rates = new double[2];
                    for (int side : new int[] {round % 2, 1 - round % 2}) {
                        rates[side] = filesPerSecond(sides.get(side), offsite, "side-" + side, round);
                    }
                    System.out.printf(
                            "round %d: baseline %.0f files a second, this jar %.0f%n", round, rates[0], rates[1]);
                    ratios.add(rates[1] / rates[0]);
                }
                System.out.printf("median ratio %.2f%n", Quantiles.median().compute(ratios.subList(1, ratios.size())));
            }
        }
    }

    /** The time runs from the arrival of the first file, because a mirror notices a resume only within a second. */
    private static double filesPerSecond(KeplerCluster cluster, OffsiteServer offsite, String name, int round)
            throws Exception {
        Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
        ConditionFactory soon = await().atMost(Duration.ofMinutes(10)).pollInterval(Duration.ofMillis(50));
        if (round == 0) {
            offsite.createBucket(name, true);
            cluster.createBucket(name);
            mirrors.add(name, "offsite", MirrorOptions.defaults());
            soon.until(() -> mirrors.list().get(0).lag().isPresent());
        }
        long bytesBefore = mirrors.pause(name, "offsite").bytes();
        eachFile(
                FILES,
                file -> cluster.bucket(name)
                        .put(round + "/" + file, new SeededStream(round * FILES + file, 4096), PutOptions.defaults()));
        mirrors.resume(name, "offsite");
        soon.until(() -> offsite.client()
                .listObjectsV2(list -> list.bucket(name).prefix(round + "/").maxKeys(1))
                .hasContents());
        long begun = System.nanoTime();
        soon.until(() -> mirrors.list().get(0).bytes() >= bytesBefore + FILES * 4096L);
        return FILES / secondsSince(begun);
    }

    /** It needs twice the size of the large file on disk, and again as much for each further node. */
    @ParameterizedTest
    @MethodSource("servers")
    void roundTrip(String kind) throws Exception {
        try (OffsiteServer offsite = offsite(kind)) {
            double mirrorSeconds = fillAndMirror();
            assertThat(has(offsite, keyOf(0))).isTrue();
            MoreFiles.deleteRecursively(home.resolve("source"), RecursiveDeleteOption.ALLOW_INSECURE);
            try (Daemons daemons = cluster("restored", Integer.getInteger("nodes", 1))) {
                daemons.startAll();
                long begun = System.nanoTime();
                Path log = home.resolve("restore.log");
                List<String> restore = List.of(
                        "mirror",
                        "restore",
                        "offsite",
                        "photos",
                        "--url",
                        daemons.a().url());
                Map<String, String> settings = new HashMap<>(shippedOptions());
                settings.put("TARGETS_FILE", home.resolve("targets.json").toString());
                int exitCode = Daemon.launch(restore, settings, log).waitFor();
                assertThat(exitCode).as(Files.readString(log)).isZero();
                double restoreSeconds = secondsSince(begun);
                check(daemons.a());
                System.out.printf(
                        "%s: %d files came back bit for bit, a tenth encrypted, one of %d MB. Mirror %.0f s, restore %.0f s%n",
                        kind, FILES, LARGE_BYTES / 1_000_000, mirrorSeconds, restoreSeconds);
            }
        }
    }

    private double fillAndMirror() throws Exception {
        try (Daemons daemons = cluster("source", Integer.getInteger("nodes", 1))) {
            daemons.startAll();
            try (KeplerCluster cluster = daemons.a().connect();
                    S3Client s3 = s3Of(daemons.a(), cluster)) {
                Bucket bucket = cluster.createBucket("photos");
                eachFile(FILES, file -> {
                    if (isEncrypted(file)) {
                        putEncrypted(s3, file);
                    } else {
                        bucket.put(keyOf(file), new SeededStream(file, sizeOf(file)), PutOptions.defaults());
                    }
                });
                long begun = System.nanoTime();
                mirror(cluster);
                return secondsSince(begun);
            }
        }
    }

    private static void putEncrypted(S3Client s3, int file) throws IOException {
        InputStream bytes = new SeededStream(file, sizeOf(file));
        String key = keyOf(file);
        if (sizeOf(file) <= PART_BYTES) {
            s3.putObject(
                    put -> put.bucket("photos").key(key).serverSideEncryption(ServerSideEncryption.AES256),
                    RequestBody.fromBytes(bytes.readAllBytes()));
            return;
        }
        String id = s3.createMultipartUpload(
                        begin -> begin.bucket("photos").key(key).serverSideEncryption(ServerSideEncryption.AES256))
                .uploadId();
        List<CompletedPart> parts = new ArrayList<>();
        for (byte[] part = bytes.readNBytes(PART_BYTES); part.length > 0; part = bytes.readNBytes(PART_BYTES)) {
            int number = parts.size() + 1;
            String etag = s3.uploadPart(
                            put -> put.bucket("photos").key(key).uploadId(id).partNumber(number),
                            RequestBody.fromBytes(part))
                    .eTag();
            parts.add(CompletedPart.builder().partNumber(number).eTag(etag).build());
        }
        s3.completeMultipartUpload(
                end -> end.bucket("photos").key(key).uploadId(id).multipartUpload(all -> all.parts(parts)));
    }

    private static void check(Daemon node) throws Exception {
        try (KeplerCluster cluster = node.connect();
                S3Client s3 = s3Of(node, cluster)) {
            Bucket bucket = cluster.bucket("photos");
            assertThat(bucket.list("")).hasSize(FILES);
            eachFile(FILES, file -> {
                ByteSource written = source(() -> new SeededStream(file, sizeOf(file)));
                ByteSource stored = source(
                        () -> bucket.open(keyOf(file), GetOptions.defaults().withStoredBytes()));
                assertThat(stored.contentEquals(written)).as(keyOf(file)).isEqualTo(!isEncrypted(file));
                if (isEncrypted(file)) {
                    ByteSource decrypted = source(
                            () -> s3.getObject(get -> get.bucket("photos").key(keyOf(file))));
                    assertThat(decrypted.contentEquals(written)).as(keyOf(file)).isTrue();
                }
            });
        }
    }

    private interface Opener {
        InputStream open() throws IOException;
    }

    private static ByteSource source(Opener opener) {
        return new ByteSource() {
            @Override
            public InputStream openStream() throws IOException {
                return opener.open();
            }
        };
    }

    private static S3Client s3Of(Daemon node, KeplerCluster cluster) throws IOException {
        AccessKeys.Created key = ClusterAdmin.of(cluster)
                .accessKeys()
                .create(AccessKeyOptions.named("figures").withRights(OffsiteServer.ON_EVERY_BUCKET));
        return new S3Endpoint(URI.create(node.url("S3_PORT")), key.key().id(), key.secret())
                .configure(S3Client.builder())
                .httpClientBuilder(Apache5HttpClient.builder())
                .build();
    }

    private static void eachFile(int files, Work work) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            List<Callable<Boolean>> jobs = IntStream.range(0, files)
                    .<Callable<Boolean>>mapToObj(file -> () -> {
                        work.on(file);
                        return true;
                    })
                    .toList();
            for (Future<Boolean> job : threads.invokeAll(jobs)) {
                job.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private static String keyOf(int file) {
        return "folder-" + file % 3 + "/" + file + ".jpg";
    }

    private static boolean isEncrypted(int file) {
        return file % 10 == 1;
    }

    /** The first file is the large one, and the second an encrypted one in three parts. */
    private static long sizeOf(int file) {
        return switch (file) {
            case 0 -> LARGE_BYTES;
            case 1 -> 2L * PART_BYTES + 1000;
            default -> (file % 7 == 0 ? 100_000 : 100) + file;
        };
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
