package io.keplerfs.cluster.repair.space;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.keplerfs.admin.ChunkReport;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.repair.compare.ComparingNode;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.control.ChunkExplainer;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how long a damaged copy and its row stay on a real disk, while months pass in virtual time. */
@Tag("long")
@Tag("busy")
class QuarantineEndTest {
    private static final NodeId SELF = new NodeId(new UUID(0, 1));
    private static final Pin PIN = new Pin(new VersionId(new UUID(1, 1)), "files", "key");
    private static final ByteBuffer BYTES = ByteBuffer.wrap(new byte[] {1, 2, 3});
    private static final ChunkId CHUNK = ChunkId.of(BYTES.duplicate());
    private static final Duration DAY = Duration.ofDays(1);
    private static final RetentionTimes AGES = new RetentionTimes(
            Duration.ofHours(1),
            Duration.ofHours(1),
            DAY,
            Duration.ofMinutes(10),
            DAY,
            Duration.ofDays(7),
            Duration.ofHours(1),
            Duration.ofHours(5),
            Duration.ofDays(30));

    @TempDir
    private Path root;

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final SimProcess loop = new SimProcess(world, 0);
    private final Map<Integer, Store> others = new HashMap<>();
    private DiskStore disk;
    private ChunkExplainer explain;

    @BeforeEach
    void damageACopyThatIsNeeded() throws IOException {
        disk = DiskStore.open(new DiskOptions(
                root, "n1", false, Thread::new, 2, SELF::uuid, () -> loop.time().millis()));
        assumeThat(disk.usage().isNearlyFull()).isFalse();
        disk.writeChunk(CHUNK, BYTES.duplicate()).join();
        disk.write(tables -> tables.pin(CHUNK, PIN)).join();
        String name = CHUNK.toString();
        Files.write(root.resolve("chunks").resolve(name.substring(0, 2)).resolve(name), new byte[] {1, 2, 4});

        disk.readChunk(CHUNK, 0, ByteBuffer.allocate(0), true)
                .handle((whole, failure) -> failure)
                .join();
        assertThat(state()).contains(ChunkRow.State.QUARANTINE);
        for (int node = 2; node <= 4; node++) {
            others.put(node, new MemoryStore(new NodeId(new UUID(0, node)), Runnable::run, () -> 1));
        }
    }

    @AfterEach
    void close() {
        disk.close();
    }

    /** Waits for each call to end, because the simulation has only one thread. */
    private static Store inOneThread(Store store) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, given) -> {
                    try {
                        Object result = method.invoke(store, given);
                        if (result instanceof CompletableFuture<?> future) {
                            future.handle((done, failure) -> true).join();
                        }
                        return result;
                    } catch (InvocationTargetException failure) {
                        throw failure.getCause();
                    }
                });
    }

    private void start(Long... owners) {
        others.values()
                .forEach(theirs ->
                        ComparingNode.start(network, new SimProcess(world, 0), theirs, List.of(owners), AGES));
        ComparingNode node = ComparingNode.start(network, loop, inOneThread(disk), List.of(owners), AGES);
        explain = node.explainer;
        node.collect(1_000_000);
    }

    /** Sets the clock forward, because comparing for weeks would take long. */
    private void passDays(int days) {
        loop.age(DAY.multipliedBy(days));
        pass(Duration.ofHours(4));
    }

    private void pass(Duration time) {
        world.runUntil(() -> false, time);
    }

    private Optional<ChunkRow.State> state() {
        return disk.read(tables -> tables.chunk(CHUNK).map(ChunkRow::state)).join();
    }

    private String explained() {
        CompletableFuture<ChunkReport> report = explain.report(CHUNK);
        world.runUntil(report::isDone, Duration.ofMinutes(1));
        return report.join().copies().stream()
                .filter(copy -> copy.node().equals(SELF))
                .map(ChunkReport.Copy::why)
                .findFirst()
                .orElseThrow();
    }

    private Path aside() {
        return root.resolve("quarantine").resolve(CHUNK.toString());
    }

    private void expectTheRowToGoAndTheFileWithinADay() {
        pass(Duration.ofHours(3));
        assertThat(state()).isEmpty();
        assertThat(aside()).exists();

        pass(Duration.ofHours(10));
        assertThat(aside()).exists();
        passDays(1);
        assertThat(root.resolve("quarantine")).isEmptyDirectory();
    }

    @Test
    void anUnneededDamagedCopyIsForgottenAfterAnHourAndItsFileAfterADay() {
        start(1L, 2L, 3L);
        pass(Duration.ofHours(5));
        assertThat(explained()).contains("a copy is on its way");
        assertThat(state()).as("it is needed").contains(ChunkRow.State.QUARANTINE);
        disk.write(tables -> tables.release(PIN.upload(), 100)).join();
        pass(Duration.ofMinutes(50));
        assertThat(state()).as("not for long enough").contains(ChunkRow.State.QUARANTINE);
        assertThat(explained()).contains("forgotten after");

        expectTheRowToGoAndTheFileWithinADay();
    }

    @Test
    void aDamagedCopyOnAFormerOwnerIsForgottenOnceTheOwnersHaveGoodOnes() {
        others.values().forEach(theirs -> {
            theirs.writeChunk(CHUNK, BYTES.duplicate()).join();
            theirs.write(tables -> tables.pin(CHUNK, PIN)).join();
        });
        start(2L, 3L, 4L);

        expectTheRowToGoAndTheFileWithinADay();
    }

    @Test
    void aDamagedCopyOnAFormerOwnerStaysWhileMostOwnersHaveNone() {
        Store one = others.get(2);
        one.writeChunk(CHUNK, BYTES.duplicate()).join();
        others.values()
                .forEach(
                        theirs -> theirs.write(tables -> tables.pin(CHUNK, PIN)).join());
        start(2L, 3L, 4L);

        passDays(35);

        assertThat(state()).contains(ChunkRow.State.QUARANTINE);
        assertThat(aside()).exists();
    }
}
