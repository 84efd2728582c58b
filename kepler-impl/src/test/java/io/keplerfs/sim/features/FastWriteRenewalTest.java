package io.keplerfs.sim.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.ContentGenerator;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A fast write that has waited too long gets a new upload. Here a client overwrites it in the middle of that. */
@Tag("long")
@Tag("busy")
class FastWriteRenewalTest {
    private static final String OLD = "x".repeat(WholeNode.CHUNK);
    private static final ChunkId CHUNK =
            ContentGenerator.chunksOf(OLD.getBytes(UTF_8)).get(0);

    private final ClustersApart world = new ClustersApart(1, List.of(3));
    private final WholeNode home = world.nodes.get(0);
    private final CompletableFuture<Void> pinnedAnew = new CompletableFuture<>();
    private final CompletableFuture<Void> mayGoOn = new CompletableFuture<>();

    @Test
    void aFastWriteThatIsOverwrittenDuringItsRenewalDoesNotBlockLaterTasks() {
        world.put(home, "file", "first");
        world.nodes.forEach(other -> world.world.network().cut(home.id(), other.id()));
        FileInfo old = putFast("file", OLD);
        home.crash();
        world.pass(World.AGES.upload());
        world.meet();
        home.storeWrapper = this::stoppingAtTheSecondPin;
        home.start();
        assertThat(world.loop.runUntil(pinnedAnew::isDone, Duration.ofMinutes(1)))
                .as("the renewal has begun")
                .isTrue();
        assertThat(pendingWrites()).containsExactly(old.version().toString());

        putFast("file", "new");
        assertThat(pendingWrites()).doesNotContain(old.version().toString());
        putFast("later", "delivered");
        mayGoOn.complete(null);
        world.pass(Duration.ofSeconds(10));

        assertThat(references()).as("it was renewed once at most").isLessThanOrEqualTo(2);
        assertThat(pendingWrites()).isEmpty();
        assertThat(world.read(world.nodes.get(1), "file")).isEqualTo("new");
        assertThat(world.read(world.nodes.get(1), "later")).isEqualTo("delivered");
    }

    private FileInfo putFast(String key, String content) {
        CompletableFuture<FileInfo> put = ClustersApart.files(home)
                .putAsync(key, content.getBytes(UTF_8), PutOptions.defaults().withDurability(Durability.FAST));
        world.loop.runUntil(put::isDone, Duration.ofMinutes(1));
        return world.await(put);
    }

    private List<String> pendingWrites() {
        return home.onDisk(tables -> tables.pendingWrites(World.BUCKET)).stream()
                .map(pending -> pending.id().toString())
                .toList();
    }

    private int references() {
        return home.onDisk(tables -> tables.references(CHUNK)).size();
    }

    /** Holds back the end of the transaction that pins the chunk under its new upload. */
    private Store stoppingAtTheSecondPin(Store disk) {
        return new ForwardingStore(disk) {
            @Override
            public <T> CompletableFuture<T> write(Function<Transaction, T> transaction) {
                CompletableFuture<Void> held = new CompletableFuture<>();
                return super.write(tables -> {
                            T result = transaction.apply(tables);
                            boolean pins = tables.references(CHUNK).size() == 2 && pinnedAnew.complete(null);
                            (pins ? mayGoOn : CompletableFuture.completedFuture(null))
                                    .thenRun(() -> held.complete(null));
                            return result;
                        })
                        .thenCombine(held, (result, released) -> result);
            }
        };
    }
}
