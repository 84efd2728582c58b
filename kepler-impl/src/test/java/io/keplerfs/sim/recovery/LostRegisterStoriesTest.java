package io.keplerfs.sim.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.plans.FaultInjector;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.DiskContent;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.TroubledStore;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damages all good copies of one register. Its file must fail as damaged until it is replaced, and must hold up nothing else. */
@Tag("long")
@Tag("busy")
class LostRegisterStoriesTest {
    private static final String KEY = "damaged";

    @Test
    void aSingleNodeGrowsAndLeavesAlthoughAFileIsDamaged() {
        growAndDrain();
    }

    @Test
    void aRegisterThatStaysDamagedHoldsUpTheGrowth() {
        var patched = Patch.named("DAMAGED_REGISTER_STAYS").plant().inPlace();
        assertThatThrownBy(() -> patched.run(LostRegisterStoriesTest::growAndDrain))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("after PT3M");
    }

    private static void growAndDrain() {
        MoveStory story = withDamagedFile(1);
        story.add();
        story.add();
        story.awaitSettled(3, 3);
        assertDamaged(story, 1);

        story.shrinkTo(1, 2);
        story.within(Duration.ofMinutes(3), () -> members(story.node(1)) == 2);
        story.node(0).crash();

        assertDamaged(story, 2);
        story.assertReadable(2);
        assertThat(reported(story.node(1))).singleElement().asString().endsWith("/" + KEY);
        story.put(1, KEY, "restored");
        story.assertReadable(2);
        story.within(Duration.ofSeconds(30), () -> reported(story.node(1)).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aFileThatIsDamagedOnAllOwnersIsListedAndCanBeDeletedWithItsBucket(int size) {
        MoveStory story = withDamagedFile(size);
        Bucket files = ClustersApart.files(story.node(0));
        assertDamaged(story, 0);

        List<FileInfo> listed =
                story.world.await(files.listPageAsync(ListOptions.prefix(""))).files();
        assertThat(listed).extracting(FileInfo::key).containsExactly(KEY, "small 0", "small 1");
        assertThat(story.world.await(files.changePageAsync(Optional.empty())).changes())
                .noneMatch(Change::deleted)
                .extracting(Change::key)
                .contains(KEY);

        listed.forEach(file ->
                assertThat(story.world.await(files.deleteAsync(file.key()))).isTrue());
        assertThat(story.world.read(story.node(0), KEY)).isEqualTo(ClustersApart.MISSING);
        story.world.await(story.node(0).cluster().deleteBucketAsync(World.BUCKET));
        story.within(Duration.ofSeconds(30), () -> reported(story.node(0)).isEmpty());
    }

    /** After a crash, ballots are up to a minute ahead. */
    @Test
    void aStandInIsNeverFromTheFuture() {
        MoveStory story = new MoveStory(3);
        story.world.pass(Duration.ofSeconds(100));
        IntStream.range(0, 3).forEach(story::restart);
        story.world.pass(Duration.ofSeconds(5));
        story.world.put(story.node(0), KEY, "content");
        story.world.pass(Duration.ofSeconds(1));
        IntStream.range(0, 3).forEach(node -> story.store(node).damage(KEY));
        assertDamaged(story, 0);
        Bucket files = ClustersApart.files(story.node(0));
        story.world.pass(Duration.ofSeconds(1));
        long nowMillis = story.node(0).clusterMillis();

        FileInfo standIn = story.world
                .await(files.listPageAsync(ListOptions.prefix(KEY)))
                .files()
                .get(0);
        assertThat(standIn.version().notBeforeMillis().orElseThrow()).isLessThan(nowMillis);

        // The horizon would keep this write out.
        PutOptions retry = PutOptions.defaults().retryOf(VersionId.notBefore(nowMillis, 1));
        story.world.await(files.putAsync(KEY, new byte[] {'a'}, retry));
        assertThat(story.world.read(story.node(1), KEY)).isEqualTo("a");
    }

    @Test
    void aShrinkEndsAndKeepsTheDamage() {
        MoveStory story = withDamagedFile(3);
        story.shrinkTo(0);
        story.awaitSettled(1, 1);
        assertDamaged(story, 0);
        story.assertReadable(0);
    }

    @Test
    void aForcedViewEndsAndKeepsTheDamage() {
        MoveStory story = new MoveStory(3);
        story.putSmallFiles(2);
        story.world.put(story.node(0), KEY, "content");
        story.world.pass(Duration.ofSeconds(1));
        story.store(0).damage(KEY);
        story.node(1).crash();
        story.node(2).crash();
        story.world.pass(Duration.ofSeconds(30));

        story.views(0).forceAsync(List.of(story.node(0).id()));

        story.awaitSettled(1, 1);
        assertDamaged(story, 0);
        story.assertReadable(0);
    }

    @Test
    void aClusterJoinsAnotherOneAndKeepsTheDamage() {
        ClustersApart world = new ClustersApart(1, List.of(2, 1));
        WholeNode joining = world.nodes.get(2);
        joining.crash();
        TroubledStore store = TroubledStore.start(world, joining);
        world.put(world.nodes.get(0), "there", "content");
        world.put(joining, "sound", "content");
        world.put(joining, KEY, "content");
        store.damage(KEY);

        world.meet();
        world.awaitOne(world.nodes);

        assertThat(world.read(world.nodes.get(0), "sound")).isEqualTo("content");
        assertThatThrownBy(() -> world.read(world.nodes.get(0), KEY)).hasCauseInstanceOf(CorruptFileException.class);
        world.pass(Duration.ofSeconds(30));
        assertThat(reported(world.nodes.get(0))).hasSize(1);
    }

    @Test
    void aDamagedRowAndALostMemberDoNotKeepANodeInAClusterThatHasEnded() {
        ClustersApart world = new ClustersApart(1, List.of(3, 2));
        WholeNode joining = world.nodes.get(3);
        WholeNode lost = world.nodes.get(4);
        joining.crash();
        TroubledStore store = TroubledStore.start(world, joining);
        world.put(world.nodes.get(0), "there", "content");
        world.put(joining, "sound", "content");
        world.put(joining, KEY, "content");

        world.meet();
        world.loop.runUntil(() -> joining.ownership() == null, Duration.ofMinutes(1));
        world.world.wipe(lost);
        store.damage(KEY);
        world.pass(Duration.ofMinutes(6));

        assertThat(world.read(world.nodes.get(0), "sound")).isEqualTo("content");
        assertThatThrownBy(() -> world.read(world.nodes.get(0), KEY)).hasCauseInstanceOf(CorruptFileException.class);
    }

    @Test
    void nothingIsGivenUpWhileTheOnlyGoodCopyIsOnANodeThatIsDown() {
        MoveStory story = new MoveStory(3);
        story.put(0, KEY, "content");
        story.world.pass(Duration.ofSeconds(1));
        story.node(2).crash();
        story.store(0).damage(KEY);
        story.store(1).damage(KEY);
        assertThatThrownBy(() -> story.world.read(story.node(0), KEY)).hasCauseInstanceOf(UnavailableException.class);
        story.world.pass(Duration.ofMinutes(3));
        assertThat(story.store(0).isDamaged()).isTrue();

        story.restart(2);

        story.within(
                Duration.ofMinutes(6),
                () -> !story.store(0).isDamaged() && !story.store(1).isDamaged());
        story.assertReadable(0);
    }

    @Test
    void anOlderVersionDoesNotComeBackButStaysInTheHistory() {
        MoveStory story = new MoveStory(3);
        story.world.await(story.node(0)
                .cluster()
                .changeBucketAsync(World.BUCKET, old -> old.withVersioning(BucketSettings.Versioning.ON)));
        Bucket files = ClustersApart.files(story.node(2));
        FileInfo older = story.world.await(files.putAsync(KEY, "older".getBytes(UTF_8)));
        FileInfo lost = putOnTwoAndDamageBoth(story);

        assertDamaged(story, 2);
        assertThatThrownBy(() -> story.world.await(contentOf(files, lost)))
                .hasCauseInstanceOf(CorruptFileException.class);
        assertThat(story.world.await(contentOf(files, older))).asString(UTF_8).isEqualTo("older");
    }

    @Test
    void aReplacedFileDoesNotComeBack() {
        MoveStory story = new MoveStory(3);
        story.world.put(story.node(0), KEY, "older");
        putOnTwoAndDamageBoth(story);

        IntStream.range(0, 3).forEach(through -> assertDamaged(story, through));
    }

    private static FileInfo putOnTwoAndDamageBoth(MoveStory story) {
        story.world.pass(Duration.ofSeconds(1));
        story.world.world.network().cut(story.node(0).id(), story.node(2).id());
        story.world.world.network().cut(story.node(2).id(), story.node(0).id());
        FileInfo lost = story.world.await(ClustersApart.files(story.node(0)).putAsync(KEY, "newer".getBytes(UTF_8)));
        story.store(0).damage(KEY);
        story.store(1).damage(KEY);
        story.world.world.network().heal();
        return lost;
    }

    private static CompletableFuture<byte[]> contentOf(Bucket files, FileInfo version) {
        return files.versions()
                .snapshotAsync(KEY, version.version(), GetOptions.defaults())
                .thenCompose(file -> file.readAsync(0, (int) file.info().sizeBytes()));
    }

    /** Both owners have accepted each value that counts, so the readable row is as good as the damaged one. */
    @Test
    void oneOfTwoOwnersTakesTheValueOfTheOtherAlthoughItDoesNotFitTheChecksum() {
        MoveStory story = new MoveStory(2);
        story.put(0, KEY, "content");
        story.store(0).damage(KEY);
        CompletableFuture<?> unfinished = ClustersApart.files(story.node(1)).putAsync(KEY, "next".getBytes(UTF_8));
        story.world.await(unfinished.exceptionally(inDoubt -> null));

        story.within(Duration.ofMinutes(1), () -> !story.store(0).isDamaged());

        assertThat(story.world.read(story.node(0), KEY)).isEqualTo("next");
    }

    @Test
    void aBucketGetsTheSettingsThatItsOwnerHasLastSeen() {
        MoveStory story = new MoveStory(1);
        BucketInfo before = story.world.await(story.node(0)
                .cluster()
                .changeBucketAsync(World.BUCKET, old -> old.withVersioning(BucketSettings.Versioning.ON)));
        story.putSmallFiles(2);
        story.restart(0);
        story.store(0).damage(World.BUCKET);

        story.add();
        story.awaitSettled(2, 2);

        assertThat(story.world.await(story.node(1).cluster().bucketInfoAsync(World.BUCKET)))
                .isEqualTo(before);
        story.assertReadable(1);
        story.within(Duration.ofSeconds(30), () -> !reported(story.node(1)).isEmpty());
    }

    @Test
    void aBucketThatNobodyRemembersFailsAsDamagedUntilItIsCreatedAgain() {
        MoveStory story = new MoveStory(1);
        story.putSmallFiles(2);
        story.world.await(story.store(0).write(tables -> {
            tables.putSetting("bucket/" + World.BUCKET, new byte[0]);
            return true;
        }));
        story.restart(0);
        story.store(0).damage(World.BUCKET);

        story.add();
        story.awaitSettled(2, 2);

        assertThatThrownBy(() -> story.world.read(story.node(1), "small 0"))
                .hasCauseInstanceOf(CorruptFileException.class);
        assertThat(story.world.await(story.node(1).cluster().bucketsAsync())).hasSize(1);
        story.world.await(story.node(1).cluster().createBucketAsync(World.BUCKET));
        story.assertReadable(0);
    }

    @Test
    void aPutErasesNoHeldVersionAfterADamagedBucketWasCreatedAgain() {
        MoveStory story = new MoveStory(1);
        story.world.await(story.node(0)
                .cluster()
                .changeBucketAsync(
                        World.BUCKET,
                        old -> old.withVersioning(BucketSettings.Versioning.ON).withHolds()));
        PutOptions legal = PutOptions.defaults().withNotes(Notes.NONE.withHold(Hold.NONE.withLegal(true)));
        FileInfo held = story.world.await(ClustersApart.files(story.node(0)).putAsync(KEY, new byte[1], legal));
        story.world.await(story.store(0).write(tables -> {
            tables.putSetting("bucket/" + World.BUCKET, new byte[0]);
            return true;
        }));
        story.restart(0);
        story.store(0).damage(World.BUCKET);
        story.add();
        story.awaitSettled(2, 2);
        Bucket again = story.world.await(story.node(1).cluster().createBucketAsync(World.BUCKET));

        story.world.put(story.node(1), KEY, "written again");

        assertThat(story.world.await(again.versions().findAsync(KEY, Optional.of(held.version()))))
                .isPresent();
    }

    /** Each round finds a new row, which has to stay unreadable for a while before its value is given up. */
    @Test
    void thePausesOfTheRepairDoNotGrowWhileItMakesProgress() {
        MoveStory story = new MoveStory(1);
        story.putSmallFiles(12);
        for (int file = 0; file < 12; file++) {
            String key = "small " + file;
            story.store(0).damage(key);
            assertThat(ClustersApart.files(story.node(0)).findAsync(key)).isNotCompleted();
            story.world.pass(Duration.ofSeconds(8));
        }

        story.within(Duration.ofSeconds(40), () -> !story.store(0).isDamaged());
    }

    /** It finds one damaged row after the other, and the other owners end the move without it meanwhile. */
    @Test
    void aNodeThatWasPutBackHealsAlthoughSeveralOfItsRowsAreDamaged() {
        MoveStory story = new MoveStory(3);
        story.putSmallFiles(8);
        WholeNode node = story.node(2);
        DiskContent snapshot = node.diskContent.copy();
        story.put(2, "later", "content");
        story.within(Duration.ofMinutes(3), () -> FaultInjector.allKnowMore(story.world.nodes, node, snapshot));
        long since = FaultInjector.memberSince(node);

        node.crash();
        node.diskContent.restore(snapshot);
        node.storeWrapper = disk -> {
            TroubledStore store = new TroubledStore(node, disk);
            IntStream.range(0, 8).forEach(number -> store.damage("small " + number));
            return store;
        };
        node.start();

        story.within(Duration.ofMinutes(10), () -> FaultInjector.memberSince(node) > since);
        story.assertReadable(2);
    }

    /** The row waits for the node, which waits for the end of the move, which waits for the row. */
    @Test
    void aMoveEndsAlthoughTheLastGoodRowIsOnANodeThatWasPutBack() {
        MoveStory story = new MoveStory(3);
        story.put(0, KEY, "content");
        WholeNode node = story.node(2);
        DiskContent snapshot = node.diskContent.copy();
        story.put(2, "later", "content");
        story.within(Duration.ofMinutes(3), () -> FaultInjector.allKnowMore(story.world.nodes, node, snapshot));
        long since = FaultInjector.memberSince(node);
        node.crash();
        story.store(0).damage(KEY);
        story.store(1).damage(KEY);
        story.add();
        story.within(
                Duration.ofMinutes(1), () -> story.node(0).ownership().next().isPresent());

        node.diskContent.restore(snapshot);
        node.start();

        story.within(Duration.ofMinutes(10), () -> FaultInjector.memberSince(node) > since);
    }

    @Test
    void aDamagedVoteOnAnEarlierViewDoesNotHoldUpTheGrowth() {
        MoveStory story = new MoveStory(1);
        story.putSmallFiles(2);
        story.add();
        story.awaitSettled(2, 2);
        story.store(0).damage("2");

        story.add();

        story.awaitSettled(3, 3);
        story.assertReadable(2);
    }

    @Test
    void aNodeDrainsAlthoughItsOnlyCopyOfAChunkIsDamaged() {
        MoveStory story = new MoveStory(1);
        story.world.put(story.node(0), KEY, "in a chunk ".repeat(20));
        List<ChunkId> chunks = List.copyOf(story.node(0).diskContent.files.keySet());
        story.put(0, "sound", "in another chunk ".repeat(20));
        chunks.forEach(chunk -> story.node(0).diskContent.rot(chunk, 3));
        story.add();
        story.awaitSettled(2, 2);

        story.world.await(story.views(1).drainAsync(story.node(0).id()));
        story.within(Duration.ofMinutes(3), () -> members(story.node(1)) == 1);
        story.node(0).crash();
        story.world.pass(Duration.ofSeconds(30));

        story.assertReadable(1);
        assertDamaged(story, 1);
    }

    /** Nobody has noticed the damage yet. */
    private static MoveStory withDamagedFile(int size) {
        MoveStory story = new MoveStory(size);
        story.world.put(story.node(0), KEY, "content");
        story.putSmallFiles(2);
        IntStream.range(0, size).forEach(node -> story.store(node).damage(KEY));
        return story;
    }

    /** The first read may end before the owners have given up, as unavailable. */
    private static void assertDamaged(MoveStory story, int through) {
        story.world.await(story.world.readAsync(story.node(through), KEY).handle((content, failure) -> {
            assertThat(content).isNull();
            return true;
        }));
        assertThatThrownBy(() -> story.world.read(story.node(through), KEY))
                .hasCauseInstanceOf(CorruptFileException.class);
    }

    private static int members(WholeNode node) {
        var known = node.ownership();
        return known == null || known.next().isPresent()
                ? 0
                : known.current().members().size();
    }

    private static List<String> reported(WholeNode node) {
        List<RegisterRow> rows = node.onDisk(tables -> tables.registers("$lost", 0, "", null, 10));
        return rows.stream().map(row -> row.key().key()).toList();
    }
}
