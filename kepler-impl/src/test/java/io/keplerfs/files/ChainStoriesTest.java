package io.keplerfs.files;

import static io.keplerfs.cluster.rpc.MessageKind.CHUNK_CHAIN;
import static io.keplerfs.cluster.rpc.MessageKind.CHUNK_PUT;
import static io.keplerfs.cluster.rpc.MessageKind.CHUNK_RECEIPT;
import static io.keplerfs.files.VirtualCluster.carriesChunk;
import static io.keplerfs.files.VirtualCluster.chunks;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.primitives.Bytes;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Measure;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Puts files through node 1, whose link carries one chunk after the other, while owners in its chains fail. */
@NullMarked
class ChainStoriesTest {
    private static final int CHUNKS = 40;
    private static final int LINK_MILLIS = 100;
    private static final Duration ONE_COPY = Duration.ofMillis(CHUNKS * LINK_MILLIS);
    private static final PutOptions ALL = PutOptions.defaults().withDurability(Durability.ALL);

    /** A cluster whose nodes each have a link with a queue. */
    private static final class Story {
        final VirtualCluster cluster;
        final Multiset<MessageKind> sent = HashMultiset.create();
        /** How long a chunk takes on the link of a node, where that is not {@link #LINK_MILLIS}. */
        final Map<NodeId, Integer> slowMillis = new HashMap<>();

        private final Map<NodeId, Double> freeAtMillis = new HashMap<>();
        Courier trouble = (from, to, kind) -> 0;
        int chunksFromCoordinator;
        int linkMillis = LINK_MILLIS;
        private int files;

        Story(int nodes) {
            this(new VirtualCluster(nodes, FormatLevel.NEWEST));
        }

        Story(VirtualCluster cluster) {
            this.cluster = cluster;
            cluster.network.courier(this::carry);
        }

        private double carry(NodeId from, NodeId to, MessageKind kind) {
            if (from.equals(to)) {
                return 0;
            }
            sent.add(kind);
            double extra = trouble.delayMillis(from, to, kind);
            if (!carriesChunk(kind) || extra == Courier.LOST) {
                return extra;
            }
            chunksFromCoordinator += from.equals(id(1)) ? 1 : 0;
            NodeId narrowest = slowMillis.containsKey(to) ? to : from;
            double now = cluster.loop.nowNanos() / 1e6;
            double arrival = Math.max(now, freeAtMillis.getOrDefault(narrowest, 0.0))
                    + slowMillis.getOrDefault(narrowest, linkMillis);
            freeAtMillis.put(narrowest, arrival);
            return arrival - now + extra;
        }

        NodeId id(int node) {
            return cluster.node(node).id();
        }

        byte[] fresh(int bytes) {
            byte[] content = new byte[bytes];
            new Random(files++).nextBytes(content);
            return content;
        }

        byte[] fresh() {
            return fresh(CHUNKS * VirtualCluster.CHUNK);
        }

        Duration put(byte[] content, PutOptions options) {
            long before = cluster.loop.nowNanos();
            cluster.await(cluster.putLater(1, "file", content, options));
            return Duration.ofNanos(cluster.loop.nowNanos() - before);
        }

        Duration put(byte[] content) {
            return put(content, PutOptions.defaults());
        }

        /** Counts the running nodes that have the chunk and a reference to it. */
        long replicas(ChunkId chunk) {
            return IntStream.rangeClosed(1, cluster.nodes.size())
                    .filter(node -> cluster.node(node).isUp() && cluster.isLive(node, chunk))
                    .filter(node -> cluster.references(node, chunk).stream().anyMatch(Reference::isLive))
                    .count();
        }

        void assertReplicas(byte[] content, long least) {
            assertThat(chunks(content))
                    .allSatisfy(chunk -> assertThat(replicas(chunk)).isGreaterThanOrEqualTo(least));
        }

