package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.MergeAdvice;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Founds clusters that cannot see each other, gives them files, and lets them meet. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class ClusterMergeTest {
    private static final int CHUNK = 64 * 1024;

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    /** Starts nodes that see each other and no other node. */
    private List<KeplerNode> found(int size) throws Exception {
        List<Store> stores = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            stores.add(network.newStore());
        }
        network.split(new HashSet<>(stores.stream().map(Store::nodeId).toList()));
        List<KeplerNode> cluster = new ArrayList<>();
        for (Store store : stores) {
            var options = KeplerOptions.inMemory("n" + nodes.size(), network)
                    .store(() -> store)
                    .chunkSizeBytes(CHUNK);
            if (!cluster.isEmpty()) {
                options.seeds("127.0.0.1:4000");
            }
            cluster.add(KeplerNode.start(options.build()));
            nodes.add(cluster.get(cluster.size() - 1));
        }
        awaitOwners(cluster, size);
        return cluster;
    }

    private static void awaitOwners(List<KeplerNode> cluster, int size) {
        eventually().untilAsserted(() -> {
            for (KeplerNode node : cluster) {
                assertThat(node.cluster().status().settled()).isTrue();
                assertThat(node.cluster().status().members())
                        .filteredOn(member -> member.owner())
                        .hasSize(size);
            }
        });
    }

    private static ConditionFactory eventually() {
        return Awaitility.await().atMost(Duration.ofSeconds(90)).ignoreExceptions();
    }

    private static byte[] content(String key, int size) {
        byte[] bytes = new byte[size];
        new Random(key.hashCode()).nextBytes(bytes);
        return bytes;
    }

    @Test
    void theFilesOfBothClustersAreInOneAfterwards() throws Exception {
        Bucket large = found(3).get(0).cluster().createBucket("photos");
        Bucket small = found(2).get(0).cluster().createBucket("letters");
        Bucket alsoSmall = nodes.get(4).cluster().createBucket("photos");
        large.put("large", content("large", 3 * CHUNK));
        large.put("both", content("earlier", 2 * CHUNK));
        small.put("tiny", content("tiny", 10));
        small.put("big", content("big", 5 * CHUNK));
        small.put("gone", content("gone", CHUNK));
        small.delete("gone");
        FileInfo later = alsoSmall.put("both", content("later", 2 * CHUNK));

        network.unite();
        eventually().until(() -> MergeAdvice.follow(nodes.get(1).cluster()));

        awaitOwners(nodes, 5);
        for (KeplerNode node : nodes) {
            eventually().untilAsserted(() -> {
                assertThat(node.cluster().buckets())
                        .extracting(BucketInfo::name)
                        .containsExactlyInAnyOrder("photos", "letters");
                Bucket photos = node.cluster().bucket("photos");
                Bucket letters = node.cluster().bucket("letters");
                assertThat(photos.get("large")).isEqualTo(content("large", 3 * CHUNK));
                assertThat(photos.get("both")).isEqualTo(content("later", 2 * CHUNK));
                assertThat(photos.head("both", GetOptions.defaults()).etag()).isEqualTo(later.etag());
                assertThat(photos.head("both", GetOptions.defaults()).modifiedAt())
                        .isEqualTo(later.modifiedAt());
                assertThat(letters.get("tiny")).isEqualTo(content("tiny", 10));
                assertThat(letters.get("big")).isEqualTo(content("big", 5 * CHUNK));
                assertThat(letters.list("")).extracting(FileInfo::key).containsExactly("big", "tiny");
                assertThat(photos.conflicts().list(""))
                        .extracting(conflict -> conflict.loser().key())
                        .containsExactly("both");
                assertThat(letters.conflicts().list("")).isEmpty();
            });
        }
        assertThat(Set.copyOf(nodes)).hasSize(5);
    }
}
