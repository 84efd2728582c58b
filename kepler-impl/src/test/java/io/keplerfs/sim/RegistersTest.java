package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.KEY;
import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static io.keplerfs.sim.SimCluster.bytes;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.register.OwnerSets;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.ChangeResult.Done;
import io.keplerfs.cluster.register.value.ChangeResult.Indeterminate;
import io.keplerfs.cluster.register.value.ChangeResult.Refused;
import io.keplerfs.cluster.register.value.ChangeResult.Unavailable;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.ReadResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteFateResult;
import io.keplerfs.cluster.register.value.WriteFateResult.Fate;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegistersTest {
    private static final Duration SHORT = Duration.ofMillis(300);

    private SimCluster cluster = new SimCluster();

    private Done done(ChangeResult result) {
        assertThat(result).isInstanceOf(Done.class);
        return (Done) result;
    }

    private ChangeResult put(int node, int version, boolean sentBefore, boolean all, Duration timeout) {
        ChangeFunction change = ChangeFunction.overwriteWith(bytes("v" + version));
        return cluster.await(cluster.at(node).change(KEY, version(version), sentBefore, change, all, timeout));
    }

    private Fate fate(int version) {
        return fate(4, version);
    }

    private Fate fate(int node, int version) {
        WriteFateResult settled =
                cluster.await(cluster.at(node).resolve(KEY, version(version), BallotWindow.ANY, TIMEOUT));
        return settled.fate();
    }

    private void loseRequests(MessageKind lost, NodeId... owners) {
        cluster.network.courier(
                (from, to, kind) -> kind == lost && List.of(owners).contains(to) ? Courier.LOST : 0);
    }

    @Test
    void aPutOfAFreshValueIsOneMessageToEachOwner() {
        Done done = done(cluster.put(4, 1));

        assertThat(done.value().payload()).isEqualTo(bytes("v1"));
        assertThat(done.acked()).hasSize(2);
        cluster.pass(Duration.ofMillis(20));
        assertThat(cluster.requests("ACCEPT")).isEqualTo(3);
        assertThat(cluster.requests("PREPARE")).isZero();
        assertThat(cluster.read(5).id()).isEqualTo(version(1));
    }

    @Test
    void aReadThatFindsAgreementIsOneRoundTripAndChangesNothing() {
        cluster.put(4, 1);
        cluster.pass(Duration.ofMillis(20));
        cluster.read(1);
        cluster.read(5);

        assertThat(cluster.requests("QUERY")).isEqualTo(6);
        assertThat(cluster.requests("PREPARE")).isZero();
        assertThat(cluster.requests("ACCEPT")).isEqualTo(3);
    }

    @Test
    void readsThatFollowEachOtherAskOnlyAMajority() {
        cluster.put(4, 1);
        cluster.pass(Duration.ofMillis(20));
        for (int read = 0; read < 5; read++) {
            cluster.read(5);
        }
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.requests("QUERY")).isEqualTo(3 + 4 * 2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aReadDoesNotWaitForAFastOwnerThatFallsSilent(int silent) {
        cluster.put(4, 1);
        cluster.pass(Duration.ofMillis(20));
        cluster.read(5);
        loseRequests(MessageKind.QUERY, id(silent));
        var read = cluster.at(5).read(KEY, TIMEOUT);
        cluster.pass(Duration.ofMillis(60));
        assertThat(read).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aReadAsksTheThirdOwnerIfTheFastOnesDisagree(int behind) {
        cluster.read(5);
        loseRequests(MessageKind.ACCEPT, id(behind));
        cluster.put(4, 1);
        assertThat(cluster.read(5).id()).isEqualTo(version(1));
        assertThat(cluster.requests("PREPARE")).isZero();
    }

    @Test
    void aReadOfSomethingNeverWrittenFindsNothing() {
        assertThat(cluster.read(4).isNone()).isTrue();
        assertThat(cluster.read(4).absent()).isTrue();
    }

    @Test
    void aReadFinishesAHalfWrittenValueBeforeItShowsIt() {
        loseRequests(MessageKind.ACCEPT, id(2), id(3));
        assertThat(put(4, 1, false, false, SHORT)).isInstanceOf(Indeterminate.class);
        loseRequests(MessageKind.STATUS);

        assertThat(cluster.read(1).id()).isEqualTo(version(1));
        cluster.node(1).crash();
        assertThat(cluster.read(5).id()).isEqualTo(version(1));
    }

    @Test
    void aReadNamesTheOwnersThatAreBehind() {
        loseRequests(MessageKind.ACCEPT, id(3));
        cluster.put(4, 1);
        cluster.pass(Duration.ofSeconds(1));

        ReadResult read = cluster.await(cluster.at(3).read(KEY, TIMEOUT));
        assertThat(read.value().id()).isEqualTo(version(1));
        assertThat(read.behind()).containsExactly(id(3));
    }

    @Test
    void withoutAReachableMajorityNothingIsSent() {
        cluster.node(2).crash();
        cluster.node(3).crash();

        ChangeResult result = cluster.put(4, 1);
        assertThat(result).isInstanceOf(Unavailable.class);
        assertThat(((Unavailable) result).reason())
                .contains("photos/sunset.jpg", version(1).toString(), id(2).toString(), "Nothing was changed");
        assertThatThrownBy(() -> cluster.await(cluster.at(4).read(KEY, TIMEOUT)))
                .hasCauseInstanceOf(UnavailableException.class);
        assertThat(cluster.requests("ACCEPT") + cluster.requests("QUERY")).isZero();
    }

    @Test
    void aWriteInDoubtSlowsDownIfItsOwnersKeepFailing() {
        cluster.node(2).store().failNextCommit();
        cluster.node(3).store().failNextCommit();

        assertThat(put(4, 1, false, false, Duration.ofSeconds(30))).isInstanceOf(Indeterminate.class);

        assertThat(cluster.requests("PREPARE")).isBetween(100L, 1000L);
    }

    @Test
    void silenceAfterSendingIsIndeterminateAndNamesTheOwners() {
        loseRequests(MessageKind.ACCEPT, id(2), id(3));

        ChangeResult result = put(4, 1, false, false, SHORT);
        assertThat(result).isInstanceOf(Indeterminate.class);
        assertThat(((Indeterminate) result).reason())
                .contains(id(2).toString(), "It may still appear", version(1).toString());
    }

    /** Finds the owners of one cluster at first, and of another one from the second attempt on. */
    private static final class Mover implements OwnerLookup {
        private int attempts;

        @Override
        public OwnerSets ownersOf(RegisterKey key) {
            return attempts++ == 0
                    ? new OwnerSets(new UUID(0, 1), SimOwnership.OLD, List.of(List.of(id(1), id(2), id(3))))
                    : new OwnerSets(new UUID(0, 2), SimOwnership.OLD, List.of(List.of(id(4), id(5))));
        }

        @Override
        public void peerIsAhead(NodeId peer, long stage) {}

        @Override
        public void peerIsBehind(NodeId peer, long stage) {}
    }

    /** The owner that has the write brings it to the other cluster later. */
    @Test
    void aWriteThatWasSentInAFormerClusterIsNotRefusedInTheNextOne() {
        cluster.put(4, 1);
        loseRequests(MessageKind.ACCEPT, id(2), id(3));
        SimProcess process = new SimProcess(cluster.loop, 0);
        process.time().advanceTo(process.wallMillis());
        Rpc rpc = cluster.network.attach(id(6), process);
        HybridClock clock = cluster.await(
                HybridClock.open(process, new SimStore(cluster.loop, id(6), 100_000, Set.of(), row -> {}), id(6)));
        Registers registers = new Registers(process, rpc, clock, new Mover());

        ChangeResult result = cluster.await(
                registers.change(KEY, version(2), false, SimCluster.swap(1, 2), false, Duration.ofSeconds(10)));

        assertThat(result).isInstanceOf(Indeterminate.class);
    }

    @Test
    void aRetryUnderTheSameIdFindsThatItHasHappened() {
        done(cluster.put(4, 1));

        Done again = done(put(5, 1, true, false, TIMEOUT));
        assertThat(again.superseded()).isFalse();
        assertThat(again.value().id()).isEqualTo(version(1));
    }

    @Test
    void aRetryOfAWriteThatWasOverwrittenDoesNotBringItBack() {
        cluster.put(4, 1);
        cluster.put(5, 2);

        assertThat(done(put(4, 1, true, false, TIMEOUT)).superseded()).isTrue();
        assertThat(cluster.read(4).id()).isEqualTo(version(2));
    }

    /** That version names older ones, which were written in the other cluster. They tell nothing about the writes here. */
    @Test
    void aRetryOfAnOverwrittenWriteDoesNotReplaceAVersionOfAFormerClusterAtLevelSix() {
        cluster = SimCluster.atLevelSix();
        VersionId write = VersionId.notBefore(cluster.node(4).wallMillis(), 1);
        ChangeFunction change = ChangeFunction.overwriteWith(bytes("first"));
        done(cluster.await(cluster.at(4).change(KEY, write, false, change, false, TIMEOUT)));
        done(cluster.put(5, 2));
        ChangeFunction handOver = current ->
                new ChangeFunction.Write(bytes("v3"), false, 0, List.of(new RegisterValue.PastWrite(version(9), 1)));
        done(cluster.await(cluster.at(5).change(KEY, version(3), false, handOver, false, TIMEOUT)));

        assertThat(cluster.await(cluster.at(4).change(KEY, write, true, change, false, TIMEOUT)))
                .isInstanceOf(Indeterminate.class);
        assertThat(cluster.read(4).id()).isEqualTo(version(3));
    }

    @Test
    void aRetryOfAWriteThatNoOwnerRemembersIsDone() {
        cluster.put(4, 1);

        assertThat(done(put(4, 2, true, false, TIMEOUT)).value().id()).isEqualTo(version(2));
    }

    /** Owner 3 missed a newer version, so it accepts the first attempt that the others refuse. */
    @Test
    void aWriteThatOnlyOneOwnerCanHaveAcceptedIsNotInDoubt() {
        SimCluster skewed = new SimCluster(PlantedBugs.NONE, 0, 0, 0, 1_500_000, -1_500_000);
        skewed.network.courier((from, to, kind) -> kind == MessageKind.ACCEPT && to.equals(id(3)) ? Courier.LOST : 0);
        done(skewed.put(4, 1));
        skewed.network.courier((from, to, kind) -> kind == MessageKind.PREPARE && to.equals(id(2)) ? 50 : 0);

        done(skewed.put(5, 2));
        assertThat(skewed.read(4).id()).isEqualTo(version(2));
    }

    private static final int MORE_THAN_OWNERS_REMEMBER = 100;

    private ChangeResult put(int node, VersionId version, boolean sentBefore) {
        ChangeFunction change = ChangeFunction.overwriteWith(version.toString().getBytes(StandardCharsets.US_ASCII));
        return cluster.await(cluster.at(node).change(KEY, version, sentBefore, change, false, TIMEOUT));
    }

    private VersionId versionNow(int node) {
        return cluster.await(cluster.at(node).newVersion());
    }

    @Test
    void aRetryIsNotInDoubtBecauseOfWritesForgottenBeforeItsTimeAtLevelSix() {
        cluster = SimCluster.atLevelSix();
        for (int i = 1; i <= MORE_THAN_OWNERS_REMEMBER; i++) {
            build(4, i);
        }
        VersionId random = version(1000);
        cluster.pass(Duration.ofSeconds(10));
        VersionId timed = versionNow(5);

        assertThat(put(4, random, true)).isInstanceOf(Indeterminate.class);
        assertThat(done(put(4, timed, true)).value().id()).isEqualTo(timed);
    }

    @Test
    void aRetryOfAWriteThatWasForgottenSinceIsInDoubtAtLevelSix() {
        cluster = SimCluster.atLevelSix();
        VersionId timed = versionNow(4);
        done(put(4, timed, false));
        for (int i = 1; i <= MORE_THAN_OWNERS_REMEMBER; i++) {
            cluster.put(5, i);
        }

        assertThat(put(4, timed, true)).isInstanceOf(Indeterminate.class);
        assertThat(cluster.read(4).id()).isEqualTo(version(MORE_THAN_OWNERS_REMEMBER));
    }

    /** One random id in 262,000 reads as a time, mostly as one thousands of years ahead. */
    @Test
    void aRandomIdThatReadsAsATimeFarAheadIsWrittenOnce() {
        VersionId random = VersionId.notBefore(1L << 47, 1);

        Done first = done(put(4, random, false));
        Done again = done(put(5, random, true));

        assertThat(again.value().time()).isEqualTo(first.value().time());
    }

    @Test
    void aCachedPromiseIsUsedForANewId() {
        build(4, 1);
        ChangeFunction change = current -> SimCluster.written(2);
        VersionId timed = versionNow(4);

        assertThat(roundTrips(
                        () -> done(cluster.await(cluster.at(4).change(KEY, timed, false, change, false, TIMEOUT)))))
                .isEqualTo(1);
    }

    @Test
    void ofTwoWritersOnOneBaseOneIsRefusedAndToldTheCurrentVersion() {
        cluster.put(1, 1);
        ChangeFunction first = SimCluster.swap(1, 2);
        ChangeFunction second = SimCluster.swap(1, 3);
        CompletableFuture<ChangeResult> one = cluster.at(4).change(KEY, version(2), false, first, false, TIMEOUT);
        CompletableFuture<ChangeResult> two = cluster.at(5).change(KEY, version(3), false, second, false, TIMEOUT);
        List<ChangeResult> outcomes = List.of(cluster.await(one), cluster.await(two));

        assertThat(outcomes).filteredOn(Done.class::isInstance).hasSize(1);
        assertThat(outcomes).filteredOn(Refused.class::isInstance).hasSize(1);
        VersionId winner = cluster.read(1).id();
        outcomes.stream()
                .filter(Refused.class::isInstance)
                .map(Refused.class::cast)
                .forEach(refused -> {
                    assertThat(refused.current().id()).isEqualTo(winner);
                    assertThat(refused.reason()).contains("it is version " + winner);
                });
    }

    @Test
    void aRefusalOnACertainValueWritesNothing() {
        cluster.put(4, 1);
        cluster.pass(Duration.ofMillis(20));

        assertThat(cluster.swap(5, 9, 2)).isInstanceOf(Refused.class);
        assertThat(cluster.requests("ACCEPT")).isEqualTo(3);
    }

    @Test
    void versionTimesRiseAlthoughTheWritersClockIsBehind() {
        SimCluster skewed = new SimCluster(PlantedBugs.NONE, 0, 0, 0, 1_500_000, -1_500_000);
        Done ahead = done(skewed.put(4, 1));
        Done behind = done(skewed.put(5, 2));

        assertThat(behind.value().time()).isGreaterThan(ahead.value().time());
        assertThat(skewed.read(5).id()).isEqualTo(version(2));
    }

    @Test
    void aTombstoneKeepsItsPayload() {
        cluster.put(4, 1);
        ChangeFunction erase = ChangeFunction.toTombstone(bytes("token 7"));
        done(cluster.await(cluster.at(4).change(KEY, version(2), false, erase, false, TIMEOUT)));

        assertThat(cluster.read(5).absent()).isTrue();
        assertThat(cluster.read(5).payload()).isEqualTo(bytes("token 7"));
    }

    @Test
    void missingOwnersAreReportedWhenAllHaveAnswered() {
        loseRequests(MessageKind.ACCEPT, id(3));
        Done done = done(cluster.put(4, 1));

        assertThat(done.acked()).containsExactlyInAnyOrder(id(1), id(2));
        assertThat(done.unacked()).containsExactly(id(3));
        assertThat(cluster.await(done.missing().toCompletableFuture())).containsExactly(id(3));
    }

    @Test
    void aLateAckIsNotMissing() {
        cluster.network.courier((from, to, kind) -> to.equals(id(3)) ? 50 : 0);
        Done done = done(cluster.put(4, 1));

        assertThat(done.unacked()).containsExactly(id(3));
        assertThat(cluster.await(done.missing().toCompletableFuture())).isEmpty();
    }

    @Test
    void allOwnersMustAckIfThatIsAskedFor() {
        assertThat(done(put(4, 1, false, true, TIMEOUT)).acked()).hasSize(3);

        loseRequests(MessageKind.ACCEPT, id(3));
        ChangeResult partial = put(4, 2, false, true, SHORT);
        assertThat(partial).isInstanceOf(Indeterminate.class);
        assertThat(((Indeterminate) partial).reason()).contains("A majority of the owners has it, but not all");

        cluster.node(3).crash();
        assertThat(put(4, 3, false, true, SHORT)).isInstanceOf(Unavailable.class);
    }

    @Test
    void anOwnerThatRefusedIsWonOverWhenAllMustAck() {
        loseRequests(MessageKind.ACCEPT, id(1), id(2));
        put(5, 1, false, false, SHORT);
        loseRequests(MessageKind.STATUS);

        assertThat(done(put(4, 2, false, true, TIMEOUT)).acked()).hasSize(3);
    }

    @Test
    void settlingTellsTheFateOfAWrite() {
        assertThat(fate(1)).isEqualTo(Fate.NEVER);
        cluster.put(4, 1);
        assertThat(fate(1)).isEqualTo(Fate.CURRENT);
        cluster.swap(4, 1, 2);
        assertThat(fate(1)).isEqualTo(Fate.SUPERSEDED);
        cluster.put(4, 3);
        assertThat(fate(1)).isEqualTo(Fate.SUPERSEDED);
        IntStream.rangeClosed(4, 200).forEach(number -> cluster.put(4, number));
        assertThat(fate(1)).isEqualTo(Fate.PERHAPS);
        assertThat(cluster.read(4).id()).isEqualTo(version(200));
    }

    @Test
    void aMessageThatWasUnderWayWhenItsFateWasSealedIsPowerless() {
        cluster.network.courier((from, to, kind) -> kind == MessageKind.ACCEPT && from.equals(id(5)) ? 400 : 0);
        CompletableFuture<ChangeResult> slow = cluster.at(5)
                .change(
                        KEY,
                        version(1),
                        false,
                        ChangeFunction.overwriteWith(bytes("slow")),
                        false,
                        Duration.ofMillis(200));
        cluster.pass(Duration.ofMillis(10));
        assertThat(fate(5, 1)).isEqualTo(Fate.NEVER);
        cluster.await(slow);
        cluster.pass(Duration.ofSeconds(1));

        assertThat(cluster.read(4).isNone()).isTrue();
    }

    @Test
    void anOfferBringsAnOwnerUpToDateAndNeverBack() {
        loseRequests(MessageKind.ACCEPT, id(3));
        Done old = done(cluster.put(4, 1));
        loseRequests(MessageKind.STATUS);
        assertThat(offer(old)).isTrue();
        assertThat(cluster.node(3).store().onDisk(KEY).accepted()).isEqualTo(old.ballot());

        Done young = done(cluster.put(4, 2));
        cluster.pass(Duration.ofMillis(20));
        assertThat(offer(old)).isTrue();
        assertThat(offer(young)).isTrue();
        assertThat(cluster.node(3).store().onDisk(KEY).accepted()).isEqualTo(young.ballot());
    }

    private boolean offer(Done done) {
        var offered = cluster.await(cluster.at(4).offer(KEY, done.ballot(), done.value(), id(3), TIMEOUT));
        assertThat(offered).isNotEqualTo(Registers.OfferResult.TURNED_AWAY);
        return offered == Registers.OfferResult.TAKEN;
    }

    @Test
    void manyRivalsAllComeToAnEndAndMostGetThrough() {
        List<ChangeResult> outcomes = IntStream.rangeClosed(1, 20)
                .mapToObj(i -> cluster.buildLater(1 + i % 5, i, Duration.ofSeconds(60)))
                .toList()
                .stream()
                .map(cluster::await)
                .toList();

        assertThat(outcomes).hasOnlyElementsOfTypes(Done.class, Indeterminate.class);
        assertThat(outcomes).filteredOn(Done.class::isInstance).hasSizeGreaterThan(10);
    }

    @Test
    void aChangeThatThrowsFailsItsCallerOnly() {
        CompletableFuture<ChangeResult> broken = cluster.at(4)
                .change(
                        KEY,
                        version(1),
                        false,
                        current -> {
                            throw new IllegalStateException("cannot decide");
                        },
                        false,
                        TIMEOUT);

        assertThatThrownBy(() -> cluster.await(broken))
                .isInstanceOf(CompletionException.class)
                .hasRootCauseMessage("cannot decide");
        done(cluster.put(4, 2));
    }

    private long roundTrips(Runnable work) {
        long before = cluster.requests("ACCEPT") + cluster.requests("PREPARE");
        work.run();
        cluster.pass(Duration.ofMillis(20));
        return (cluster.requests("ACCEPT") + cluster.requests("PREPARE") - before) / 3;
    }

    private void build(int node, int version) {
        assertThat(done(cluster.await(cluster.buildLater(node, version, TIMEOUT)))
                        .superseded())
                .isFalse();
    }

    @Test
    void aWriterThatWroteLastNeedsOneRoundTripForItsNextConditionalWrite() {
        assertThat(roundTrips(() -> build(4, 1))).isEqualTo(2);
        assertThat(roundTrips(() -> build(4, 2))).isEqualTo(1);
        assertThat(roundTrips(() -> assertThat(cluster.swap(4, 2, 3)).isInstanceOf(Done.class)))
                .isEqualTo(1);
        assertThat(roundTrips(() -> delete(4, 4))).isEqualTo(1);
        assertThat(roundTrips(() -> build(4, 5))).isEqualTo(1);

        RegisterValue current = cluster.read(1);
        assertThat(current.id()).isEqualTo(version(5));
        assertThat(current.ancestors())
                .extracting(RegisterValue.PastWrite::id)
                .containsExactly(version(4), version(3), version(2), version(1));
    }

    private void delete(int node, int version) {
        ChangeFunction change = current -> new ChangeFunction.Write(new byte[0], true);
        assertThat(cluster.await(cluster.at(node).change(KEY, version(version), false, change, false, TIMEOUT)))
                .isInstanceOf(Done.class);
    }

    @Test
    void aCachedPromiseIsRefusedAfterAnotherNodeHasWritten() {
        build(4, 1);
        build(5, 2);

        assertThat(cluster.swap(4, 1, 3)).isInstanceOf(Refused.class);
        assertThat(roundTrips(() -> build(4, 4))).isEqualTo(2);
        assertThat(cluster.read(1).ancestors())
                .extracting(RegisterValue.PastWrite::id)
                .containsExactly(version(2), version(1));
    }

    @Test
    void aConditionThatFailsAgainstAKeptValueIsAskedOfTheOwners() {
        build(4, 1);
        build(5, 2);

        assertThat(cluster.swap(4, 2, 3)).isInstanceOf(Done.class);
    }

    @Test
    void aCachedPromiseIsUsedForTwoSecondsOnly() {
        build(4, 1);
        cluster.pass(Duration.ofSeconds(3));
        long before = cluster.node(4).process().wallMillis();

        assertThat(roundTrips(() -> build(4, 2))).isEqualTo(2);
        assertThat(cluster.read(1).time() >>> 16).isGreaterThanOrEqualTo(before);
    }

    @Test
    void aPromiseOfOtherOwnersIsNotUsed() {
        build(5, 1);
        for (int node = 1; node <= 5; node++) {
            cluster.node(node).ownership().enter(SimOwnership.BOTH);
        }
        cluster.pass(Duration.ofMillis(20));

        build(5, 2);
        assertThat(cluster.requests("PREPARE")).isEqualTo(3 + 4);
    }

    private ChangeResult fenced(int node, int version, long token) {
        ChangeFunction change = current -> current.fence() <= token
                ? new ChangeFunction.Write(bytes("v" + version), false, token)
                : new ChangeFunction.Refuse("token " + current.fence() + " is higher");
        return cluster.await(cluster.at(node).change(KEY, version(version), false, change, false, TIMEOUT));
    }

    @Test
    void aWriteOnACachedPromiseKeepsTheFence() {
        assertThat(fenced(4, 1, 7)).isInstanceOf(Done.class);
        assertThat(roundTrips(() -> build(4, 2))).isEqualTo(1);
        assertThat(roundTrips(() -> delete(4, 3))).isEqualTo(1);
        assertThat(roundTrips(() -> build(4, 4))).isEqualTo(1);

        assertThat(cluster.read(1).fence()).isEqualTo(7);
        assertThat(fenced(5, 5, 6)).isInstanceOf(Refused.class);
        assertThat(fenced(5, 5, 7)).isInstanceOf(Done.class);
    }

    @Test
    void aLowerTokenIsRefusedDespiteACachedPromise() {
        assertThat(fenced(4, 1, 7)).isInstanceOf(Done.class);

        assertThat(fenced(4, 2, 6)).isInstanceOf(Refused.class);
        assertThat(fenced(4, 2, 8)).isInstanceOf(Done.class);
        assertThat(roundTrips(() -> assertThat(fenced(4, 3, 8)).isInstanceOf(Done.class)))
                .isEqualTo(1);
    }

    /**
     * An unconditional put does not read the value that it replaces. The next cached promise must know the fence all
     * the same.
     */
    @Test
    void aFenceOutlivesAnUnconditionalPut() {
        assertThat(fenced(4, 1, 7)).isInstanceOf(Done.class);
        assertThat(cluster.put(4, 2)).isInstanceOf(Done.class);
        build(4, 3);

        assertThat(fenced(4, 4, 6)).isInstanceOf(Refused.class);
        assertThat(fenced(4, 4, 7)).isInstanceOf(Done.class);
    }

    @Test
    void aCachedPromiseIsNotUsedOutsideTheWindowOfTheWrite() {
        build(4, 1);
        long begin = (cluster.node(4).process().wallMillis() + 1_000) << 16;
        cluster.pass(Duration.ofMillis(1_500));

        ChangeFunction change = current -> SimCluster.written(2);
        BallotWindow window = BallotWindow.from(begin);
        assertThat(roundTrips(() -> assertThat(cluster.await(
                                cluster.at(4).change(KEY, version(2), change, Terms.quorum(window, TIMEOUT))))
                        .isInstanceOf(Done.class)))
                .isEqualTo(2);
        assertThat(cluster.read(1).time()).isGreaterThanOrEqualTo(begin);
    }

    @Test
    void nothingIsSentOnceTheWindowOfTheWriteIsOver() {
        build(4, 1);
        BallotWindow window = BallotWindow.below(cluster.read(1).time());

        assertThat(roundTrips(() -> assertThat(cluster.await(cluster.at(4)
                                .change(
                                        KEY,
                                        version(2),
                                        current -> SimCluster.written(2),
                                        Terms.quorum(window, TIMEOUT))))
                        .isInstanceOf(Unavailable.class)))
                .isZero();
        assertThat(cluster.read(1).id()).isEqualTo(version(1));
    }

    @Test
    void aTombstoneIsNotRemovedWhileAnOwnerRemembersAFence() {
        assertThat(fenced(4, 1, 7)).isInstanceOf(Done.class);
        assertThat(cluster.await(cluster.at(4)
                        .change(KEY, version(2), false, ChangeFunction.toTombstone(new byte[0]), true, TIMEOUT)))
                .isInstanceOf(Done.class);
        cluster.pass(Duration.ofSeconds(1));
        RegisterRow row = cluster.node(1).store().onDisk(KEY);

        assertThat(TombstoneRemovalRpc.isRemovable(row, Long.MAX_VALUE)).isFalse();
        assertThat(cluster.node(1).remove(List.of(row), allMembers())).isZero();
        assertThat(cluster.node(1).store().onDisk(KEY).accepted()).isEqualTo(row.accepted());
        assertThat(fenced(5, 3, 6)).isInstanceOf(Refused.class);
    }

    @Test
    void aTombstoneWithoutAFenceIsRemovedAndLeavesAnInvisibleFloor() {
        delete(4, 1);
        cluster.pass(Duration.ofSeconds(1));
        RegisterRow row = cluster.node(1).store().onDisk(KEY);

        assertThat(TombstoneRemovalRpc.isRemovable(row, Long.MAX_VALUE)).isTrue();
        assertThat(cluster.node(1).remove(List.of(row), allMembers())).isOne();
        RegisterRow floor = cluster.node(1).store().onDisk(new RegisterKey(KEY.bucket(), KEY.shard(), ""));
        assertThat(floor.promised()).isGreaterThan(row.promised());
        assertThat(floor.live()).isFalse();
        assertThat(TombstoneRemovalRpc.isRemovable(floor, Long.MAX_VALUE)).isFalse();
        assertThat(cluster.read(1).isNone()).isTrue();
    }

    @Test
    void aPromiseToAWriteThatCameToNothingIsRemovedLikeATombstone() {
        loseRequests(MessageKind.PREPARE, id(2), id(3));
        assertThat(put(4, 1, true, false, SHORT)).isInstanceOf(Indeterminate.class);
        loseRequests(MessageKind.STATUS);
        RegisterRow row = cluster.node(1).store().onDisk(KEY);
        assertThat(row.accepted().isZero()).isTrue();
        assertThat(row.promised().isZero()).isFalse();

        assertThat(cluster.node(1).remove(List.of(row), allMembers())).isOne();

        assertThat(cluster.node(1).store().onDisk(KEY).promised().isZero()).isTrue();
        RegisterRow floor = cluster.node(1).store().onDisk(new RegisterKey(KEY.bucket(), KEY.shard(), ""));
        assertThat(floor.promised()).isGreaterThan(row.promised());
    }

    private static List<NodeId> allMembers() {
        return IntStream.rangeClosed(1, 5).mapToObj(SimCluster::id).toList();
    }

    @Test
    void aCachedPromiseEndsWithTheProcess() {
        build(4, 1);
        cluster.node(4).crash();
        cluster.node(4).restart();
        cluster.pass(Duration.ofMillis(20));

        assertThat(roundTrips(() -> build(4, 2))).isEqualTo(2);
    }
}
