package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the messages of views at several sizes. {@link ViewCostFigures} goes on to 1,000 nodes. */
@Tag("long")
@Tag("busy")
class ViewCostTest {
    @ParameterizedTest
    @ValueSource(ints = {4, 16, 64})
    void aJoinCostsAFewMessagesPerNodeAndTheBytesOfTheFilesThatMove(int size) {
        ViewCosts cluster = new ViewCosts(size, 200);

        ViewCosts.Cost join = cluster.join();

        assertThat(join.offers()).isLessThan(8L * size);
        assertThat(join.pulls()).isLessThanOrEqualTo(2L * size);
        long movedBytes = cluster.movedFiles() * ViewCosts.VALUE_BYTES;
        assertThat(join.pullBytes()).isBetween(movedBytes, 2 * movedBytes);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 16, 128})
    void anEvictionOrADrainCostsAFewOffersPerNodeAndAFewPullsPerPartitionThatMoves(int size) {
        for (Function<ViewCosts, ViewCosts.Cost> change :
                List.<Function<ViewCosts, ViewCosts.Cost>>of(ViewCosts::evict, ViewCosts::drain)) {
            ViewCosts cluster = new ViewCosts(size, 0);

            ViewCosts.Cost cost = change.apply(cluster);

            assertThat(cost.offers()).isLessThan(8L * size);
            assertThat(cost.pulls()).isLessThan(7 * cluster.movedPartitions());
        }
    }

    @Test
    void anIdleNodeSendsTheSameBytesInAClusterOfAnySize() {
        assertThat(new ViewCosts(40, 0).idleSecond().offerBytes())
                .isEqualTo(10 * new ViewCosts(4, 0).idleSecond().offerBytes());
    }

    @Test
    void anIdleNodeTalksToFewOthers() {
        ViewCosts cluster = new ViewCosts(32, 0);
        Set<List<NodeId>> links = new HashSet<>();
        cluster.network().courier((from, to, kind) -> {
            links.add(List.of(from, to));
            return 0;
        });

        cluster.loop().runUntil(() -> false, Duration.ofMinutes(1));

        assertThat(links).hasSize(32 * 5);
    }
}
