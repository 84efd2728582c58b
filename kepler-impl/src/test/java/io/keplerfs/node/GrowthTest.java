package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.sim.Figure;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Grows a cluster from three to five nodes and drains one of them, while a writer and a reader run.
 *
 * <p>No call may fail, no more chunks may move than necessary, and no surplus copy may stay. Ids and contents are fixed, so
 * each run places the chunks on the same nodes.
 */
@Tag("long")
class GrowthTest {
    private static final int CHUNK = 64 * 1024;
    private static final int FILES = 60;
    private static final int CHUNKS_PER_FILE = 10;
    private static final int COPIES = 3;
    /** Two nodes can find a missing chunk at the same moment and send it twice. */
    private static final double MAX_MOVED = 1.15;
    /** Ratio of the fullest node to the mean. It comes from the ring (docs/performance.md#scale) and from randomness with 600 chunks. */
    private static final double MAX_UNEVEN = 1.12;

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    /** Surplus copies and unused chunks are removed within seconds. */
    private static final RetentionTimes HASTY = new RetentionTimes(
            Duration.ofMillis(500),
            Duration.ofSeconds(1),
            Duration.ofSeconds(3),
            Duration.ofSeconds(3),
            Duration.ofDays(1),
            Duration.ofDays(7),
            Duration.ofSeconds(2),
            Duration.ofMinutes(5),
            Duration.ofDays(30));

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final Random ids = new Random(7);
    private final Set<ChunkId> base = new HashSet<>();
    private final List<KeplerNode> nodes = new ArrayList<>();
    private final List<CountingStore> stores = new ArrayList<>();

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    @Test
    void threeNodesBecomeFiveAndThenFourWithoutAnyFailedCall() throws Exception {
        start(3);
        nodes.get(0).cluster().createBucket(Load.BUCKET);
        for (int i = 0; i < FILES; i++) {
            nodes.get(i % 3).cluster().bucket(Load.BUCKET).put(baseName(i), content(i));
        }
        Load load = Load.start(
                nodes, IntStream.range(0, FILES).mapToObj(GrowthTest::baseName).toList());
        try {
            grow(load);
            shrink(load);
        } finally {
            load.stop();
        }
        assertThat(load.errors()).as("all but unavailable").isEmpty();
        Figure.print("growth.writes", load.writes());
        Figure.print("growth.reads", load.reads());
        Figure.print("growth.unavailable", load.unavailable());
        assertThat(load.writes()).isPositive();
        assertThat(load.reads()).isPositive();
        for (KeplerNode node : nodes) {
            for (int i = 0; i < FILES; i++) {
                assertThat(Load.read(node, baseName(i))).isEqualTo(content(i));
            }
            load.written()
                    .forEach((key, bytes) -> assertThat(Load.readNow(node, key)).isEqualTo(bytes));
        }
    }

    private void grow(Load load) throws Exception {
        resetWrites();
        start(2);
        load.use(nodes);
        check("growth.join", 1.2);
    }

    private void shrink(Load load) throws Exception {
        resetWrites();
        KeplerNode leaving = nodes.remove(1);
        load.use(nodes);
        leaving.drain(left -> {});
        leaving.close();
        stores.removeIf(store -> store.of().equals(leaving.id()));
        check("growth.drain", 0.6);
    }

    /** @param ideal copies of each chunk that must move */
    private void check(String name, double ideal) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertThat(base.stream().map(this::copies))
                        .as("copies of each chunk")
                        .allMatch(copies -> copies == COPIES));
        double moved = stores.stream().mapToLong(CountingStore::writes).sum() / (ideal * base.size());
        List<Long> chunks = stores.stream()
                .map(store -> base.stream().filter(store::has).count())
                .toList();
        double mean = chunks.stream().mapToLong(count -> count).average().orElseThrow();
        double uneven = chunks.stream().mapToLong(count -> count).max().orElseThrow() / mean;
        Figure.print(name + ".moved.per.ideal", moved);
        Figure.print(name + ".fullest.per.mean", uneven);
        assertThat(moved).as("bytes written to new owners, of what must be").isBetween(0.8, MAX_MOVED);
        assertThat(uneven).as("the fullest node over the mean").isLessThanOrEqualTo(MAX_UNEVEN);
    }

    private void resetWrites() {
        stores.forEach(CountingStore::reset);
    }

    private int copies(ChunkId chunk) {
        return (int) stores.stream().filter(store -> store.has(chunk)).count();
    }

    private void start(int more) throws Exception {
        int size = nodes.size() + more;
        while (nodes.size() < size) {
            NodeId id = new NodeId(new UUID(ids.nextLong(), ids.nextLong()));
            CountingStore store =
                    new CountingStore(new MemoryStore(id, Runnable::run, System::currentTimeMillis), base);
            stores.add(store);
            KeplerOptions.Builder options = KeplerOptions.inMemory("n" + nodes.size(), network)
                    .store(store::counted)
                    .chunkSizeBytes(CHUNK);
            if (!nodes.isEmpty()) {
                options.seeds("127.0.0.1:4000");
            }
            nodes.add(new NodeStartup(options.build(), HASTY).start());
        }
        await().atMost(TIMEOUT).untilAsserted(() -> {
            for (KeplerNode node : nodes) {
                ViewStatus view = ClusterAdmin.of(node.cluster()).views().status();
                assertThat(view.settled()).isTrue();
                assertThat(view.members()).hasSize(size);
            }
        });
    }

    private static String baseName(int file) {
        return "base-" + file;
    }

    private byte[] content(int file) {
        byte[] bytes = new byte[CHUNKS_PER_FILE * CHUNK];
        new Random(file).nextBytes(bytes);
        if (base.size() < FILES * CHUNKS_PER_FILE) {
            for (int i = 0; i < CHUNKS_PER_FILE; i++) {
                base.add(ChunkId.of(ByteBuffer.wrap(bytes, i * CHUNK, CHUNK).slice()));
            }
        }
        return bytes;
    }
}
