package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.KEY;
import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.WriteFateResult;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.PlantedBugs.TransferBug;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.sim.SimStore.DiskBug;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tells scenarios that random runs meet once in tens of thousands of seeds. Each goes well, and goes wrong with one
 * rule broken.
 */
@Tag("busy")
class RegisterScenarioTest {
    private static final Duration SHORT = Duration.ofMillis(300);

    /** Loses requests of these kinds to all but these nodes. */
    private static Courier only(Set<MessageKind> kinds, Integer... nodes) {
        return (from, to, kind) ->
                kinds.contains(kind) && List.of(nodes).stream().noneMatch(node -> to.equals(id(node)))
                        ? Courier.LOST
                        : 0;
    }

    @Test
    void aWriteThatWasBuiltOnTwiceIsNotDoneAgain() {
        assertThat(retryOfAWriteThatWasBuiltOnTwice().superseded()).isTrue();

        PatchedCode withoutAncestors = Patch.named("FORGET_ANCESTORS").plant();
        assertThat(withoutAncestors.call(
                        () -> retryOfAWriteThatWasBuiltOnTwice().superseded()))
                .isFalse();
    }

    private static ChangeResult.Done retryOfAWriteThatWasBuiltOnTwice() {
        SimCluster cluster = SimCluster.atLevelSix();
        Set<MessageKind> accept = Set.of(MessageKind.ACCEPT);
        cluster.network.courier(only(accept, 1));
        assertThat(cluster.await(cluster.buildLater(4, 1, SHORT))).isInstanceOf(ChangeResult.Indeterminate.class);
        cluster.network.cut(id(5), id(2));
        assertThat(cluster.await(cluster.buildLater(5, 2, SHORT))).isInstanceOf(ChangeResult.Indeterminate.class);
        cluster.network.heal();
        cluster.network.courier((from, to, kind) ->
                kind == MessageKind.ACCEPT && to.equals(id(1)) || kind == MessageKind.PREPARE && to.equals(id(3))
                        ? Courier.LOST
                        : 0);
        assertThat(cluster.await(cluster.buildLater(5, 3, TIMEOUT))).isInstanceOf(ChangeResult.Done.class);

        cluster.network.courier(only(Set.of(MessageKind.PREPARE, MessageKind.ACCEPT), 2, 3));
        ChangeResult retry = cluster.await(
                cluster.at(4).change(KEY, version(1), true, current -> SimCluster.written(1), false, TIMEOUT));
        assertThat(retry).isInstanceOf(ChangeResult.Done.class);
        return (ChangeResult.Done) retry;
    }

    /** Owners 1 and 2 accept the first write under different ballots. They remember it just as if it had been chosen. */
    @Test
    void theLoserOfTwoCreationsStaysInDoubtIfAMajorityRemembersIt() {
        SimCluster cluster = SimCluster.atLevelSix();
        ChangeFunction create =
                current -> current.absent() ? SimCluster.written(1) : new ChangeFunction.Refuse("it exists");
        CompletableFuture<ChangeResult> loser = cluster.at(4).change(KEY, version(1), false, create, false, TIMEOUT);
        letOneOwnerAccept(cluster, 1, 2);
        CompletableFuture<ChangeResult> winner = cluster.at(5).change(KEY, version(2), false, create, false, TIMEOUT);
        letOneOwnerAccept(cluster, 3, 2);
        letOneOwnerAccept(cluster, 2, 1);
        cluster.network.courier(only(Set.of(MessageKind.PREPARE), 1, 3));
        assertThat(cluster.await(winner)).isInstanceOf(ChangeResult.Done.class);
        cluster.network.courier((from, to, kind) -> 0);

        assertThat(cluster.await(loser)).isInstanceOf(ChangeResult.Indeterminate.class);
        assertThat(cluster.await(loser).reason()).contains("overwritten since: 3 of 3 owners agreed");
        assertThat(cluster.read(4).id()).isEqualTo(version(2));
    }

