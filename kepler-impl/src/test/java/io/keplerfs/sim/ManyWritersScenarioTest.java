package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.KEY;
import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells scenarios of rival writers that random runs are too short for. Each goes well, and goes wrong with one rule broken. */
@Tag("long")
@Tag("busy")
class ManyWritersScenarioTest {
    @Test
    void aPutInDoubtIsDoneIfLaterPutsHaveMadeTheOwnersForget() {
        assertThat(isDoneAfterAStall(true, true)).isTrue();
    }

    @Test
    void aPutFromBeforeItsBeginningEndsNoDoubt() {
        assertThat(isDoneAfterAStall(true, false)).isFalse();
        assertThat(Patch.named("OVERWRITE_OF_ANY_AGE").plant().call(() -> isDoneAfterAStall(true, false)))
                .isTrue();
    }

    @Test
    void laterPutsEndNoDoubtOfAWriteThatDependsOnTheValue() {
        assertThat(isDoneAfterAStall(false, true)).isFalse();
        assertThat(Patch.named("OVERWRITE_ENDS_ANY_DOUBT").plant().call(() -> isDoneAfterAStall(false, true)))
                .isTrue();
    }

    /** Only owner 1 accepts the write of node 4. That node stalls, while node 5 writes on at the other owners. */
    private static boolean isDoneAfterAStall(boolean isPut, boolean putsFollow) {
        SimCluster cluster = SimCluster.atLevelSix();
        cluster.put(5, 1);
        cluster.pass(Duration.ofMillis(5));
        cluster.network.cut(id(5), id(1));
        cluster.network.courier(
                (from, to, kind) -> from.equals(id(4)) && kind == MessageKind.ACCEPT && !to.equals(id(1)) ? 30 : 0);
        CompletableFuture<ChangeResult> stalled = isPut ? cluster.putLater(4, 2) : cluster.buildLater(4, 2, TIMEOUT);
        cluster.pass(Duration.ofMillis(15));
        cluster.node(4).pause(Duration.ofMillis(400));
        cluster.await(cluster.buildLater(5, 3, TIMEOUT));
        cluster.pass(Duration.ofMillis(30));
        List<CompletableFuture<ChangeResult>> later = IntStream.range(10, putsFollow ? 90 : 30)
                .mapToObj(number -> putsFollow ? cluster.putLater(5, number) : cluster.buildLater(5, number, TIMEOUT))
                .toList();
        later.forEach(cluster::await);
        assertThat(stalled).isNotDone();
        return cluster.await(stalled) instanceof ChangeResult.Done;
    }

    @Test
    void aWriteThatCanStillSurfaceDoesNotGiveWay() {
        assertThat(appearsAlthoughItGaveWay()).isFalse();
        assertThat(Patch.named("GIVE_WAY_IN_DOUBT").plant().call(ManyWritersScenarioTest::appearsAlthoughItGaveWay))
                .isTrue();
    }

