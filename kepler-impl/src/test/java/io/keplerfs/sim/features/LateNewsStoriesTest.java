package io.keplerfs.sim.features;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.access.KeyCache;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.async.Thresholds;
import io.keplerfs.base.ids.FirstOutcomes;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.FaultyNetwork;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.SimLimits;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tells short stories in which a node acts before the record of a bucket, a view or a history has reached it. */
@Tag("long")
@Tag("busy")
class LateNewsStoriesTest {
    private static final String BROUGHT = "brought";
    private static final BucketSettings NOTED = BucketSettings.DEFAULTS.withNote("owner", "ada");
    private static final List<String> KEYS =
            IntStream.range(0, 20).mapToObj(number -> "file " + number).toList();

    private static BucketInfo fill(ClustersApart apart, WholeNode node, BucketSettings settings) {
        BucketInfo made = apart.await(node.cluster().createBucketAsync(BROUGHT, settings));
        KEYS.forEach(key -> apart.await(node.cluster().bucket(BROUGHT).putAsync(key, new byte[1])));
        apart.put(apart.nodes.get(0), "other", "1");
        return made;
    }

    private static List<WholeNode> ownersOfRecords(List<WholeNode> cluster) {
        Ring ring = cluster.get(0).ownership().current().ring();
        return ring.owners(ring.partitionOf(BucketRecord.BUCKETS, 0)).stream()
                .flatMap(id -> cluster.stream().filter(node -> node.id().equals(id)))
                .toList();
    }

    private static BucketInfo brought(ClustersApart apart) {
        return apart.await(apart.nodes.get(0).cluster().bucketInfoAsync(BROUGHT));
    }

    private static void assertAllFilesHaveArrived(ClustersApart apart) {
        assertThat(apart.await(apart.nodes.get(0).cluster().bucket(BROUGHT).listPageAsync(ListOptions.prefix("")))
                        .files())
                .hasSameSizeAs(KEYS);
    }

