package io.keplerfs.cluster.repair.space;

import static io.keplerfs.cluster.repair.control.RepairControlServerTest.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.async.Thresholds;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.compare.ComparingNode;
import io.keplerfs.cluster.repair.compare.DigestServer;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.control.RepairControlServerTest;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.View;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests whom a new owner of 1,200 chunks asks, which copies it queues, and how many at a time. */
@Tag("long")
@Tag("busy")
class NewOwnerTest {
    private static final int CHUNKS = 1_200;
    private static final long SELF = 9;
    private static final RetentionTimes AGES = RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1));

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final Store store = new MemoryStore(id(SELF), Runnable::run, () -> 1);
    private long maxQueued = 100_000;
    private long epochBefore = 4;
    private Set<Long> down = Set.of();
    private Set<Long> uninformed = Set.of();
    private AntiEntropy antiEntropy;

    /** Each chunk has two references. */
    private static Store filled(long node) {
        Store filled = new MemoryStore(id(node), Runnable::run, () -> 1);
        for (int i = 0; i < CHUNKS; i++) {
            ByteBuffer bytes = ByteBuffer.allocate(8).putLong(0, i);
            ChunkId chunk = ChunkId.of(bytes.duplicate());
            filled.writeChunk(chunk, bytes);
            for (int upload : List.of(1, 2)) {
                filled.write(tables -> tables.pin(chunk, new Pin(new VersionId(new UUID(upload, 1)), "files", "key")));
            }
        }
        return filled;
    }

    private void change(List<Long> before, List<Long> now) {
        now.stream().filter(other -> other != SELF && !down.contains(other)).forEach(other -> peer(other, now));
        ComparingNode node = node(store, now);
        UUID cluster = node.context.settledView().orElseThrow().clusterId();
        View informed = new View(
                cluster,
                3,
                epochBefore,
                before.stream().map(RepairControlServerTest::member).toList());
        store.write(tables -> {
            tables.putSetting("references", informed.toBytes());
            return true;
        });
        antiEntropy = node.antiEntropy;
        antiEntropy.start();
        pass();
    }

    /** A node that only answers. It was informed in the view before, or else has no references yet. */
    private void peer(long number, List<Long> members) {
        Store disk = uninformed.contains(number) ? new MemoryStore(id(number), Runnable::run, () -> 1) : filled(number);
        ComparingNode peer = node(disk, members);
        DigestServer server = new DigestServer(
                disk,
                peer.context.views(),
                peer.antiEntropy.references,
                () -> uninformed.contains(number) ? 3 : 4,
                peer.context.queue().pace(),
                Thresholds.PRODUCTION);
        peer.context.rpc().answer(MessageKind.COMPARE, server);
    }

    private ComparingNode node(Store disk, List<Long> members) {
        return new ComparingNode(network, new SimProcess(world, 0), disk, members, AGES, maxQueued);
    }

    private void pass() {
        world.runUntil(() -> false, Duration.ofSeconds(6));
    }

    private List<Backlog> backlog() {
        return store.read(Store.Snapshot::backlog).join();
    }

    private void deliverQueued() {
        Store source = filled(1);
        for (QueueRow task :
                store.read(tables -> tables.due(null, Long.MAX_VALUE, CHUNKS)).join()) {
            ChunkId chunk = new WireReader(task.id()).chunk();
            store.writeChunk(
                    chunk,
                    source.readChunk(chunk, 0, ByteBuffer.allocate(8), false).join());
        }
        store.write(tables -> tables.dequeueAllBut(Set.of(), CHUNKS));
    }

    @Test
    void aLongQueueHoldsUpCopiesButNotReferences() {
        maxQueued = 1_000;
        change(List.of(1L, 2L, 3L), List.of(1L, 2L, SELF));
        long first = Backlog.copies(backlog());
        assertThat(first).isBetween(750L, 850L);
        assertThat(antiEntropy.informedEpoch()).isEqualTo(5);
        assertThat(antiEntropy.comparedEpoch()).isZero();

        deliverQueued();
        pass();

        assertThat(Backlog.copies(backlog())).isEqualTo(CHUNKS - first);
        assertThat(antiEntropy.comparedEpoch()).isEqualTo(5);
    }

    @Test
    void copiesForUnreachableMembersAndSmallTasksTakeNoRoom() {
        maxQueued = 1_600;
        for (int i = 0; i < 700; i++) {
            byte[] task = ByteBuffer.allocate(ChunkId.BYTES).putInt(0, i).array();
            store.write(tables -> {
                tables.enqueue(new QueueRow("greet", task, id(SELF), 1, "test", 0, 0, 0));
                tables.enqueue(new QueueRow("copy", task, id(3), 1, "test", 0, 0, 0).copying(Priority.MOVE, 1));
                return true;
            });
        }
        change(List.of(1L, 2L, 3L), List.of(1L, 2L, SELF));
        assertThat(Backlog.copies(backlog())).isEqualTo(700 + CHUNKS);
    }

    @Test
    void copiesForANewMemberAreMovesAlsoAfterTheNextRound() {
        change(List.of(1L, 2L, 3L), List.of(1L, 2L, 3L, SELF));
        antiEntropy.startNow();
        pass();
        assertThat(backlog()).extracting(Backlog::priority).containsExactly(Priority.MOVE);
    }

    @Test
    void chunksWithTwoCopiesLeftAfterAnEvictionAreMoreUrgent() {
        change(List.of(1L, 2L, 3L), List.of(1L, 2L, SELF));
        assertEachChunkIsQueuedOnce(Priority.UNDER_REPLICATED);
    }

    @Test
    void theOnlyCopiesOfAClusterThatGrowsFromOneNodeGoFirst() {
        change(List.of(1L), List.of(1L, 2L, SELF));
        assertEachChunkIsQueuedOnce(Priority.ONE_COPY_LEFT);
    }

    @Test
    void chunksWithOneCopyLeftGoFirst() {
        change(List.of(1L, 2L, 3L), List.of(1L, 4L, SELF));
        assertEachChunkIsQueuedOnce(Priority.ONE_COPY_LEFT);
    }

    @Test
    void aMajorityOfTheEarlierOwnersIsEnough() {
        down = Set.of(3L);
        change(List.of(1L, 2L, 3L), List.of(1L, 2L, 3L, SELF));
        assertThat(antiEntropy.informedEpoch()).isEqualTo(5);
    }

    @Test
    void oneEarlierOwnerIsEnoughToBeginCopiesButNotToBeInformed() {
        down = Set.of(2L);
        change(List.of(1L, 2L, 3L), List.of(1L, 2L, SELF));
        assertEachChunkIsQueuedOnce(Priority.UNDER_REPLICATED);
        assertThat(antiEntropy.informedEpoch()).isZero();
    }

    @Test
    void afterASkippedViewEveryMemberMustAnswer() {
        down = Set.of(3L);
        epochBefore = 3;
        change(List.of(1L, 2L, 3L), List.of(1L, 2L, 3L, SELF));
        assertThat(antiEntropy.informedEpoch()).isZero();
    }

    @Test
    void anEarlierOwnerCountsOnlyOnceItIsInformedItself() {
        down = Set.of(1L);
        uninformed = Set.of(3L);
        change(List.of(1L, 2L, 3L), List.of(1L, 2L, 3L, SELF));
        assertThat(antiEntropy.informedEpoch()).isZero();

        uninformed = Set.of();
        pass();

        assertThat(antiEntropy.informedEpoch()).isEqualTo(5);
    }

    private void assertEachChunkIsQueuedOnce(Priority priority) {
        assertThat(backlog()).containsExactly(new Backlog(priority, CHUNKS, CHUNKS, 8L * CHUNKS));
    }
}