        double metric(String name) {
            return cluster.node(1).parts.chunkWriter().measures().stream()
                    .filter(measure -> measure.name().equals(name))
                    .mapToDouble(Measure::value)
                    .sum();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 6})
    void theCoordinatorSendsEachByteOnce(int nodes) {
        Story story = new Story(nodes);
        byte[] content = story.fresh();

        Duration taken = story.put(content);
        story.cluster.pass(Duration.ofSeconds(20));

        assertThat((double) story.chunksFromCoordinator / CHUNKS).isBetween(1.0, 1.1);
        assertThat(taken).isLessThan(ONE_COPY.multipliedBy(100).dividedBy(85));
        assertThat(story.metric("kepler_chain_chunks_total")).isEqualTo(CHUNKS);
        assertThat(story.metric("kepler_chain_fallbacks_total")).isZero();
        story.assertReplicas(content, 3);
        assertThat(story.cluster.get(2, "file")).isEqualTo(content);
    }

    @Test
    void ownersThatHaveAChunkAreLeftOut() {
        Story story = new Story(6);
        byte[] content = story.fresh();
        story.put(content, ALL);
        story.sent.clear();

        story.put(content, ALL);

        assertThat(story.sent).doesNotContain(CHUNK_CHAIN, CHUNK_PUT);
    }

    @ParameterizedTest
    @CsvSource({"25, 1, 0", "25, 8, 15", "5, 8, 0"})
    void onlyASmallChunkThatIsNeitherAloneNorTinyTakesAChain(int lastBytes, int puts, int chained) {
        Story story = new Story(3);
        byte[] known = story.fresh(VirtualCluster.CHUNK);
        story.put(known, ALL);
        double before = story.metric("kepler_chain_chunks_total");

        for (int round = 0; round < 2; round++) {
            List<CompletableFuture<FileInfo>> calls = IntStream.range(0, puts)
                    .mapToObj(number -> story.cluster.putLater(1, "file" + number, tail(story, known, lastBytes)))
                    .toList();
            calls.forEach(story.cluster::await);
        }

        assertThat(story.metric("kepler_chain_chunks_total") - before).isEqualTo(chained);
    }