    @Test
    void aNodeThatCannotReadTheSettingsOfABucketReplacesNoFile() {
        ClustersApart apart = new ClustersApart(1, List.of(6));
        List<WholeNode> owners = ownersOfRecords(apart.nodes);
        List<WholeNode> others =
                apart.nodes.stream().filter(node -> !owners.contains(node)).toList();
        WholeNode late = others.get(0);
        KEYS.forEach(key -> apart.put(late, key, "first"));
        for (WholeNode owner : owners) {
            apart.world.network().cut(late.id(), owner.id());
            apart.world.network().cut(owner.id(), late.id());
        }
        apart.await(owners.get(0).cluster().changeBucketAsync(World.BUCKET, old -> old.withVersioning(Versioning.ON)));

        var puts = KEYS.stream()
                .map(key -> ClustersApart.files(late).putAsync(key, new byte[1]))
                .toList();
        var reads = KEYS.stream().map(key -> apart.readAsync(late, key)).toList();
        apart.until(() -> Stream.concat(puts.stream(), reads.stream()).allMatch(CompletableFuture::isDone));
        apart.world.network().heal();
        apart.pass(Duration.ofSeconds(30));

        assertThat(reads)
                .as("the node reaches the owners of some files")
                .anyMatch(read -> !read.isCompletedExceptionally());
        assertThat(KEYS).allSatisfy(key -> assertThat(apart.read(late, key)).isEqualTo("first"));
        assertThat(puts).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void aNodeThatIsCutOffStopsTrustingARevokedKey() {
        ClustersApart apart = new ClustersApart(1, List.of(3));
        WholeNode late = apart.nodes.get(2);
        AccessKeys keys = apart.nodes.get(0).cluster().admin().accessKeys();
        String id = apart.await(keys.createAsync(AccessKeyOptions.named("former")))
                .key()
                .id();
        KeyCache cache =
                new KeyCache(late.life(), () -> ((EmbeddedCluster) late.cluster()).currentKeys(Duration.ofSeconds(2)));
        cache.keepFresh();
        apart.pass(Duration.ofMinutes(2));
        assertThat(cache.find(id)).isPresent();
        for (WholeNode other : apart.nodes.subList(0, 2)) {
            apart.world.network().cut(late.id(), other.id());
            apart.world.network().cut(other.id(), late.id());
        }

        var removal = keys.removeAsync(id);
        apart.pass(Duration.ofMinutes(1));

        assertThat(removal).isCompleted();
        assertThat(cache.find(id)).isEmpty();
    }

    @Test
    void aMergeDoesNotWaitForTheFirstOwnerOfTheBucketRecords() {
        ClustersApart apart = new ClustersApart(1, List.of(4, 3));
        List<WholeNode> small = apart.clusters.get(1);
        BucketInfo made = fill(apart, small.get(0), NOTED);
        ownersOfRecords(small).get(0).crash();

        apart.meet();
        apart.pass(Duration.ofSeconds(45));

        assertThat(brought(apart)).isEqualTo(made);
        assertAllFilesHaveArrived(apart);
    }

    @Test
    void aBucketGetsItsSettingsIfItsRecordComesAfterItsFiles() {
        ClustersApart apart = new ClustersApart(1, List.of(5, 4));
        List<WholeNode> small = apart.clusters.get(1);
        BucketInfo made = fill(apart, small.get(0), NOTED.withNote("colour", "red"));
        List<WholeNode> late = ownersOfRecords(small);
        Optional<UUID> large = Simulation.clusterOf(apart.nodes.get(0));
        apart.meet();
        apart.loop.runUntil(
                () -> small.stream().map(Simulation::clusterOf).allMatch(large::equals), Duration.ofMinutes(1));
        late.forEach(WholeNode::crash);
        apart.pass(Duration.ofSeconds(80));
        assertThat(brought(apart).settings()).isEqualTo(BucketSettings.DEFAULTS);
        apart.await(apart.nodes
                .get(0)
                .cluster()
                .changeBucketAsync(BROUGHT, settings -> settings.withNote("colour", "blue")));

        late.forEach(WholeNode::start);
        apart.awaitOne(apart.nodes);

        assertThat(brought(apart).settings()).isEqualTo(NOTED.withNote("colour", "blue"));
        assertThat(brought(apart).createdAt()).isEqualTo(made.createdAt());
        assertAllFilesHaveArrived(apart);
    }

    @Test
    void versionsArriveAlthoughTheRecordOfTheirBucketIsLost() {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        WholeNode small = apart.nodes.get(2);
        apart.put(apart.nodes.get(0), "other", "1");
        keepVersions(apart, small);
        apart.put(small, "both", "older");
        apart.put(small, "both", "newer");
        small.crash();
        small.diskContent.alter(tables -> tables.setAsideRegister(BucketRecord.registerOf(World.BUCKET)));
        small.start();

        apart.meet();
        apart.pass(Duration.ofSeconds(100));

        assertThat(versions(apart, apart.nodes.get(0))).hasSize(2);
    }

    @Test
    void fastWritesThatWaitForTheirBucketDoNotHoldUpItsRecord() {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        WholeNode small = apart.nodes.get(2);
        int any = Integer.MAX_VALUE;
        small.limits = new SimLimits(new Thresholds(any, 2, any, any, any), 64, 64, Duration.ofDays(100));
        small.crash();
        small.start();
        apart.until(() -> small.ownership() != null);
        fill(apart, small, NOTED);
        Optional<UUID> large = Simulation.clusterOf(apart.nodes.get(0));
        apart.meet();
        apart.loop.runUntil(() -> Simulation.clusterOf(small).equals(large), Duration.ofMinutes(1));
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);
        apart.await(Futures.all(KEYS, key -> small.cluster().bucket(BROUGHT).putAsync(key, new byte[2], fast)));

        apart.pass(Duration.ofSeconds(100));

        assertThat(small.isHandingOver()).isFalse();
        assertThat(Losses.pendingOf(small)).isEmpty();
        assertAllFilesHaveArrived(apart);
    }

