package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.ClusterStatus;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Member;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests five nodes of which two are cut off from the other three. LongPartitionTest lets the time of an eviction pass. */
@Tag("long")
class PartitionTest {
    private static final int CHUNK = 64 * 1024;
    private static final int INLINE = 1024;
    private static final int FILES = 40;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();

    @BeforeEach
    void startFiveNodes() throws Exception {
        for (String label : List.of("a", "b", "c", "d", "e")) {
            var options =
                    KeplerOptions.inMemory(label, network).chunkSizeBytes(CHUNK).inlineLimitBytes(INLINE);
            nodes.add(KeplerNode.start(
                    nodes.isEmpty()
                            ? options.build()
                            : options.seeds("127.0.0.1:4000").build()));
        }
        awaitSettled();
        nodes.get(0).cluster().createBucket("files");
        for (KeplerNode node : nodes) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> node.cluster().buckets().size() == 1);
        }
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    private void awaitSettled() {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            for (KeplerNode node : nodes) {
                ClusterStatus status = node.cluster().status();
                assertThat(status.settled()).isTrue();
                assertThat(status.queued()).isZero();
                assertThat(status.members())
                        .filteredOn(member -> member.owner() && member.state() == MemberState.ALIVE)
                        .hasSize(5);
            }
        });
    }

    private Bucket at(int node) {
        return nodes.get(node).cluster().bucket("files");
    }

    private static byte[] content(String key) {
        byte[] bytes = new byte[2 * CHUNK];
        new Random(key.hashCode()).nextBytes(bytes);
        return bytes;
    }

    private static byte[] read(Bucket bucket, String key) throws IOException {
        try (InputStream in = bucket.open(key)) {
            return in.readAllBytes();
        }
    }

    /** Number of owners of a file among the three nodes. */
    private int ownersAmongTheThree(String key) throws IOException {
        Set<NodeId> three =
                Set.of(nodes.get(0).id(), nodes.get(1).id(), nodes.get(2).id());
        return (int) ClusterAdmin.of(nodes.get(0).cluster()).manifestOwners("files", key).stream()
                .map(Member::id)
                .filter(three::contains)
                .count();
    }

    /** Splits the files by whether the three nodes have a majority of their owners. */
    private Map<Boolean, List<String>> keysByMajority(String prefix) throws IOException {
        Map<Boolean, List<String>> keys = new HashMap<>(Map.of(true, new ArrayList<>(), false, new ArrayList<>()));
        for (int i = 0; i < FILES; i++) {
            keys.get(ownersAmongTheThree(prefix + i) >= 2).add(prefix + i);
        }
        return keys;
    }

    @Test
    void eachSideServesTheFilesForWhichItHasAMajorityAndAllAgreeAfterwards() throws Exception {
        for (int i = 0; i < FILES; i++) {
            at(i % 5)
                    .put(
                            "before-" + i,
                            content("before-" + i),
                            PutOptions.defaults().withDurability(Durability.ALL));
        }
        awaitSettled();
        Map<String, Long> chunksBefore = chunks();
        long epoch = nodes.get(0).cluster().status().epoch();
        Map<Boolean, List<String>> keys = keysByMajority("during-");

        network.split(Set.of(nodes.get(3).id(), nodes.get(4).id()));
        awaitSeenDead();

        Map<String, byte[]> acked = new HashMap<>();
        for (String key : keys.get(true)) {
            byte[] small = key.getBytes(StandardCharsets.UTF_8);
            at(0).put(key, small);
            acked.put(key, small);
            assertThat(read(at(2), key)).isEqualTo(small);
            // The other side has a majority of the owners, so the call is refused at once and not after a timeout.
            assertThatThrownBy(() -> at(3).put(key, new byte[] {1})).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> at(4).find(key)).isInstanceOf(UnavailableException.class);
        }
        for (String key : keys.get(false)) {
            assertThatThrownBy(() -> at(0).put(key, new byte[] {1})).isInstanceOf(UnavailableException.class);
            at(3).put(key, new byte[] {3});
            acked.put(key, new byte[] {3});
        }
        assertThatThrownBy(() -> at(4).list("").iterator().hasNext()).hasCauseInstanceOf(UnavailableException.class);
        for (int i = 0; i < FILES; i++) {
            String key = "before-" + i;
            if (!keysHere(key).isEmpty()) {
                assertThat(at(keysHere(key).get(0))
                                .snapshot(key, GetOptions.local())
                                .info()
                                .sizeBytes())
                        .isEqualTo(2 * CHUNK);
            }
        }
        at(4).put("fast", new byte[] {4}, PutOptions.defaults().withDurability(Durability.FAST));
        acked.put("fast", new byte[] {4});

        assertThat(chunks()).as("nobody copies anything because of a partition").isEqualTo(chunksBefore);
        assertThat(nodes)
                .allSatisfy(node -> assertThat(node.cluster().status().epoch()).isEqualTo(epoch));

        network.unite();
        awaitSettled();
        for (KeplerNode node : nodes) {
            for (Map.Entry<String, byte[]> file : acked.entrySet()) {
                await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .untilAsserted(() -> assertThat(read(node.cluster().bucket("files"), file.getKey()))
                                .as("%s through %s", file.getKey(), node.id())
                                .isEqualTo(file.getValue()));
            }
            for (int i = 0; i < FILES; i++) {
                assertThat(read(node.cluster().bucket("files"), "before-" + i)).isEqualTo(content("before-" + i));
            }
        }
        assertThat(nodes)
                .allSatisfy(node -> assertThat(node.cluster().status().epoch()).isEqualTo(epoch));
    }

    /** Finds the owners of the manifest among the two nodes that were cut off. */
    private List<Integer> keysHere(String key) throws IOException {
        List<NodeId> owners = ClusterAdmin.of(nodes.get(3).cluster()).manifestOwners("files", key).stream()
                .map(Member::id)
                .toList();
        return IntStream.of(3, 4)
                .filter(node -> owners.contains(nodes.get(node).id()))
                .boxed()
                .toList();
    }

    private void awaitSeenDead() {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(deadAt(0)).isEqualTo(2);
            assertThat(deadAt(3)).isEqualTo(3);
        });
    }

    private long deadAt(int node) throws IOException {
        return nodes.get(node).cluster().members().stream()
                .filter(member -> member.state() == MemberState.DEAD)
                .count();
    }

    /** Number of chunks that each node reports for its disk. */
    private Map<String, Long> chunks() throws IOException {
        Map<String, Long> counts = new TreeMap<>();
        for (KeplerNode node : nodes) {
            node.cluster().members().stream()
                    .filter(member -> member.id().equals(node.id()))
                    .forEach(member -> counts.put(member.label(), member.chunks()));
        }
        return counts;
    }
}
