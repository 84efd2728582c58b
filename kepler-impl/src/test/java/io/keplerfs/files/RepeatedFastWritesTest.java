package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Conflict;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends a fast write twice as a proxy does. Of four nodes, one does not own the file. */
class RepeatedFastWritesTest {
    private static final PutOptions FAST = PutOptions.defaults().withDurability(Durability.FAST);
    private static final int NODES = 4;

    private VirtualCluster cluster = new VirtualCluster(NODES, FormatLevel.NEWEST);
    private String key = "log";
    private int ids;

    /** The first write of a remote client has an id without a time. */
    enum Id {
        ON_TIME,
        AHEAD,
        TIMELESS
    }

    private VersionId newId(Id kind) {
        long now = cluster.node(1).process.time().millis();
        return kind == Id.TIMELESS
                ? new VersionId(new UUID(7, ++ids))
                : VersionId.notBefore(now + (kind == Id.AHEAD ? 60 : 0), ++ids);
    }

    private void pass(long millis) {
        cluster.pass(Duration.ofMillis(millis));
    }

    private void put(int node, String text, PutOptions options) {
        cluster.await(cluster.putLater(node, key, text.getBytes(UTF_8), options));
    }

    private void writeFast(int node, VersionId id, boolean deletes) {
        if (deletes) {
            DeleteOptions options = DeleteOptions.defaults().withDurability(Durability.FAST);
            cluster.await(cluster.node(node).bucket().deleteAsync(key, options.withVersion(id)));
        } else {
            put(node, "A", FAST.withVersion(id));
        }
    }

    private void append(int count) {
        for (int line = 0; line < count; line++) {
            cluster.await(((AsyncAppends) cluster.node(1).bucket())
                    .appendAsync(
                            key,
                            new ByteArrayInputStream(new byte[] {'.'}),
                            PutOptions.defaults(),
                            AsyncAppends.Guard.OPEN));
        }
    }

    /** A queue delivers one batch at a time, so the next fast write waits behind a slow one. */
    private void holdUpQueue(int node) {
        NodeId slow = cluster.node(node).id();
        cluster.network.courier((from, to, kind) -> from.equals(slow) && kind == MessageKind.PREPARE ? 1_500 : 0);
        cluster.await(cluster.putLater(node, "other", new byte[1], FAST));
        pass(20);
        cluster.network.courier((from, to, kind) -> 0);
    }

    private void assertEndsAs(String content, VersionId... losers) {
        pass(5_000);
        assertThat(new String(cluster.get(3, key), UTF_8)).as(key).isEqualTo(content);
        List<Conflict> conflicts = cluster.await(
                        cluster.node(3).bucket().conflicts().listPageAsync(ListOptions.prefix(key)))
                .conflicts();
        assertThat(conflicts)
                .as(key)
                .extracting(conflict -> conflict.loser().version())
                .containsExactly(losers);
        for (int node = 1; node <= NODES; node++) {
            assertThat(cluster.<List<?>>look(node, tables -> tables.pendingKeysAfter(null, 1)))
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "false, 0, ON_TIME, 10",
        "false, 20, ON_TIME, 5000",
        "false, 0, ON_TIME, 5000",
        "false, 70, ON_TIME, 10",
        "false, 0, AHEAD, 5000",
        "false, 20, TIMELESS, 5000",
        "true, 20, ON_TIME, 5000",
        "true, 0, TIMELESS, 10",
        "true, 0, ON_TIME, 5000"
    })
    void aRepetitionLeavesWhatWasWrittenSince(boolean deletes, int appends, Id kind, int millis) {
        for (VirtualCluster each : List.of(new VirtualCluster(NODES), new VirtualCluster(NODES, FormatLevel.SIX))) {
            cluster = each;
            repeatThroughEachNode(deletes, appends, kind, millis);
        }
    }

    private void repeatThroughEachNode(boolean deletes, int appends, Id kind, int millis) {
        VersionId id = newId(kind);
        writeFast(1, id, deletes);
        pass(30);
        if (appends == 0) {
            put(1, "B", PutOptions.defaults());
        }
        append(appends);
        pass(millis);

        for (int node = 1; node <= NODES; node++) {
            writeFast(node, id, deletes);
            assertEndsAs(appends == 0 ? "B" : (deletes ? "" : "A") + ".".repeat(appends));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "false, true, ON_TIME",
        "false, false, ON_TIME",
        "false, true, ON_TIME",
        "false, true, TIMELESS",
        "true, false, TIMELESS",
        "true, true, ON_TIME"
    })
    void aRepetitionLeavesAPendingFastPut(boolean deletes, boolean secondIsFast, Id kind) {
        cluster = new VirtualCluster(NODES);
        for (int node = 1; node <= NODES; node++) {
            key = "log" + node;
            VersionId id = newId(kind);
            writeFast(1, id, deletes);
            pass(50);
            put(node, "B", secondIsFast ? FAST : PutOptions.defaults());
            pass(50);
            holdUpQueue(node);
            put(node, "C", FAST);

            writeFast(node, id, deletes);

            assertEndsAs("C");
        }
    }