    @Test
    void aCommandRunsOnceThroughANodeThatStillHandsOverItsFiles() {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        WholeNode small = apart.nodes.get(2);
        fill(apart, small, NOTED);
        Optional<UUID> large = Simulation.clusterOf(apart.nodes.get(0));
        apart.meet();
        apart.loop.runUntil(() -> Simulation.clusterOf(small).equals(large), Duration.ofMinutes(1));
        apart.pass(Duration.ofMillis(300));
        VersionId id = VersionId.notBefore(small.clusterMillis(), 1);
        Patience caller = Patience.ENDLESS.withRequest(
                Optional.of(new ClientRequest(Optional.of(id), false, OptionalLong.empty())));
        AtomicInteger runs = new AtomicInteger();

        for (int copy = 0; copy < 2; copy++) {
            CompletableFuture<Integer> answer = FirstOutcomes.of(caller.bind(small.cluster()))
                    .runOnceAsync(() -> completedFuture(runs.incrementAndGet()), () -> completedFuture(runs.get()));
            apart.loop.runUntil(answer::isDone, Duration.ofSeconds(5));
            assertThat(small.isHandingOver()).isTrue();
            assertThat(answer).isCompletedWithValue(1);
        }
    }

    @Test
    void inAnOutageOnlyACommandThatEndsItRuns() {
        ClustersApart cluster = new ClustersApart(1, List.of(3));
        WholeNode survivor = cluster.nodes.get(0);
        cluster.nodes.get(1).crash();
        cluster.nodes.get(2).crash();
        VersionId id = VersionId.notBefore(survivor.clusterMillis(), 1);
        FirstOutcomes outcomes = FirstOutcomes.of(Patience.ENDLESS
                .withRequest(Optional.of(new ClientRequest(Optional.of(id), false, OptionalLong.empty())))
                .bind(survivor.cluster()));
        AtomicInteger runs = new AtomicInteger();

        for (int copy = 0; copy < 2; copy++) {
            CompletableFuture<Integer> answer = outcomes.runOnceAsync(
                    () -> completedFuture(runs.incrementAndGet()), () -> completedFuture(runs.get()));
            cluster.loop.runUntil(answer::isDone, Duration.ofSeconds(15));
            assertThat(runs).hasValue(0);
            assertThat(answer)
                    .failsWithin(Duration.ZERO)
                    .withThrowableThat()
                    .withCauseInstanceOf(UnavailableException.class);
        }
        CompletableFuture<Integer> rescue = outcomes.runOnceAsync(
                FirstOutcomes.InOutage.RUNS,
                () -> completedFuture(runs.incrementAndGet()),
                () -> completedFuture(runs.get()));
        cluster.loop.runUntil(rescue::isDone, Duration.ofSeconds(15));
        assertThat(rescue).isCompletedWithValue(1);
    }

    @Test
    void aBucketThatBothClustersHaveKeepsTheMirrorsOfBoth() {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        FollowRule staying = FollowRule.mirror("near", 1, MirrorOptions.defaults());
        FollowRule rival = FollowRule.mirror("near", 2, MirrorOptions.defaults());
        FollowRule arriving = FollowRule.mirror("offsite", 3, MirrorOptions.defaults());
        apart.await(apart.nodes.get(0).cluster().createBucketAsync(BROUGHT, staying.addTo(NOTED)));
        fill(apart, apart.nodes.get(2), rival.addTo(arriving.addTo(NOTED)));

        apart.meet();
        apart.awaitOne(apart.nodes);

        assertThat(FollowRule.allIn(brought(apart).settings())).containsExactly(staying, arriving);
    }

