package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.MemberState;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Cuts two of five nodes off for longer than it takes to evict a dead member. */
class LongPartitionTest {
    private static final Duration EVICT_AFTER = Duration.ofSeconds(30);

    private final ClustersApart cluster = new ClustersApart(1, List.of(5), EVICT_AFTER);
    private final List<WholeNode> three = cluster.nodes.subList(0, 3);
    private final List<WholeNode> two = cluster.nodes.subList(3, 5);

    @Test
    void noNodeIsEvictedAndNoChunkIsCopied() {
        for (int file = 0; file < 10; file++) {
            cluster.put(cluster.nodes.get(file % 5), "file-" + file, ("content " + file).repeat(WholeNode.CHUNK / 4));
        }
        cluster.pass(EVICT_AFTER);
        cluster.awaitOne(cluster.nodes);
        Ownership before = three.get(0).ownership();
        List<Long> chunksBefore = chunks();
        assertThat(chunksBefore).allMatch(chunks -> chunks > 0);

        split();
        cluster.until(() -> deadFor(three.get(0)) == 2 && deadFor(two.get(0)) == 3);
        cluster.pass(EVICT_AFTER.multipliedBy(4));

        assertThat(cluster.nodes).extracting(WholeNode::ownership).containsOnly(before);
        assertThat(chunks()).isEqualTo(chunksBefore);

        cluster.meet();
        cluster.pass(EVICT_AFTER);

        assertThat(cluster.nodes).extracting(WholeNode::ownership).containsOnly(before);
    }

    private void split() {
        for (WholeNode one : three) {
            for (WholeNode other : two) {
                cluster.world.network().cut(one.id(), other.id());
                cluster.world.network().cut(other.id(), one.id());
            }
        }
    }

    private long deadFor(WholeNode observer) {
        return cluster.world.membership().members(observer.id()).stream()
                .filter(member -> member.state() == MemberState.DEAD)
                .count();
    }

    private List<Long> chunks() {
        return cluster.nodes.stream()
                .map(node -> (long) node.diskContent.files.size())
                .toList();
    }
}
