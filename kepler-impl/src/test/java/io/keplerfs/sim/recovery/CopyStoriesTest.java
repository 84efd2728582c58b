package io.keplerfs.sim.recovery;

import static io.keplerfs.sim.whole.ClustersApart.MISSING;
import static io.keplerfs.sim.whole.ClustersApart.files;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cluster.identity.StoredLedger;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.DiskContent;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts copies of the disks of three simulated nodes: in their place, beside them, and while they are away. */
@Tag("long")
@Tag("busy")
@Isolated
class CopyStoriesTest {
    private static final String LARGE = "content in chunks ".repeat(200);
    private static final Duration MOMENT = Duration.ofSeconds(5);

    private final ClustersApart world = new ClustersApart(1, List.of(3));
    private final WholeNode a = world.nodes.get(0);
    private final WholeNode b = world.nodes.get(1);
    private final WholeNode c = world.nodes.get(2);

    private static DiskContent snapshotOf(WholeNode node) {
        DiskContent snapshot = new DiskContent();
        snapshot.restore(node.diskContent);
        return snapshot;
    }

    private void restore(WholeNode node, DiskContent snapshot) {
        node.crash();
        node.diskContent.restore(snapshot);
        start(node);
    }

    private void start(WholeNode node) {
        node.start();
        assertThat(world.loop.runUntil(node::isServing, MOMENT)).isTrue();
    }

    private void write(WholeNode through, String key) {
        world.put(through, key, LARGE + key);
        world.pass(MOMENT);
    }

    private void cut(WholeNode one, WholeNode... others) {
        for (WholeNode other : others) {
            world.world.network().cut(one.machine(), other.machine());
            world.world.network().cut(other.machine(), one.machine());
        }
    }

    private static long memberSince(WholeNode node) {
        return node.ownership()
                .current()
                .member(node.id())
                .map(member -> member.joinedEpoch())
                .orElse(0L);
    }

    private String health(WholeNode node) {
        return world.await(node.cluster().statusAsync()).health().reason();
    }

    private CompletableFuture<?> putFast(WholeNode node, String key) {
        return files(node)
                .putAsync(key, LARGE.getBytes(UTF_8), PutOptions.defaults().withDurability(Durability.FAST));
    }

    private void assertServesNothing(WholeNode node, String why) {
        for (CompletableFuture<?> call : List.of(
                files(node).snapshotAsync("old", GetOptions.defaults().withConsistency(Consistency.LOCAL)),
                files(node).deleteAsync("old"),
                putFast(node, "fast"))) {
            assertThatThrownBy(() -> world.await(call))
                    .hasCauseInstanceOf(UnavailableException.class)
                    .hasMessageContaining(why);
        }
        assertThat(health(node)).contains(why);
        // The command "kepler status" needs these too.
        ClusterAdmin admin = ClusterAdmin.of(node.cluster());
        world.await(admin.repair().statusAsync());
        world.await(admin.views().statusAsync());
        world.await(admin.upgrade().statusAsync());
    }

    private void awaitHealed(WholeNode node, long since) {
        world.until(() -> memberSince(node) > since);
        world.awaitOne(List.of(node, b, c));
    }

    /** Only a and b have the write, and a loses it. Then a meets b just long enough for one read, and c meets only a. */
    private String readAfterRestore() {
        write(a, "old");
        DiskContent snapshot = snapshotOf(a);
        c.crash();
        write(a, "new");
        cut(a, b);
        restore(a, snapshot);
        b.crash();
        start(b);
        world.pass(MOMENT);
        world.meet();
        while (!tryRead(a, "old").startsWith(LARGE) && !tryRead(a, "old").contains("put back")) {
            world.pass(Duration.ofMillis(50));
        }
        b.crash();
        start(c);
        world.pass(MOMENT);
        return tryRead(c, "new");
    }

    /** The content, or why it is unavailable. No time passes after the answer. */
    private String tryRead(WholeNode node, String key) {
        CompletableFuture<String> read = world.readAsync(node, key).exceptionally(Throwable::toString);
        world.loop.runUntil(read::isDone, Duration.ofMinutes(1));
        return read.getNow("no answer");
    }

    @Test
    @Tag("promise")
    void aRestoredNodeDoesNotVoteOnceItHasMetAMemberThatKnowsAndHeals() {
        long since = memberSince(a);

        assertThat(readAfterRestore()).contains("UnavailableException");
        a.crash();
        start(a);
        assertServesNothing(a, "put back to an earlier state");

        start(b);
        awaitHealed(a, since);
        b.crash();
        assertThat(world.read(a, "new")).isEqualTo(LARGE + "new");
        assertThat(world.read(a, "old")).isEqualTo(LARGE + "old");
    }

