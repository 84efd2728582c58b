package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Checks nodes that were away during some views, in which other nodes owned their data. */
class SkippedViewsTest {
    /** Node 3 was no owner in views that it never saw, and the hints for it were removed. It seems to have gained nothing. */
    @Test
    void anOwnerThatWasNoneInASkippedViewGetsItsCopies() {
        VirtualCluster cluster = new VirtualCluster(3);
        byte[] content = VirtualCluster.content(1);
        cluster.put(1, "file", content);
        cluster.pass(Duration.ofSeconds(5));
        ChunkId chunk = VirtualCluster.chunks(content).get(0);
        loses(cluster, 3, chunk);
        cluster.node(3).crash();
        informedUpTo(cluster, 3, epoch(cluster) - 2);
        cluster.node(3).restart();

        cluster.until(() -> cluster.isLive(3, chunk));
        assertThat(cluster.references(3, chunk)).hasSize(1);
    }

    /** The old owners were drained, replaced or evicted for good. No node can tell any more what they knew. */
    @Test
    void aNodeCollectsEvenIfTheLastOwnersItKnewAreGone() {
        VirtualCluster cluster = new VirtualCluster(3);
        byte[] content = VirtualCluster.content(1);
        cluster.put(1, "file", content);
        cluster.pass(Duration.ofSeconds(5));
        cluster.node(1).crash();
        List<ViewMember> gone =
                LongStream.range(100, 103).mapToObj(SkippedViewsTest::stranger).toList();
        note(cluster, 1, "references", epoch(cluster) - 1, gone);

        cluster.node(1).restart();
        cluster.pass(Duration.ofSeconds(30));
        cluster.delete(2, "file");
        cluster.pass(VirtualCluster.DAY.multipliedBy(2));

        assertThat(cluster.liveBytes() + cluster.trashBytes()).isZero();
    }

    private static ViewMember stranger(long number) {
        return ViewMember.of(new MemberInfo(
                new NodeId(new UUID(9, number)),
                "gone" + number,
                "",
                1,
                new NodeAddress("gone" + number, 0, 1, 1),
                1,
                MemberState.ALIVE));
    }

    private static void loses(VirtualCluster cluster, int node, ChunkId chunk) {
        Store store = cluster.node(node).store();
        cluster.await(store.write(tables -> {
            tables.removeReferences(chunk, 100);
            return true;
        }));
        cluster.await(store.collect(List.of(chunk)));
        cluster.await(store.purge(Long.MAX_VALUE));
    }

    private static long epoch(VirtualCluster cluster) {
        return cluster.node(2).views.ownership().orElseThrow().current().epoch();
    }

    /** Makes the node believe that its last view was an earlier one with the same owners. */
    private static void informedUpTo(VirtualCluster cluster, int node, long epoch) {
        List<ViewMember> members =
                cluster.node(2).views.ownership().orElseThrow().current().members();
        note(cluster, node, "references", epoch, members);
    }

    private static void note(VirtualCluster cluster, int node, String setting, long epoch, List<ViewMember> members) {
        View now = cluster.node(2).views.ownership().orElseThrow().current();
        WireWriter written = new WireWriter();
        new View(now.clusterId(), now.replication(), epoch, members).write(written);
        cluster.await(cluster.node(node).store().write(tables -> {
            tables.putSetting(setting, written.toBytes());
            return true;
        }));
    }
}
