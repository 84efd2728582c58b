package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.cli.content.SeededStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Loses all three nodes under load, and gets the files back from MinIO. It runs the commands of docs/operating/backup.md.
 * The nodes create the bucket when they start, also after the loss.
 */
@Tag("long")
@Tag("gate")
class BackupPageIT {
    private static final String NODE = "TARGETS_FILE=targets.json kepler node";
    private static final List<String> FIRST_KEYS =
            List.of("a", "a/b", "a//b", "../x", "folder/", "ü +%41", ".kepler/claim");
    private static final int WRITES_BEFORE_THE_LOSS = 60;
    private static final int DELETED = -1;

    @TempDir
    private Path home;

    /** The commands of the page that have not run. */
    private final Queue<String> commands = new ArrayDeque<>();

    private final StringBuilder printed = new StringBuilder();

    /** The writes of each key, in their order. */
    private final Map<String, List<Write>> writes = new ConcurrentHashMap<>();

    private final AtomicInteger seeds = new AtomicInteger();
    private OffsiteServer offsite;
    private Daemons daemons;
    private Instant beforeTheDelete = Instant.EPOCH;

    /** @param acknowledgedAt {@link Instant#MAX} if it never was */
    private record Write(int seed, Instant acknowledgedAt) {}

    @Test
    void everyFileThatWasOlderThanTheLagComesBack() throws Exception {
        commands.addAll(BackupPage.MIRROR.commands());
        Path keys = Files.writeString(
                home.resolve("keys"), "default " + Base64.getEncoder().encodeToString(new byte[32]) + "\n");
        Map<String, String> settings = Map.of("INITIAL_BUCKETS", "photos", "S3_KEY_FILE", keys.toString());
        try (OffsiteServer server = OffsiteServer.start(
                        OffsiteServer.kinds("minio").get(0), Files.createDirectory(home.resolve("offsite")));
                Daemons nodes = Daemons.prepare(Files.createDirectory(home.resolve("data")), 3, settings)) {
            offsite = server;
            daemons = nodes;
            offsite.createBucket("copy", true);
            makeATestedBackup();

            Instant safe = loseAllNodesUnderLoad();
            run(NODE);
            run("kepler status");
            run("kepler mirror restore offsite photos ");

            try (KeplerCluster cluster = daemons.b().connect()) {
                assertHasWrites(cluster.bucket("photos"), safe);
                run("kepler mirror adopt");
                run("kepler mirror add");
                write(cluster.bucket("photos"), "after-the-loss", false);
                assertThat(cluster.bucket("photos").find("after-the-loss")).hasValueSatisfying(file -> {
                    assertThat(file.isEncrypted()).isTrue();
                    assertThat(file.versioned()).isTrue();
                });
                undoADelete(cluster);
            }
            assertThat(offsite.client()
                            .headObject(head -> head.bucket("copy").key("after-the-loss"))
                            .contentLength())
                    .isEqualTo(sizeOf(writes.get("after-the-loss").get(1).seed()));
            assertThat(commands).isEmpty();
            BackupPage.MIRROR.assertShows(printed);
            assertThat(daemons.logs()).doesNotContain(OffsiteServer.SECRET);
        }
    }

    private void undoADelete(KeplerCluster cluster) throws Exception {
        Bucket photos = cluster.bucket("photos");
        List<String> folder = List.of("2026//escaped", "2026/plain");
        List<String> keys = List.of(folder.get(0), folder.get(1), "2026-other");
        for (String key : keys) {
            write(photos, key, false);
        }
        awaitSafe(cluster, Instant.now());
        beforeTheDelete = Instant.now();
        for (String key : keys) {
            photos.delete(key);
        }
        awaitSafe(cluster, Instant.now());
        assertThat(run("kepler mirror restore offsite photos/2026/"))
                .contains("would restore 2026/plain", "2 to restore");
        assertThat(photos.list("2026")).isEmpty();
        assertThat(run("kepler mirror restore offsite photos/2026/"))
                .contains("2 restored")
                .doesNotContain("adopt");
        assertThat(photos.list("2026")).extracting(FileInfo::key).isEqualTo(folder);
    }

    private void makeATestedBackup() throws Exception {
        run("(umask");
        run(NODE);
        try (KeplerCluster cluster = daemons.a().connect()) {
            Bucket photos = cluster.createBucket("photos");
            cluster.changeBucket(
                    "photos", created -> created.withEncryption().withVersioning(BucketSettings.Versioning.ON));
            for (String key : FIRST_KEYS) {
                write(photos, key, false);
            }
            run("kepler mirror add");
            awaitSafe(cluster, Instant.EPOCH);
            assertThat(run("kepler mirror verify")).contains(FIRST_KEYS.size() + " equal");
            assertThat(run("kepler mirror restore offsite photos-drill")).contains(FIRST_KEYS.size() + " restored");
            assertHasWrites(cluster.bucket("photos-drill"), Instant.now());
        }
    }

