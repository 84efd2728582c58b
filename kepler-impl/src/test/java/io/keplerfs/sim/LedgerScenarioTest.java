package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.KEY;
import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.ids.SlotId;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tells one scenario for each rule of the ledger. The copy of a request changes nothing in it, unless that rule is broken. */
class LedgerScenarioTest {
    private static final Duration SHORT = Duration.ofMillis(300);
    private static final ChangeFunction PUT = ChangeFunction.overwriteWith(new byte[1]);
    private static final ChangeFunction DELETE = current -> new ChangeFunction.Write(new byte[0], true);
    private static final ChangeFunction CREATE =
            current -> current.absent() ? SimCluster.written(0) : new ChangeFunction.Refuse("it exists");

    /** Each has the name of the patch that breaks its rule. */
    enum Scenario {
        BLIND_PUTS_STAY,
        FIRST_VALUES_HIDE_OTHERS,
        OWN_PROMISE_TRUSTS_A_FIRST_VALUE,
        MERGE_FORGETS_A_HIDDEN_VALUE,
        OVERTAKEN_FIRST_VALUE_WINS,
        MERGE_KEEPS_AN_OVERTAKEN_VALUE,
        REFUSALS_ARE_NOT_STORED,
        HORIZON_OF_COMMIT_TIMES,
        A_SLOT_FORGETS_ITS_TIME,
        FLOOR_IS_NO_HORIZON
    }

    private final SimCluster cluster = new SimCluster();