    @ParameterizedTest
    @ValueSource(strings = {"restore-is-not-noticed", "votes-before-comparing", "marks-are-not-remembered"})
    void aPlantedBugLosesTheWrite(String bug) {
        PatchedCode patched = Patch.named(bug).plant().inPlace();

        assertThat(patched.<String>call(() -> new CopyStoriesTest().readAfterRestore()))
                .isEqualTo(MISSING);
    }

    @Test
    void aMemberThatWasAwayHearsOfTheLostRunFromAThirdOne() {
        DiskContent snapshot = snapshotOf(a);
        c.crash();
        write(a, "old");
        a.crash();
        start(c);
        world.pass(MOMENT);
        b.crash();

        restore(a, snapshot);
        world.pass(MOMENT);

        assertServesNothing(a, "put back to an earlier state");
        assertThat(health(c))
                .startsWith(
                        "no answer from n2; put back to an earlier state, and not healed yet: n1. Start n2 again with the same data.");
    }

    /** Only a and b have the write. Then a is put back, and meets only c, which knows that a had come further. */
    private String readAfterBadStarts(int failing, int brief) {
        DiskContent snapshot = snapshotOf(a);
        write(a, "old");
        c.crash();
        write(a, "new");
        b.crash();
        a.failingStarts = failing;
        a.shortStarts = brief;
        restore(a, snapshot);
        cut(a, c);
        start(c);
        world.pass(MOMENT);
        world.meet();
        world.pass(MOMENT);
        return tryRead(c, "new");
    }

    @ParameterizedTest
    @CsvSource({"300, 0", "0, 4", "0, 300"})
    void noNumberOfBadStartsHidesARestore(int failing, int brief) {
        long since = memberSince(a);

        assertThat(readAfterBadStarts(failing, brief)).contains("UnavailableException");

        start(b);
        awaitHealed(a, since);
        assertThat(world.read(a, "new")).isEqualTo(LARGE + "new");
    }

    @Test
    void aPlantedBugLetsShortStartsHideARestore() {
        PatchedCode patched = Patch.named("old-marks-are-dropped").plant().inPlace();

        assertThat(patched.<String>call(() -> new CopyStoriesTest().readAfterBadStarts(0, 300)))
                .isEqualTo(MISSING);
    }

    @Test
    void aMemberKeepsItsProofWhenAThirdOneTellsOfMuchLaterRuns() {
        b.crash();
        DiskContent snapshot = snapshotOf(a);
        write(a, "old");
        c.crash();
        a.shortStarts = 10;
        restore(a, snapshot);
        start(b);
        world.pass(MOMENT);
        a.crash();
        start(c);
        world.pass(MOMENT);
        b.crash();
        c.crash();
        start(c);

        start(a);
        world.pass(MOMENT);

        assertServesNothing(a, "put back to an earlier state");
    }

    @Test
    void manyRestartsWhileAMemberIsAwayLookLikeNoRestore() {
        write(a, "old");
        long epoch = a.ownership().newest().epoch();
        c.crash();
        for (WholeNode node : List.of(a, b)) {
            node.shortStarts = 300;
            node.crash();
            start(node);
            write(node, "new");
        }

        start(c);
        world.pass(MOMENT);
        b.crash();

        assertThat(world.read(c, "new")).isEqualTo(LARGE + "new");
        assertThat(a.ownership().newest().epoch()).isEqualTo(epoch);
    }

    private ChangePage pageAfter(WholeNode through, Optional<String> cursor) {
        return world.await(files(through).changePageAsync(cursor));
    }

    @Test
    void aCursorOutlivesNodesThatHealOneAfterAnother() {
        List<DiskContent> backup =
                world.nodes.stream().map(CopyStoriesTest::snapshotOf).toList();
        write(a, "old");
        Optional<String> cursor = Optional.of(pageAfter(a, Optional.empty()).cursor());

        for (WholeNode node : world.nodes) {
            write(node, node.name());
            long since = memberSince(node);
            restore(node, backup.get(world.nodes.indexOf(node)));
            world.until(() -> memberSince(node) > since);
            world.awaitOne(world.nodes);

            assertThat(pageAfter(b, cursor).changes()).extracting(Change::key).contains(node.name());
        }
    }

    @ParameterizedTest
    @CsvSource({"3, 0", "3, 1", "5, 0", "5, 1", "5, 2", "5, 3", "5, 4"})
    void aCursorOutlivesASnapshotOfOneNodeFromAMomentBefore(int size, int restored) {
        while (world.nodes.size() < size) {
            world.newNode(false).start();
            world.awaitOne(world.nodes);
        }
        WholeNode node = world.nodes.get(restored);
        write(a, "old");
        DiskContent snapshot = snapshotOf(node);
        CompletableFuture<ChangePage> page = files(a).changePageAsync(Optional.empty());
        assertThat(world.loop.runUntil(page::isDone, MOMENT)).isTrue();

        restore(node, snapshot);
        CompletableFuture<ChangePage> early =
                files(c).changePageAsync(Optional.of(page.join().cursor()));
        world.pass(Duration.ofMinutes(1));
        world.awaitOne(world.nodes);
        write(b, "new");

        assertThat(early.handle((next, failure) -> String.valueOf(failure)).join())
                .doesNotContain("PreconditionFailedException");
        assertThat(pageAfter(b, Optional.of(page.join().cursor())).changes())
                .extracting(Change::key)
                .contains("new");
    }

