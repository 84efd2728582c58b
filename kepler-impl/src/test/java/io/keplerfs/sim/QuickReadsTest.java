package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.KEY;
import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.value.ReadResult;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.values.NodeId;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 reads. Owners with a lower number answer sooner, so node 2 becomes its partner. */
class QuickReadsTest {
    private SimCluster cluster = new SimCluster();

    /** The owners that have been sent a query since the last read began. */
    private final List<NodeId> asked = new ArrayList<>();

    /** How many reads have ended without a round. */
    private int quick;

    private void deliver(Courier faults) {
        cluster.network.courier((from, to, kind) -> {
            if (kind == MessageKind.QUERY) {
                asked.add(to);
            }
            double delay = faults.delayMillis(from, to, kind);
            return delay == Courier.LOST ? delay : delay + 3 * (to.uuid().getLeastSignificantBits() - 1);
        });
    }

    /** Lets a full round find the fastest owners. */
    private void choosePartner(int reader) {
        deliver((from, to, kind) -> 0);
        cluster.pass(Duration.ofSeconds(1));
        read(reader);
        cluster.pass(Duration.ofMillis(20));
        assertThat(quick).isZero();
    }

    private CompletableFuture<ReadResult> readLater(int node, Duration timeout) {
        asked.clear();
        return cluster.at(node).readOnAnyThread(KEY, timeout, last -> {
            quick++;
            cluster.loop.after(0, last);
        });
    }

    private ReadResult read(int node) {
        return cluster.await(readLater(node, TIMEOUT));
    }

    private Duration timeOfRead() {
        long begunNanos = cluster.loop.nowNanos();
        assertThat(read(1).value().id()).isEqualTo(version(1));
        return Duration.ofNanos(cluster.loop.nowNanos() - begunNanos);
    }