    /** Returns the time up to which the last lag has promised all changes. */
    private Instant loseAllNodesUnderLoad() throws Exception {
        ScheduledExecutorService load = Executors.newScheduledThreadPool(3);
        List<KeplerCluster> clients =
                daemons.all().stream().map(Daemon::connect).toList();
        try {
            for (KeplerCluster client : clients) {
                String folder = "load-" + clients.indexOf(client) + "/";
                AtomicInteger steps = new AtomicInteger();
                load.scheduleWithFixedDelay(
                        () -> step(client.bucket("photos"), folder, steps.getAndIncrement()),
                        0,
                        100,
                        TimeUnit.MILLISECONDS);
            }
            await().atMost(Daemons.PATIENCE).until(() -> seeds.get() > FIRST_KEYS.size() + WRITES_BEFORE_THE_LOSS);
            Instant safe = awaitSafe(clients.get(0), Instant.now());
            for (Daemon daemon : daemons.all()) {
                daemon.kill();
            }
            for (Daemon daemon : daemons.all()) {
                MoreFiles.deleteRecursively(daemon.dataDirectory(), RecursiveDeleteOption.ALLOW_INSECURE);
            }
            assertThat(writes.values().stream().flatMap(List::stream))
                    .filteredOn(write -> write.acknowledgedAt().isAfter(Instant.MIN)
                            && write.acknowledgedAt().isBefore(safe))
                    .hasSizeGreaterThan(WRITES_BEFORE_THE_LOSS / 2)
                    .anyMatch(write -> write.seed() == DELETED);
            return safe;
        } finally {
            load.shutdownNow();
            clients.forEach(KeplerCluster::close);
            assertThat(load.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        }
    }

    /** Of five steps, three make a file, one replaces a file and one deletes a file. */
    private void step(Bucket bucket, String folder, int step) {
        try {
            write(bucket, folder + (step % 5 < 3 ? step : step - 3), step % 5 == 4);
        } catch (IOException unknownOutcome) {
            // The write stays recorded as not acknowledged.
        }
    }

    private void write(Bucket bucket, String key, boolean deletes) throws IOException {
        int seed = deletes ? DELETED : seeds.incrementAndGet();
        List<Write> ofKey = writes.computeIfAbsent(
                key, first -> new CopyOnWriteArrayList<>(List.of(new Write(DELETED, Instant.MIN))));
        ofKey.add(new Write(seed, Instant.MAX));
        if (deletes) {
            bucket.delete(key);
        } else {
            bucket.put(
                    key,
                    new SeededStream(seed, sizeOf(seed)),
                    PutOptions.defaults().withMetadata("seed", "" + seed));
        }
        ofKey.set(ofKey.size() - 1, new Write(seed, Instant.now()));
    }

    /** The first file has two chunks, and each third one has one. */
    private static long sizeOf(int seed) {
        return (seed == 1 ? 5_000_000L : 0) + (seed % 3 == 0 ? 200_000 : 0) + seed;
    }

    /** Waits until the mirror has all changes up to this time, and returns up to when it has them. */
    private static Instant awaitSafe(KeplerCluster cluster, Instant time) {
        return await("the lag has passed " + time)
                .atMost(Daemons.PATIENCE)
                .pollInterval(Duration.ofMillis(300))
                .until(
                        () -> {
                            Instant asked = Instant.now();
                            FollowerStatus status =
                                    ClusterAdmin.of(cluster).mirrors().list().get(0);
                            assertThat(status.failedKeys()).isZero();
                            assertThat(status.state()).as(status.problem()).isNotEqualTo(FollowerStatus.State.STOPPED);
                            return status.lag().map(asked::minus).orElse(Instant.MIN);
                        },
                        time::isBefore);
    }

    /** Each key must be as its last write before that time has left it, or as a later one. */
    private void assertHasWrites(Bucket bucket, Instant safe) throws IOException {
        assertThat(bucket.list("")).extracting(FileInfo::key).isSubsetOf(writes.keySet());
        for (Map.Entry<String, List<Write>> key : writes.entrySet()) {
            List<Integer> allowed = new ArrayList<>();
            for (Write write : key.getValue()) {
                if (write.acknowledgedAt().isBefore(safe)) {
                    allowed.clear();
                }
                allowed.add(write.seed());
            }
            Optional<FileInfo> file = bucket.find(key.getKey());
            int seed = file.map(found -> Integer.parseInt(found.metadata().get("seed")))
                    .orElse(DELETED);
            assertThat(seed).as(key.getKey()).isIn(allowed);
            if (file.isPresent()) {
                try (InputStream bytes = bucket.open(key.getKey())) {
                    assertThat(bytes)
                            .as(key.getKey())
                            .hasBinaryContent(new SeededStream(seed, sizeOf(seed)).readAllBytes());
                }
            }
        }
    }

    /** Runs the next command of the page, which must begin like this. Only addresses, the time and the access key are those of the test. */
    private String run(String start) throws IOException, InterruptedException {
        String line = commands.remove();
        assertThat(line).startsWith(start);
        if (line.equals(NODE)) {
            daemons.all()
                    .forEach(daemon -> daemon.with(
                            "TARGETS_FILE", home.resolve("targets.json").toString()));
            daemons.startAll();
            return "";
        }
        // Any other address would be none of the test.
        assertThat(line).matches("kepler .* --url http://127.0.0.1:3001|\\(umask .*\"https://s3.example.com\".*");
        String output = RecoveryPage.shell(
                home,
                line.replace("http://127.0.0.1:3001", daemons.a().url())
                        .replace("2h ago", beforeTheDelete.toString())
                        .replace("https://s3.example.com", offsite.url())
                        .replace("\"KEY\"", '"' + OffsiteServer.KEY_ID + '"')
                        .replace("\"SECRET\"", '"' + OffsiteServer.SECRET + '"'));
        printed.append(output);
        return output;
    }
}