    @Test
    void noOwnerKeepsFetchingWhatAFormerOwnerHasOnlyAsADamagedReplica() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 2));
        WholeNode first = apart.nodes.get(0);
        List<String> keys = KEYS.subList(0, 8);
        apart.put(apart.nodes.get(3), "other", "1");
        keys.forEach(key -> apart.put(first, key, key.repeat(60)));
        for (WholeNode node : apart.clusters.get(0)) {
            List.copyOf(node.diskContent.files.keySet()).forEach(chunk -> node.diskContent.rot(chunk, 0));
        }
        keys.forEach(key -> apart.readAsync(first, key));
        apart.pass(Duration.ofSeconds(1));
        apart.meet();
        apart.pass(Duration.ofMinutes(1));
        keys.forEach(key -> apart.await(ClustersApart.files(first).deleteAsync(key)));
        apart.pass(Duration.ofMinutes(1));
        long fetched = apart.world.network().bytes(MessageKind.CHUNK_GET);

        apart.pass(Duration.ofSeconds(30));

        assertThat(apart.world.network().bytes(MessageKind.CHUNK_GET)).isEqualTo(fetched);
    }

    @Test
    void aCancelFindsADrainThatOnlyItsProposerKnows() {
        MoveStory story = new MoveStory(5);
        NodeId proposer = story.node(0).id();
        NodeId draining = story.node(4).id();
        FaultyNetwork network = story.world.world.network();
        network.gate = (from, to, kind) ->
                kind == MessageKind.VIEW_OFFER.code() && (from.equals(proposer) || to.equals(proposer));
        story.world.await(story.views(0).drainAsync(draining));
        assertThat(story.node(1).ownership().newest().owners()).contains(draining);

        var cancel = story.views(1).cancelDrainAsync(draining);
        story.world.pass(Duration.ofSeconds(1));
        network.gate = (from, to, kind) -> false;
        story.world.await(cancel);
        story.world.pass(Duration.ofSeconds(30));

        story.awaitSettled(5, 5);
    }

    @Test
    void anOrderThatChangesNothingIsConfirmedDuringAMove() {
        MoveStory story = new MoveStory(5);
        NodeId draining = story.node(4).id();
        story.world.world.network().gate = (from, to, kind) -> kind == MessageKind.SYNC_PULL.code();
        story.world.await(story.views(0).drainAsync(draining));
        story.world.pass(Duration.ofSeconds(2));

        story.world.await(story.views(1).drainAsync(draining));

        assertThat(story.node(1).ownership().next()).isPresent();
    }

    private static List<FileVersion> versions(ClustersApart apart, WholeNode node) {
        return apart.await(ClustersApart.files(node)
                        .versions()
                        .listPageAsync(ListOptions.prefix("both"), Optional.empty()))
                .versions();
    }

    private static void keepVersions(ClustersApart apart, WholeNode node) {
        apart.await(node.cluster().changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
    }

    /** That happens to a removal or a change of notes that is under way when its cluster joins the other one. */
    @Test
    void aRemovalThatBothClustersHaveHidesNoOlderVersion() {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        VersionId removed = new VersionId(new UUID(7, 7));
        DeleteOptions same = DeleteOptions.defaults().withVersion(new VersionId(new UUID(8, 8)));
        for (WholeNode node : List.of(apart.nodes.get(0), apart.nodes.get(2))) {
            keepVersions(apart, node);
            apart.put(node, "both", "older");
            apart.await(ClustersApart.files(node)
                    .putAsync("both", new byte[1], PutOptions.defaults().withVersion(removed)));
            apart.await(ClustersApart.files(node).versions().deleteAsync("both", removed, same));
        }

        apart.meet();
        apart.awaitOne(apart.nodes);

        assertThat(versions(apart, apart.nodes.get(0))).hasSize(2);
    }

    @Test
    void aLateOwnerBringsBackNoVersionThatWasRemovedAfterTheMerge() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 2));
        WholeNode large = apart.nodes.get(0);
        List<WholeNode> small = apart.clusters.get(1);
        PutOptions same = PutOptions.defaults().withVersion(new VersionId(new UUID(7, 7)));
        keepVersions(apart, small.get(0));
        apart.put(small.get(0), "both", "older");
        VersionId older = versions(apart, small.get(0)).get(0).file().version();
        keepVersions(apart, large);
        for (WholeNode node : List.of(large, small.get(0))) {
            apart.await(ClustersApart.files(node).putAsync("both", new byte[1], same));
        }
        Optional<UUID> staying = Simulation.clusterOf(large);
        apart.meet();
        apart.loop.runUntil(
                () -> small.stream().map(Simulation::clusterOf).allMatch(staying::equals), Duration.ofMinutes(1));
        small.get(1).crash();
        apart.pass(Duration.ofSeconds(30));
        assertThat(versions(apart, large)).hasSize(2);
        apart.await(ClustersApart.files(large).versions().deleteAsync("both", older, DeleteOptions.defaults()));

        small.get(1).start();
        apart.awaitOne(apart.nodes);

        assertThat(versions(apart, large)).hasSize(1);
    }
}
