package io.keplerfs.sim.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cluster.monitor.ClusterMonitor;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.node.NodeInternals;
import io.keplerfs.node.NodeParts;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.FaultyNetwork;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Proves that no all-clear comes while an owner lacks a file, whatever has become of the hints, and that it does come. */
class RedundancyStoriesTest {
    /** Far below the period of the routine comparisons, which would end every story in the right way. */
    private static final Duration SOON = Duration.ofSeconds(40);

    private static final Set<MessageKind> MANIFESTS = EnumSet.of(MessageKind.ACCEPT, MessageKind.BULK_ACCEPT);
    private static final Set<MessageKind> CHUNKS =
            EnumSet.of(MessageKind.PIN, MessageKind.CHUNK_PUT, MessageKind.CHUNK_CHAIN);

    private static final PutOptions FAST = PutOptions.defaults().withDurability(Durability.FAST);

    enum Lost {
        ONLY_MANIFESTS,
        ONLY_CHUNKS,
        BOTH;

        boolean covers(MessageKind kind) {
            return (this != ONLY_CHUNKS && MANIFESTS.contains(kind))
                    || (this != ONLY_MANIFESTS && CHUNKS.contains(kind));
        }
    }

    /** The reports that tell an operator that all is well. */
    enum AllClear {
        STATUS,
        CONSOLE
    }

    private final ClustersApart apart = new ClustersApart(1, List.of());
    private final FaultyNetwork network = apart.world.network();
    private final Node a = new Node();
    private final Node b = new Node();
    private final Node c = new Node();

    private final class Node extends WholeNode {

        private ClusterMonitor monitor;

        Node() {
            super(apart.world, apart.nodes.size(), apart.nodes.isEmpty());
            apart.nodes.add(this);
        }

        @Override
        protected void built(NodeParts built) {
            monitor = new NodeInternals(built).buildMonitor(name());
        }
    }

    @BeforeEach
    void formACluster() {
        List.of(a, b, c).forEach(Node::start);
        apart.until(() -> ClustersApart.isOne(List.of(a, b, c)));
        apart.await(a.cluster().createBucketAsync(World.BUCKET));
        rest();
    }

    /** Lets the comparisons end that follow a change, and those that repeat them after a minute. */
    private void rest() {
        apart.until(() -> obstacle().isEmpty());
        apart.pass(Duration.ofSeconds(70));
    }

    private Node startWithoutData() {
        Node front = new Node();
        front.ownsData = false;
        front.start();
        apart.pass(Duration.ofSeconds(5));
        return front;
    }

    private <T> T await(CompletableFuture<T> call) {
        assertThat(apart.loop.runUntil(call::isDone, SOON)).isTrue();
        return call.join();
    }

    private String obstacle() {
        return await(ClusterAdmin.of(a.cluster()).views().statusAsync()).obstacle();
    }

    private boolean isGiven(AllClear report) {
        return switch (report) {
            case STATUS -> obstacle().isEmpty();
            case CONSOLE -> await(a.monitor.snapshot(false)).repair().isComplete();
        };
    }

    /** No failure detector notices this, as none notices a short freeze. */
    private void loseWritesToC(Node coordinator, Lost lost) {
        network.courier((from, to, kind) -> to.equals(c.id()) && lost.covers(kind) ? Courier.LOST : 0);
        for (int file = 0; file < 3; file++) {
            await(put(coordinator, "file " + file, file));
        }
        assertThat(cHasEverything()).isFalse();
    }

    private static CompletableFuture<?> put(Node through, String key, int content) {
        return ClustersApart.files(through)
                .putAsync(key, ("content " + content).repeat(50).getBytes(UTF_8));
    }

    private void deliverEverything() {
        network.courier((from, to, kind) -> 0);
    }

    private boolean cHasEverything() {
        return List.of(DigestKind.values()).stream()
                .allMatch(kind -> c.onDisk(tables -> tables.digests(kind, 0, DigestCell.PARTITIONS))
                        .equals(a.onDisk(tables -> tables.digests(kind, 0, DigestCell.PARTITIONS))));
    }

