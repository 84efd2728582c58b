package io.keplerfs.sim.features;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.CorruptFileException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.NodeHealth;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.Thresholds;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.ClusterDescription;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.FaultyNetwork;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.SimLimits;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.TroubledStore;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells short stories in which two features, faults or orders meet. The drawn plans of {@code WorldTest} reach them only rarely. */
@Tag("long")
@Tag("busy")
class MeetingFeaturesTest {
    private static final int ANY = Integer.MAX_VALUE;

    /** Damages every replica of the chunks that a file refers to. */
    private static void destroy(List<WholeNode> nodes, String key) {
        for (WholeNode node : nodes) {
            List<ChunkId> chunks = node.diskContent.files.keySet().stream()
                    .filter(id -> node.onDisk(tables -> tables.references(id)).stream()
                            .anyMatch(reference -> reference.pin().key().equals(key)))
                    .toList();
            assertThat(chunks).isNotEmpty();
            chunks.forEach(id -> node.diskContent.rot(id, 0));
        }
    }

    private static void restart(ClustersApart apart, WholeNode node) {
        node.crash();
        node.start();
        apart.until(() -> node.ownership() != null);
    }

    @Test
    void aNewNodeThatSeesTwoClustersHoldsUpNeither() {
        ClustersApart apart = new ClustersApart(1, List.of(1, 1));
        apart.put(apart.nodes.get(0), "one", "1");
        apart.put(apart.nodes.get(1), "other", "2");
        apart.pass(Duration.ofSeconds(2));
        WholeNode fresh = apart.newNode(false);
        fresh.start();

        apart.pass(Duration.ofSeconds(10));
        apart.meet();
        apart.pass(Duration.ofMinutes(1));

        assertThat(ClustersApart.isOne(apart.nodes))
                .as(ClusterDescription.of(apart.nodes))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"it restarts", "it has met a node without data"})
    void aNewNodeKeepsTheClusterThatHasLetItInAlthough(String trouble) {
        ClustersApart apart = new ClustersApart(1, List.of(1, 1));
        WholeNode first = apart.nodes.get(0);
        WholeNode second = apart.nodes.get(1);
        apart.put(first, "one", "1");
        apart.put(second, "other", "2");
        boolean restarts = trouble.equals("it restarts");
        if (!restarts) {
            WholeNode visitor = apart.newNode(false);
            visitor.ownsData = false;
            link(apart, visitor, second, false);
            visitor.start();
        }
        apart.pass(Duration.ofSeconds(2));
        WholeNode fresh = apart.newNode(false);
        link(apart, fresh, first, restarts);
        link(apart, fresh, second, false);
        // The first cluster lets the node in, but cannot tell it so.
        apart.world.network().gate = (from, to, kind) ->
                first.ownership().next().isPresent() && (from.equals(first.id()) || to.equals(first.id()));
        fresh.start();
        apart.pass(Duration.ofMillis(500));
        link(apart, fresh, first, true);
        apart.until(() -> first.ownership().next().isPresent());

        if (restarts) {
            fresh.crash();
        }
        link(apart, fresh, second, true);
        fresh.start();
        apart.pass(Duration.ofSeconds(10));
        apart.world.network().gate = (from, to, kind) -> false;
        apart.meet();
        apart.pass(Duration.ofMinutes(1));

        assertThat(ClustersApart.isOne(List.of(first, second, fresh)))
                .as(ClusterDescription.of(apart.nodes))
                .isTrue();
    }

    private static void link(ClustersApart apart, WholeNode one, WholeNode other, boolean works) {
        FaultyNetwork network = apart.world.network();
        if (works) {
            network.mend(one.machine(), other.machine());
            network.mend(other.machine(), one.machine());
        } else {
            network.cut(one.machine(), other.machine());
            network.cut(other.machine(), one.machine());
        }
    }

    /** The appends compete, so some are in doubt when the cluster ends. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void noAppendThatFailsDuringAMergeAppearsLater(long seed) {
        ClustersApart apart = new ClustersApart(seed, List.of(4, 3));
        apart.put(apart.nodes.get(0), "other", "1");
        List<WholeNode> small = apart.clusters.get(1);
        apart.await(small.get(0)
                .cluster()
                .changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
        apart.put(small.get(0), "log", "");
        Set<String> failed = new HashSet<>();
        small.forEach(node -> appendUntilMoved(apart, node, Simulation.clusterOf(node), 0, failed));

        apart.meet();
        apart.until(() -> ClustersApart.isOne(apart.nodes));
        apart.pass(Duration.ofSeconds(20));

        assertThat(apart.read(apart.nodes.get(0), "log").lines()).isNotEmpty().noneMatch(failed::contains);
    }

    private static void appendUntilMoved(
            ClustersApart apart, WholeNode node, Optional<UUID> home, int number, Set<String> failed) {
        String line = node.name() + number;
        InputStream bytes = new ByteArrayInputStream((line + "\n").getBytes(StandardCharsets.UTF_8));
        apart.world.when(
                ((AsyncAppends) ClustersApart.files(node))
                        .appendAsync("log", bytes, PutOptions.defaults(), AsyncAppends.Guard.OPEN),
                (file, failure) -> {
                    if (failure != null && !(failure instanceof IndeterminateException)) {
                        failed.add(line);
                    } else if (Simulation.clusterOf(node).equals(home)) {
                        appendUntilMoved(apart, node, home, number + 1, failed);
                    }
                });
    }

    /** Each file still has two replicas in the other zones, but no view can be agreed. */
    @Test
    void healthNamesTheForcedViewIfALostZoneHadHalfOfTheVoters() {
        ClustersApart apart = new ClustersApart(1, List.of(4));
        for (WholeNode node : apart.nodes) {
            node.zone = "zone " + apart.nodes.indexOf(node) % 3;
            restart(apart, node);
        }
        apart.pass(Duration.ofSeconds(30));
        apart.nodes.get(0).crash();
        apart.nodes.get(3).crash();
        apart.pass(Duration.ofSeconds(15));

        NodeHealth health =
                apart.await(apart.nodes.get(1).cluster().statusAsync()).health();

        assertThat(health.writableShare()).isEqualTo(1);
        assertThat(health.reason()).contains("kepler force-view");
    }

    @Test
    void aNodeThatReturnsWithDamagedRowsJoinsOnceTheyAreRepaired() {
        MoveStory story = new MoveStory(2);
        story.put(0, "small", "in its manifest");
        story.shrinkTo(0);
        story.awaitSettled(1, 1);
        story.store(1).damage("small");
        story.store(1).isBeyondRepair = true;
        story.world.await(story.views(0).cancelDrainAsync(story.node(1).id()));
        story.world.pass(Duration.ofSeconds(20));

        story.store(1).isBeyondRepair = false;
        story.world.pass(Duration.ofMinutes(2));

        assertThat(story.status(0).settled()).isTrue();
        story.assertReadable(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {800, 20_000})
    void aMergedFileWithLostIndexChunksIsDamagedAndNotMissing(int numbers) {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        WholeNode small = apart.nodes.get(2);
        small.limits = new SimLimits(new Thresholds(ANY, ANY, ANY, ANY, 1), 64, 64, Duration.ofDays(100));
        restart(apart, small);
        apart.put(apart.nodes.get(0), "other", "1");
        apart.put(small, "large", IntStream.range(0, numbers).boxed().toList().toString());
        destroy(List.of(small), "large");

        apart.meet();
        apart.pass(Duration.ofMinutes(8));

        assertThatThrownBy(() -> apart.read(apart.nodes.get(0), "large"))
                .hasCauseInstanceOf(CorruptFileException.class);
        assertThat(Losses.pendingOf(small)).isEmpty();
    }

    @Test
    void aMergedVersionJoinsAKeyWhoseOwnVersionsAreLost() {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        List<WholeNode> large = apart.clusters.get(0);
        large.forEach(WholeNode::crash);
        List<TroubledStore> stores =
                large.stream().map(node -> TroubledStore.start(apart, node)).toList();
        apart.pass(Duration.ofSeconds(10));
        apart.await(large.get(0)
                .cluster()
                .changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
        apart.put(large.get(0), "both", "lost");
        stores.forEach(store -> store.damage("both"));
        apart.readAsync(large.get(0), "both");
        apart.pass(Duration.ofMinutes(1));
        assertThatThrownBy(() -> apart.read(large.get(0), "both")).hasCauseInstanceOf(CorruptFileException.class);
        apart.put(apart.nodes.get(2), "both", "merged");

        apart.meet();
        apart.pass(Duration.ofMinutes(3));

        assertThat(Losses.pendingOf(apart.nodes.get(2))).isEmpty();
        assertThat(apart.read(large.get(0), "both")).isEqualTo("merged");
    }

    @Test
    void filesWithoutTheirBucketRecordArriveInAClusterWithAForcedView() {
        ClustersApart apart = new ClustersApart(1, List.of(4, 1));
        List<WholeNode> survivors = apart.nodes.subList(0, 2);
        WholeNode small = apart.nodes.get(4);
        apart.put(survivors.get(0), "other", "1");
        apart.put(small, "brought", "2");
        apart.nodes.subList(2, 4).forEach(apart.world::wipe);
        apart.pass(Duration.ofSeconds(30));
        apart.await(survivors
                .get(0)
                .cluster()
                .admin()
                .views()
                .forceAsync(survivors.stream().map(WholeNode::id).toList()));
        small.crash();
        small.diskContent.alter(tables -> tables.setAsideRegister(BucketRecord.registerOf(World.BUCKET)));
        restart(apart, small);

        apart.meet();
        apart.pass(Duration.ofMinutes(3));

        assertThat(apart.read(survivors.get(0), "brought")).isEqualTo("2");
    }

    @Test
    void theLossOfABucketRecordDoesNotHoldUpTheFilesOfAMergedCluster() {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        WholeNode small = apart.nodes.get(2);
        small.limits = new SimLimits(new Thresholds(4, 1, ANY, ANY, ANY), 64, 64, Duration.ofDays(100));
        restart(apart, small);
        apart.put(apart.nodes.get(0), "other", "1");
        IntStream.range(0, 200).forEach(number -> apart.put(small, "brought " + number, "2"));
        apart.meet();
        apart.until(() -> Losses.rowsOf(apart.nodes.get(0)).stream()
                .anyMatch(row -> row.key().key().startsWith("brought")));

        apart.nodes.forEach(WholeNode::crash);
        for (WholeNode node : apart.nodes) {
            node.diskContent.alter(tables -> tables.removeRegister(BucketRecord.registerOf(World.BUCKET)));
            node.start();
        }
        apart.pass(Duration.ofMinutes(3));
        apart.await(apart.nodes.get(0).cluster().createBucketAsync(World.BUCKET));

        assertThat(Losses.pendingOf(small)).isEmpty();
        assertThat(apart.await(ClustersApart.files(small).listPageAsync(ListOptions.prefix("brought")))
                        .files())
                .hasSize(200);
    }

    @Test
    void afterAMergeTheSearchForLostDataEndsWhenTheLostFilesAreDeleted() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 2));
        WholeNode first = apart.nodes.get(0);
        List<String> keys =
                IntStream.range(0, 8).mapToObj(number -> "large " + number).toList();
        apart.put(apart.nodes.get(3), "other", "1");
        keys.forEach(key -> apart.put(first, key, key.repeat(50)));
        keys.forEach(key -> destroy(apart.clusters.get(0), key));
        keys.forEach(key -> apart.readAsync(first, key));
        apart.pass(Duration.ofSeconds(1));
        apart.meet();
        apart.pass(Duration.ofMinutes(1));

        keys.forEach(key -> apart.await(ClustersApart.files(first).deleteAsync(key)));
        apart.pass(Duration.ofMinutes(1));

        long searched = apart.world.network().bytes(MessageKind.REPAIR);
        apart.pass(Duration.ofMinutes(1));
        assertThat(apart.world.network().bytes(MessageKind.REPAIR)).isEqualTo(searched);
    }

    /** That happens to a put that is under way when its cluster joins the other one. */
    @Test
    void aWriteThatBothClustersHaveHidesNoOlderVersion() {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        List<WholeNode> sides = List.of(apart.nodes.get(0), apart.nodes.get(2));
        PutOptions same = PutOptions.defaults().withVersion(new VersionId(new UUID(7, 7)));
        for (WholeNode node : sides) {
            apart.await(
                    node.cluster().changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
            apart.put(node, "both", "older");
            apart.await(ClustersApart.files(node).putAsync("both", new byte[1], same));
        }

        apart.meet();
        apart.awaitOne(apart.nodes);

        assertThat(apart.await(ClustersApart.files(sides.get(0))
                                .versions()
                                .listPageAsync(ListOptions.prefix("both"), Optional.empty()))
                        .versions())
                .hasSize(3);
    }

    @Test
    void aMirrorBeginsAgainIfItsStateIsLost() throws Exception {
        ClustersApart apart = new ClustersApart(1, List.of(1, 1));
        WholeNode source = apart.nodes.get(0);
        WholeNode target = apart.nodes.get(1);
        List<Throwable> bugs = new ArrayList<>();
        try (SimThreads threads = new SimThreads()) {
            VirtualTimeLimitsTest.startMirror(apart, threads, bugs);
            apart.put(source, "before", "1");
            apart.until(() -> apart.read(target, "before").equals("1"));
            source.crash();
            destroy(List.of(source), SystemBucket.state("offsite", World.BUCKET));
            restart(apart, source);

            VirtualTimeLimitsTest.startMirror(apart, threads, bugs);
            apart.put(source, "after", "2");
            apart.pass(Duration.ofMinutes(1));

            assertThat(apart.read(target, "after")).isEqualTo("2");
        }
        assertThat(bugs).isEmpty();
    }
}