    /** No owner ever hears of the first write. */
    @Test
    void aRepetitionOfAWriteThatWasReplacedBeforeItsDeliveryChangesNothing() {
        holdUpQueue(1);
        VersionId id = newId(Id.ON_TIME);
        writeFast(1, id, false);
        put(1, "B", PutOptions.defaults());

        writeFast(1, id, false);

        assertEndsAs("B");
    }

    @Test
    void aRepetitionIsRecognizedAfterAllOwnersHaveRestarted() {
        VersionId id = newId(Id.ON_TIME);
        writeFast(1, id, false);
        pass(30);
        append(70);
        cluster.nodes.forEach(VirtualCluster.Node::restart);
        pass(30_000);

        writeFast(2, id, false);

        assertEndsAs("A" + ".".repeat(70));
    }

    @Test
    void aRepetitionThatTheLedgerHasDroppedBecomesAConflict() {
        VersionId id = newId(Id.ON_TIME);
        writeFast(1, id, false);
        pass(30);
        for (int count = 0; count <= Ledger.MOST_ENTRIES; count++) {
            put(1, "B", PutOptions.defaults().withVersion(VersionId.notBefore(cluster.millis(), count)));
        }

        writeFast(2, id, false);

        assertEndsAs("B", id);
    }

    @ParameterizedTest
    @EnumSource(names = {"SIX", "SEVEN"})
    void aFirstAttemptThatIsOnlyLateReplacesABusyFile(FormatLevel level) {
        cluster = new VirtualCluster(NODES, level);
        VersionId id = newId(Id.TIMELESS);
        append(70);
        pass(5);

        writeFast(2, id, false);

        assertEndsAs("A");
    }

    /** The ids are older than the pending writes before them, as those of a remote client can be. */
    @Test
    void newWritesWithOldIdsReplacePendingOnesWithoutAMajority() {
        cluster = new VirtualCluster(NODES);
        put(1, "old", PutOptions.defaults());
        cluster.isolate(1);
        for (int write = 1; write <= 40; write++) {
            put(1, "v" + write, FAST.withVersion(newId(Id.TIMELESS)));
            pass(100);
        }
        int pending = cluster.<Integer>look(
                1,
                tables -> tables.pendingWrites(tables.pendingKeysAfter(null, 1).get(0))
                        .size());
        assertThat(pending).isLessThan(16);

        cluster.network.heal();
        pass(30_000);

        assertEndsAs("v40");
    }

    /** The first attempt has never left its node, so only the write that has replaced it can tell the owners. */
    @ParameterizedTest
    @EnumSource(
            value = Durability.class,
            names = {"FAST", "QUORUM"})
    void aWriteThatWasReplacedBeforeItsDeliveryDoesNotReturnThroughAnyNode(Durability durability) {
        cluster = new VirtualCluster(NODES, FormatLevel.NEWEST);
        holdUpQueue(1);
        VersionId id = newId(Id.ON_TIME);
        writeFast(1, id, false);
        pass(30);
        put(1, "B", PutOptions.defaults().withDurability(durability));
        pass(3_000);
        cluster.node(1).restart();
        pass(3_000);

        writeFast(1, id, false);
        writeFast(2, id, false);

        assertEndsAs("B");
    }

    /** Neither fast write has left its node, and only the second one names the first. */
    @Test
    void aWriteWhoseSuccessorWasReplacedTooDoesNotReturnThroughAnotherNode() {
        holdUpQueue(1);
        VersionId id = newId(Id.ON_TIME);
        writeFast(1, id, false);
        pass(30);
        put(1, "B", FAST);
        pass(30);
        put(1, "C", PutOptions.defaults());
        pass(30);

        writeFast(2, id, false);

        assertEndsAs("C");
    }

    /** A write with a lagging id leaves the one before it pending, and a third can replace it during its delivery. */
    @Test
    void consecutiveWritesThroughOneNodeLeaveNoConflict() {
        cluster = new VirtualCluster(NODES, FormatLevel.NEWEST);
        Random random = new Random(1);
        for (int round = 0; round < 300; round++) {
            int node = 1 + random.nextInt(NODES);
            key = "file " + round;
            put(node, "first", PutOptions.defaults());
            pass(500);
            for (int write = 0; write < 3; write++) {
                long made = cluster.node(node).process.time().millis() - 300L * random.nextInt(2);
                put(node, "write " + write, FAST.withVersion(VersionId.notBefore(made, ++ids)));
                pass(random.nextInt(2));
            }
        }

        pass(5_000);
        for (int round = 0; round < 300; round++) {
            assertThat(cluster.get(3, "file " + round)).asString(UTF_8).isEqualTo("write 2");
        }
        assertThat(cluster.await(cluster.node(3).bucket().conflicts().listPageAsync(ListOptions.prefix("")))
                        .conflicts())
                .isEmpty();
    }
}
