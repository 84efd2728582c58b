package io.keplerfs.cluster.repair.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.repair.UploadsElsewhere;
import io.keplerfs.cluster.repair.audit.CopyRecovery.Outcome;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.control.RepairControlServerTest;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ChunkServer;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests what one of three owners does about a lost copy, under virtual time. The queue delivers nothing. */
class CopyRecoveryTest {
    private static final NodeId SELF = id(1);
    private static final Pin PIN = new Pin(new VersionId(new UUID(1, 1)), "files", "key");
    private static final ByteBuffer BYTES = ByteBuffer.wrap(new byte[] {1, 2, 3});
    private static final ChunkId CHUNK = ChunkId.of(BYTES.duplicate());

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final SimProcess loop = new SimProcess(world, 0);
    private final Set<ChunkId> quarantined = new HashSet<>(Set.of(CHUNK));
    private final Store store = quarantining(new MemoryStore(SELF, Runnable::run, () -> 1), quarantined);
    private final Rpc rpc = network.attach(SELF, loop);
    private final ReplicationQueue queue = new ReplicationQueue(loop, rpc, store, () -> Set.of(id(2)), Long.MAX_VALUE);
    private int asked;

    private static NodeId id(long number) {
        return new NodeId(new UUID(0, number));
    }

    /** Returns the same store, but with its copies of these chunks in quarantine. */
    static Store quarantining(Store store, Set<ChunkId> chunks) {
        return proxy(Store.class, store, (name, given) -> {
            if (name.equals("read")) {
                Function<Store.Snapshot, ?> query = cast(given[0]);
                return store.read(tables -> query.apply(quarantining(tables, chunks)));
            }
            return null;
        });
    }

    private static Store.Snapshot quarantining(Store.Snapshot tables, Set<ChunkId> chunks) {
        return proxy(Store.Snapshot.class, tables, (name, given) -> {
            if (name.equals("chunk") && chunks.contains((ChunkId) given[0])) {
                return Optional.of(new ChunkRow((ChunkId) given[0], 3, ChunkRow.State.QUARANTINE));
            } else if (name.equals("chunksAfter")) {
                return tables.chunksAfter((ChunkId) given[0], (Integer) given[1]).stream()
                        .map(row -> chunks.contains(row.id())
                                ? new ChunkRow(row.id(), row.sizeBytes(), ChunkRow.State.QUARANTINE)
                                : row)
                        .toList();
            }
            return null;
        });
    }

    private interface Instead {
        Object of(String name, Object[] given) throws Throwable;
    }

    private static <T> T proxy(Class<T> type, T real, Instead instead) {
        return type.cast(Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, given) -> {
                    Object answer = instead.of(method.getName(), given);
                    return answer == null ? method.invoke(real, given) : answer;
                }));
    }

    @SuppressWarnings("unchecked")
    private static Function<Store.Snapshot, ?> cast(Object query) {
        return (Function<Store.Snapshot, ?>) query;
    }

    private Outcome recover() {
        Views views = RepairControlServerTest.views(loop, rpc, store, List.of(1L, 2L, 3L));
        Bandwidth bandwidth = new Bandwidth(loop, Bandwidth.LEAST);
        ChunkHandoff handoff = new ChunkHandoff(loop, rpc, store, queue, views, bandwidth);
        new ChunkServer(rpc, store, (tables, upload) -> false).start();
        for (int peer = 2; peer <= 3; peer++) {
            Store theirs = new MemoryStore(id(peer), Runnable::run, () -> 1);
            theirs.writeChunk(CHUNK, BYTES.duplicate()).join();
            new ChunkServer(network.attach(id(peer), new SimProcess(world, 0)), theirs, (tables, upload) -> false)
                    .start();
        }
        network.courier((from, to, kind) -> {
            asked += kind == MessageKind.CHUNK_GET && !to.equals(SELF) ? 1 : 0;
            return 0;
        });
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        CopyRecovery lost = new CopyRecovery(new RepairContext(
                loop,
                rpc,
                store,
                views,
                handoff,
                queue,
                bandwidth,
                RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1)),
                UploadsElsewhere::new));
        loop.execute(() ->
                lost.recover(new ChunkRow(CHUNK, 3, ChunkRow.State.QUARANTINE)).thenAccept(outcome::complete));
        world.runUntil(outcome::isDone, Duration.ofMinutes(5));
        return outcome.join();
    }

    private void pin() {
        store.write(tables -> tables.pin(CHUNK, PIN)).join();
    }

    private void hint(NodeId target, int tasks) {
        store.write(tables -> {
                    for (int i = 0; i < tasks; i++) {
                        byte[] id = ByteBuffer.allocate(4).putInt(i).array();
                        tables.enqueue(
                                queue.task("other", id, target, 5, "test").copying(Priority.OTHER, 3));
                    }
                    return true;
                })
                .join();
    }

    private List<QueueRow> hintsForThisNode() {
        return store.read(tables -> tables.due(SELF, Long.MAX_VALUE, 10_000)).join();
    }

    @Test
    void queuesACopyThatAnotherOwnerHasEvenIfTheQueueIsLong() {
        pin();
        hint(id(2), (int) ReplicationQueue.LONG_QUEUE);
        // Only tasks for reachable nodes count.
        network.attach(id(2), new SimProcess(world, 0));
        loop.execute(queue::start);
        world.runUntil(queue.counts()::isLong, Duration.ofMinutes(1));
        assertThat(queue.counts().isLong()).isTrue();

        assertThat(recover()).isEqualTo(Outcome.QUEUED);
        assertThat(hintsForThisNode()).hasSize(1);
    }

    @Test
    void queuesACopyEvenIfNoSourceAnswers() {
        pin();
        network.cut(SELF, id(2));
        network.cut(SELF, id(3));

        assertThat(recover()).isEqualTo(Outcome.QUEUED_WITHOUT_SOURCE);
        assertThat(hintsForThisNode()).hasSize(1);
    }

    @Test
    void asksNoNodeAndQueuesNothingWhileTooManyCopiesAreQueued() {
        pin();
        hint(SELF, CopyRecovery.MAX_HINTS);

        assertThat(recover()).isEqualTo(Outcome.RETRY_LATER);
        assertThat(hintsForThisNode()).hasSize(CopyRecovery.MAX_HINTS);
        assertThat(asked).isZero();
    }

    @Test
    void doesNotRecoverAChunkThatNoFileNeeds() {
        assertThat(recover()).isEqualTo(Outcome.NOT_NEEDED);
        assertThat(asked).isZero();
        assertThat(hintsForThisNode()).isEmpty();
    }

    @Test
    void aRestoredCopyIsNotLost() {
        pin();
        quarantined.clear();

        assertThat(recover()).isEqualTo(Outcome.NOT_LOST);
    }
}
