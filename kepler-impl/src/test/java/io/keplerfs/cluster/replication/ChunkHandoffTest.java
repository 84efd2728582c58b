package io.keplerfs.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Checks a node that must bring a chunk to one of two owners. It has no copy itself, and the other owner is the source. */
class ChunkHandoffTest {
    private static final NodeId SELF = new NodeId(new UUID(0, 1));
    private static final NodeId TARGET = new NodeId(new UUID(0, 2));
    private static final NodeId SOURCE = new NodeId(new UUID(0, 3));
    private static final Pin PIN = new Pin(new VersionId(new UUID(5, 6)), "files", "key");
    private static final ByteBuffer BYTES = ByteBuffer.allocate(4_000_000);

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final SimProcess loop = new SimProcess(world, 0);
    private final Store store = new MemoryStore(SELF, Runnable::run, () -> 1);
    private final Bandwidth bandwidth = new Bandwidth(loop, Bandwidth.LEAST);
    private ReplicationQueue queue;
    private ChunkHandoff delivery;
    private int pins;
    private int puts;
    private boolean sourceAnswers;
    private boolean sourceLacksIt;
    private boolean targetStores;
    private NodeId target = TARGET;
    private List<NodeId> members = List.of(TARGET, SOURCE);

    private void begin() {
        Rpc rpc = network.attach(SELF, loop);
        new ChunkServer(rpc, store, (tables, upload) -> false).start();
        Rpc source = network.attach(SOURCE, loop);
        source.serve(MessageKind.CHUNK_GET, (from, head, body, responder) -> {
            if (sourceAnswers) {
                responder.respond(
                        new Message(ChunkMessages.code(ChunkMessages.FOUND).head(), BYTES.duplicate()));
            } else if (sourceLacksIt) {
                responder.respond(ChunkMessages.code(ChunkMessages.MISSING));
            } else {
                responder.fail("its disk does not answer");
            }
        });
        Rpc other = network.attach(TARGET, loop);
        other.serve(MessageKind.PIN, (from, head, body, responder) -> {
            pins++;
            responder.respond(ChunkMessages.code(ChunkMessages.NEEDED));
        });
        other.serve(
                MessageKind.CHUNK_GET,
                (from, head, body, responder) -> responder.respond(ChunkMessages.code(ChunkMessages.MISSING)));
        other.serve(MessageKind.CHUNK_PUT, (from, head, body, responder) -> {
            puts++;
            if (targetStores) {
                responder.respond(ChunkMessages.code(0));
            } else {
                responder.fail("its disk fails");
            }
        });
        queue = new ReplicationQueue(loop, rpc, store, () -> Set.of(TARGET, SOURCE), Long.MAX_VALUE);
        delivery = new ChunkHandoff(loop, rpc, store, queue, views(rpc), bandwidth);
        queue.start();
        delivery.hint(new ChunkRef(ChunkId.of(BYTES.duplicate()), 4_000_000), PIN, List.of(target), "test");
    }

    private Views views(Rpc rpc) {
        UUID cluster = new UUID(7, 7);
        View view = new View(
                cluster, 3, 5, members.stream().map(ChunkHandoffTest::member).toList());
        WireWriter ownership = new WireWriter();
        view.write(ownership);
        ownership.bool(false).list(view.ids(), WireWriter::node);
        store.write(tables -> {
            tables.putSetting("cluster", new WireWriter().uuid(cluster).toBytes());
            tables.putSetting("ownership", ownership.toBytes());
            return true;
        });
        Views views = new Views(loop, rpc, store, Release.THIS, true);
        views.load();
        return views;
    }

    private static ViewMember member(NodeId id) {
        NodeAddress address = new NodeAddress("n", 0, 1, 1);
        return ViewMember.of(new MemberInfo(id, "n", "", 1, address, 1, MemberState.ALIVE));
    }

    private void pass(Duration time) {
        world.runUntil(() -> false, time);
    }

    @Test
    void aCopyThatItsTargetCannotStoreIsRetriedLessAndLessOften() {
        bandwidth.throttle(Bandwidth.MOST);
        sourceAnswers = true;
        begin();
        pass(Duration.ofMinutes(2));
        assertThat(puts).isBetween(3, 10);
    }

    @Test
    void aCopyThatSucceedsIsMadeAndCountedOnce() {
        sourceAnswers = true;
        targetStores = true;
        begin();
        pass(Duration.ofMinutes(2));
        assertThat(pins).isEqualTo(1);
        assertThat(queue.counts().copiesDone()).isEqualTo(1);
        assertThat(store.read(Store.Snapshot::queued).join()).isZero();
    }

    @Test
    void aCopyWithoutASourceIsRetriedLessAndLessOftenAndUsesNoBandwidth() {
        begin();
        pass(Duration.ofMinutes(2));
        assertThat(pins).isBetween(3, 10);
        assertThat(bandwidth.take(Priority.MOVE, 1)).as("the line is free").isDone();
    }

    /** The file was deleted while the target was away, and its chunks were collected. */
    @Test
    void aCopyOfAChunkThatNoNodeHasAnyMoreIsNotRetried() {
        sourceLacksIt = true;
        begin();
        pass(Duration.ofSeconds(1));
        assertThat(pins).isEqualTo(1);
        assertThat(store.read(queue::owes)).isCompletedWithValue(false);
    }

    @Test
    void aTargetThatCanBeReachedAgainIsServedSoon() {
        sourceAnswers = true;
        targetStores = true;
        begin();
        boolean[] away = {true};
        queue.handle(
                "greet",
                task -> away[0]
                        ? CompletableFuture.failedFuture(TransportException.notDelivered("no connection", null))
                        : CompletableFuture.completedFuture(null));
        queue.add(List.of(queue.task("greet", new byte[1], TARGET, 1, "test")));
        pass(Duration.ofMinutes(10));
        away[0] = false;
        pass(Duration.ofSeconds(3));
        assertThat(store.read(Store.Snapshot::queued).join()).isZero();
    }

    /** Each request releases some of them. */
    @Test
    void allReferencesOfALargeUploadAreReleased() {
        begin();
        Pin huge = new Pin(new VersionId(new UUID(7, 8)), "films", "huge");
        int chunks = 2 * UploadReferences.STEP + 1;
        store.write(tables -> {
            for (int i = 0; i < chunks; i++) {
                tables.pin(ChunkId.of(ByteBuffer.allocate(4).putInt(0, i)), huge);
            }
            return true;
        });

        delivery.release(huge.upload(), List.of(SELF));
        pass(Duration.ofSeconds(5));

        assertThat(store.read(tables -> tables.referencesAfter(null, 2 * chunks))
                        .join())
                .hasSize(chunks)
                .noneMatch(Reference::isLive);
    }

    @Test
    void aCopyWithoutAReachableSourceFailsAtOnce() {
        members = List.of(SELF, new NodeId(new UUID(0, 4)));
        target = SELF;
        begin();
        pass(Duration.ofSeconds(20));
        assertThat(store.read(tables -> tables.due(SELF, Long.MAX_VALUE, 1)).join())
                .singleElement()
                .satisfies(task -> assertThat(task.attempts()).isBetween(3, 6));
    }
}
