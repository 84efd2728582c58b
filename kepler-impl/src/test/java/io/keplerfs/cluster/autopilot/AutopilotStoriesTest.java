package io.keplerfs.cluster.autopilot;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.policy.Autopilot;
import io.keplerfs.node.NodeParts;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Disks;
import io.keplerfs.values.OnShutdown;
import io.keplerfs.values.RepairJob;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Scripts the rules of the autopilot one by one, on whole nodes in virtual time. */
@Tag("long")
@Tag("gate")
@Tag("busy")
class AutopilotStoriesTest {
    private static final Autopilot LASTING = new Autopilot(Disks.LASTING, Optional.empty(), 0);
    private static final Autopilot TEMPORARY = new Autopilot(Disks.TEMPORARY, Optional.empty(), 0);

    private final World world = new World(1);
    private Autopilot rules = LASTING;
    private OptionalInt fewestOwners = OptionalInt.empty();
    private int files = 20;
    /** The zones of the instances, in the order of their first starts. */
    private List<String> zones = List.of("");

    private final class Instance extends WholeNode {
        NodeParts parts;

        Instance() {
            this(world.nodes.isEmpty());
        }

        Instance(boolean founds) {
            super(world, world.nodes.size(), founds);
            autopilot = rules;
            minimumOwners = fewestOwners;
            zone = zones.get(world.nodes.size() % zones.size());
            world.nodes.add(this);
            start();
        }

        @Override
        protected void built(NodeParts built) {
            parts = built;
        }

        Bucket bucket() {
            return cluster().bucket(World.BUCKET);
        }

        View view() {
            return ownership().newest();
        }

        ViewStatus status() {
            return await(cluster().admin().views().statusAsync());
        }

        void awaitReady(Duration limit) {
            world.require(
                    () -> isServing() && await(parts.rolloutObstacle()).isEmpty(), limit, name() + " is not ready");
        }

