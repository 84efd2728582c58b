package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.whole.ChangingOwners;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Proves that no report lets a node go while it has the only copy of something. */
@Tag("long")
@Tag("busy")
@Tag("promise")
@Isolated
class UniqueDataStoriesTest {
    private static final Duration EVICT_AFTER = Duration.ofSeconds(30);
    private static final int FILES = 6;

    private ClustersApart apart;
    private boolean formerRowsAreSlow = true;
    private boolean chunksAreSlow = true;

    private WholeNode node(int number) {
        return apart.nodes.get(number);
    }

    private ClusterViews views(int through) {
        return ClusterAdmin.of(node(through).cluster()).views();
    }

    private ViewStatus status(int through) {
        return apart.await(views(through).statusAsync());
    }

    private boolean isMember(int number, int through) {
        return node(through).ownership() != null
                && node(through).ownership().newest().has(node(number).id());
    }

    private boolean hasHandedOver(int number, int through) {
        try {
            return status(through).hasHandedOver(node(number).id(), "the node");
        } catch (UnavailableException ended) {
            throw new IllegalStateException(ended.getMessage(), ended);
        }
    }

    private static String content(int file) {
        return ("file " + file).repeat(file % 2 == 0 ? 1 : 50);
    }

    private void putFiles(int through) {
        IntStream.range(0, FILES).forEach(file -> apart.put(node(through), "file " + file, content(file)));
    }

    private void assertReadable(int through) {
        for (int file = 0; file < FILES; file++) {
            assertThat(apart.await(
                            apart.readAsync(node(through), "file " + file).exceptionally(Throwable::toString)))
                    .isEqualTo(content(file));
        }
    }

    /** Keeps the handover of a former cluster from reading its pages, which stands for the hours that a large one takes. */
    private Store withSlowFormerRows(Store disk) {
        return new ForwardingStore(disk) {
            @Override
            public <T> CompletableFuture<T> read(Function<Snapshot, T> query) {
                return super.read(tables ->
                        query.apply(Reflection.newProxy(Snapshot.class, (proxy, method, arguments) -> {
                            if (formerRowsAreSlow
                                    && method.getName().equals("setting")
                                    && arguments[0].toString().startsWith("former rows/")) {
                                throw new IllegalStateException("the page is not read yet");
                            }
                            return method.invoke(tables, arguments);
                        })));
            }
        };
    }

    /** Returns the number of the node that has brought files, which it has not handed over. */
    private int mergeOneInto(int size) {
        apart = new ClustersApart(1, List.of(size, 1), EVICT_AFTER);
        apart.put(node(0), "of the larger cluster", "so that it survives");
        putFiles(size);
        node(size).crash();
        node(size).storeWrapper = this::withSlowFormerRows;
        node(size).start();
        apart.meet();
        apart.until(() -> isMember(size, 0) && status(0).settled());
        return size;
    }

    private void drainAfterMerge() {
        int merged = mergeOneInto(2);
        apart.await(views(0).drainAllButAsync(List.of(node(0).id(), node(1).id())));
        apart.pass(Duration.ofMinutes(3));
        // A node that has left too early must not catch up while the status is being read.
        formerRowsAreSlow = hasHandedOver(merged, 0);
        while (!hasHandedOver(merged, 0)) {
            assertThat(status(0).obstacle()).isNotEmpty();
            apart.pass(Duration.ofMillis(200));
        }
        node(merged).crash();
        assertReadable(0);
    }

    @Test
    void aDrainAfterAMergeHandsOverTheFormerFiles() {
        drainAfterMerge();
    }

    @Test
    void thatStoryFindsADrainThatForgetsThem() {
        var patched = Patch.named("DRAIN_FORGETS_FORMER_CLUSTER").plant().inPlace();
        assertThatThrownBy(() -> patched.run(() -> new UniqueDataStoriesTest().drainAfterMerge()))
                .hasMessageContaining(ClustersApart.MISSING);
    }

    @Test
    void aClusterIsNotRedundantAndEvictsNobodyWhileOneNodeHasTheFormerFiles() {
        int merged = mergeOneInto(3);
        apart.pass(Duration.ofMinutes(2));
        assertThat(status(0).obstacle()).endsWith("hands over the files of its former cluster");

        node(merged).crash();
        apart.pass(EVICT_AFTER.multipliedBy(5));
        assertThat(isMember(merged, 0)).isTrue();
        assertThat(status(0).obstacle()).contains("may have the only replicas", "Keep its disk");

        formerRowsAreSlow = false;
        node(merged).start();
        apart.until(() -> status(0).obstacle().isEmpty());
        node(merged).crash();
        apart.until(() -> !isMember(merged, 0));
        assertReadable(0);
    }

