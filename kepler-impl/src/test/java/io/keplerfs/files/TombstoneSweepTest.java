package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.space.TombstoneSweep;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Removes three batches of tombstones of one shard, in a cluster in which most members do not own it. */
class TombstoneSweepTest {
    private static final int NODES = 8;
    private static final int TOMBSTONES = 3 * TombstoneRemovalRpc.MAX_BATCH;
    private static final RegisterKey LAST = key(TOMBSTONES - 1);

    private final OperationCosts costs = new OperationCosts(NODES);
    private final VirtualCluster cluster = costs.cluster;
    private final List<NodeId> owners =
            cluster.node(1).views.ownersOf(LAST).sets().get(0);
    private final VirtualCluster.Node other = cluster.nodes.stream()
            .filter(node -> !owners.contains(node.id()))
            .findFirst()
            .orElseThrow();
    private final Ballot ballot =
            new Ballot((other.process.time().millis() - Duration.ofHours(25).toMillis()) << 16, other.id());

    private static RegisterKey key(int number) {
        return new RegisterKey(VirtualCluster.BUCKET, 0, "file-" + (10_000 + number));
    }

    private RegisterRow row(RegisterKey key, boolean live) {
        RegisterValue value =
                new RegisterValue(VersionId.notBefore(1, 1), ballot.time(), List.of(), 0, !live, new byte[0]);
        return new RegisterRow(key, ballot, ballot, value.encode(), new byte[0], live);
    }

    private void write(VirtualCluster.Node node, Consumer<Store.Transaction> change) {
        cluster.await(node.store().write(tables -> {
            change.accept(tables);
            return true;
        }));
    }

    /** Lets all nodes scan at the same time. Returns how many tombstones they have removed. */
    private long sweep() {
        cluster.nodes.stream()
                .filter(node -> owners.contains(node.id()))
                .forEach(owner -> write(
                        owner,
                        tables -> IntStream.range(0, TOMBSTONES).forEach(i -> {
                            tables.putRegister(row(key(i), false));
                            tables.restamp(
                                    key(i), StampedRegister.stampAt(HybridClock.upperBoundMillis(ballot.time())));
                        })));
        List<CompletableFuture<Long>> scans = cluster.nodes.stream()
                .filter(VirtualCluster.Node::isUp)
                .map(node -> new TombstoneSweep(node.process, node.store(), node.views, node.tombstones).scan())
                .toList();
        return scans.stream().mapToLong(cluster::await).sum();
    }

    @Test
    void aMemberThatHasNothingOfTheShardIsAskedOnce() {
        OperationCosts.Cost cost = costs.of(() -> assertThat(sweep()).isEqualTo(TOMBSTONES));

        assertThat(cost.requests()).containsEntry(MessageKind.TOMBSTONES, (NODES - 3) + 3 * 2 * 3);
    }

    @Test
    void aPendingWriteKeepsItsTombstoneInALaterBatch() {
        write(
                other,
                tables -> tables.putPendingWrite(new PendingWriteRow(
                        LAST, VersionId.notBefore(1, 1), ballot, row(LAST, true).value())));

        assertThat(sweep()).isEqualTo(TOMBSTONES - 1);
    }

    @Test
    void aFormerOwnerLosesItsRowInALaterBatch() {
        write(other, tables -> tables.putRegister(row(LAST, true)));

        assertThat(sweep()).isEqualTo(TOMBSTONES);
        assertThat(cluster.await(other.store().read(tables -> tables.register(LAST)))
                        .live())
                .isFalse();
    }

    @Test
    void aSilentMemberKeepsEveryBatch() {
        other.crash();

        assertThat(sweep()).isZero();
    }
}
