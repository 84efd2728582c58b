package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Durability;
import io.keplerfs.NodeHealth;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MergeAdvice;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells when two clusters that have met need the command of an operator to merge. */
@Tag("long")
@Tag("busy")
class MergeCommandStoriesTest {
    private final ClustersApart apart = new ClustersApart(1, List.of(3, 2));
    private final List<WholeNode> large = apart.clusters.get(0);
    private final List<WholeNode> small = apart.clusters.get(1);
    private final UUID largeId = Simulation.clusterOf(large.get(0)).orElseThrow();
    private final UUID smallId = Simulation.clusterOf(small.get(0)).orElseThrow();

    @BeforeEach
    void sendTheOperatorHome() {
        apart.world.mergeOperator.isOnDuty = false;
    }

    private void meetWithFiles() {
        apart.put(large.get(0), "large", "one");
        apart.put(small.get(0), "small", "two");
        apart.meet();
        apart.pass(Duration.ofMinutes(1));
    }

    private NodeHealth health(WholeNode node) {
        return apart.await(node.cluster().statusAsync()).health();
    }

    private CompletableFuture<Void> merge(WholeNode node, UUID other) {
        return node.cluster().admin().views().mergeAsync(other);
    }

    private void assertWaiting() {
        assertThat(apart.clusters).allMatch(ClustersApart::isOne);
        for (WholeNode node : apart.nodes) {
            assertThat(health(node).ready()).isTrue();
            assertThat(MergeAdvice.in(health(node))).contains(large.contains(node) ? smallId : largeId);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    @Tag("promise")
    void noMergeStartsWithoutTheCommandWhichAnyNodeTakes(int commanded) {
        meetWithFiles();
        apart.nodes.forEach(WholeNode::crash);
        apart.nodes.forEach(WholeNode::start);
        apart.pass(Duration.ofMinutes(3));
        assertWaiting();
        assertThat(apart.read(large.get(0), "small")).isEqualTo(ClustersApart.MISSING);

        WholeNode node = apart.nodes.get(commanded);
        apart.await(merge(node, MergeAdvice.in(health(node)).orElseThrow()));

        apart.awaitOne(apart.nodes);
        assertThat(apart.read(large.get(0), "small")).isEqualTo("two");
        assertThat(apart.read(small.get(0), "large")).isEqualTo("one");
        assertThat(apart.nodes).allSatisfy(each -> assertThat(health(each).reason()).doesNotContain("merge"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void aClusterWithBucketsButNoFileMergesByItself(int writer) {
        apart.put(apart.nodes.get(writer), "only", "one");

        apart.meet();

        apart.awaitOne(apart.nodes);
        assertThat(apart.read(apart.nodes.get(3 - writer), "only")).isEqualTo("one");
    }

    @Test
    void aClusterWhoseOnlyFileIsAnUndeliveredFastWriteIsNotEmpty() {
        apart.put(large.get(0), "large", "one");
        small.get(1).crash();
        apart.pass(Duration.ofSeconds(30));
        apart.await(ClustersApart.files(small.get(0))
                .putAsync("fast", new byte[1], PutOptions.defaults().withDurability(Durability.FAST)));

        apart.meet();
        apart.pass(Duration.ofMinutes(1));
        small.get(1).start();
        apart.pass(Duration.ofMinutes(2));

        assertWaiting();
    }

    @Test
    void aCommandForAnotherClusterIsRefused() {
        meetWithFiles();

        for (UUID wrong : List.of(new UUID(1, 2), largeId)) {
            assertThat(apart.world.failureOf(merge(large.get(0), wrong))).containsInstanceOf(PreconditionFailedException.class);
        }

        apart.pass(Duration.ofMinutes(1));
        assertWaiting();
    }

    @Test
    void anOrderEndsWhenTheOtherClusterIsGone() {
        meetWithFiles();
        small.forEach(WholeNode::crash);
        apart.await(merge(large.get(0), smallId));
        apart.pass(Duration.ofMinutes(2));
        assertThat(health(large.get(0)).reason()).doesNotContain("merge");

        small.forEach(WholeNode::start);
        apart.pass(Duration.ofMinutes(2));

        assertWaiting();
    }
}