    /** Node 0 has all files. Three new nodes own them too, and have copied no chunk. */
    private void growFromOneToFour() {
        apart = new ClustersApart(1, List.of(1), EVICT_AFTER);
        putFiles(0);
        node(0).crash();
        IntStream.range(0, 3).forEach(added -> startWithSlowChunks());
        node(0).start();
        apart.until(() ->
                isMember(3, 0) && status(0).members().size() == 4 && status(0).settled());
    }

    private void startWithSlowChunks() {
        WholeNode node = apart.newNode(false);
        node.storeWrapper = disk -> new ForwardingStore(disk) {
            @Override
            public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
                return chunksAreSlow
                        ? CompletableFuture.failedFuture(new IOException("the chunk is not written yet"))
                        : super.writeChunk(id, bytes);
            }

            @Override
            public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
                return writeChunk(id, bytes);
            }
        };
        node.start();
    }

    private void drainAndLoseTheFirstNode() {
        growFromOneToFour();
        apart.await(views(1).drainAsync(node(0).id()));
        apart.until(() -> status(1).settled());
        node(0).crash();
        chunksAreSlow = false;
        apart.pass(EVICT_AFTER.multipliedBy(5));
    }

    private void shrinkWithAnOutage() {
        drainAndLoseTheFirstNode();
        if (!hasHandedOver(0, 1)) {
            node(0).start();
            apart.until(() -> hasHandedOver(0, 1));
            node(0).crash();
        }
        assertReadable(1);
    }

    @Test
    void aDrainWaitsForTheNodeWithTheOnlyChunks() {
        shrinkWithAnOutage();
    }

    @Test
    void thatStoryFindsAnEvictionThatCountsAsAHandover() {
        var patched = Patch.named("EVICTION_COUNTS_AS_HANDOVER").plant().inPlace();
        assertThatThrownBy(() -> patched.run(() -> new UniqueDataStoriesTest().shrinkWithAnOutage()))
                .hasMessageContaining("CorruptFileException");
    }

    @Test
    void anOperatorMayEvictItAndTheWaitForItsDrainThenFails() {
        drainAndLoseTheFirstNode();
        apart.await(views(1).evictAsync(node(0).id()));
        assertThatThrownBy(() -> hasHandedOver(0, 1)).hasMessageContainingAll("was evicted", "Keep its disk");
    }

    @Test
    void neitherRestartsNorANewMemberLeadToItsEviction() {
        growFromOneToFour();
        node(0).crash();
        IntStream.rangeClosed(1, 3).forEach(number -> node(number).crash());
        IntStream.rangeClosed(1, 3).forEach(number -> node(number).start());
        startWithSlowChunks();
        apart.pass(EVICT_AFTER.multipliedBy(8));
        assertThat(List.of(isMember(4, 1), isMember(0, 1))).containsExactly(true, true);
    }

    @Test
    void itIsEvictedAsUsualOnceTheClusterHasBeenRedundant() {
        growFromOneToFour();
        chunksAreSlow = false;
        apart.until(() -> status(1).obstacle().isEmpty());
        node(0).crash();
        apart.pass(EVICT_AFTER.multipliedBy(3));
        assertThat(isMember(0, 1)).isFalse();
        assertReadable(1);
    }

    @Test
    void theHintsOfAMemberWithoutDataKeepTheClusterFromBeingRedundant() {
        apart = new ClustersApart(1, List.of(3));
        WholeNode client = apart.newNode(false);
        client.ownsData = false;
        client.start();
        apart.until(() -> client.ownership() != null && status(0).obstacle().isEmpty());

        apart.world.network().gate = (from, to, kind) -> from.equals(client.id())
                && to.equals(node(2).id())
                && ChangingOwners.isOneOf(kind, MessageKind.PIN, MessageKind.CHUNK_PUT, MessageKind.CHUNK_CHAIN);
        node(2).crash();
        apart.pass(Duration.ofSeconds(20));
        apart.put(client, "file", content(1));
        node(2).start();
        apart.pass(Duration.ofSeconds(40));
        assertThat(status(0).obstacle()).isEqualTo(client.name() + " has files that another node lacks");
    }
}