    @ParameterizedTest
    @EnumSource
    void theCopyOfARequestDoesNotRun(Scenario scenario) {
        assertThat(runsAgain(scenario.name())).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("busy")
    void theCopyRunsIfTheRuleIsBroken(Scenario scenario) {
        String name = scenario.name();

        assertThat(Patch.named(name).plant().call(() -> runsAgain(name))).isTrue();
    }

    private static boolean runsAgain(String scenario) {
        LedgerScenarioTest story = new LedgerScenarioTest();
        VersionId request = story.tell(Scenario.valueOf(scenario));
        story.send(5, request, scenario.equals(Scenario.REFUSALS_ARE_NOT_STORED.name()) ? CREATE : PUT);
        return story.cluster.read(5).id().equals(request);
    }

    /** Returns the id of the request whose copy comes next. */
    private VersionId tell(Scenario scenario) {
        VersionId request = version(100);
        VersionId ahead = new SlotId(7, 0).at(nowMillis() + 60_000);
        switch (scenario) {
            case BLIND_PUTS_STAY -> {
                send(5, request, PUT);
                cluster.put(4, 1);
            }
            case FIRST_VALUES_HIDE_OTHERS -> {
                hideAtThirdOwner(request);
                loseAllTo(1);
            }
            case OWN_PROMISE_TRUSTS_A_FIRST_VALUE -> {
                hideAtThirdOwner(request);
                ChangeFunction write = SimClient.likelyToWrite(current -> SimCluster.written(2));
                cluster.await(cluster.at(3).change(KEY, version(2), false, write, false, TIMEOUT));
            }
            case MERGE_FORGETS_A_HIDDEN_VALUE -> {
                hideAtThirdOwner(request);
                loseAllTo(2);
                moveToFourthNode();
            }
            case OVERTAKEN_FIRST_VALUE_WINS -> {
                overtakeAtThirdOwner(request);
                loseAllTo(1);
            }
            case MERGE_KEEPS_AN_OVERTAKEN_VALUE -> {
                overtakeAtThirdOwner(request);
                loseAllTo(2);
                moveToFourthNode();
            }
            case REFUSALS_ARE_NOT_STORED -> {
                cluster.put(4, 1);
                assertThat(send(5, request, CREATE)).isInstanceOf(ChangeResult.Refused.class);
                send(4, version(2), DELETE);
            }
            case HORIZON_OF_COMMIT_TIMES -> {
                send(5, ahead, PUT);
                IntStream.rangeClosed(1, Ledger.MOST_ENTRIES)
                        .forEach(slot -> send(4, new SlotId(100 + slot, 0).at(nowMillis()), PUT));
                return ahead;
            }
            case A_SLOT_FORGETS_ITS_TIME -> {
                send(5, ahead, PUT);
                IntStream.rangeClosed(1, 20).forEach(sequence -> send(4, new SlotId(7, sequence).at(nowMillis()), PUT));
                return ahead;
            }
            case FLOOR_IS_NO_HORIZON -> {
                send(5, request, PUT);
                send(5, version(1), DELETE);
                cluster.pass(Duration.ofSeconds(3));
                List<RegisterRow> tombstone = List.of(cluster.node(1).store().onDisk(KEY));
                assertThat(cluster.node(1)
                                .remove(
                                        tombstone,
                                        IntStream.rangeClosed(1, 5)
                                                .mapToObj(SimCluster::id)
                                                .toList()))
                        .isOne();
            }
        }
        return request;
    }

    /** Rivals that each waited for the timeout of a round would refuse each other's ballots until their calls fail. */
    @Test
    void twoFirstValuesLetNoWriteWaitForAnUnreachableOwner() {
        for (int owner = 2; owner <= 3; owner++) {
            NodeId accepting = id(owner);
            cluster.network.courier((from, to, kind) -> to.equals(accepting) ? 0 : Courier.LOST);
            cluster.await(cluster.at(owner + 2).change(KEY, version(owner), false, PUT, false, SHORT));
            assertThat(stored(owner).isFirstValue()).isTrue();
        }
        cluster.network.courier((from, to, kind) -> to.equals(id(1)) ? Courier.LOST : 20);

        CompletableFuture<ChangeResult> write = cluster.at(5).change(KEY, version(8), true, PUT, false, SHORT);
        cluster.pass(Duration.ofMillis(5));
        cluster.node(1).crash();

        assertThat(cluster.await(write)).isInstanceOf(ChangeResult.Done.class);
    }

    /** Owners 1 and 2 have chosen the request. Owner 3 has missed it, and has accepted a later first value that nobody has finished. */
    private void hideAtThirdOwner(VersionId request) {
        loseAllTo(3);
        assertThat(send(5, request, PUT)).isInstanceOf(ChangeResult.Done.class);
        cluster.pass(Duration.ofMillis(10));
        cluster.network.courier((from, to, kind) -> kind == MessageKind.PREPARE ? Courier.LOST : 0);
        assertThat(cluster.await(cluster.at(4).change(KEY, version(1), false, PUT, false, SHORT)))
                .isInstanceOf(ChangeResult.Indeterminate.class);
        cluster.network.courier((from, to, kind) -> 0);
        assertThat(stored(3).isFirstValue()).isTrue();
    }

    /** Only owner 3 has the first attempt, from a node whose time is ahead. Its retry and a later put have lower ballots at the others. */
    private void overtakeAtThirdOwner(VersionId request) {
        cluster.node(4).process().time().advanceTo(nowMillis() + 800);
        cluster.network.courier((from, to, kind) -> kind == MessageKind.ACCEPT && to.equals(id(3)) ? 0 : Courier.LOST);
        assertThat(cluster.await(cluster.at(4).change(KEY, request, false, PUT, false, SHORT)))
                .isInstanceOf(ChangeResult.Indeterminate.class);
        loseAllTo(3);
        assertThat(cluster.await(cluster.at(5).change(KEY, request, true, PUT, false, SHORT)))
                .isInstanceOf(ChangeResult.Done.class);
        assertThat(cluster.put(5, 1)).isInstanceOf(ChangeResult.Done.class);
        assertThat(stored(3).isFirstValue()).isTrue();
        assertThat(stored(3).time()).isGreaterThan(stored(1).time());
    }

    private void moveToFourthNode() {
        cluster.node(4).ownership().enter(SimOwnership.BOTH);
        cluster.pass(Duration.ofMillis(10));
        cluster.node(4).ownership().pull();
        cluster.pass(Duration.ofMillis(10));
        assertThat(cluster.node(4).ownership().isSynced()).isTrue();
        IntStream.rangeClosed(1, 5)
                .forEach(node -> cluster.node(node).ownership().enter(SimOwnership.NEW));
        cluster.pass(Duration.ofMillis(10));
    }

    private void loseAllTo(int node) {
        cluster.network.courier((from, to, kind) -> to.equals(id(node)) ? Courier.LOST : 0);
    }

    private long nowMillis() {
        return cluster.node(4).wallMillis();
    }

    private RegisterValue stored(int node) {
        return RegisterValue.decode(cluster.node(node).store().onDisk(KEY).value());
    }

    private ChangeResult send(int node, VersionId request, ChangeFunction change) {
        return cluster.await(sendLater(node, request, change, OptionalLong.empty()));
    }

    private CompletableFuture<ChangeResult> sendLater(
            int node, VersionId request, ChangeFunction change, OptionalLong sentAt) {
        ClientRequest client = new ClientRequest(Optional.of(request), false, sentAt);
        return cluster.at(node).change(KEY, request, change, Terms.quorum(SimClient.patienceOf(client), TIMEOUT));
    }

    @Test
    void putsThatCreateAKeyAtOnceAllSucceed() {
        cluster.network.courier((from, to, kind) -> kind == MessageKind.ACCEPT && !from.equals(to) ? 2 : 0);
        List<CompletableFuture<ChangeResult>> puts = IntStream.rangeClosed(1, 3)
                .mapToObj(node -> cluster.putLater(node, node))
                .toList();

        assertThat(puts.stream().map(cluster::await)).hasOnlyElementsOfType(ChangeResult.Done.class);
    }

    @Test
    void aRequestThatAFirstValueHasHiddenKeepsItsOutcome() {
        hideAtThirdOwner(version(100));
        loseAllTo(1);

        assertThat(send(5, version(100), PUT)).isInstanceOf(ChangeResult.Done.class);
    }

    @Test
    void anOwnerThatExpectsOverwritesSendsNoFirstValue() {
        cluster.put(4, 1);
        cluster.put(1, 2);
        cluster.put(4, 3);
        cluster.pass(Duration.ofMillis(20));
        long prepares = cluster.requests("PREPARE");
        long accepts = cluster.requests("ACCEPT");

        assertThat(cluster.put(1, 4)).isInstanceOf(ChangeResult.Done.class);
        cluster.pass(Duration.ofMillis(20));

        assertThat(cluster.requests("PREPARE") - prepares).as("its own promise").isOne();
        assertThat(cluster.requests("ACCEPT") - accepts).isEqualTo(3);
    }

    @Test
    void thePutsOfAHotKeyShareAcceptsOnCachedPromises() {
        cluster.put(1, 1);
        cluster.put(1, 2);
        cluster.pass(Duration.ofMillis(20));
        long prepares = cluster.requests("PREPARE");
        long accepts = cluster.requests("ACCEPT");

        List<CompletableFuture<ChangeResult>> puts = IntStream.range(0, 65)
                .mapToObj(slot -> sendLater(1, new SlotId(slot, 0).at(nowMillis()), PUT, OptionalLong.empty()))
                .toList();

        assertThat(puts.stream().map(cluster::await)).hasOnlyElementsOfType(ChangeResult.Done.class);
        assertThat(cluster.requests("PREPARE")).isEqualTo(prepares);
        assertThat(cluster.requests("ACCEPT") - accepts).isEqualTo(3 * (1 + 64 / 16));
    }

    @Test
    void aStoredRefusalIsNoChangeForAFeed() {
        cluster.put(4, 1);
        cluster.pass(Duration.ofMillis(20));
        long stamp = cluster.await(cluster.node(1).store().read(tables -> tables.stampOf(KEY)));

        send(5, version(2), CREATE);
        cluster.pass(Duration.ofMillis(20));

        assertThat(stored(1).ledger().find(version(2))).isPresent();
        assertThat(stored(1).id()).isEqualTo(version(1));
        assertThat(cluster.<Long>await(cluster.node(1).store().read(tables -> tables.stampOf(KEY))))
                .isEqualTo(stamp);
    }

    @Test
    void aRefusedIdRunsIfItsCallerSendsItAnew() {
        cluster.put(4, 1);
        OptionalLong first = OptionalLong.of(nowMillis());
        cluster.await(sendLater(5, version(2), CREATE, first));
        send(4, version(3), DELETE);
        cluster.pass(Duration.ofMillis(20));

        assertThat(cluster.await(sendLater(5, version(2), CREATE, first))).isInstanceOf(ChangeResult.Refused.class);
        assertThat(cluster.await(sendLater(5, version(2), CREATE, OptionalLong.of(nowMillis()))))
                .isInstanceOf(ChangeResult.Done.class);
    }

    @Test
    void theTokenOfAWriteThatWasNeverChosenLocksNobodyOut() {
        cluster.put(4, 1);
        cluster.pass(Duration.ofMillis(20));
        cluster.network.courier((from, to, kind) -> kind == MessageKind.ACCEPT && !to.equals(id(1)) ? Courier.LOST : 0);
        ChangeFunction fenced = current -> new ChangeFunction.Write(new byte[1], false, 9);
        cluster.await(cluster.at(4).change(KEY, version(2), false, fenced, false, SHORT));
        loseAllTo(1);
        cluster.await(cluster.buildLater(5, 3, TIMEOUT));
        loseAllTo(3);

        cluster.await(cluster.buildLater(4, 4, TIMEOUT));

        assertThat(cluster.read(4).fence()).isZero();
    }

    @Test
    void aValueOfLevelSixGetsALedgerThatKeepsItsRequestsOut() {
        SimCluster rising = SimCluster.withLedgersFrom(SimOwnership.BOTH, PlantedBugs.NONE);
        rising.put(4, 1);
        rising.put(4, 2);
        assertThat(rising.read(4).hasLedger()).isFalse();
        IntStream.rangeClosed(1, 5)
                .forEach(node -> rising.node(node).ownership().enter(SimOwnership.BOTH));
        rising.pass(Duration.ofMillis(20));

        assertThat(rising.await(rising.at(5).change(KEY, version(2), true, PUT, false, TIMEOUT)))
                .isInstanceOf(ChangeResult.Done.class);
        assertThat(rising.put(4, 3)).isInstanceOf(ChangeResult.Done.class);
        assertThat(rising.await(rising.at(5).change(KEY, version(1), true, PUT, false, TIMEOUT)))
                .isInstanceOf(ChangeResult.Indeterminate.class);
        assertThat(rising.read(4).hasLedger()).isTrue();
        assertThat(rising.read(4).id()).isEqualTo(version(3));
    }
}