    private void awaitSoon(BooleanSupplier allClear) {
        long end = apart.loop.nowNanos() + SOON.toNanos();
        while (!allClear.getAsBoolean()) {
            assertThat(apart.loop.nowNanos()).as(this::obstacle).isLessThan(end);
            apart.pass(Duration.ofMillis(100));
        }
    }

    private void assertWholeAtTheAllClear(AllClear report) {
        awaitSoon(() -> isGiven(report));
        assertThat(cHasEverything())
                .as("the owner has everything at the all-clear")
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void aMemberWithoutDataTakesItsHintsAway(Lost lost) {
        Node front = startWithoutData();
        loseWritesToC(front, lost);
        apart.pass(Duration.ofMillis(400));
        front.crash();
        deliverEverything();

        assertWholeAtTheAllClear(AllClear.STATUS);
    }

    @Test
    void theConsoleWaitsForTheSameComparisons() {
        Node front = startWithoutData();
        loseWritesToC(front, Lost.BOTH);
        front.crash();
        deliverEverything();

        assertWholeAtTheAllClear(AllClear.CONSOLE);
    }

    @Test
    void aMemberWithoutDataComesAndGoesWhileAnOwnerIsFrozen() {
        c.life().pause(Duration.ofMillis(900));
        Node front = new Node();
        front.ownsData = false;
        network.cut(front.id(), c.id());
        front.start();
        apart.until(() -> front.isServing() && front.ownership() != null);
        await(put(front, "file", 1));
        front.crash();

        assertWholeAtTheAllClear(AllClear.STATUS);
    }

    @ParameterizedTest
    @EnumSource
    void aCoordinatorIsKilledBeforeItHasQueuedItsHints(AllClear report) {
        loseWritesToC(b, Lost.BOTH);
        b.crash();
        deliverEverything();
        b.start();
        apart.until(b::isServing);

        assertWholeAtTheAllClear(report);
    }

    @Test
    void aDrainedCoordinatorIsWiped() {
        Node drained = new Node();
        drained.start();
        apart.until(() -> ClustersApart.isOne(List.of(a, b, c, drained)));
        apart.await(ClusterAdmin.of(a.cluster()).views().drainAllButAsync(List.of(a.id(), b.id(), c.id())));
        apart.until(() -> ClustersApart.isOne(List.of(a, b, c)));
        rest();
        loseWritesToC(drained, Lost.BOTH);
        drained.crash();
        deliverEverything();

        assertWholeAtTheAllClear(AllClear.STATUS);
    }

    @Test
    void aWriteThatHasTimedOutLeavesNoHint() {
        network.courier((from, to, kind) -> kind != MessageKind.ACCEPT ? 0 : to.equals(c.id()) ? Courier.LOST : 1_500);
        CompletableFuture<?> put = ClustersApart.files(a)
                .putAsync("file", new byte[1], PutOptions.defaults().withTimeout(Duration.ofSeconds(1)));
        apart.pass(Duration.ofSeconds(2));
        assertThat(put).isCompletedExceptionally();
        deliverEverything();

        assertWholeAtTheAllClear(AllClear.STATUS);
        assertThat(apart.read(a, "file")).hasSize(1);
    }

    @Test
    void anAcceptThatIsUnansweredCountsBeforeItBecomesAHint() {
        loseWritesToC(b, Lost.ONLY_MANIFESTS);
        deliverEverything();
        apart.pass(Duration.ofMillis(500));

        assertThat(obstacle()).isEqualTo(b.name() + " waits until " + c.name() + " has confirmed a write");
        assertWholeAtTheAllClear(AllClear.STATUS);
    }

    @ParameterizedTest
    @EnumSource(names = {"STATUS", "CONSOLE"})
    void aMemberWithoutDataCannotReachAnOwner(AllClear report) {
        Node front = startWithoutData();
        network.cut(front.id(), c.id());
        apart.pass(Duration.ofSeconds(3));
        await(put(front, "file", 1));

        assertThat(cHasEverything()).isFalse();
        assertThat(isGiven(report)).isFalse();
        network.heal();
        assertWholeAtTheAllClear(report);
    }

    @Test
    void theAskedNodeCannotReachTheHolderOfTheHints() {
        Node front = startWithoutData();
        loseWritesToC(front, Lost.BOTH);
        network.cut(a.id(), front.id());
        apart.pass(Duration.ofSeconds(3));

        assertThat(obstacle()).isEqualTo("no answer from " + front.name());
    }

    @Test
    void theOwnerHasPromisedALaterBallotToAWriterThatIsGone() {
        Node front = startWithoutData();
        loseWritesToC(front, Lost.ONLY_MANIFESTS);
        network.courier((from, to, kind) -> kind == MessageKind.ACCEPT ? Courier.LOST : 0);
        Bucket files = ClustersApart.files(front);
        CompletableFuture<?> unused = files.putAsync("file 0", new byte[1], PutOptions.ifAbsent());
        apart.pass(Duration.ofMillis(100));
        front.crash();
        deliverEverything();

        assertWholeAtTheAllClear(AllClear.STATUS);
    }

    @Test
    void aPauseOfTheComparisonsDoesNotHoldTheProofUp() {
        await(ClusterAdmin.of(a.cluster()).repair().pauseAsync(RepairJob.ANTI_ENTROPY, List.of()));
        aMemberWithoutDataTakesItsHintsAway(Lost.BOTH);
    }

    /** Three writers share their keys, so that owners keep meeting newer promises. */
    private void writeConstantly() {
        for (Node through : List.of(a, b, c)) {
            writeFrom(through, 0);
        }
    }

    private void writeFrom(Node through, int count) {
        CompletableFuture<?> unused = put(through, "hot " + count % 2, count)
                .whenComplete((stored, failure) ->
                        through.life().schedule(Duration.ofMillis(100), () -> writeFrom(through, count + 1)));
    }

    @Test
    void theAllClearComesUnderConstantWrites() {
        Node front = startWithoutData();
        loseWritesToC(front, Lost.BOTH);
        front.crash();
        deliverEverything();
        writeConstantly();

        awaitSoon(() -> isGiven(AllClear.STATUS));
        assertThat(await(ClustersApart.files(c).headAsync("file 0", GetOptions.local()))
                        .sizeBytes())
                .isPositive();
    }

    private void writeWithoutRest(Node through, IntFunction<CompletableFuture<?>> write, int count) {
        CompletableFuture<?> unused = write.apply(count)
                .whenComplete((stored, failure) -> through.life()
                        .schedule(Duration.ofMillis(1), () -> writeWithoutRest(through, write, count + 1)));
    }

    /** Fast writes are always pending, and rivals that create the same files always leave hints. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theAllClearComesAlthoughNoQueueIsEverEmpty(boolean fast) {
        for (Node through : List.of(a, b, c)) {
            Bucket files = ClustersApart.files(through);
            for (int writer = 0; writer < 3; writer++) {
                String prefix = fast ? through.name() + writer : "shared";
                PutOptions options = fast ? FAST : PutOptions.ifAbsent();
                writeWithoutRest(through, count -> files.putAsync(prefix + " " + count, new byte[3], options), 0);
            }
        }
        apart.pass(Duration.ofMillis(300));

        List<String> obstacles = Stream.generate(this::obstacle).limit(10).toList();

        assertThat(obstacles).filteredOn(String::isEmpty).hasSizeGreaterThan(5);
    }

    @Test
    void aFastWriteCountsUntilEveryOwnerHasIt() {
        network.courier((from, to, kind) -> to.equals(c.id()) && Lost.ONLY_CHUNKS.covers(kind) ? 2_000 : 0);
        await(ClustersApart.files(b).putAsync("file", new byte[2 * WholeNode.CHUNK], FAST));

        assertWholeAtTheAllClear(AllClear.STATUS);
    }

    @Test
    void probesOfAHealthyClusterCauseNoComparison() {
        writeConstantly();
        long before = network.bytes(MessageKind.COMPARE);
        List<String> obstacles = new ArrayList<>();
        for (int probe = 0; probe < 20; probe++) {
            obstacles.add(obstacle());
            apart.pass(Duration.ofMillis(250));
        }

        assertThat(obstacles).filteredOn(String::isEmpty).hasSizeGreaterThan(15);
        assertThat(network.bytes(MessageKind.COMPARE)).isEqualTo(before);
    }
}