    /** Lasts half the timeout of a round, so that two writers take turns. */
    private static void letOneOwnerAccept(SimCluster cluster, int accepts, int onlyPromises) {
        cluster.network.courier((from, to, kind) ->
                to.equals(id(accepts)) || (kind == MessageKind.PREPARE && to.equals(id(onlyPromises)))
                        ? 0
                        : Courier.LOST);
        cluster.pass(Duration.ofMillis(250));
    }

    @Test
    void aWriteWhoseIdIsAheadOfTheClockIsNotDoneTwice() {
        assertThat(repetitionOfAForgottenWriteWithAnIdAhead()).isInstanceOf(ChangeResult.Indeterminate.class);
    }

    @Tag("long")
    @Test
    void aWriteIsDoneTwiceIfItsRetryIgnoresTheTimeOfItsId() {
        Patch.named("IGNORE_TIME_OF_ID")
                .plant()
                .run(() ->
                        assertThat(repetitionOfAForgottenWriteWithAnIdAhead()).isInstanceOf(ChangeResult.Done.class));
    }

    private static ChangeResult repetitionOfAForgottenWriteWithAnIdAhead() {
        SimCluster cluster = SimCluster.atLevelSix();
        long ahead =
                cluster.node(4).process().wallMillis() + Duration.ofMinutes(30).toMillis();
        VersionId id = VersionId.notBefore(ahead, 1);
        ChangeFunction change = ChangeFunction.overwriteWith(new byte[] {1});
        assertThat(cluster.await(cluster.at(4).change(KEY, id, false, change, false, TIMEOUT)))
                .isInstanceOf(ChangeResult.Done.class);
        for (int i = 1; i <= 100; i++) {
            cluster.put(4, i);
        }
        // The owners have the write in their memory until they restart.
        for (int owner = 1; owner <= 3; owner++) {
            cluster.node(owner).crash();
            cluster.node(owner).restart();
        }
        cluster.pass(Duration.ofMillis(20));
        return cluster.await(cluster.at(5).change(KEY, id, true, change, false, TIMEOUT));
    }

    /** The network or a paused node can hold up a request for long, while its client repeats it elsewhere. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFirstAttemptThatArrivesAfterItsRepetitionChangesNothing(boolean unconditional) {
        assertThat(currentAfterALateFirstAttempt(unconditional)).isEqualTo(version(2));
    }

    @Tag("long")
    @Test
    void aFirstAttemptThatIsTrustedAfterItsRepetitionHidesALaterWrite() {
        PatchedCode trusting = Patch.named("TRUST_LATE_FIRST_ATTEMPTS").plant();

        assertThat(trusting.call(() -> currentAfterALateFirstAttempt(true))).isEqualTo(version(1));
        assertThat(trusting.call(() -> currentAfterALateFirstAttempt(false))).isEqualTo(version(1));
    }

    private static VersionId currentAfterALateFirstAttempt(boolean unconditional) {
        ChangeFunction change = unconditional
                ? ChangeFunction.overwriteWith(new byte[] {1})
                : current -> new ChangeFunction.Write(new byte[] {1}, false);
        SimCluster cluster = SimCluster.atLevelSix();
        cluster.pass(Duration.ofSeconds(2));
        assertThat(cluster.await(cluster.at(4).change(KEY, version(1), true, change, false, TIMEOUT)))
                .isInstanceOf(ChangeResult.Done.class);
        cluster.put(4, 2);
        cluster.await(cluster.at(5).change(KEY, version(1), false, change, false, TIMEOUT));
        return cluster.read(4).id();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDuplicateChangesNothingAfterTheRowsHaveDroppedItsWrite(boolean unconditional) {
        assertThat(currentAfterADuplicateOfADroppedWrite(unconditional)).isEqualTo(version(100));
    }

    @Tag("long")
    @Test
    void aDuplicateHappensAgainIfTheOwnersForgetWhatTheirRowsDrop() {
        PatchedCode forgetful = Patch.named("OLDER_WRITES_ARE_FORGOTTEN").plant();

        assertThat(forgetful.call(() -> currentAfterADuplicateOfADroppedWrite(true)))
                .isEqualTo(version(1));
        assertThat(forgetful.call(() -> currentAfterADuplicateOfADroppedWrite(false)))
                .isEqualTo(version(1));
    }

    /** More puts follow the write than a row remembers. Its duplicate is still so young that it passes for a first attempt. */
    private static VersionId currentAfterADuplicateOfADroppedWrite(boolean unconditional) {
        ChangeFunction change =
                unconditional ? ChangeFunction.overwriteWith(new byte[] {1}) : current -> SimCluster.written(1);
        SimCluster cluster = SimCluster.atLevelSix();
        assertThat(cluster.await(cluster.at(4).change(KEY, version(1), false, change, false, TIMEOUT)))
                .isInstanceOf(ChangeResult.Done.class);
        for (int later = 2; later <= 100; later++) {
            cluster.put(4, later);
        }
        assertThat(Duration.ofNanos(cluster.loop.nowNanos())).isLessThan(WriteRequest.NEW);
        cluster.await(cluster.at(5).change(KEY, version(1), false, change, false, TIMEOUT));
        return cluster.read(4).id();
    }

