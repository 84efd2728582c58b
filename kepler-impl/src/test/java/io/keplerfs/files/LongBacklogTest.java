package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.repair.compare.DigestComparison.Topic;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The third node returns after it has missed so many files that its hints flow for a while. */
@Tag("long")
@Tag("gate")
@Tag("busy")
class LongBacklogTest {
    private static final int FILES_OF_EACH = 2_560;

    /** A batch has a query and an accept. So the five batches of each sender take 18 s. */
    private static final double ACCEPT_MILLIS = 1_800;

    private final VirtualCluster cluster = new VirtualCluster(3);

    private void missFiles() {
        cluster.isolate(3);
        for (int sender : List.of(1, 2)) {
            IntStream.range(0, FILES_OF_EACH).forEach(i -> cluster.put(sender, sender + "-" + i, new byte[5]));
        }
        cluster.pass(Duration.ofSeconds(10));
    }

    /** In virtual time, a comparison that began before the first batch would bring all files at once. */
    private void returnUntilHintsFlow() {
        cluster.network.courier((from, to, kind) -> kind == MessageKind.COMPARE ? Courier.LOST : 500);
        cluster.network.heal();
        cluster.until(() -> flowsFrom(1) && flowsFrom(2));
        delayAccepts(ACCEPT_MILLIS);
    }

    private boolean flowsFrom(int sender) {
        return cluster.node(sender)
                .parts
                .queue()
                .pace()
                .hintsFlowTo(cluster.node(3).id());
    }

    private void delayAccepts(double millis) {
        Set<MessageKind> ofHints = Set.of(MessageKind.ACCEPT, MessageKind.BULK_QUERY, MessageKind.BULK_ACCEPT);
        cluster.network.courier((from, to, kind) -> ofHints.contains(kind) && !from.equals(to) ? millis : 0);
    }

    private void loseTheLastHintOfTheFirst() {
        cluster.await(cluster.node(1).store().write(tables -> {
            List<QueueRow> hints = tables.due(cluster.node(3).id(), Long.MAX_VALUE, FILES_OF_EACH);
            QueueRow last = hints.get(hints.size() - 1);
            tables.dequeue(last.kind(), last.id(), last.target());
            return true;
        }));
    }

    private long hints() {
        return cluster.look(1, Store.Snapshot::queued) + cluster.look(2, Store.Snapshot::queued);
    }

    private Map<Integer, Digest> digestsOf(int node) {
        return cluster.look(node, tables -> tables.digests(DigestKind.REGISTERS, 0, DigestCell.PARTITIONS));
    }

    private long lastComparison(int of, int with) {
        return cluster.node(of)
                .antiEntropy
                .equalSince(Topic.TAKE_REGISTERS, 0, cluster.node(with).id());
    }

    private List<Long> lastComparisonsWithTheThird() {
        return List.of(lastComparison(1, 3), lastComparison(2, 3), lastComparison(3, 1), lastComparison(3, 2));
    }

    @Test
    void registersAreComparedWhenTheHintsHaveArrivedAndThatMakesUpForALostOne() {
        missFiles();
        loseTheLastHintOfTheFirst();
        List<Long> before = lastComparisonsWithTheThird();
        returnUntilHintsFlow();

        cluster.pass(Duration.ofSeconds(12));

        assertThat(hints()).isBetween(1L, 2L * Registers.MAX_BULK_KEYS);
        assertThat(lastComparisonsWithTheThird()).isEqualTo(before);

        cluster.pass(Duration.ofSeconds(30));

        assertThat(hints()).isZero();
        assertThat(lastComparisonsWithTheThird()).doesNotContainAnyElementsOf(before);
        assertThat(digestsOf(3)).isEqualTo(digestsOf(1));
    }

    @Test
    void hintsThatStopArrivingHoldNoComparisonUp() {
        missFiles();
        returnUntilHintsFlow();

        delayAccepts(Courier.LOST);
        cluster.pass(Duration.ofSeconds(30));

        assertThat(hints()).isGreaterThan(FILES_OF_EACH);
        assertThat(digestsOf(3)).isEqualTo(digestsOf(1));
    }
}