        CompletableFuture<Void> stop() {
            return parts.handOver(Optional.empty()).thenRun(this::crash);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 2", "2, 1", "2, 2", "2, 3"})
    void fewOwnersThatStopTogetherWaitForSuccessorsThatHaveNotJoinedYet(int owners, int successors) {
        rules = TEMPORARY;
        List<Instance> blue = cluster(owners);
        List<Instance> green = start(successors);
        world.pass(ofSeconds(3));

        var stops = blue.stream().map(Instance::stop).toList();
        world.pass(ofSeconds(30));

        assertThat(stops).allMatch(stop -> stop.isDone());
        assertFiles(green.get(0));
    }

    @ParameterizedTest
    @EnumSource
    void anOrderedDrainWaitsForASuccessorThatStartsLater(Disks disks) {
        rules = new Autopilot(disks, Optional.of(OnShutdown.DRAIN), 0);
        Instance old = cluster(1).get(0);
        var stop = old.stop();
        world.pass(ofSeconds(40));
        assertThat(stop).isNotDone();

        Instance next = new Instance();
        await(stop);

        assertFiles(next);
    }

    @Test
    void anOrderedDrainGivesUpAfterAMinuteWithoutASuccessor() {
        rules = LASTING.with(OnShutdown.DRAIN);
        List<Instance> all = cluster(3);

        var stop = all.get(2).stop();
        world.pass(ofSeconds(55));
        assertThat(stop).isNotDone();
        await(stop);

        assertThat(all.get(0).view().owners()).hasSize(3);
    }

    @Test
    void aShortJobServesCallsFromOutsideAndLeavesItsFastWriteWithTheOwners() {
        Instance owner = cluster(3).get(0);
        View before = owner.view();
        Instance job = new Instance();
        world.pass(ofSeconds(8));

        assertThat(await(job.parts.rolloutObstacle())).get().asString().contains("joins the owners 10 s after");
        assertThat(await(job.bucket().snapshotAsync("0", GetOptions.defaults().withConsistency(Consistency.LOCAL)))
                        .info()
                        .sizeBytes())
                .isEqualTo(content(0).length);
        put(job, files++, Durability.FAST);
        var small = await(job.bucket()
                .putAsync(
                        "small",
                        new ByteArrayInputStream(new byte[1]),
                        PutOptions.defaults().withDurability(Durability.FAST)));
        assertThat(small.receipt().orElseThrow().durability()).isEqualTo(Durability.QUORUM);
        world.wipe(job);
        world.pass(ofSeconds(20));

        assertThat(owner.view()).isEqualTo(before);
        assertFiles(owner);
    }

    @Test
    void aCandidateOfAClusterThatHasDissolvedJoinsTheOneThatRemains() {
        Instance owner = cluster(1).get(0);
        Instance founder = new Instance(true);
        Instance candidate = new Instance(false);
        for (Instance apart : List.of(founder, candidate)) {
            world.network().cut(owner.id(), apart.id());
            world.network().cut(apart.id(), owner.id());
        }
        world.require(() -> candidate.lastOwnership().isPresent(), ofSeconds(8), "the candidate has no view");
        assertThat(candidate.view().ids()).containsExactly(founder.id());

        world.network().heal();

        world.require(() -> owner.view().members().size() == 3, ofSeconds(30), "the candidate stays outside");
        candidate.awaitReady(ofSeconds(30));
        assertFiles(candidate);
    }

    @ParameterizedTest
    @CsvSource({"2", "20"})
    void aCandidateOfAClusterThatHasDissolvedFoundsNoneOfItsOwn(int secondsCutOff) {
        Instance owner = cluster(1).get(0);
        Instance founder = new Instance(true);
        cut(owner, founder);
        world.pass(ofSeconds(2));
        Instance candidate = new Instance(true);
        cut(owner, candidate);
        world.require(() -> candidate.lastOwnership().isPresent(), ofSeconds(5), "the candidate has no view");
        assertThat(candidate.view().ids()).containsExactly(founder.id());
        Set<UUID> clusters = Set.of(owner.view().clusterId(), founder.view().clusterId());
        world.network().heal();
        cut(owner, candidate);
        cut(founder, candidate);
        world.pass(ofSeconds(secondsCutOff));

        world.network().heal();

        world.require(
                () -> {
                    candidate
                            .parts
                            .views()
                            .clusterId()
                            .ifPresent(id -> assertThat(clusters).contains(id));
                    return owner.view().members().size() == 3;
                },
                ofSeconds(40),
                "the candidate stays outside");
    }

    private void cut(Instance one, Instance other) {
        world.network().cut(one.id(), other.id());
        world.network().cut(other.id(), one.id());
    }

    @Test
    void aNodeThatClosesAfterItsPromiseDoesNotJoin() {
        Instance owner = cluster(3).get(0);
        View before = owner.view();
        Instance late = new Instance();
        world.loop.runUntil(
                () -> late.isServing() && late.parts.views().candidacy().hasPromised(), ofSeconds(20));

        await(late.parts.handOver(Optional.empty()));
        world.pass(ofSeconds(20));

        assertThat(owner.view()).isEqualTo(before);
    }

    @Test
    void threeOfSixStopTogetherAndLoseNothing() {
        List<Instance> all = cluster(6);

        all.subList(0, 3).stream().map(Instance::stop).toList().forEach(this::await);

        world.require(() -> all.get(3).view().members().size() == 3, ofSeconds(2), "a stopped node is still a member");
        assertFiles(all.get(3));
    }

    @Test
    void ownersThatStopBeforeTheirSuccessorsHaveJoinedWaitForThem() {
        List<Instance> blue = cluster(3);
        List<Instance> green = start(3);
        world.pass(ofSeconds(3));

        blue.stream().map(Instance::stop).toList().forEach(this::await);

        assertFiles(green.get(0));
    }

    @Test
    void sixThatStopTogetherKeepTheFloorAndAllReturn() {
        List<Instance> all = cluster(6);

        all.stream().map(Instance::stop).toList().forEach(this::await);
        assertThat(all)
                .allMatch(node ->
                        node.lastOwnership().orElseThrow().newest().owners().size() >= 3);
        all.forEach(Instance::start);

        all.forEach(node -> node.awaitReady(ofMinutes(2)));
        assertThat(all.get(0).view().owners()).hasSize(6);
        assertFiles(all.get(0));
    }

    @Test
    void theDrainOfAnOperatorContinuesAfterARestart() {
        List<Instance> all = cluster(4);
        Instance drained = all.get(3);
        await(drained.cluster().admin().views().drainAsync(drained.id()));

        await(drained.parts.drainOfStop().remember());
        drained.crash();
        drained.start();
        world.pass(ofSeconds(30));

        assertThat(all.get(0).view().departed()).containsExactly(drained.id());
    }

    @Test
    void nodesThatAreKilledDuringTheirDrainsDoNotKeepLaterOnesUnready() {
        List<Instance> all = cluster(5);
        List<Instance> killed = all.subList(3, 5);
        killed.forEach(node -> {
            var unused = node.stop();
        });
        world.loop.runUntil(() -> all.get(0).ownership().current().owners().size() == 3, ofSeconds(30));
        killed.forEach(world::wipe);

        Instance later = new Instance();

        later.awaitReady(ofSeconds(90));
        assertFiles(later);
    }

    @Test
    void aReplacementWaitsOutsideAndMayItselfBeReplaced() {
        List<Instance> all = cluster(3);
        world.wipe(all.get(2));
        Instance first = new Instance();
        world.pass(ofSeconds(50));
        assertThat(all.get(0).view().has(first.id())).isFalse();
        assertThat(world.loop.runUntil(() -> all.get(0).view().has(first.id()), ofSeconds(30)))
                .isTrue();

        world.wipe(first);
        assertFiles(all.get(0));
        Instance second = new Instance();

        second.awaitReady(ofSeconds(90));
        assertThat(second.view().members()).hasSize(3);
    }

    @Test
    void aSecondOwnerIsEvictedOnlyOnceTheReplacementOfTheFirstHasItsReplicas() {
        List<Instance> all = cluster(3);
        world.wipe(all.get(2));
        Instance first = new Instance();
        world.loop.runUntil(() -> all.get(0).view().has(first.id()), ofSeconds(90));
        ClusterRepair repair = all.get(0).cluster().admin().repair();
        var unused = repair.pauseAsync(RepairJob.QUEUE, List.of(first.id()));
        assertThat(world.loop.runUntil(() -> all.get(0).ownership().current().has(first.id()), ofSeconds(90)))
                .isTrue();

        all.get(1).crash();
        Instance second = new Instance();
        world.pass(ofMinutes(2));
        assertThat(all.get(0).view().has(all.get(1).id())).isTrue();

        await(repair.resumeAsync(RepairJob.QUEUE, List.of(first.id())));

        second.awaitReady(ofSeconds(90));
        assertThat(second.view().members()).hasSize(3);
        assertFiles(second);
    }

    @Test
    void aDeadOwnerIsEvictedAlthoughFewerThanTheExpectedNodesRemain() {
        world.evictAfter = ofSeconds(60);
        List<Instance> all = cluster(5);
        rules = new Autopilot(Disks.LASTING, Optional.empty(), 5);
        for (Instance node : all) {
            node.crash();
            node.autopilot = rules;
            node.start();
            node.awaitReady(ofMinutes(1));
        }

        world.wipe(all.get(4));
        world.pass(ofMinutes(3));

        assertThat(all.get(0).view().owners()).hasSize(4);
        assertFiles(all.get(0));
    }

    @Test
    void aSurvivorOfAnEvictionThatIsKilledDuringItsDrainIsEvictedToo() {
        world.evictAfter = ofSeconds(60);
        List<Instance> all = cluster(5);
        Instance killed = all.get(3);
        world.wipe(all.get(4));
        world.loop.runUntil(() -> !killed.view().has(all.get(4).id()), ofSeconds(90));
        var unused = killed.stop();
        world.loop.runUntil(() -> killed.ownership().current().isDraining(killed.id()), ofSeconds(30));
        world.wipe(killed);

        Instance later = new Instance();

        later.awaitReady(ofSeconds(90));
        assertFiles(later);
    }

    @Test
    void filesThatOnlyKilledNodesHaveAreReportedAndReturnWithTheirDisks() {
        files = 100;
        world.evictAfter = ofSeconds(30);
        List<Instance> all = cluster(6);
        List<Instance> blue = all.subList(0, 3);
        Instance green = all.get(3);
        await(green.cluster()
                .admin()
                .views()
                .drainAllButAsync(all.subList(3, 6).stream().map(Instance::id).toList()));
        world.loop.runUntil(() -> green.ownership().current().owners().size() == 3, ofSeconds(30));
        blue.forEach(Instance::crash);
        world.pass(ofSeconds(70));
        assertThat(green.status().obstacle()).contains("missing");

        blue.forEach(Instance::start);

        world.require(() -> green.status().obstacle().isEmpty(), ofMinutes(2), "the files stay missing");
        assertFiles(green);
    }

    @Test
    void anOrderedDrainLetsTwoOwnersBecomeOne() {
        rules = LASTING.with(OnShutdown.DRAIN);
        List<Instance> all = cluster(2);

        await(all.get(0).stop());

        assertFiles(all.get(1));
    }

    @Test
    void theClusterIsNotRedundantWhileAStoppingOwnerWaitsForItsSuccessor() {
        List<Instance> all = cluster(3);
        world.require(() -> all.get(0).status().obstacle().isEmpty(), ofSeconds(30), "not redundant");
        start(1);
        world.pass(ofSeconds(3));

        var unused = all.get(2).stop();

        assertThat(all.get(0).status().obstacle()).contains("is stopping");
    }

    /** The command {@code status --await-redundant} does not wait for further owners at a node that calls itself drained. */
    @Test
    void aNodeThatIsAboutToJoinAgainDoesNotCallItselfDrained() {
        List<Instance> all = cluster(4);
        Instance restarted = all.get(3);
        await(restarted.parts.handOver(Optional.empty()));
        assertThat(restarted.status().departed()).containsExactly(restarted.id());
        all.forEach(Instance::crash);

        restarted.start();
        world.pass(ofSeconds(15));

        assertThat(restarted.status().departed()).isEmpty();
    }

    @Test
    void aNodeThatHasHandedOverServesItsLastRequestsWhileOthersLeave() {
        List<Instance> all = cluster(6);
        Instance slow = all.get(0);
        await(slow.parts.handOver(Optional.empty()));
        all.subList(1, 3).stream().map(Instance::stop).toList().forEach(this::await);

        assertFiles(slow);
        put(slow, files++, Durability.FAST);
        world.wipe(slow);

        assertFiles(all.get(3));
    }

    @Test
    void anOwnerThatOnlyLeavesKeepsItsPlace() {
        rules = Autopilot.LEAVING;
        List<Instance> all = cluster(4);

        await(all.get(3).stop());
        world.pass(ofMinutes(2));

        assertThat(all.get(0).view().owners()).hasSize(4);
    }

    @Test
    void aSingleInstanceHandsOverToItsSuccessor() {
        rules = TEMPORARY;
        Instance old = cluster(1).get(0);
        Instance next = new Instance();
        next.awaitReady(ofSeconds(30));

        await(old.stop());

        assertFiles(next);
    }

    /** The owners hash about 900 kB, which would take nine seconds at the limit. */
    @Test
    void theBandwidthLimitDoesNotDelayTheCheckOfAStoppingNode() {
        files = 400;
        Instance stopping = cluster(4).get(3);
        await(stopping.cluster().admin().repair().throttleAsync(100_000, List.of(stopping.id())));

        assertThat(world.loop.runUntil(stopping.stop()::isDone, ofSeconds(8))).isTrue();
    }

    @Test
    void aDeadOwnerDoesNotBlockAShrink() {
        List<Instance> all = cluster(6);
        world.wipe(all.get(0));
        world.pass(ofSeconds(10));

        await(all.get(3)
                .cluster()
                .admin()
                .views()
                .drainAllButAsync(all.subList(3, 6).stream().map(Instance::id).toList()));

        world.require(() -> all.get(3).view().members().size() == 3, ofSeconds(30), "the shrink does not end");
        all.subList(1, 3).forEach(world::wipe);
        assertFiles(all.get(3));
    }

    @Test
    void aShrinkThroughALateMemberDoesNotEvictTheSoleHolder() {
        files = 400;
        Instance first = cluster(1).get(0);
        List<Instance> kept = new ArrayList<>();
        for (int count : List.of(2, 1)) {
            kept.addAll(start(count));
            for (int step = 0; step < 200; step++) {
                await(first.cluster().admin().repair().pauseAsync(RepairJob.QUEUE, List.of()));
                world.pass(ofMillis(100));
            }
            assertThat(first.view().owners()).hasSize(1 + kept.size());
            assertThat(first.status().settled()).isTrue();
        }
        first.crash();
        world.pass(ofSeconds(10));
        assertThat(IntStream.range(0, files).mapToObj(file -> ChunkId.of(ByteBuffer.wrap(content(file)))))
                .anyMatch(chunk -> replicas(kept, chunk) == 0);

        Instance late = kept.get(2);
        assertThatThrownBy(() -> await(late.cluster()
                        .admin()
                        .views()
                        .drainAllButAsync(kept.stream().map(Instance::id).toList())))
                .hasMessageContaining("cannot shrink");
        assertThat(late.view().has(first.id())).isTrue();
    }

    @Test
    void chunksThatOnlyDrainingNodesHaveMoveFirst() {
        files = 400;
        List<Instance> all = cluster(6);
        List<Instance> green = all.subList(3, 6);
        List<ChunkId> chunks = IntStream.range(0, files)
                .mapToObj(file -> ChunkId.of(ByteBuffer.wrap(content(file))))
                .toList();
        await(green.get(0).cluster().admin().repair().throttleAsync(100_000, List.of()));
        assertThat(chunks).anyMatch(chunk -> replicas(green, chunk) == 0);
        long lacking =
                chunks.stream().mapToLong(chunk -> 3 - replicas(green, chunk)).sum();

        await(green.get(0)
                .cluster()
                .admin()
                .views()
                .drainAllButAsync(green.stream().map(Instance::id).toList()));
        world.require(
                () -> chunks.stream().allMatch(chunk -> replicas(green, chunk) > 0),
                ofSeconds(30),
                "chunks do not move");

        assertThat(chunks.stream()
                        .mapToLong(chunk -> 3 - replicas(green, chunk))
                        .sum())
                .isGreaterThan(lacking / 2);
    }

    @Test
    void oneOfTwoOwnersHandsOverSoThatTheOtherKeepsAMajority() {
        rules = TEMPORARY;
        List<Instance> all = cluster(2);

        await(all.get(0).stop());
        assertFiles(all.get(1));
        Instance next = new Instance();

        next.awaitReady(ofSeconds(30));
        assertFiles(next);
    }

    @Test
    void twoOwnersStopTogetherAndReturn() {
        fewestOwners = OptionalInt.of(1);
        List<Instance> all = cluster(2);

        all.stream().map(Instance::stop).toList().forEach(this::await);
        all.forEach(Instance::start);

        all.forEach(node -> node.awaitReady(ofMinutes(1)));
        world.require(() -> all.get(0).view().owners().size() == 2, ofSeconds(30), "a node stays drained");
        assertFiles(all.get(0));
    }

    @Test
    void anOwnerThatStopsBesideADeadOneLeavesAMajority() {
        List<Instance> all = cluster(4);
        world.wipe(all.get(3));
        Instance next = new Instance();
        world.pass(ofSeconds(15));

        await(all.get(2).stop());

        assertFiles(all.get(0));
        next.awaitReady(ofMinutes(2));
        assertFiles(next);
    }

    @Test
    void aReplacementInAnotherZoneTakesThePlaceAfterAMinute() {
        zones = List.of("a", "b", "c");
        List<Instance> all = cluster(3);
        await(all.get(2).stop());
        Instance next = new Instance();
        world.pass(ofSeconds(50));
        assertThat(all.get(0).view().has(all.get(2).id())).isTrue();

        next.awaitReady(ofMinutes(1));
        assertFiles(next);
    }

    @Test
    void aLostZoneKeepsItsPlacesUntilNewNodesWaitForThem() {
        world.evictAfter = ofSeconds(70);
        zones = List.of("a", "b", "c");
        List<Instance> all = cluster(6);
        world.wipe(all.get(2));
        world.wipe(all.get(5));
        world.pass(ofSeconds(90));
        assertThat(all.get(0).view().owners()).hasSize(6);

        start(2).forEach(node -> node.awaitReady(ofMinutes(1)));

        assertFiles(all.get(0));
    }

    @Test
    void aRollbackToTheOldDisksKeepsTheNewFiles() {
        List<Instance> blue = cluster(3);
        List<Instance> green = start(3);
        green.forEach(node -> node.awaitReady(ofMinutes(1)));
        blue.stream().map(Instance::stop).toList().forEach(this::await);
        put(green.get(0), files++, Durability.ALL);

        blue.forEach(Instance::start);
        blue.forEach(node -> node.awaitReady(ofMinutes(1)));
        green.stream().map(Instance::stop).toList().forEach(this::await);

        assertFiles(blue.get(0));
    }

    @Test
    void aNodeReturnsSlowlyAfterItsDrainWasCutOff() {
        world.evictAfter = ofSeconds(60);
        List<Instance> all = cluster(4);
        Instance slow = all.get(3);
        var unused = slow.stop();
        world.loop.runUntil(() -> slow.view().isDraining(slow.id()), ofSeconds(5));
        slow.crash();
        world.require(() -> !all.get(0).view().has(slow.id()), ofSeconds(90), "the dead node stays");

        slow.start();

        slow.awaitReady(ofMinutes(1));
        assertThat(slow.view().owners()).hasSize(4);
        assertFiles(slow);
    }

    /** By default, a Deployment of four has one pod more and one ready pod less during an update. */
    @Test
    void fourOwnersAreReplacedTwoAtATime() {
        fewestOwners = OptionalInt.of(4);
        List<Instance> old = cluster(4);

        await(old.get(0).stop());
        start(2).forEach(node -> node.awaitReady(ofMinutes(2)));
        old.subList(1, 3).stream().map(Instance::stop).toList().forEach(this::await);
        List<Instance> last = start(2);
        last.forEach(node -> node.awaitReady(ofMinutes(2)));
        await(old.get(3).stop());

        assertFiles(last.get(0));
    }

    @Test
    void anOwnerDoesNotDrainIntoAViewWithoutAMajority() {
        fewestOwners = OptionalInt.of(1);
        List<Instance> all = cluster(3);
        world.wipe(all.get(2));
        world.pass(ofSeconds(15));

        await(all.get(1).stop());
        all.get(1).start();

        all.get(1).awaitReady(ofMinutes(1));
        assertFiles(all.get(1));
    }

    private static long replicas(List<Instance> nodes, ChunkId chunk) {
        return nodes.stream()
                .filter(node -> node.onDisk(tables -> tables.isLive(chunk)))
                .count();
    }

    private List<Instance> start(int count) {
        return IntStream.range(0, count).mapToObj(number -> new Instance()).toList();
    }

    private List<Instance> cluster(int size) {
        List<Instance> all = start(size);
        all.forEach(node -> node.awaitReady(ofMinutes(1)));
        await(all.get(0).cluster().createBucketAsync(World.BUCKET));
        IntStream.range(0, files).forEach(file -> put(all.get(0), file, Durability.ALL));
        return all;
    }

    private static byte[] content(int file) {
        byte[] bytes = new byte[WholeNode.CHUNK];
        new Random(file).nextBytes(bytes);
        return bytes;
    }

    private void put(Instance through, int file, Durability durability) {
        await(through.bucket()
                .putAsync(
                        "" + file,
                        new ByteArrayInputStream(content(file)),
                        PutOptions.defaults().withDurability(durability)));
    }

    private void assertFiles(Instance through) {
        for (int file = 0; file < files; file++) {
            FileSnapshot snapshot = await(through.bucket().snapshotAsync("" + file, GetOptions.defaults()));
            assertThat(await(snapshot.readAsync(0, WholeNode.CHUNK))).isEqualTo(content(file));
        }
    }

    /** The time is the grace period of Kubernetes. */
    private <T> T await(CompletableFuture<T> call) {
        assertThat(world.loop.runUntil(call::isDone, ofSeconds(30)))
                .as("done in time")
                .isTrue();
        return call.join();
    }
}