    /** Owner 1 has missed the repetition and the put. Owner 3 is silent, so an accept that was sent to it stays in doubt. */
    @Test
    void aLateFirstAttemptThroughAnOwnerThatIsBehindChangesNothing() {
        ChangeFunction change = SimClient.likelyToWrite(current -> SimCluster.written(1));
        SimCluster cluster = new SimCluster();
        cluster.pass(Duration.ofSeconds(2));
        cluster.network.courier((from, to, kind) -> to.equals(id(1)) ? Courier.LOST : 0);
        assertThat(cluster.await(cluster.at(4).change(KEY, version(1), true, change, false, TIMEOUT)))
                .isInstanceOf(ChangeResult.Done.class);
        cluster.await(cluster.at(4)
                .change(
                        KEY,
                        VersionId.notBefore(cluster.node(4).process().wallMillis(), 2),
                        false,
                        ChangeFunction.overwriteWith(new byte[] {2}),
                        false,
                        TIMEOUT));
        cluster.pass(Duration.ofMillis(50));
        cluster.network.courier((from, to, kind) -> to.equals(id(3)) ? Courier.LOST : 0);

        cluster.await(cluster.at(1).change(KEY, version(1), false, change, false, TIMEOUT));

        assertThat(cluster.read(4).id()).isNotEqualTo(version(1));
    }

    @Test
    void aPromiseOutlivesACrash() {
        assertThat(isLostAfterACrash(PlantedBugs.NONE)).isFalse();
        assertThat(isLostAfterACrash(PlantedBugs.of(DiskBug.PROMISE_NOT_SYNCED)))
                .isTrue();
    }

    /** Owners 1 and 2 promise a ballot to node 5, which is slow to use it. Meanwhile owner 1 crashes and node 4 writes. */
    private static boolean isLostAfterACrash(PlantedBugs bugs) {
        SimCluster cluster = new SimCluster(bugs, 0, 0, 0, 0, 2_000);
        cluster.put(1, 1);
        cluster.network.courier((from, to, kind) -> {
            boolean late = from.equals(id(5)) && kind == MessageKind.ACCEPT;
            boolean lost = from.equals(id(5)) ? to.equals(id(3)) : to.equals(id(2));
            return lost ? Courier.LOST : late ? 200 : 0;
        });
        CompletableFuture<ChangeResult> slow =
                cluster.at(5).change(KEY, version(2), false, SimCluster.swap(1, 2), false, TIMEOUT);
        cluster.pass(Duration.ofMillis(20));
        cluster.node(1).crash();
        cluster.node(1).restart();
        cluster.pass(Duration.ofMillis(20));
        ChangeResult fast = cluster.swap(4, 1, 3);
        ChangeResult late = cluster.await(slow);
        return fast instanceof ChangeResult.Done && late instanceof ChangeResult.Done;
    }

    @Test
    void aConditionThatFailsOnlyAgainstACachedValueHolds() {
        assertThat(swapAfterAWriteOfAnotherNode()).isInstanceOf(ChangeResult.Done.class);
    }