    @Test
    void aCursorEndsWithTheClusterEvenIfANodeHasHealedSince() {
        DiskContent older = snapshotOf(a);
        write(a, "old");
        List<DiskContent> backup = List.of(older, snapshotOf(b), snapshotOf(c));
        write(a, "new");
        Optional<String> cursor = Optional.of(pageAfter(a, Optional.empty()).cursor());
        long since = memberSince(a);

        restoreAll(backup);
        awaitHealed(a, since);

        assertThatThrownBy(() -> pageAfter(a, cursor))
                .hasCauseInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("restored from a backup");
    }

    @Test
    void aCursorWaitsForTheOwnerThatKnowsOfARestoredNode() {
        c.crash();
        DiskContent snapshot = snapshotOf(a);
        write(a, "old");
        String beforeReturn = pageAfter(a, Optional.empty()).cursor();
        cut(c, a, b);
        start(c);
        DiskContent unaware = snapshotOf(c);
        world.meet();
        world.pass(MOMENT);
        Optional<String> cursor =
                Optional.of(pageAfter(a, Optional.of(beforeReturn)).cursor());
        long since = memberSince(a);
        world.nodes.forEach(WholeNode::crash);
        // Only what c knows of the runs of the others goes back.
        StoredLedger.copy(unaware.tables, c.diskContent.tables);
        restore(a, snapshot);
        start(c);
        world.pass(MOMENT);

        assertThatThrownBy(() -> pageAfter(c, cursor))
                .hasCauseInstanceOf(UnavailableException.class)
                .hasMessageContaining("unknown until n2 answers");

        start(b);
        awaitHealed(a, since);
        write(a, "new");
        assertThat(pageAfter(c, cursor).changes()).extracting(Change::key).contains("new");
    }

    private boolean twinGoesOnWhileItsOriginalIsPaused(int seconds) {
        WholeNode twin = a.copyTo(7);
        boolean[] wentOn = {false};
        twin.goesOnAlone = () -> wentOn[0] = true;
        a.life().pause(Duration.ofSeconds(seconds));
        twin.start();
        world.until(twin::isServing);
        return wentOn[0];
    }

    @ParameterizedTest
    @CsvSource({"4, false", "20, false", "600, true"})
    void aTwinWaitsForAnOriginalThatStallsButNotForEver(int seconds, boolean goesOn) {
        assertThat(twinGoesOnWhileItsOriginalIsPaused(seconds)).isEqualTo(goesOn);
    }

    @Test
    void aPlantedBugLetsTheTwinOfAStalledOriginalIn() {
        assertThat(Patch.named("stall-counts-as-absent")
                        .plant()
                        .inPlace()
                        .<Boolean>call(() -> new CopyStoriesTest().twinGoesOnWhileItsOriginalIsPaused(4)))
                .isTrue();
    }

    @Test
    void powerCutsNeverLookLikeARestore() {
        long epoch = a.ownership().newest().epoch();
        for (int round = 0; round < 30; round++) {
            var unused = files(world.nodes.get(round % 3)).putAsync("old", LARGE.getBytes(UTF_8));
            world.pass(Duration.ofMillis(round * 101L));
            List<WholeNode> dying = world.nodes.subList(round % 3, 3);
            dying.forEach(WholeNode::crash);
            dying.forEach(this::start);
        }
        write(a, "new");

        assertThat(a.ownership().newest().epoch()).isEqualTo(epoch);
    }

    @Test
    void anUndeliveredFastWriteBringsNoDeletedFileBack() {
        write(a, "old");
        long since = memberSince(a);
        cut(a, b, c);
        world.await(putFast(a, "fast"));
        DiskContent snapshot = snapshotOf(a);
        world.meet();
        world.awaitOne(world.nodes);
        world.await(files(b).deleteAsync("fast"));
        world.skip(Duration.ofDays(9));
        world.until(() -> b.onDisk(tables -> tables.tombstonesAfter(null, 100).stream()
                .noneMatch(row -> row.key().key().equals("fast"))));

        restore(a, snapshot);
        awaitHealed(a, since);

        assertThat(world.read(a, "fast")).isEqualTo(MISSING);
    }

