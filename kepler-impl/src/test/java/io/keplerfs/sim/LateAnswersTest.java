package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.KEY;
import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.ListResult;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Fold;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that is no owner reads and lists, and one owner answers after the others. */
class LateAnswersTest {
    @Test
    void aReadWaitsForTheValueInsteadOfFetchingItAgain() {
        SimCluster cluster = new SimCluster();
        cluster.put(4, 1);
        List<NodeId> asked = new ArrayList<>();
        cluster.network.courier(
                (from, to, kind) -> kind == MessageKind.QUERY && asked.add(to) && to.equals(id(1)) ? 5 : 0);

        for (int i = 0; i < 20; i++) {
            cluster.pass(Duration.ofSeconds(1));
            assertThat(cluster.read(5).id()).isEqualTo(version(1));
        }
        assertThat(asked).hasSize(20 * 3);
    }

    @Test
    void aLateValueThatIsOutdatedIsNotTaken() {
        assertThat(outdatedReads()).isZero();
    }

    @Tag("long")
    @Test
    void aReadThatTakesAnyLateValueIsStale() {
        assertThat(Patch.named("TAKE_ANY_LATE_VALUE").plant().call(LateAnswersTest::outdatedReads))
                .isPositive();
    }

    private static long outdatedReads() {
        SimCluster cluster = new SimCluster();
        cluster.put(4, 1);
        cluster.pass(Duration.ofSeconds(1));
        cluster.network.courier(
                (from, to, kind) -> !to.equals(id(1)) ? 0 : kind == MessageKind.QUERY ? 5 : Courier.LOST);
        cluster.put(4, 2);
        return IntStream.range(0, 20)
                .filter(i -> {
                    cluster.pass(Duration.ofSeconds(1));
                    return !cluster.read(5).id().equals(version(2));
                })
                .count();
    }

    /** The round timeout of this cluster is 500 ms. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aFrozenOwnerDelaysOneListingUntilTheHedgeAndTheNextOneNotAtAll(int frozen) {
        SimCluster cluster = new SimCluster();
        cluster.put(4, 1);
        cluster.pass(Duration.ofSeconds(1));
        cluster.node(frozen).process().pause(Duration.ofMinutes(1));

        assertThat(timeOfListing(cluster)).isLessThan(Duration.ofMillis(450));
        assertThat(timeOfListing(cluster)).isLessThan(Duration.ofMillis(50));
    }

    @Test
    void aListingWhoseStepsBothAnswerShowsEachKeyOnce() {
        SimCluster cluster = new SimCluster();
        cluster.put(4, 1);
        cluster.pass(Duration.ofSeconds(1));
        cluster.network.courier((from, to, kind) -> to.equals(id(1)) ? 420 : 50);

        timeOfListing(cluster);
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.requests("LIST")).isEqualTo(4);
    }

    private static Duration timeOfListing(SimCluster cluster) {
        long begunNanos = cluster.loop.nowNanos();
        ListResult page = cluster.await(cluster.at(5).list(KEY.bucket(), 1, new Fold("", ""), "", 10, true, TIMEOUT));
        assertThat(page.entries()).extracting(ListResult.Entry::key).containsExactly(KEY.key());
        return Duration.ofNanos(cluster.loop.nowNanos() - begunNanos);
    }
}