    @Tag("long")
    @Test
    void aTrueConditionIsRefusedIfTheCachedValueDecides() {
        Patch.named("REFUSE_FROM_CARRIED")
                .plant()
                .run(() -> assertThat(swapAfterAWriteOfAnotherNode()).isInstanceOf(ChangeResult.Refused.class));
    }

    /** Node 5 has cached its own write with a promise. Its condition names the value with which node 4 has replaced that. */
    private static ChangeResult swapAfterAWriteOfAnotherNode() {
        SimCluster cluster = new SimCluster();
        cluster.put(5, 1);
        assertThat(cluster.swap(5, 1, 2)).isInstanceOf(ChangeResult.Done.class);
        assertThat(cluster.swap(4, 2, 3)).isInstanceOf(ChangeResult.Done.class);
        return cluster.swap(5, 3, 4);
    }

    @Test
    void aCachedPromiseOutlivesACrashOfAnOwner() {
        assertThat(successorsAfterACrash(PlantedBugs.NONE)).isEqualTo(1);
        assertThat(successorsAfterACrash(PlantedBugs.of(DiskBug.CARRY_NOT_SYNCED)))
                .isEqualTo(2);
    }

    /**
     * Owners 1 and 2 have node 5's write and have promised its next ballot, which is the next tick. Owner 1 crashes.
     * The clock of node 4 is behind, and only owner 1 tells it of the write. So node 4 takes the next tick too, where
     * its id makes the lower ballot. Only the promise of owner 1 tells node 5 that another node has written in between.
     */
    private static int successorsAfterACrash(PlantedBugs bugs) {
        SimCluster cluster = new SimCluster(bugs, 0, 0, 0, -1_000);
        cluster.network.courier((from, to, kind) -> {
            boolean lost = from.equals(id(5)) ? to.equals(id(3)) : to.equals(id(2));
            return lost ? Courier.LOST : 0;
        });
        assertThat(cluster.await(cluster.buildLater(5, 1, TIMEOUT))).isInstanceOf(ChangeResult.Done.class);
        cluster.pass(Duration.ofMillis(20));
        cluster.node(1).crash();
        cluster.node(1).restart();
        cluster.pass(Duration.ofMillis(20));
        ChangeResult between = cluster.swap(4, 1, 2);
        cluster.network.courier((from, to, kind) -> from.equals(id(5)) && to.equals(id(3)) ? Courier.LOST : 0);
        ChangeResult carried = cluster.swap(5, 1, 3);
        return (int) Stream.of(between, carried)
                .filter(ChangeResult.Done.class::isInstance)
                .count();
    }

    @Test
    void oldOwnersRefuseWritesAfterNewOwnersHaveMerged() {
        assertThat(readAfterAMove(PlantedBugs.NONE)).isEqualTo(version(2));
        assertThat(readAfterAMove(PlantedBugs.of(TransferBug.UNFENCED))).isEqualTo(version(1));
    }

    /** The new owners 3 and 4 merge from the old ones. Only then a node that knows of no move writes. */
    private static VersionId readAfterAMove(PlantedBugs bugs) {
        SimCluster cluster = new SimCluster(bugs);
        cluster.put(1, 1);
        move(cluster, 3, 4);
        cluster.network.courier((from, to, kind) -> from.equals(id(5)) && to.equals(id(3)) ? Courier.LOST : 0);
        assertThat(cluster.put(5, 2)).isInstanceOf(ChangeResult.Done.class);
        cluster.network.courier((from, to, kind) -> 0);
        return readByNewOwners(cluster, 3, 4);
    }

    @Test
    void aPreparedWriteCannotComeBackFromAnOldOwnerOverANewerOne() {
        assertThat(successorsOfOneBase(PlantedBugs.NONE)).isEqualTo(1);
        assertThat(successorsOfOneBase(PlantedBugs.of(TransferBug.DROPS_PROMISES)))
                .isEqualTo(2);
    }

