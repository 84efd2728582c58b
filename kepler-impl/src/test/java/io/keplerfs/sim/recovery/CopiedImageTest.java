package io.keplerfs.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Instances start from copies of the directory of a lone node, and have each other as seeds. */
@Tag("long")
@Tag("busy")
class CopiedImageTest {
    private final ClustersApart world = new ClustersApart(1, List.of(1));
    private final List<WholeNode> instances = copiesOf(world.nodes.get(0));

    private List<WholeNode> copiesOf(WholeNode builder) {
        world.pass(Duration.ofSeconds(2));
        builder.crash();
        world.world.membership().copiesAreSeeds = true;
        List<WholeNode> copies =
                IntStream.rangeClosed(1, 3).mapToObj(builder::copyTo).toList();
        copies.forEach(copy -> copy.awaitsSeeds = true);
        return copies;
    }

    /** The numbers of the instances that acknowledge any put within half a minute. */
    private List<Integer> acknowledging() {
        boolean[] acknowledged = new boolean[instances.size()];
        for (int step = 0; step < 150; step++) {
            for (WholeNode node :
                    instances.stream().filter(WholeNode::isServing).toList()) {
                CompletableFuture<?> unused = ClustersApart.files(node)
                        .putAsync("file", new byte[1])
                        .thenRun(() -> acknowledged[instances.indexOf(node)] = true);
            }
            world.pass(Duration.ofMillis(200));
        }
        return IntStream.range(0, acknowledged.length)
                .filter(at -> acknowledged[at])
                .boxed()
                .toList();
    }

    private List<Integer> acknowledgingAfterACommonStart() {
        instances.forEach(WholeNode::start);
        return acknowledging();
    }

    @Test
    void ofThoseThatStartTogetherOnlyOneEverServes() {
        assertThat(acknowledgingAfterACommonStart()).hasSize(1);
        assertThat(instances).filteredOn(WholeNode::isTwin).hasSize(2);
    }

    @Test
    void theOneThatServesStaysWhateverItsAddressIs() {
        instances.get(1).start();
        assertThat(acknowledging()).containsExactly(1);

        instances.get(0).start();
        instances.get(2).start();
        assertThat(acknowledging()).containsExactly(1);
        assertThat(instances.get(1).isTwin()).isFalse();
    }

    @Test
    void ofTwoThatWereCutOffOneStopsWhenTheyMeet() {
        world.world.network().cut(instances.get(0).machine(), instances.get(1).machine());
        instances.subList(0, 2).forEach(WholeNode::start);
        world.pass(Duration.ofSeconds(30));
        world.meet();
        world.pass(Duration.ofSeconds(10));

        assertThat(acknowledging()).hasSize(1);
    }

    @Test
    void withoutTheCheckEachIsAClusterOfItsOwn() {
        assertThat(Patch.replacing("TwinCheck", "|| !copies.add(copy)", "|| true")
                        .plant()
                        .<List<Integer>>call(() -> new CopiedImageTest().acknowledgingAfterACommonStart()))
                .hasSize(3);
    }
}
