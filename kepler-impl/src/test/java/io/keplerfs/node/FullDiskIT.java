package io.keplerfs.node;

import static io.keplerfs.node.DiskCluster.content;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.backend.disk.DiskFixture;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.MountedDisk;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.spi.DiskFullException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Fills a real file system of 64 MiB under a node. Mounting it needs root. */
@Tag("long")
@Tag("gate")
class FullDiskIT {
    /** One file is 1 MiB. */
    private static final int CHUNKS_PER_FILE = 16;

    private static final int MORE_THAN_CAPACITY = 80;
    private static final String SPARE_FOR_CLEANING = "data/commitlog/spare-for-cleaning";
    private static final RetentionTimes AGES = new RetentionTimes(
            Duration.ofMillis(500),
            Duration.ofDays(1),
            Duration.ofDays(1),
            Duration.ofSeconds(1),
            Duration.ofDays(1),
            Duration.ofDays(7),
            Duration.ofDays(1),
            Duration.ofMinutes(5),
            Duration.ofDays(30));

    @TempDir
    private Path root;

    private Path small;

    private MountedDisk disk;

    @BeforeEach
    void mountASmallDisk() throws Exception {
        disk = MountedDisk.at(root.resolve("small"), "size=64m,nr_inodes=2000");
        small = disk.path();
    }

    @AfterEach
    void unmount() throws Exception {
        if (disk != null) {
            disk.close();
        }
    }

    private static String key(int file) {
        return "file-" + file;
    }

    /** Writes files until one is refused because the disk is full. Returns their number. */
    private static int fill(DiskCluster cluster) throws IOException {
        for (int i = 0; i < MORE_THAN_CAPACITY; i++) {
            try {
                cluster.bucket(0).put(key(i), content(i, CHUNKS_PER_FILE));
            } catch (UnavailableException refused) {
                assertThat(refused.isNoSpace()).as("%s", refused.getMessage()).isTrue();
                return i;
            }
        }
        return fail("80 MiB went onto a disk of 64");
    }

    @Test
    void aFullNodeStillReadsAndDeletesAndAcceptsWritesAgainWhenThereIsSpace() throws Exception {
        int before;
        List<String> kept = new ArrayList<>();
        try (DiskCluster cluster = new DiskCluster(List.of(small.resolve("data")), AGES)) {
            before = fill(cluster);
            assertThat(before).isBetween(40, 63);
            for (int i = 0; i < before; i++) {
                assertThat(cluster.read(0, key(i))).isEqualTo(content(i, CHUNKS_PER_FILE));
            }
            assertThat(cluster.store(0).failed()).isEmpty();

            for (int i = 0; i < before / 2; i++) {
                assertThat(cluster.bucket(0).delete(key(i))).isTrue();
            }
            await().atMost(DiskCluster.PATIENCE)
                    .ignoreExceptionsInstanceOf(KeplerException.class)
                    .untilAsserted(() -> {
                        cluster.bucket(0).put("again", content(1_000, CHUNKS_PER_FILE));
                        kept.add("again");
                    });
            assertThat(cluster.store(0).failed()).isEmpty();
        }
        try (DiskCluster restarted = new DiskCluster(List.of(small.resolve("data")), AGES)) {
            for (int i = before / 2; i < before; i++) {
                assertThat(restarted.read(0, key(i))).isEqualTo(content(i, CHUNKS_PER_FILE));
            }
            assertThat(kept).isNotEmpty();
            assertThat(restarted.read(0, "again")).isEqualTo(content(1_000, CHUNKS_PER_FILE));
        }
    }