    private static boolean appearsAlthoughItGaveWay() {
        SimCluster cluster = SimCluster.atLevelSix();
        cluster.put(5, 1);
        cluster.pass(Duration.ofMillis(5));
        cluster.network.courier((from, to, kind) -> to.equals(id(1))
                ? (kind == MessageKind.PREPARE ? Courier.LOST : 0)
                : (kind == MessageKind.ACCEPT ? 30 : 0));
        ChangeFunction put = ChangeFunction.overwriteWith(new byte[1]);
        CompletableFuture<ChangeResult> write = cluster.at(4)
                .change(
                        KEY,
                        version(2),
                        put,
                        Terms.quorum(BallotWindow.ANY, TIMEOUT).then(false, SimClient.givingWay(), TIMEOUT));
        cluster.pass(Duration.ofMillis(5));
        assertThat(cluster.swap(5, 99, 3)).isInstanceOf(ChangeResult.Refused.class);
        boolean gaveWay = cluster.await(write) instanceof ChangeResult.Forward;

        cluster.network.courier((from, to, kind) -> to.equals(id(3)) ? Courier.LOST : 0);
        return gaveWay && cluster.read(5).id().equals(version(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACCEPT_ON_ANY_BASE", "OWN_PROMISE_IS_A_MAJORITY"})
    void anOwnerThatIsBehindDoesNotBuildOnItsOwnValue(String bug) {
        assertThat(baseOfAWriteThroughAnOwnerThatIsBehind()).isEqualTo(version(2));
        assertThat(Patch.named(bug).plant().call(ManyWritersScenarioTest::baseOfAWriteThroughAnOwnerThatIsBehind))
                .isEqualTo(version(1));
    }

    private static VersionId baseOfAWriteThroughAnOwnerThatIsBehind() {
        SimCluster cluster = new SimCluster();
        // A first value as the base would meet a stricter rule.
        cluster.put(5, 9);
        cluster.put(5, 1);
        cluster.network.courier((from, to, kind) -> to.equals(id(1)) ? Courier.LOST : 0);
        cluster.put(5, 2);
        cluster.pass(Duration.ofMillis(5));
        cluster.network.courier((from, to, kind) -> to.equals(id(3)) ? 30 : 0);
        ChangeFunction build = SimClient.likelyToWrite(current -> SimCluster.written(3));
        ChangeResult result = cluster.await(cluster.at(1).change(KEY, version(3), false, build, false, TIMEOUT));
        return ((ChangeResult.Done) result).value().ancestors().get(0).id();
    }

    @Test
    void aPutWhoseTimeIsOverUndoesNoLaterWrite() {
        assertThat(currentAfterATimeout()).isIn(version(2), version(4));
        assertThat(Patch.named("SHARE_BEYOND_TIMEOUT").plant().call(ManyWritersScenarioTest::currentAfterATimeout))
                .isEqualTo(version(3));
    }

    /** The second and the third put wait together. The next accept is slow, and the caller of the third put writes on through node 5. */
    private static VersionId currentAfterATimeout() {
        SimCluster cluster = new SimCluster();
        int[] accepts = {0};
        cluster.network.courier((from, to, kind) ->
                from.equals(id(4)) && kind == MessageKind.ACCEPT && accepts[0]++ / 3 == 1 ? 300 : 0);
        cluster.putLater(4, 1);
        CompletableFuture<ChangeResult> patient = cluster.putLater(4, 2);
        ChangeFunction put = ChangeFunction.overwriteWith(new byte[1]);

        cluster.await(cluster.at(4).change(KEY, version(3), false, put, false, Duration.ofMillis(100)));
        assertThat(cluster.put(5, 4)).isInstanceOf(ChangeResult.Done.class);
        assertThat(cluster.await(patient)).isInstanceOf(ChangeResult.Done.class);
        return cluster.read(5).id();
    }

    @Test
    void theWritesOfASharedAcceptInDoubtHappenOnce() {
        assertThat(currentAfterASharedAcceptWasBuiltOn()).isEqualTo(version(29));
        assertThat(Patch.named("SHARE_DOUBT_AS_NEW")
                        .plant()
                        .call(ManyWritersScenarioTest::currentAfterASharedAcceptWasBuiltOn))
                .isEqualTo(version(3));
    }

    private static VersionId currentAfterASharedAcceptWasBuiltOn() {
        SimCluster cluster = SimCluster.atLevelSix();
        int[] accepts = {0};
        cluster.network.courier((from, to, kind) ->
                from.equals(id(4)) && kind == MessageKind.ACCEPT && accepts[0]++ / 3 == 1 && !to.equals(id(1))
                        ? Courier.LOST
                        : 0);
        List<CompletableFuture<ChangeResult>> puts = IntStream.rangeClosed(1, 3)
                .mapToObj(number -> cluster.putLater(4, number))
                .toList();
        cluster.pass(Duration.ofMillis(20));
        cluster.network.cut(id(5), id(3));
        ChangeResult.Done first = (ChangeResult.Done) cluster.await(cluster.buildLater(5, 10, TIMEOUT));
        assertThat(first.value().ancestors()).extracting(past -> past.id()).startsWith(version(3), version(2));
        IntStream.range(11, 30).forEach(number -> cluster.await(cluster.buildLater(5, number, TIMEOUT)));
        puts.forEach(cluster::await);
        return cluster.read(5).id();
    }
}
