package io.keplerfs.files.fast;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.files.FileServices;
import io.keplerfs.files.LoneNode;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** What a fast write leaves on the disk of a node that cannot deliver it. */
class FastWritesTest {
    private static final NodeId SELF = new NodeId(new UUID(0, 1));
    private static final RegisterKey KEY = new RegisterKey("files", 0, "key");
    private static final VersionId VERSION = new VersionId(new UUID(3, 4));

    private final SimLoop world = new SimLoop(1);
    private final Store store = new MemoryStore(SELF, Runnable::run, () -> 1);
    private final FileServices services = LoneNode.services(world, store);
    private final FastWrites fast = services.fastWrites;

    private List<QueueRow> tasks() {
        return store.read(tables -> tables.due(SELF, Long.MAX_VALUE, 10)).join();
    }

    private List<PendingWriteRow> pendingWrites() {
        return store.read(tables -> tables.pendingWrites(KEY)).join();
    }

    private void write() {
        ChangeFunction.Write tombstone =
                new ChangeFunction.Write(Manifest.tombstone(OptionalLong.empty(), new WriteTime(1, 1, true)), true);
        var written = fast.write(
                KEY,
                VERSION,
                false,
                tombstone,
                // Checked at the end of the transaction of the write.
                tables -> assertThat(tables.due(SELF, Long.MAX_VALUE, 10)).hasSameSizeAs(tables.pendingWrites(KEY)));
        world.runUntil(written::isDone, Duration.ofSeconds(1));
        assertThat(written).isCompleted();
    }

    @Test
    void aWriteAndTheTaskToDeliverItAreDurableTogether() {
        write();

        assertThat(pendingWrites()).hasSize(1);
        assertThat(tasks()).hasSize(1);
    }

    @Test
    void aWriteWithoutATaskGetsOneAtTheNextStart() {
        write();
        List<QueueRow> before = tasks();
        store.write(tables -> {
                    before.forEach(task -> tables.dequeue(task.kind(), task.id(), task.target()));
                    return true;
                })
                .join();
        assertThat(tasks()).isEmpty();

        fast.start();
        fast.start();
        world.runUntil(() -> !tasks().isEmpty(), Duration.ofSeconds(1));

        assertThat(tasks())
                .singleElement()
                .satisfies(task -> assertThat(task.id()).isEqualTo(before.get(0).id()));
    }

    @Test
    void aWriteToAFailingDiskHasAnUnknownOutcome() {
        store.close();
        ChangeFunction.Write write =
                new ChangeFunction.Write(Manifest.tombstone(OptionalLong.empty(), new WriteTime(1, 1, true)), true);
        var written = fast.write(KEY, VERSION, false, write, tables -> {});
        world.runUntil(written::isDone, Duration.ofSeconds(1));

        assertThat(written)
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .havingCause()
                .isInstanceOfSatisfying(
                        IndeterminateException.class,
                        maybe -> assertThat(maybe.version()).isEqualTo(VERSION));
    }

    @Test
    void aDiskThatCannotBeReadMakesALocalReadUnavailable() {
        store.close();

        assertThat(services.versions.local(KEY))
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(UnavailableException.class);
    }
}