    @Test
    void aDrainingNodeThatHealsGoesOnDraining() {
        WholeNode leaving = world.newNode(false);
        leaving.start();
        world.awaitOne(world.nodes);
        DiskContent snapshot = snapshotOf(leaving);
        write(leaving, "old");
        leaving.crash();
        world.await(ClusterAdmin.of(a.cluster()).views().drainAsync(leaving.id()));
        world.until(() -> a.ownership().current().isDraining(leaving.id()));
        long epoch = a.ownership().newest().epoch();

        restore(leaving, snapshot);

        world.until(() -> a.ownership().newest().departed().contains(leaving.id())
                || a.ownership().newest().owners().contains(leaving.id()));
        assertThat(a.ownership().newest().departed()).containsExactly(leaving.id());
        assertThat(a.ownership().newest().epoch())
                .as("one view heals, one removes")
                .isEqualTo(epoch + 2);
        world.awaitOne(List.of(a, b, c));
        assertThat(world.read(a, "old")).isEqualTo(LARGE + "old");
    }

    @Test
    void allNodesComeBackFromOneBackup() {
        write(a, "old");
        long epoch = a.ownership().newest().epoch();
        List<DiskContent> backup =
                world.nodes.stream().map(CopyStoriesTest::snapshotOf).toList();
        write(a, "new");

        restoreAll(backup);

        assertThat(world.read(a, "old")).isEqualTo(LARGE + "old");
        assertThat(a.ownership().newest().epoch()).isEqualTo(epoch);
    }

    @Test
    void aMajorityThatHasGoneBackKeepsEverythingUntilTheViewIsForced() {
        List<DiskContent> backup = new ArrayList<>();
        for (WholeNode node : world.nodes) {
            write(node, node.name());
            backup.add(snapshotOf(node));
        }

        restoreAll(backup);
        world.pass(Duration.ofMinutes(40));

        assertThat(world.nodes)
                .allSatisfy(node -> assertThat(health(node)).contains("kepler force-view --survivors n1,n2,n3 "));
        world.await(ClusterAdmin.of(a.cluster()).views().forceAsync(List.of(a.id(), b.id(), c.id())));
        world.awaitOne(world.nodes);
        c.crash();
        for (WholeNode node : world.nodes) {
            assertThat(world.read(a, node.name())).isEqualTo(LARGE + node.name());
        }
    }

    private void restoreAll(List<DiskContent> backup) {
        world.nodes.forEach(WholeNode::crash);
        for (int i = 0; i < backup.size(); i++) {
            restore(world.nodes.get(i), backup.get(i));
        }
        world.pass(MOMENT);
    }

    @Test
    @Tag("promise")
    void aTwinServesNothingAndChangesNothing() {
        write(a, "old");
        WholeNode twin = a.copyTo(7);
        write(a, "new");
        long epoch = a.ownership().newest().epoch();

        start(twin);
        world.pass(Duration.ofMinutes(1));

        assertServesNothing(twin, "is alive at host0");
        List<NodeId> alone = List.of(a.id());
        assertThatThrownBy(() ->
                        world.await(ClusterAdmin.of(twin.cluster()).views().forceAsync(alone)))
                .hasCauseInstanceOf(PreconditionFailedException.class);
        assertThat(world.read(a, "old")).isEqualTo(LARGE + "old");
        a.crash();
        world.pass(Duration.ofMinutes(1));
        assertServesNothing(twin, "is alive at host0");
        assertThat(b.ownership().newest().epoch()).isEqualTo(epoch);
    }

    @Test
    void aNodeThatHasMovedStaysTheSameMemberAndAnOlderCopyFindsItThere() {
        write(a, "old");
        long since = memberSince(a);
        WholeNode twin = a.copyTo(8);
        a.crash();
        WholeNode moved = a.copyTo(7);

        start(moved);
        assertThat(world.read(moved, "old")).isEqualTo(LARGE + "old");
        world.pass(Duration.ofMinutes(1));
        start(twin);

        assertServesNothing(twin, "is alive at host7");
        world.pass(Duration.ofMinutes(1));
        assertThat(memberSince(moved)).isEqualTo(since);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOriginalThatReturnsStaysOutIfItsCopyHasTakenItsPlace(boolean keepsRunning) {
        WholeNode copy = a.copyTo(7);
        write(a, "old");
        long since = memberSince(a);
        cut(a, b, c, copy);
        if (!keepsRunning) {
            a.crash();
        }
        start(copy);
        awaitHealed(copy, since);
        write(copy, "new");
        long healed = memberSince(copy);

        world.meet();
        start(a);
        world.pass(Duration.ofMinutes(1));

        assertServesNothing(a, "is alive at host7");
        assertThat(world.read(copy, "old")).isEqualTo(LARGE + "old");
        assertThat(memberSince(copy)).isEqualTo(healed);

        copy.crash();
        a.crash();
        start(a);
        awaitHealed(a, healed);
        assertThat(world.read(a, "new")).isEqualTo(LARGE + "new");
    }
}
