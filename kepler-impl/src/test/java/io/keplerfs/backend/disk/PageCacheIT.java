package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.RepairJob;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests on nodes with disks and sockets that bulk work leaves the page cache to the host. */
@Tag("long")
class PageCacheIT {
    private static final int MIB = 1 << 20;
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final PutOptions ALL = PutOptions.defaults().withDurability(Durability.ALL);

    private final List<KeplerNode> nodes = new ArrayList<>();

    @TempDir
    private Path home;

    @AfterEach
    void stop() {
        nodes.forEach(KeplerNode::close);
    }

    private KeplerNode start(String label) throws IOException {
        KeplerOptions.Builder options =
                KeplerOptions.local(label, home.resolve(label)).gossipPort(0).transferPort(0);
        if (!nodes.isEmpty()) {
            options.seeds("127.0.0.1:" + nodes.get(0).address().gossipPort());
        }
        KeplerNode node = KeplerNode.start(options.build());
        nodes.add(node);
        return node;
    }

    private List<Long> cachedBytes() throws IOException {
        List<Long> ofEachNode = new ArrayList<>();
        for (int i = 0; i < nodes.size(); i++) {
            ofEachNode.add(PageCache.bytesOf(home.resolve("n" + i + "/chunks")));
        }
        return ofEachNode;
    }

    private static void putParts(Bucket files, String key, int parts) throws IOException {
        PartUpload upload = files.beginParts(key, ALL);
        for (int number = 1; number <= parts; number++) {
            upload.put(number, new ByteArrayInputStream(randomBytes(5 * MIB, key.hashCode() + number)), ALL);
        }
        upload.complete(ALL);
    }

    private static void scrub(KeplerNode node) throws IOException {
        ClusterRepair repair = ClusterAdmin.of(node.cluster()).repair();
        Instant begun = Instant.now();
        repair.start(RepairJob.SCRUB);
        await().atMost(PATIENCE)
                .until(() -> repair.status().nodes().stream()
                        .allMatch(status -> status.job(RepairJob.SCRUB)
                                .flatMap(JobProgress::lastFinished)
                                .filter(begun::isBefore)
                                .isPresent()));
    }

    @Test
    void uploadsRepairAndTheScrubCacheNoMoreThanReadsHaveEarned() throws Exception {
        PageCache.assumeDirectIo(home);
        KeplerNode first = start("n0");
        Bucket files = first.cluster().createBucket("files");
        putParts(files, "parts", 2);
        files.put("uneven", randomBytes(MIB + (128 << 10), 1));
        assertThat(cachedBytes()).as("after a multipart upload").containsOnly(0L);

        start("n1");
        start("n2");
        assertThat(first.awaitRedundant(3, PATIENCE)).isTrue();
        assertThat(cachedBytes()).as("after repair").containsOnly(0L);
        scrub(first);
        assertThat(cachedBytes()).as("after a scrub").containsOnly(0L);

        byte[] photo = randomBytes(MIB / 2, 2);
        files.put("photo", photo, ALL);
        assertThat(cachedBytes())
                .as("after a put that follows repair and a scrub")
                .containsOnly(0L);
        // A stream that is compared byte by byte can count as slow, and then gets small pieces through the cache.
        assertThat(files.get("photo")).isEqualTo(photo);
        files.put("long", randomBytes(16 * MIB, 3), ALL);
        assertThat(cachedBytes()).as("after a long upload with credit").containsOnly(0L);

        putParts(files, "more parts", 4);
        // Any owner may have served the get, and so have credit for two of the four ends of parts.
        assertThat(cachedBytes()).contains(2L * MIB).isSubsetOf(0L, 2L * MIB);
    }
}