    private static List<NodeId> upTo(int last) {
        return IntStream.rangeClosed(1, last).mapToObj(SimCluster::id).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5})
    void anOwnerAsksJustAMajorityAndNeedsNoRound(int owners) {
        cluster = new SimCluster(upTo(owners), upTo(owners), PlantedBugs.NONE);
        cluster.put(4, 1);
        choosePartner(1);

        assertThat(read(1).value().id()).isEqualTo(version(1));
        assertThat(asked).containsExactlyInAnyOrderElementsOf(upTo(owners / 2 + 1));
        assertThat(quick).isOne();
    }

    @Test
    void anOwnerThatAnswersItselfLastStillReadsItsOwnValue() {
        cluster.put(4, 1);
        cluster.node(3).store().delayReads(Duration.ofMillis(10));
        choosePartner(3);

        assertThat(read(3).value().id()).isEqualTo(version(1));
        assertThat(asked).containsExactlyInAnyOrder(id(1), id(3));
        assertThat(quick).isOne();
    }

    @Test
    void anOwnerWithASlowDiskLeavesTheNextReadsToTheOthers() {
        cluster.put(4, 1);
        cluster.node(3).store().delayReads(Duration.ofMillis(40));
        choosePartner(3);

        assertThat(read(3).value().id()).isEqualTo(version(1));
        assertThat(asked).containsExactlyInAnyOrder(id(1), id(2));
    }

    @Test
    void aMissingKeyNeedsNoRound() {
        choosePartner(1);

        assertThat(read(1).value().isNone()).isTrue();
        assertThat(quick).isOne();
    }

    @Test
    void aNodeThatIsNoOwnerReadsInRounds() {
        cluster.put(4, 1);
        choosePartner(5);

        assertThat(read(5).value().id()).isEqualTo(version(1));
        assertThat(quick).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void anOwnerThatHasMissedAWriteIsOutvotedAndReportedForRepair(int behind) {
        cluster.put(4, 1);
        choosePartner(1);
        deliver((from, to, kind) -> to.equals(id(behind)) && kind != MessageKind.QUERY ? Courier.LOST : 0);
        cluster.put(4, 2);

        ReadResult found = read(1);

        assertThat(found.value().id()).isEqualTo(version(2));
        assertThat(found.behind()).containsExactly(id(behind));
        assertThat(quick).isZero();
    }

    @Test
    void oneOfTwoPartnersIsNoMajorityOfFive() {
        cluster = new SimCluster(upTo(5), upTo(5), PlantedBugs.NONE);
        cluster.put(4, 1);
        choosePartner(1);
        deliver((from, to, kind) -> upTo(2).contains(to) && kind != MessageKind.QUERY ? Courier.LOST : 0);
        cluster.put(4, 2);

        assertThat(read(1).value().id()).isEqualTo(version(2));
    }

    @Test
    void whileTheRegisterMovesAMajorityOfBothSetsMustAgree() {
        cluster.put(4, 1);
        cluster.pass(Duration.ofSeconds(1));
        IntStream.rangeClosed(1, 5)
                .forEach(node -> cluster.node(node).ownership().enter(SimOwnership.BOTH));
        cluster.pass(Duration.ofMillis(50));
        choosePartner(1);

        assertThat(read(1).value().id()).isEqualTo(version(1));
        assertThat(asked).containsExactlyInAnyOrderElementsOf(upTo(3));
        assertThat(quick).isOne();

        // Nodes 1 and 2 are a majority of the old owners only.
        deliver((from, to, kind) -> upTo(2).contains(to) ? 0 : Courier.LOST);
        CompletableFuture<ReadResult> read = readLater(1, TIMEOUT);
        cluster.pass(TIMEOUT.multipliedBy(2));
        assertThat(read).isCompletedExceptionally();
    }

    @Test
    void aPartnerInALaterStageGivesNoVoteAndTheReaderFollowsIt() {
        cluster.put(4, 1);
        choosePartner(1);
        IntStream.rangeClosed(2, 4)
                .forEach(node -> cluster.node(node).ownership().enter(SimOwnership.BOTH));
        cluster.pass(Duration.ofMillis(20));

        assertThat(read(1).value().id()).isEqualTo(version(1));
        assertThat(asked).contains(id(4));
        assertThat(quick).isZero();
    }

    @Test
    void aSilentPartnerDelaysOneReadUntilTheHedgeAndIsThenReplaced() {
        cluster.put(4, 1);
        choosePartner(1);
        cluster.node(2).process().pause(Duration.ofMinutes(1));

        assertThat(timeOfRead()).isBetween(Duration.ofMillis(25), Duration.ofMillis(40));
        assertThat(asked).containsExactlyInAnyOrderElementsOf(upTo(3));

        assertThat(timeOfRead()).isLessThan(Duration.ofMillis(15));
        assertThat(asked).containsExactlyInAnyOrder(id(1), id(3));
        assertThat(quick).isOne();
    }

    @Test
    void eachOfSeveralSilentReadsIsHedgedInItsOwnTime() {
        cluster.put(4, 1);
        choosePartner(1);
        cluster.node(2).process().pause(Duration.ofMinutes(1));
        CompletableFuture<ReadResult> first = readLater(1, TIMEOUT);
        cluster.pass(Duration.ofMillis(20));

        assertThat(timeOfRead()).isBetween(Duration.ofMillis(25), Duration.ofMillis(40));
        assertThat(first).isCompleted();
    }

    @Test
    void aBusyNodeAsksAllOwnersEvery200Milliseconds() {
        cluster.put(4, 1);
        choosePartner(1);
        long endNanos = cluster.loop.nowNanos() + Duration.ofMillis(1100).toNanos();
        int full = 0;
        while (cluster.loop.nowNanos() < endNanos) {
            read(1);
            full += asked.contains(id(3)) ? 1 : 0;
        }

        assertThat(full).isEqualTo(5);
        assertThat(quick).isGreaterThan(100);
    }

    @Test
    void onASlowLinkAReadAsksNoOwnerTwiceAndTakesOneRoundTrip() {
        cluster.put(4, 1);
        cluster.pass(Duration.ofSeconds(1));
        deliver((from, to, kind) -> from.equals(to) ? 0 : 60);

        for (int i = 0; i < 20; i++) {
            assertThat(timeOfRead()).isLessThan(Duration.ofMillis(70));
            assertThat(asked).doesNotHaveDuplicates();
        }
    }

    @Test
    void aTimeoutBelowTheHedgeIsKept() {
        choosePartner(1);
        deliver((from, to, kind) -> from.equals(to) ? 0 : Courier.LOST);

        CompletableFuture<ReadResult> read = readLater(1, Duration.ofMillis(10));
        cluster.pass(Duration.ofMillis(12));

        assertThat(read).failsWithin(Duration.ZERO).withThrowableThat().withCauseInstanceOf(UnavailableException.class);
    }

    @Test
    void theLoopEndsAReadWhoseCallerHasLeft() {
        cluster.put(4, 1);
        choosePartner(1);

        CompletableFuture<ReadResult> read = cluster.at(1).readOnAnyThread(KEY, TIMEOUT, last -> {
            quick++;
            throw new RejectedExecutionException();
        });

        assertThat(cluster.await(read).value().id()).isEqualTo(version(1));
        assertThat(quick).isOne();
    }

    @Test
    void aFinishedReadIsNotKeptBehindAnUndecidedOne() {
        cluster.put(4, 1);
        choosePartner(1);
        deliver((from, to, kind) -> Courier.LOST);
        CompletableFuture<ReadResult> undecided = readLater(1, TIMEOUT);
        deliver((from, to, kind) -> 0);

        WeakReference<ReadResult> finished = new WeakReference<>(read(1));

        assertThat(undecided).isNotDone();
        await().until(() -> {
            System.gc();
            return finished.refersTo(null);
        });
        assertThat(cluster.await(undecided).value().id()).isEqualTo(version(1));
    }
}
