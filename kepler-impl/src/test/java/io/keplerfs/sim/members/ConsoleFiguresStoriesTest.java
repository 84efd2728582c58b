package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.cluster.monitor.ClusterMonitor;
import io.keplerfs.cluster.monitor.ClusterSnapshot;
import io.keplerfs.cluster.monitor.RepairSummary;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.node.NodeInternals;
import io.keplerfs.node.NodeParts;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares what the nodes tell the web console with their disks, and with the orders that they accept. */
class ConsoleFiguresStoriesTest {
    private static final int FILE_BYTES = 200 * WholeNode.CHUNK;

    private final ClustersApart apart = new ClustersApart(1, List.of());
    private final List<Node> nodes = new ArrayList<>();

    private final class Node extends WholeNode {
        private ClusterMonitor monitor;

        Node() {
            super(apart.world, apart.nodes.size(), apart.nodes.isEmpty());
            rebalanceBytesPerSecond = Bandwidth.LEAST;
            apart.nodes.add(this);
            nodes.add(this);
        }

        @Override
        protected void built(NodeParts built) {
            monitor = new NodeInternals(built).buildMonitor(name());
        }

        ClusterSnapshot snapshot() {
            CompletableFuture<ClusterSnapshot> asked = monitor.snapshot(false);
            assertThat(apart.loop.runUntil(asked::isDone, Duration.ofMinutes(1)))
                    .isTrue();
            return asked.join();
        }
    }

    private Node formCluster(int size) {
        for (int i = 0; i < size; i++) {
            new Node().start();
        }
        apart.awaitOne(apart.nodes);
        apart.await(nodes.get(0).cluster().createBucketAsync(World.BUCKET));
        return nodes.get(0);
    }

    private void putFile(Node through) {
        byte[] content = new byte[FILE_BYTES];
        new SplittableRandom(1).nextBytes(content);
        apart.await(ClustersApart.files(through).putAsync("file", content));
    }

    private void killLast() {
        Node last = nodes.get(nodes.size() - 1);
        last.crash();
        apart.until(() -> nodes.get(0).snapshot().evictions().containsKey(last.id()));
    }

    @Test
    void afterAJoinTheDisksWithoutTheirSurplusHaveTheSizeOfTheFiles() {
        Node watched = formCluster(3);
        putFile(watched);
        new Node().start();
        apart.until(() ->
                ClustersApart.isOne(apart.nodes) && watched.snapshot().repair().isComplete());
        apart.pass(Duration.ofSeconds(1));

        long surplus = watched.snapshot().reports().values().stream()
                .mapToLong(report -> report.copies().surplusBytes())
                .sum();
        long stored = nodes.stream()
                .mapToLong(node -> node.store().usage().chunkBytes())
                .sum();
        assertThat(surplus).isPositive();
        assertThat(stored - surplus).isEqualTo(3L * FILE_BYTES);
    }

    @Test
    void theRepairOfANodeThatReturnsHasTheSizeOfWhatItLacks() {
        Node watched = formCluster(3);
        killLast();
        putFile(watched);
        nodes.get(2).start();

        List<Long> leftBytes = new ArrayList<>();
        RepairSummary repair;
        do {
            assertThat(leftBytes).as("a repair that ends").hasSizeLessThan(3000);
            apart.pass(Duration.ofMillis(100));
            repair = watched.snapshot().repair();
            leftBytes.add(repair.leftBytes());
            assertThat(repair.leftBytes() + repair.work().doneBytes())
                    .as("the total")
                    .isLessThanOrEqualTo(FILE_BYTES);
        } while (!repair.isComplete());

        assertThat(leftBytes).contains((long) FILE_BYTES).allMatch(left -> left <= FILE_BYTES);
    }

    @Test
    void aNodeThatHasNotSeenADeathSaysTheSameAboutItAsOneThatHas() {
        Node witness = formCluster(4);
        putFile(witness);
        apart.awaitOne(apart.nodes);
        Node later = nodes.get(1);
        later.crash();
        killLast();
        later.start();
        apart.pass(Duration.ofMinutes(1));

        assertThat(List.of(witness.snapshot().repair(), later.snapshot().repair()))
                .allSatisfy(repair -> {
                    assertThat(repair.silent()).containsExactly(nodes.get(3).id());
                    assertThat(repair.cause()).isEmpty();
                    assertThat(repair.work().lastCopyChunks()).isZero();
                    assertThat(repair.missingFiles()).isZero();
                    assertThat(repair.isComplete()).isFalse();
                });
    }

    @ParameterizedTest
    @CsvSource({"2, false, true", "3, false, false", "3, true, false", "4, false, true", "4, true, true"})
    void aMemberCountsAsRemovableIfItsDrainOrEvictionIsAccepted(int size, boolean isDead, boolean isRemovable) {
        Node watched = formCluster(size);
        Node last = nodes.get(size - 1);
        if (isDead) {
            killLast();
        }
        ClusterViews views = ClusterAdmin.of(watched.cluster()).views();

        assertThat(watched.snapshot().removable().contains(last.id())).isEqualTo(isRemovable);
        CompletableFuture<Void> order = isDead ? views.evictAsync(last.id()) : views.drainAsync(last.id());
        apart.until(order::isDone);
        assertThat(order.isCompletedExceptionally()).as("refused").isNotEqualTo(isRemovable);
    }
}
