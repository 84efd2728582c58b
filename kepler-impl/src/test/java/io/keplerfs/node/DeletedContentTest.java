package io.keplerfs.node;

import static io.keplerfs.node.DiskCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.backend.disk.LogFixture;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.view.FormerRegisters;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches every byte of three data directories for what was deleted or replaced. */
@Tag("long")
class DeletedContentTest {
    private static final RetentionTimes SHORT = RetentionTimes.of(Duration.ofSeconds(1), Duration.ofSeconds(1));

    /** In a row, in the log alone, and in chunks. */
    private static final List<Integer> SIZES = List.of(40, 20_000, 5 * DiskCluster.CHUNK);

    @TempDir
    private Path home;

    private List<Path> directories() {
        return Stream.of("a", "b", "c").map(home::resolve).toList();
    }

    private static byte[] content(String name, int size) {
        byte[] mark = ("content of " + name).getBytes(UTF_8);
        byte[] bytes = Arrays.copyOf(DiskCluster.content(name.hashCode(), 5), size);
        System.arraycopy(mark, 0, bytes, 0, mark.length);
        return bytes;
    }

    /** Returns what a search of the disks finds of this file. */
    private static List<String> put(Bucket bucket, String key, String name, int size, PutOptions options)
            throws IOException {
        bucket.put(key, content(name, size), options.withMetadata(Map.of("filename", "name of " + name)));
        return List.of("content of " + name, "name of " + name);
    }

    private List<String> found(List<String> marks) throws IOException {
        String bytes = LogFixture.bytesIn(home);
        return marks.stream().filter(bytes::contains).toList();
    }

    /** The wiping begins after the retention of the trash, and hourly rounds precede it. */
    @Test
    void theDefaultsLeaveHoursToSpareWithinTwoDays() {
        KeplerOptions defaults = KeplerOptions.local("a", home).build();

        assertThat(List.of(defaults.collectAfter(), FormerRegisters.KEEP_ASIDE))
                .allSatisfy(wait -> assertThat(wait.plus(defaults.trashRetention()))
                        .isLessThan(Duration.ofDays(2).minusHours(6)));
    }

    @Test
    void deletedAndReplacedFilesLeaveAllDisksAndThenTheNodesRest() throws IOException {
        List<String> gone = new ArrayList<>();
        List<String> kept = new ArrayList<>();
        PutOptions usual = PutOptions.defaults();
        try (DiskCluster cluster = new DiskCluster(directories(), SHORT)) {
            Bucket bucket = cluster.bucket(0);
            for (int size : SIZES) {
                gone.addAll(put(bucket, "deleted/" + size, "deleted " + size + ".", size, usual));
                gone.addAll(put(bucket, "replaced/" + size, "replaced " + size + ".", size, usual));
                gone.addAll(
                        put(bucket, "fast/" + size, "fast " + size + ".", size, usual.withDurability(Durability.FAST)));
            }
            assertThat(found(gone)).isEqualTo(gone);

            for (int size : SIZES) {
                cluster.bucket(1).delete("deleted/" + size);
                kept.addAll(put(cluster.bucket(2), "replaced/" + size, "new " + size + ".", size, usual));
                bucket.delete("fast/" + size);
            }

            await().atMost(PATIENCE)
                    .pollInterval(Duration.ofSeconds(1))
                    .ignoreExceptions()
                    .untilAsserted(() -> assertThat(found(gone)).isEmpty());
            for (int size : SIZES) {
                assertThat(cluster.read(1, "replaced/" + size)).isEqualTo(content("new " + size + ".", size));
            }
            await("no pass of the wiper is due or running")
                    .atMost(PATIENCE)
                    .during(Duration.ofSeconds(5))
                    .until(() -> isAtRest(cluster));
        }
        assertThat(found(gone)).isEmpty();
        assertThat(found(kept)).isEqualTo(kept);
    }

    private static boolean isAtRest(DiskCluster cluster) {
        return Stream.of(0, 1, 2)
                .allMatch(node -> cluster.store(node)
                        .read(tables ->
                                !((SqlTransaction) tables).tables().wipes().isDue(Long.MAX_VALUE, 0))
                        .join());
    }
}
