package io.keplerfs.cluster.repair.space;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.compare.ComparingNode;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.control.RepairControlServerTest;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests how fast a former owner of 80 chunks frees its copies, under virtual time. */
class GarbageCollectorPaceTest {
    private static final int CHUNKS = 80;
    private static final int SIZE = 10_000;
    private static final ChunkId SHARED = ChunkId.of(ByteBuffer.allocate(SIZE));
    private static final int SHARING = 5_000;
    /** At this rate the owners hash all copies within 24 s. */
    private static final long CAP = 100_000;

    private static final NodeId SELF = new NodeId(new UUID(0, 1));
    private static final RetentionTimes AGES = new RetentionTimes(
            Duration.ofSeconds(30),
            Duration.ofHours(1),
            Duration.ofDays(1),
            Duration.ofMinutes(10),
            Duration.ofDays(1),
            Duration.ofDays(7),
            Duration.ZERO,
            Duration.ofMinutes(5),
            Duration.ofDays(30));

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final List<Store> owners = new ArrayList<>();
    private int purges;
    private final Set<Object> compared = new HashSet<>();
    private int missingFiles;
    private boolean damaged;
    private AntiEntropy antiEntropy;
    private final Store store = counting(filled(SELF));

    /** More references than one message can carry. */
    private static void share(Store store) {
        store.write(tables -> {
            for (int i = 0; i < SHARING; i++) {
                tables.pin(SHARED, new Pin(new VersionId(new UUID(2, i)), "files", i + "k".repeat(1_000)));
            }
            return true;
        });
    }

    private static Store filled(NodeId id) {
        Store store = new MemoryStore(id, Runnable::run, () -> 1);
        for (int i = 0; i < CHUNKS; i++) {
            ByteBuffer bytes = ByteBuffer.allocate(SIZE).putInt(0, i);
            ChunkId chunk = ChunkId.of(bytes.duplicate());
            store.writeChunk(chunk, bytes).join();
            Pin pin = new Pin(new VersionId(new UUID(1, 1)), "files", "key");
            store.write(tables -> tables.pin(chunk, pin)).join();
        }
        return store;
    }

    private Store counting(Store real) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, given) -> {
                    purges += method.getName().equals("purge") ? 1 : 0;
                    if (method.getName().equals("reconcile")) {
                        compared.add(given[0]);
                        return CompletableFuture.completedFuture(missingFiles);
                    }
                    if (damaged && method.getName().equals("readChunk") && given[0].equals(SHARED)) {
                        return CompletableFuture.failedFuture(new MissingChunkException(SHARED, "wrong hash"));
                    }
                    return method.invoke(real, given);
                });
    }

    private void start() {
        List<Long> members = List.of(2L, 3L, 4L);
        for (long owner : members) {
            Store theirs = filled(RepairControlServerTest.id(owner));
            owners.add(theirs);
            ComparingNode.start(
                    network, new SimProcess(world, 0), owner == 2 ? counting(theirs) : theirs, members, AGES);
        }
        ComparingNode node = ComparingNode.start(network, new SimProcess(world, 0), store, members, AGES);
        pass(Duration.ofSeconds(5));
        node.collect(CAP);
        antiEntropy = node.antiEntropy;
    }

    private void pass(Duration time) {
        world.runUntil(() -> false, time);
    }

    @Test
    void freesSurplusCopiesAtTheRateOfTheOwnersAndEmptiesTheTrashOnlyInScheduledPasses() {
        start();

        pass(Duration.ofSeconds(10));
        assertThat(store.usage().chunks()).as("one each 0.3 s").isBetween(32L, 48L);
        pass(Duration.ofSeconds(15));
        assertThat(store.usage().chunks()).isZero();
        assertThat(purges).isEqualTo(1);

        pass(Duration.ofSeconds(10));
        assertThat(purges)
                .as("one deletes all, and the next finds nothing left")
                .isEqualTo(3);
    }

    @Test
    void aMissingFileMakesItLookForAllOthersAtOnce() {
        start();
        pass(Duration.ofMinutes(2));
        assertThat(compared).hasSize(1);
        assertThat(antiEntropy.comparedEpoch()).isPositive();

        missingFiles = 1;
        boolean comparesAgain = world.runUntil(() -> antiEntropy.comparedEpoch() == 0, Duration.ofMinutes(5));
        assertThat(compared).hasSize(Store.SLICES);
        assertThat(comparesAgain).isTrue();
    }

    @Test
    void aCopyOfContentThatManyFilesShareIsFreedOnceTheOwnersKnowEveryReference() {
        start();
        share(store);

        assertThat(world.runUntil(() -> store.usage().chunks() == 0, Duration.ofMinutes(3)))
                .isTrue();

        assertThat(owners)
                .allSatisfy(owner -> assertThat(
                                owner.read(tables -> tables.pins(SHARED)).join())
                        .hasSize(SHARING + 1));
    }

    @Test
    void aCopyStaysIfThatOfAnOwnerTurnsOutToBeDamaged() {
        damaged = true;
        start();

        pass(Duration.ofMinutes(3));

        assertThat(store.read(tables -> tables.isLive(SHARED)).join()).isTrue();
        assertThat(store.usage().chunks()).isOne();
        assertThat(owners.get(0).read(Store.Snapshot::queued).join()).isOne();
    }
}