    @Test
    void whenAnotherProgramFillsTheDiskNoWriteIsAcknowledgedAndNoneIsLost() throws Exception {
        try (DiskCluster cluster = new DiskCluster(List.of(small.resolve("data")), AGES)) {
            cluster.bucket(0).put("kept", content(1, CHUNKS_PER_FILE));
            Path intruder = small.resolve("intruder");
            takeEverything(intruder);

            List<String> acknowledged = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                String setting = "setting-" + i;
                try {
                    cluster.store(0)
                            .write(tables -> {
                                tables.putSetting(setting, new byte[20_000]);
                                return true;
                            })
                            .get(30, TimeUnit.SECONDS);
                    acknowledged.add(setting);
                } catch (ExecutionException refused) {
                    assertThat(refused.getCause()).isInstanceOf(DiskFullException.class);
                }
            }
            assertThat(acknowledged).hasSizeLessThan(200);
            assertThat(cluster.store(0).failed()).isEmpty();
            assertThat(cluster.read(0, "kept")).isEqualTo(content(1, CHUNKS_PER_FILE));

            Files.delete(intruder);
            await().atMost(DiskCluster.PATIENCE)
                    .ignoreExceptionsInstanceOf(KeplerException.class)
                    .untilAsserted(() -> cluster.bucket(0).put("after", content(2, CHUNKS_PER_FILE)));
            for (String setting : acknowledged) {
                assertThat(cluster.store(0)
                                .read(tables -> tables.setting(setting))
                                .join())
                        .isPresent();
            }
        }
    }

    @Test
    void deletedSmallFilesReturnTheirSpaceOnADiskWithoutAFreeByte() throws Exception {
        try (DiskCluster cluster = new DiskCluster(List.of(small.resolve("data")), AGES)) {
            Path oldestSegment = putSmallFiles(cluster);
            takeEverything(small.resolve("intruder"));

            deleteSmallFiles(cluster, 0, 16);
            // To clean a segment that is nearly all alive leaves least room for the checkpoint.
            await().atMost(DiskCluster.PATIENCE).until(() -> !Files.exists(oldestSegment));
            deleteSmallFiles(cluster, 16, 199);

            await().atMost(DiskCluster.PATIENCE).until(() -> small.toFile().getUsableSpace() > 1 << 20);
            assertThat(cluster.read(0, key(199))).hasSize(16_000);
        }
    }

    @Test
    void theCleanerLeavesRoomForRowsThatWereWrittenJustBeforeTheDiskFilledUp() throws Exception {
        try (DiskCluster cluster = new DiskCluster(List.of(small.resolve("data")), AGES)) {
            Path oldestSegment = putSmallFiles(cluster);
            // The node is never idle meanwhile, so it takes no checkpoint.
            for (int i = 0; i < 230; i++) {
                cluster.bucket(0).put(i + "x".repeat(600), new byte[1]);
            }
            takeEverything(small.resolve("intruder"));

            deleteSmallFiles(cluster, 0, 16);
            await().atMost(DiskCluster.PATIENCE)
                    .until(() -> !Files.exists(small.resolve(SPARE_FOR_CLEANING)) || !Files.exists(oldestSegment));
            await().atMost(DiskCluster.PATIENCE)
                    .until(() -> small.resolve("data/meta.db").toFile().length() > 1 << 19);
            deleteSmallFiles(cluster, 16, 199);

            await().atMost(DiskCluster.PATIENCE).until(() -> !Files.exists(oldestSegment));
            assertThat(cluster.read(0, key(199))).hasSize(16_000);
        }
    }

    /** Returns the oldest segment of the commit log, once the node holds its spare room. */
    private Path putSmallFiles(DiskCluster cluster) throws IOException {
        for (int i = 0; i < 200; i++) {
            cluster.bucket(0).put(key(i), new byte[16_000]);
        }
        await().atMost(DiskCluster.PATIENCE)
                .until(() -> small.resolve(SPARE_FOR_CLEANING).toFile().length() == 3 << 20
                        && Files.exists(small.resolve("data/commitlog/spare")));
        try (Stream<Path> files = Files.list(small.resolve("data/commitlog"))) {
            return files.sorted().findFirst().orElseThrow();
        }
    }

    private static void deleteSmallFiles(DiskCluster cluster, int from, int to) {
        for (int i = from; i < to; i++) {
            String key = key(i * 7 % 199);
            // When the spare room is used up, a delete must wait for the cleaner.
            await().pollDelay(Duration.ZERO)
                    .atMost(DiskCluster.PATIENCE)
                    .ignoreExceptionsInstanceOf(KeplerException.class)
                    .untilAsserted(() -> cluster.bucket(0).delete(key));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeStartsAgainAndAgainOnADiskThatAnotherProgramKeepsFull(boolean ofInodes) throws Exception {
        List<Path> data = List.of(small.resolve("data"));
        try (DiskCluster cluster = new DiskCluster(data, AGES)) {
            for (int i = 0; i < 3; i++) {
                cluster.bucket(0).put(key(i), content(i, 1));
            }
        }
        for (int i = 0; i < 3; i++) {
            assertThat(ofInodes ? disk.takeAllInodes() : disk.takeAllBytes()).exists();
            KeplerOptions options = KeplerOptions.inMemory("n0", InMemoryNetwork.create())
                    .store(() -> open(data.get(0)))
                    .build();
            try (KeplerNode node = KeplerNode.start(options)) {
                if (!ofInodes) {
                    assertThat(data.get(0).resolve("commitlog/spare-for-start-0"))
                            .as("a part of the reserve is kept for the next start")
                            .isNotEmptyFile();
                }
                Bucket bucket = node.cluster().bucket("files");
                try (InputStream in = bucket.open(key(i))) {
                    assertThat(in).hasBinaryContent(content(i, 1));
                }
                assertThat(bucket.delete(key(i))).isTrue();
                assertThatExceptionOfType(UnavailableException.class)
                        .isThrownBy(() -> bucket.put("new", content(9, CHUNKS_PER_FILE)))
                        .matches(UnavailableException::isNoSpace);
                if (!ofInodes) {
                    // The other program also takes what the start has left of its reserve.
                    assertThat(disk.takeAllBytes()).exists();
                }
            }
        }
    }

    private static DiskStore open(Path directory) {
        try {
            return DiskStore.open(DiskFixture.options(directory, "n0", System::currentTimeMillis));
        } catch (IOException refused) {
            throw new UncheckedIOException(refused);
        }
    }

    @Test
    void aDiskWithoutInodesIsFullUntilItHasSomeAgain() throws Exception {
        try (DiskCluster cluster = new DiskCluster(List.of(small.resolve("data")), AGES)) {

            cluster.bucket(0).put("kept", content(1, 1));
            Path intruders = disk.takeAllInodes();

            assertThatExceptionOfType(UnavailableException.class)
                    .isThrownBy(() -> cluster.bucket(0).put("new", content(2, 1)))
                    .matches(UnavailableException::isNoSpace);
            assertThat(cluster.store(0).usage().isFull()).isTrue();
            // More than a segment of the commit log holds.
            for (int i = 0; i < 3; i++) {
                DiskFixture.done(cluster.store(0).write(tables -> {
                    tables.putSetting("large", new byte[800_000]);
                    return true;
                }));
            }
            assertThat(cluster.bucket(0).delete("kept")).isTrue();

            MoreFiles.deleteRecursively(intruders, RecursiveDeleteOption.ALLOW_INSECURE);
            await().atMost(DiskCluster.PATIENCE)
                    .until(() -> !cluster.store(0).usage().isFull());
            cluster.bucket(0).put("new", content(2, 1));
        }
    }

    private static void takeEverything(Path file) throws IOException {
        byte[] block = new byte[4 * 1024];
        try (var out = Files.newOutputStream(file)) {
            while (true) {
                out.write(block);
            }
        } catch (IOException full) {
            assertThat(Files.size(file)).isGreaterThan(1 << 20);
        }
    }
}