    /**
     * The clock of node 5 is ahead. It prepares at owners 1 and 3, and only owner 2 accepts its write. The new owners 3
     * and 4 merge from owner 1.
     */
    private static int successorsOfOneBase(PlantedBugs bugs) {
        SimCluster cluster = new SimCluster(bugs, 0, 0, 0, 0, 60_000);
        cluster.put(1, 1);
        cluster.network.courier((from, to, kind) -> {
            boolean lost =
                    kind == MessageKind.PREPARE && to.equals(id(3)) || kind == MessageKind.ACCEPT && !to.equals(id(2));
            return from.equals(id(5)) && lost ? Courier.LOST : 0;
        });
        ChangeResult ahead =
                cluster.await(cluster.at(5).change(KEY, version(2), false, SimCluster.swap(1, 2), false, SHORT));
        assertThat(ahead).isInstanceOf(ChangeResult.Indeterminate.class);

        cluster.network.courier(
                (from, to, kind) -> kind == MessageKind.SYNC_PULL && to.equals(id(2)) ? Courier.LOST : 0);
        move(cluster, 3, 4);
        cluster.node(2).ownership().enter(SimOwnership.NEW);
        cluster.node(3).ownership().enter(SimOwnership.NEW);
        cluster.node(4).ownership().enter(SimOwnership.NEW);
        cluster.pass(Duration.ofMillis(10));
        cluster.network.courier((from, to, kind) -> to.equals(id(2)) ? Courier.LOST : 0);
        int successors = cluster.swap(3, 1, 3) instanceof ChangeResult.Done ? 1 : 0;
        cluster.network.courier((from, to, kind) -> to.equals(id(4)) ? Courier.LOST : 0);
        WriteFateResult fate = cluster.await(cluster.at(3).resolve(KEY, version(2), BallotWindow.ANY, TIMEOUT));
        return fate.fate() == WriteFateResult.Fate.CURRENT ? successors + 1 : successors;
    }

    @Test
    void aWriteThatOneOldOwnerHasGetsNoMajorityByBeingMerged() {
        assertThat(readsAfterTwoUnfinishedWrites(PlantedBugs.NONE)).containsExactly(version(2), version(2));
        assertThat(readsAfterTwoUnfinishedWrites(PlantedBugs.of(TransferBug.KEEPS_VOTE_BELOW_PROMISE)))
                .containsExactly(version(2), version(3));
    }

    /**
     * Only owner 2 accepts a put. A later swap of the old value is prepared at owners 1 and 3, and only 3 accepts it. The new
     * owners 2 and 4 merge first from 2 and then from 1. One reader asks these two, the next one 3 and 4.
     */
    private static List<VersionId> readsAfterTwoUnfinishedWrites(PlantedBugs bugs) {
        SimCluster cluster = SimCluster.atLevelSix(bugs);
        cluster.put(1, 1);
        cluster.pass(Duration.ofMillis(20));
        cluster.network.courier((from, to, kind) -> to.equals(id(2)) && kind == MessageKind.ACCEPT ? 0 : Courier.LOST);
        cluster.await(
                cluster.at(5).change(KEY, version(2), false, ChangeFunction.overwriteWith(new byte[1]), false, SHORT));
        cluster.network.courier((from, to, kind) ->
                to.equals(id(3)) || (kind == MessageKind.PREPARE && to.equals(id(1))) ? 0 : Courier.LOST);
        cluster.await(cluster.at(5).change(KEY, version(3), false, SimCluster.swap(1, 3), false, SHORT));
        cluster.network.courier((from, to, kind) -> to.equals(id(3)) ? Courier.LOST : to.equals(id(1)) ? 4 : 0);
        move(cluster, 4, 2);
        List.of(2, 4, 5).forEach(node -> cluster.node(node).ownership().enter(SimOwnership.NEW));
        cluster.pass(Duration.ofMillis(10));
        return List.of(cluster.read(4).id(), readByNewOwners(cluster, 3));
    }

    @Test
    void aMergedValueIsNoVoteOfTheNewOwner() {
        assertThat(successorsAroundAMerge(PlantedBugs.NONE)).isEqualTo(1);
        assertThat(successorsAroundAMerge(PlantedBugs.of(TransferBug.VOTES_FOR_INHERITED)))
                .isEqualTo(2);
    }

