package io.keplerfs.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.sim.whole.ClusterDescription;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loses all owners of the records of buckets, and forces the view on members that own none of them. In virtual time. */
@Tag("long")
class SurvivingSettingsStoriesTest {
    private static final BucketSettings STRICT = BucketSettings.DEFAULTS
            .withVersioning(Versioning.ON)
            .withHolds()
            .withExpiry("tmp/", Duration.ofDays(1))
            .withNote("owner", "ada");

    @Test
    void eachChangeSurvivesFromItsAcknowledgementOn() {
        Story story = new Story(4);
        WholeNode survivor = story.nonOwners().get(0);
        List<BucketInfo> expected = story.changeBuckets(story.owner());

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).isEqualTo(expected);
    }

    @Test
    void theMemberThatMakesAChangeKeepsItToo() {
        Story story = new Story(4);
        WholeNode survivor = story.nonOwners().get(0);
        List<BucketInfo> expected = story.changeBuckets(survivor);

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).isEqualTo(expected);
    }

    @Test
    void aRecreatedBucketKeepsItsFilesAndIgnoresAnotherCreationDuringTheForcedView() {
        Story story = new Story(4);
        WholeNode survivor = story.nonOwners().get(0);
        List<BucketInfo> expected = story.changeBuckets(story.owner());
        Bucket again = survivor.cluster().bucket("again");
        List<String> keys = IntStream.range(0, 12).mapToObj(String::valueOf).toList();
        story.world.await(Futures.all(keys, key -> again.putAsync(key, new byte[1])));
        story.world.pass(Duration.ofSeconds(2));

        story.force(survivor);
        story.world.await(survivor.cluster().createBucketAsync("again"));

        assertThat(story.buckets(survivor)).isEqualTo(expected);
        assertThat(keys).anyMatch(key -> story.world.await(again.findAsync(key)).isPresent());
    }

    @Test
    void aMemberThatWasDownCatchesUp() {
        Story story = new Story(4);
        WholeNode survivor = story.nonOwners().get(0);
        survivor.crash();
        List<BucketInfo> expected = story.changeBuckets(story.owner());
        survivor.start();
        story.world.pass(Duration.ofSeconds(5));

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).isEqualTo(expected);
    }

    @Test
    void aMemberThatWasCutOffCatchesUpWithMoreBucketsThanOneScanTells() {
        Story story = new Story(4);
        WholeNode survivor = story.nonOwners().get(0);
        story.isolate(survivor);
        story.world.await(Futures.all(
                IntStream.range(0, 150).boxed().toList(),
                number -> story.owner().cluster().createBucketAsync("many-" + number)));
        List<BucketInfo> expected = story.changeBuckets(story.owner());
        story.world.meet();
        story.world.pass(Duration.ofSeconds(5));

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).isEqualTo(expected);
    }

    @Test
    void aMemberFindsAChangeOfWhichItWasNotTold() {
        Story story = new Story(5);
        WholeNode survivor = story.nonOwners().get(0);
        WholeNode changer = story.nonOwners().get(1);
        story.world.world.network().cut(changer.id(), survivor.id());
        List<BucketInfo> expected = story.changeBuckets(changer);
        story.world.pass(Duration.ofSeconds(35));

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).isEqualTo(expected);
    }

    @Test
    void aMemberKeepsTheSettingsThatItHasReadBeforeItsNextScan() {
        Story story = new Story(5);
        WholeNode survivor = story.nonOwners().get(0);
        WholeNode changer = story.nonOwners().get(1);
        story.world.world.network().cut(changer.id(), survivor.id());
        story.world.world.network().gate = (from, to, kind) -> kind == MessageKind.STAMPED.code();
        BucketInfo expected = story.world.await(changer.cluster().createBucketAsync("read", STRICT));
        story.world.await(survivor.cluster().bucketInfoAsync("read"));

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).contains(expected);
    }

    @Test
    void aMemberThatWasPausedCatchesUpAtOnce() {
        Story story = new Story(5);
        WholeNode survivor = story.nonOwners().get(0);
        WholeNode changer = story.nonOwners().get(1);
        survivor.crash();
        survivor.start();
        story.world.pass(Duration.ofSeconds(5));
        story.world.world.network().cut(changer.id(), survivor.id());
        survivor.life().pause(Duration.ofSeconds(15));
        story.world.await(changer.cluster().createBucketAsync("missed"));
        story.world.until(() -> !survivor.life().isPaused());
        story.world.pass(Duration.ofSeconds(2));

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).extracting(BucketInfo::name).contains("missed");
    }

    /** Of two survivors, one has the older settings, and the deleted bucket. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void anOutdatedSurvivorUndoesNoChangeThatAnotherOneHas(int outdated) {
        Story story = new Story(5);
        List<WholeNode> survivors = story.nonOwners();
        for (String name : List.of("changed", "deleted", "again")) {
            story.world.await(story.owner().cluster().createBucketAsync(name));
        }
        story.isolate(survivors.get(outdated));
        List<BucketInfo> expected = story.changeBuckets(story.owner());
        story.world.nodes.stream().filter(node -> !survivors.contains(node)).forEach(WholeNode::crash);
        story.world.meet();

        story.loseAllBut(survivors.toArray(WholeNode[]::new));

        assertThat(survivors).allMatch(survivor -> story.buckets(survivor).equals(expected));
    }

    @Test
    void everyMemberHasAllBucketsAfterTheClusterHasGrownAndFormerOwnersHaveFreedTheirRegisters() {
        Story story = new Story(3);
        List<BucketInfo> expected = story.changeBuckets(story.owner());
        for (int i = 0; i < 4; i++) {
            story.world.newNode(false).start();
        }
        story.world.awaitOne(story.world.nodes);

        for (int second = 0; second < 120; second++) {
            story.world.pass(Duration.ofSeconds(1));
            assertThat(story.world.nodes).allMatch(Story::hasChangedBucket);
        }
        WholeNode survivor = story.nonOwners().get(story.nonOwners().size() - 1);
        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).isEqualTo(expected);
    }

    @Test
    void theClusterIsNotRedundantWhileANewMemberLacksTheRecords() {
        Story story = new Story(4);
        List<BucketInfo> expected = story.changeBuckets(story.owner());
        WholeNode joiner = story.world.newNode(false);
        story.world
                .world
                .network()
                .courier(
                        (from, to, kind) -> from.equals(joiner.id()) && kind == MessageKind.STAMPED ? Courier.LOST : 0);
        joiner.start();
        story.world.awaitOne(story.world.nodes);
        story.world.pass(Duration.ofSeconds(30));

        assertThat(Story.hasChangedBucket(joiner)).isFalse();
        assertThat(story.obstacle()).contains("copies the settings of the buckets");

        story.world.world.network().courier((from, to, kind) -> 0);
        story.world.until(() -> story.obstacle().isEmpty());
        story.loseAllBut(joiner);
        assertThat(story.buckets(joiner)).isEqualTo(expected);
    }

    @Test
    void aScanDoesNotVouchForARecordThatWasMissedWhileItRan() {
        Story story = new Story(4);
        WholeNode member = story.nonOwners().get(0);
        var network = story.world.world.network();
        story.world.until(() -> story.obstacle().isEmpty());
        network.courier((from, to, kind) -> to.equals(member.id()) ? Courier.LOST : 0);
        story.world.await(story.owner().cluster().createBucketAsync("untold"));

        // The next scan finds that bucket, and reads its record slowly.
        AtomicBoolean scans = new AtomicBoolean();
        network.courier((from, to, kind) -> {
            scans.compareAndSet(false, from.equals(member.id()) && kind == MessageKind.STAMPED);
            return scans.get() && from.equals(member.id()) && kind == MessageKind.QUERY ? 1200 : 0;
        });
        assertThat(story.world.loop.runUntil(scans::get, Duration.ofMinutes(1))).isTrue();
        story.world.pass(Duration.ofMillis(300));
        network.courier((from, to, kind) -> from.equals(member.id()) && kind == MessageKind.QUERY ? Courier.LOST : 0);
        var unused = story.owner().cluster().createBucketAsync("changed");
        story.world.pass(Duration.ofMillis(1500));

        assertThat(Story.hasChangedBucket(member)).isFalse();
        assertThat(story.obstacle()).contains("copies the settings of the buckets");

        network.courier((from, to, kind) -> 0);
        story.world.until(() -> story.obstacle().isEmpty());
        assertThat(Story.hasChangedBucket(member)).isTrue();
    }

    /** A member removes its rows of a partition when it begins to gain that partition. */
    @Test
    void aMemberKeepsItsCopiesWhileItBecomesTheirOwner() {
        Story story = new Story(4);
        WholeNode survivor = story.nonOwners().get(0);
        List<BucketInfo> expected = story.changeBuckets(story.owner());
        var unused = ClusterAdmin.of(story.owner().cluster())
                .views()
                .drainAsync(story.owner().id());
        story.until(survivor, known -> known.next().isPresent());

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).isEqualTo(expected);
    }

    /** The earlier release has left no copies. */
    @Test
    void aMemberFetchesAllBucketsAfterItsUpdate() {
        Story story = new Story(4);
        WholeNode survivor = story.nonOwners().get(0);
        List<BucketInfo> expected = story.changeBuckets(story.owner());
        survivor.crash();
        survivor.diskContent.alter(
                tables -> expected.forEach(bucket -> tables.removeRegister(BucketRecord.registerOf(bucket.name()))));
        survivor.start();
        story.world.pass(Duration.ofSeconds(5));

        story.loseAllBut(survivor);

        assertThat(story.buckets(survivor)).isEqualTo(expected);
    }

    /** Such puts read their register first, because the forced view may have lost settings. */
    @Test
    void noPlainPutFailsAmongManyWritersOfOneKeyAfterAForcedView() {
        Story story = new Story(3);
        WholeNode survivor = story.owner();
        story.loseAllBut(survivor);
        IntStream.range(0, 3).forEach(i -> story.world.newNode(false).start());
        List<WholeNode> members = story.world.world.nodes(WholeNode::isUp);
        story.world.awaitOne(members);

        List<CompletableFuture<FileInfo>> puts = IntStream.range(0, 64)
                .mapToObj(i ->
                        ClustersApart.files(members.get(i % members.size())).putAsync("busy", new byte[] {(byte) i}))
                .toList();
        story.world.until(() -> puts.stream().allMatch(CompletableFuture::isDone));

        assertThat(puts).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    private static final class Story {
        final ClustersApart world;

        Story(int size) {
            world = new ClustersApart(1, List.of(size), Duration.ofDays(100));
        }

        private boolean ownsRecords(WholeNode node) {
            RegisterKey key = BucketRecord.registerOf("");
            View view = world.nodes.get(0).ownership().current();
            return view.ring()
                    .owners(view.ring().partitionOf(key.bucket(), key.shard()))
                    .contains(node.id());
        }

        WholeNode owner() {
            return world.nodes.stream().filter(this::ownsRecords).findFirst().orElseThrow();
        }

        List<WholeNode> nonOwners() {
            return world.nodes.stream().filter(node -> !ownsRecords(node)).toList();
        }

        static boolean hasChangedBucket(WholeNode node) {
            return node.onDisk(tables ->
                    tables.register(BucketRecord.registerOf("changed")).live());
        }

        /** Deletes a bucket, creates one anew, and changes one. Returns all buckets at the moment of the last acknowledgement. */
        List<BucketInfo> changeBuckets(WholeNode through) {
            for (String name : List.of("changed", "deleted", "again")) {
                world.await(through.cluster().createBucketAsync(name));
            }
            world.await(through.cluster().deleteBucketAsync("deleted"));
            world.await(through.cluster().deleteBucketAsync("again"));
            world.await(through.cluster().createBucketAsync("again", STRICT));
            List<BucketInfo> before = buckets(through);
            CompletableFuture<BucketInfo> last =
                    through.cluster().changeBucketAsync("changed", old -> old.withNote("owner", "grace"));
            assertThat(world.loop.runUntil(last::isDone, Duration.ofMinutes(1))).isTrue();
            return before.stream()
                    .map(bucket -> bucket.name().equals("changed") ? last.join() : bucket)
                    .toList();
        }

        List<BucketInfo> buckets(WholeNode through) {
            return world.await(through.cluster().bucketsAsync());
        }

        String obstacle() {
            CompletableFuture<String> obstacle =
                    ClusterAdmin.of(owner().cluster()).views().statusAsync().thenApply(status -> status.obstacle());
            assertThat(world.loop.runUntil(obstacle::isDone, Duration.ofMinutes(1)))
                    .isTrue();
            return obstacle.join();
        }

        void isolate(WholeNode node) {
            world.nodes.stream().filter(other -> !other.equals(node)).forEach(other -> {
                world.world.network().cut(node.id(), other.id());
                world.world.network().cut(other.id(), node.id());
            });
        }

        /** Returns as soon as the first survivor has entered the forced view. */
        void force(WholeNode... survivors) {
            List<WholeNode> left = List.of(survivors);
            world.nodes.stream().filter(node -> !left.contains(node)).forEach(WholeNode::crash);
            world.pass(Duration.ofMinutes(1));
            List<NodeId> ids = left.stream().map(WholeNode::id).toList();
            var unused = ClusterAdmin.of(survivors[0].cluster()).views().forceAsync(ids);
            until(survivors[0], known -> known.current().lineage() > 0);
        }

        /** Also restarts the survivors, so that only their disks count. */
        void loseAllBut(WholeNode... survivors) {
            world.nodes.forEach(WholeNode::crash);
            List.of(survivors).forEach(WholeNode::start);
            force(survivors);
            world.awaitOne(List.of(survivors));
        }

        void until(WholeNode node, Predicate<Ownership> condition) {
            assertThat(world.loop.runUntil(
                            () -> node.ownership() != null && condition.test(node.ownership()), Duration.ofMinutes(5)))
                    .as(() -> ClusterDescription.of(world.nodes))
                    .isTrue();
        }
    }
}
