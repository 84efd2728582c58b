package io.keplerfs.files;

import static io.keplerfs.cluster.rpc.MessageKind.ACCEPT;
import static io.keplerfs.cluster.rpc.MessageKind.CHUNK_CHAIN;
import static io.keplerfs.cluster.rpc.MessageKind.CHUNK_PUT;
import static io.keplerfs.cluster.rpc.MessageKind.CHUNK_RECEIPT;
import static io.keplerfs.cluster.rpc.MessageKind.CONFIRM;
import static io.keplerfs.cluster.rpc.MessageKind.PIN;
import static io.keplerfs.cluster.rpc.MessageKind.PREPARE;
import static io.keplerfs.cluster.rpc.MessageKind.QUERY;
import static io.keplerfs.cluster.rpc.MessageKind.UNPIN;
import static io.keplerfs.cluster.rpc.MessageKind.UPLOAD_STATE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Backlog;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a call and its background work cost no more in a larger cluster. The overwrite is the first of its node, so it begins with a
 * first value, which the owners refuse without a sync.
 */
class OperationCostTest {
    @ParameterizedTest
    @ValueSource(ints = {3, 12, 40})
    void anInlineFileCostsItsRegisterRoundsAndNoTask(int nodes) {
        OperationCosts.Life life = new OperationCosts(nodes).ofFile(0);

        assertRequests(life.put(), 0, Map.of(ACCEPT, 3));
        assertRequests(life.overwrite(), 0, Map.of(PREPARE, prepares(life.overwrite(), nodes), ACCEPT, 6));
        assertRequests(life.get(), 1, Map.of());
        assertRequests(life.delete(), 0, Map.of(PREPARE, prepares(life.delete(), nodes), ACCEPT, 3));
        assertThat(life.overwrite().changes()).isEqualTo(Map.of("putRegister", prepares(life.overwrite(), nodes) + 3));
        assertThat(life.delete().changes()).containsOnlyKeys("putRegister");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 12, 40})
    void onlyTheOwnersHearOfAFileOfOneChunk(int nodes) {
        OperationCosts.Life life = new OperationCosts(nodes).ofFile(1);

        assertRequests(life.put(), 0, withChunk(life.put(), Map.of(ACCEPT, 3, CONFIRM, 3)));
        assertRequests(
                life.overwrite(),
                2,
                withChunk(
                        life.overwrite(),
                        Map.of(
                                PREPARE,
                                prepares(life.overwrite(), nodes),
                                ACCEPT,
                                6,
                                CONFIRM,
                                3,
                                UPLOAD_STATE,
                                9,
                                UNPIN,
                                3)));
        assertRequests(
                life.delete(),
                2,
                Map.of(PREPARE, prepares(life.delete(), nodes), ACCEPT, 3, UPLOAD_STATE, 9, UNPIN, 3));
        assertThat(life.get().total()).isBetween(3, 6);
    }

    /** Each owner gets a pin and the bytes. A coordinator that is an owner puts its own, and the others are one chain. */
    private static Map<MessageKind, Integer> withChunk(OperationCosts.Cost put, Map<MessageKind, Integer> others) {
        Map<MessageKind, Integer> all = new HashMap<>(others);
        all.putAll(
                put.requests().containsKey(CHUNK_PUT)
                        ? Map.of(PIN, 3, CHUNK_PUT, 1, CHUNK_CHAIN, 2, CHUNK_RECEIPT, 2)
                        : Map.of(PIN, 3, CHUNK_CHAIN, 3, CHUNK_RECEIPT, 3));
        return all;
    }

    /** An owner asks only itself for the promise of a delete or an overwrite. Of three nodes, each is an owner. */
    private static int prepares(OperationCosts.Cost delete, int nodes) {
        return nodes == 3 || delete.requests().getOrDefault(PREPARE, 0) == 1 ? 1 : 3;
    }

    /** A read asks two or three owners, and once more if the owner that should send the value answers last. */
    private static void assertRequests(OperationCosts.Cost cost, int reads, Map<MessageKind, Integer> others) {
        assertThat(cost.requests().getOrDefault(QUERY, 0)).isBetween(2 * reads, 4 * reads);
        assertThat(Maps.filterKeys(cost.requests(), kind -> kind != QUERY)).isEqualTo(others);
    }

    @Test
    void aListingReadsNoMoreOfASmallFileThanOfAnEmptyOne() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.put(1, "a", new byte[0]);
        cluster.put(1, "b", new byte[10]);

        List<RegisterRow> rows = cluster.look(1, tables -> tables.registersAfter(null, 100)).stream()
                .filter(row -> BucketRecord.holdsManifest(row.key()))
                .toList();

        assertThat(rows).hasSize(2);
        assertThat(rows.get(0).value().length).isNotEqualTo(rows.get(1).value().length);
        assertThat(rows.get(0).listedBytes()).isPositive().isEqualTo(rows.get(1).listedBytes());
    }

    @Test
    void aPutWaitsForTheDisksOnceForItsChunkAndOnceForItsManifest() {
        OperationCosts costs = new OperationCosts(3);
        costs.cluster.pass(Duration.ofMinutes(1));
        costs.writeTime = Duration.ofMillis(100);
        long began = costs.cluster.loop.nowNanos();

        costs.cluster.put(1, "a", costs.content(1));

        assertThat((costs.cluster.loop.nowNanos() - began) / costs.writeTime.toNanos())
                .isEqualTo(2);
    }

    @Test
    void aPutWritesNoHintForAnOwnerThatIsALittleSlower() {
        OperationCosts costs = new OperationCosts(3);
        VirtualCluster cluster = costs.cluster;

        OperationCosts.Cost cost = costs.of(() -> {
            cluster.network.courier(
                    (from, to, kind) -> to.equals(cluster.node(3).id()) ? 50 : 0);
            cluster.put(1, "a", costs.content(1));
        });

        assertThat(cost.changes()).doesNotContainKey("enqueue");
    }

    @Test
    void anOwnerThatStaysSilentGetsItsChunkFromTheQueue() {
        OperationCosts costs = new OperationCosts(3);
        VirtualCluster cluster = costs.cluster;
        cluster.network.courier((from, to, kind) -> to.equals(cluster.node(3).id()) ? SimNetwork.Courier.LOST : 0);
        cluster.put(1, "a", costs.content(1));

        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(Duration.ofSeconds(2));

        assertThat(cluster.liveBytes()).isEqualTo(3 * VirtualCluster.CHUNK);
    }

    /** The end of a chain also brings the chunk to an owner that returns soon. Only the hint outlasts the put. */
    @Test
    void anOwnerThatStaysSilentHasAHintForItsChunk() {
        VirtualCluster cluster = new OperationCosts(3).cluster;
        cluster.network.courier((from, to, kind) -> to.equals(cluster.node(3).id()) ? SimNetwork.Courier.LOST : 0);
        cluster.put(1, "a", new byte[VirtualCluster.CHUNK]);

        cluster.pass(Duration.ofSeconds(2));

        assertThat(Backlog.copies(cluster.look(1, Store.Snapshot::backlog))).isOne();
    }

    @Test
    void theReleasesOfManyFilesShareTheirMessages() {
        OperationCosts costs = new OperationCosts(3);
        IntStream.range(0, 100).forEach(file -> costs.cluster.put(1, "file-" + file, costs.content(1)));

        OperationCosts.Cost cost =
                costs.of(() -> IntStream.range(0, 100).forEach(file -> costs.cluster.delete(1, "file-" + file)));

        assertThat(cost.changes()).containsEntry("release", 300);
        assertThat(cost.requests().get(UNPIN)).isLessThan(30);
    }

    @Test
    void aPutWaitsForTheDisksOnlyOnceWhileAnOwnerIsDown() {
        OperationCosts costs = new OperationCosts(3);
        costs.cluster.isolate(3);
        costs.cluster.put(1, "first", costs.content(0));
        costs.cluster.pass(Duration.ofMinutes(1));
        costs.writeTime = Duration.ofMillis(100);
        long began = costs.cluster.loop.nowNanos();

        costs.cluster.put(1, "a", costs.content(0));

        assertThat((costs.cluster.loop.nowNanos() - began) / costs.writeTime.toNanos())
                .isOne();
        assertThat(costs.cluster.look(1, Store.Snapshot::queued)).isEqualTo(2);
    }

    @Test
    void aHintThatWasDeliveredBeforeItsCommitIsWrittenAgain() {
        VirtualCluster cluster = new OperationCosts(3).cluster;
        cluster.isolate(3);
        cluster.put(1, "first", new byte[1]);
        cluster.pass(Duration.ofSeconds(1));
        cluster.network.courier((from, to, kind) -> kind == ACCEPT ? 1500 : 0);
        CompletableFuture<FileInfo> slow = cluster.putLater(1, "a", new byte[1]);
        cluster.pass(Duration.ofMillis(50));
        cluster.network.courier((from, to, kind) -> 0);
        cluster.network.heal();
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.look(1, Store.Snapshot::queued)).isZero();
        assertThat(slow).isNotDone();
        cluster.isolate(3);

        cluster.await(slow);

        assertThat(cluster.look(1, Store.Snapshot::queued)).isOne();
    }

    /** With twelve nodes, the coordinator owns the registers of only some of the keys. */
    @ParameterizedTest
    @ValueSource(ints = {3, 12})
    void aFirstVersionOfMediumSizeNeedsNoChunk(int nodes) {
        OperationCosts costs = new OperationCosts(nodes);
        VirtualCluster cluster = costs.cluster;
        cluster.node(1).inlineBytes = 2 * VirtualCluster.CHUNK;
        cluster.node(1).crash();
        cluster.node(1).restart();
        cluster.pass(Duration.ofSeconds(5));
        new VersionedBucket(cluster).set(Versioning.ON);

        for (String key : List.of("a", "b", "c")) {
            OperationCosts.Cost first = costs.of(() -> cluster.put(1, key, costs.content(1)));
            OperationCosts.Cost second = costs.of(() -> cluster.put(1, key, costs.content(1)));

            assertThat(first.requests()).containsEntry(ACCEPT, 3).doesNotContainKeys(PIN, CHUNK_PUT, CONFIRM);
            assertThat(first.changes()).containsOnlyKeys("putRegister");
            assertThat(second.requests()).containsEntry(CONFIRM, 3);
        }
    }
}