    /**
     * While ownership moves, owners 1 and 4 accept node 5's write. Then owners 2 and 3 promise a newer ballot to node
     * 2, which does not learn of the write. Only then owner 3 merges the write from owner 1, and gets node 5's late
     * accept.
     */
    private static int successorsAroundAMerge(PlantedBugs bugs) {
        SimCluster cluster = new SimCluster(bugs);
        cluster.put(1, 1);
        cluster.pass(Duration.ofMillis(20));
        for (int node = 1; node <= 5; node++) {
            cluster.node(node).ownership().enter(SimOwnership.BOTH);
        }
        cluster.pass(Duration.ofMillis(20));
        Set<NodeId> between = Set.of(id(2), id(3));
        cluster.network.courier((from, to, kind) -> switch (kind) {
            case ACCEPT -> from.equals(id(2)) ? 300 : between.contains(to) ? 100 : 0;
            case PREPARE -> from.equals(id(2)) && !between.contains(to) ? Courier.LOST : 0;
            case SYNC_PULL -> to.equals(id(2)) ? Courier.LOST : 0;
            default -> 0;
        });
        CompletableFuture<ChangeResult> first =
                cluster.at(5).change(KEY, version(2), false, SimCluster.swap(1, 2), false, TIMEOUT);
        cluster.pass(Duration.ofMillis(10));
        CompletableFuture<ChangeResult> second =
                cluster.at(2).change(KEY, version(3), false, SimCluster.swap(1, 3), false, TIMEOUT);
        cluster.pass(Duration.ofMillis(10));
        cluster.node(3).ownership().pull();
        return (int) Stream.of(first, second)
                .map(cluster::await)
                .filter(ChangeResult.Done.class::isInstance)
                .count();
    }

    /** Lets these owners enter the transition and merge. The other nodes know of it only if a message tells them. */
    private static void move(SimCluster cluster, int... owners) {
        for (int owner : owners) {
            cluster.node(owner).ownership().enter(SimOwnership.BOTH);
            cluster.pass(Duration.ofMillis(10));
            cluster.node(owner).ownership().pull();
        }
        cluster.pass(Duration.ofMillis(10));
        for (int owner : owners) {
            assertThat(cluster.node(owner).ownership().isSynced()).isTrue();
        }
    }

    @Test
    void nothingIsAcceptedInAViewThatTheOwnerHasBegunToLeave() {
        assertThat(readAfterASlowMove(PlantedBugs.NONE)).isEqualTo(version(2));
        assertThat(readAfterASlowMove(PlantedBugs.of(TransferBug.GATE_NOT_IN_TRANSACTION)))
                .isEqualTo(version(1));
    }

    /**
     * The new owner 4 asks the old owners. While they store that they leave the view, a write of that view reaches
     * them.
     */
    private static VersionId readAfterASlowMove(PlantedBugs bugs) {
        SimCluster cluster = SimCluster.atLevelSix(bugs);
        cluster.put(1, 1);
        cluster.pass(Duration.ofMillis(20));
        cluster.node(3).ownership().enter(SimOwnership.BOTH);
        cluster.node(4).ownership().enter(SimOwnership.BOTH);
        cluster.pass(Duration.ofMillis(5));
        cluster.network.courier((from, to, kind) ->
                kind == MessageKind.ACCEPT ? from.equals(id(5)) && to.equals(id(3)) ? Courier.LOST : 5 : 0);
        for (int old : new int[] {1, 2}) {
            cluster.node(old).store().stall(Duration.ofMillis(50));
        }
        cluster.node(3).ownership().pull();
        cluster.node(4).ownership().pull();
        assertThat(cluster.put(5, 2)).isInstanceOf(ChangeResult.Done.class);
        cluster.pass(Duration.ofMillis(200));
        cluster.network.courier((from, to, kind) -> 0);
        return readByNewOwners(cluster, 3, 4);
    }

    private static VersionId readByNewOwners(SimCluster cluster, int... owners) {
        for (int owner : owners) {
            cluster.node(owner).ownership().enter(SimOwnership.NEW);
        }
        cluster.pass(Duration.ofMillis(10));
        cluster.network.courier((from, to, kind) -> to.equals(id(2)) ? Courier.LOST : 0);
        return cluster.read(3).id();
    }
}