    /** A file that would be inline begins with a chunk that the owners have. */
    private static byte[] tail(Story story, byte[] known, int bytes) {
        return bytes > 10 ? story.fresh(bytes) : Bytes.concat(known, story.fresh(bytes));
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "3, 3", "6, 2", "6, 4"})
    void anOwnerThatDiesInTheMiddleFailsNoPutAndGetsItsChunksLater(int nodes, int victim) {
        Story story = new Story(nodes);
        byte[] content = story.fresh();
        story.cluster.loop.after(Duration.ofMillis(1_050), story.cluster.node(victim)::crash);

        assertThat(story.put(content)).isLessThan(ONE_COPY.multipliedBy(2));

        story.assertReplicas(content, 2);
        story.cluster.node(victim).restart();
        story.cluster.pass(Duration.ofMinutes(1));
        story.assertReplicas(content, 3);
    }

    /** The moments lie before, between and after the arrival of a chunk and its receipt. */
    @ParameterizedTest
    @CsvSource({"3, 2, 0", "3, 2, 1010", "3, 2, 1050", "3, 3, 0", "3, 3, 1050", "6, 2, 0", "6, 2, 1010", "6, 4, 1050"})
    void aFrozenOwnerCostsAMoment(int nodes, int victim, int atMillis) {
        Story story = new Story(nodes);
        byte[] content = story.fresh();
        story.cluster.loop.after(
                Duration.ofMillis(atMillis),
                () -> story.cluster.node(victim).process.pause(Duration.ofSeconds(30)));

        assertThat(story.put(content)).isLessThan(ONE_COPY.multipliedBy(2));

        story.cluster.pass(Duration.ofSeconds(90));
        story.assertReplicas(content, 3);
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "3, 3", "6, 2", "6, 4"})
    void aSlowOwnerGoesLast(int nodes, int victim) {
        Story story = new Story(nodes);
        story.put(story.fresh(), ALL);
        story.slowMillis.put(story.id(victim), 10 * LINK_MILLIS);

        assertThat(story.put(story.fresh())).isLessThan(ONE_COPY.multipliedBy(2));
        assertThat(story.put(story.fresh())).isLessThan(ONE_COPY.multipliedBy(5).dividedBy(4));
    }

    /** No chunk takes long enough for a stall. Only the comparison with the other owner shows that this one is slow. */
    @Test
    void aHeadWithATenthOfAFastLinkGoesLast() {
        Story story = new Story(3);
        story.linkMillis = 5;
        story.slowMillis.put(story.id(2), 50);
        int chunks = 200;

        Duration taken = story.put(story.fresh(chunks * VirtualCluster.CHUNK));

        assertThat(taken).isLessThan(Duration.ofMillis(2L * chunks * story.linkMillis));
    }

    @Test
    void anOwnerThatHasRecoveredIsAHeadAgainAfterHalfAMinute() {
        Story story = new Story(3);
        story.slowMillis.put(story.id(2), 10 * LINK_MILLIS);
        story.put(story.fresh());
        story.slowMillis.clear();
        story.cluster.pass(Duration.ofSeconds(90));
        Multiset<NodeId> heads = HashMultiset.create();
        story.trouble = (from, to, kind) -> {
            heads.add(to, kind == CHUNK_CHAIN && from.equals(story.id(1)) ? 1 : 0);
            return 0;
        };

        story.put(story.fresh());

        assertThat(heads.count(story.id(2))).isGreaterThan(CHUNKS / 2);
    }

    @Test
    void aSlowOwnerThatIsNeededGetsFewChunksTwice() {
        Story story = new Story(3);
        story.slowMillis.put(story.id(3), 6 * LINK_MILLIS);

        assertThat(story.put(story.fresh(), ALL))
                .isLessThan(ONE_COPY.multipliedBy(6 * 5).dividedBy(4));
    }

    @Test
    void ownersThatCannotReachEachOtherAreServedDirectly() {
        Story story = new Story(3);
        story.cluster.network.cut(story.id(2), story.id(3));
        story.cluster.network.cut(story.id(3), story.id(2));
        byte[] content = story.fresh();

        story.put(content, ALL);

        story.assertReplicas(content, 3);
        assertThat(story.metric("kepler_chain_fallbacks_total")).isEqualTo(CHUNKS);
    }

    @Test
    void aHeadThatSwallowsChunksHoldsUpNobodyUntilItsTimeout() {
        Story story = new Story(3);
        story.trouble = (from, to, kind) -> kind == CHUNK_CHAIN && !from.equals(story.id(1)) ? Courier.LOST : 0;
        byte[] content = story.fresh(3 * VirtualCluster.CHUNK);

        assertThat(story.put(content, ALL)).isLessThan(Duration.ofSeconds(7));

        story.assertReplicas(content, 3);
    }

    @Test
    void aLostReceiptCostsAPinAndNoBytes() {
        Story story = new Story(3);
        story.trouble = (from, to, kind) -> kind == CHUNK_RECEIPT ? Courier.LOST : 0;
        byte[] content = story.fresh(VirtualCluster.CHUNK);

        story.put(content, ALL);

        story.assertReplicas(content, 3);
        assertThat(story.chunksFromCoordinator).isOne();
    }

    @Test
    void theChunksOfADeadCoordinatorAreIntentsThatEnd() {
        Story story = new Story(new VirtualCluster(3));
        byte[] content = story.fresh(VirtualCluster.CHUNK);
        ChunkId chunk = chunks(content).get(0);
        var unused = story.cluster.putLater(1, "file", content);
        story.cluster.until(() -> story.sent.contains(CHUNK_CHAIN));

        story.cluster.node(1).crash();
        story.cluster.pass(Duration.ofSeconds(1));

        for (int owner = 2; owner <= 3; owner++) {
            assertThat(story.cluster.references(owner, chunk))
                    .extracting(Reference::state)
                    .containsExactly(Reference.State.INTENT);
        }
        story.cluster.node(1).restart();
        story.cluster.pass(VirtualCluster.DAY.plus(VirtualCluster.HOUR.multipliedBy(5)));
        assertThat(story.cluster.liveBytes()).isZero();
    }
}
