package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.sim.Figure;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Prints the virtual time that the drain of one node takes with 100 files, as the median of nine seeds. */
class DrainFigures {
    private static final int SEEDS = 9;

    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    void drain(int nodes) {
        long[] millis = LongStream.range(0, SEEDS)
                .map(seed -> drainMillis(seed, nodes))
                .sorted()
                .toArray();
        Figure.print("drain.of." + nodes + ".millis", millis[SEEDS / 2]);
    }

    private static long drainMillis(long seed, int nodes) {
        ClustersApart apart = new ClustersApart(seed, List.of(nodes));
        WholeNode staying = apart.nodes.get(0);
        WholeNode leaving = apart.nodes.get(nodes - 1);
        for (int file = 0; file < 100; file++) {
            apart.put(staying, "file " + file, ("content " + file).repeat(file % 2 == 0 ? 1 : 50));
        }
        apart.pass(Duration.ofMinutes(2));
        long beganNanos = apart.loop.nowNanos();
        var order = ClusterAdmin.of(staying.cluster()).views().drainAsync(leaving.id());
        assertThat(apart.loop.runUntil(
                        () -> order.isDone()
                                && !staying.ownership().allMembers().contains(leaving.id()),
                        Duration.ofHours(1)))
                .isTrue();
        return (apart.loop.nowNanos() - beganNanos) / 1_000_000;
    }
}
