package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.whole.DiskContent;
import io.keplerfs.sim.whole.MoveStory;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Moves data onto disks that are too small or damaged. Each order is refused, or ends without a forced view. */
@Tag("long")
@Tag("busy")
@Isolated
class StuckMoveStoriesTest {
    /** Room for a few writes above the limit for new files, and for a small part of the files of a story. */
    private static final long LITTLE_ROOM = (128 << 20) + (6 << 20);

    /** A disk that refuses new files, and still takes copies. */
    private static final long NO_ROOM = (128 << 20) - 1;

    private static MoveStory withFiles(int nodes) {
        MoveStory story = new MoveStory(nodes);
        story.putSmallFiles(60);
        return story;
    }

    private static Ownership known(MoveStory story, int node) {
        return Objects.requireNonNull(story.node(node).ownership());
    }

    private static void assertFindsBug(String name, PatchedCode.Scenario story) {
        PatchedCode patched = Patch.named(name).plant().inPlace();
        assertThatThrownBy(() -> patched.run(story)).isInstanceOf(AssertionError.class);
    }

    /** The disks fill up after the check of the order, when the view is proposed. */
    private static void shrinkAndThenFill(MoveStory story, int... kept) {
        var order = story.views(0)
                .drainAllButAsync(IntStream.of(kept)
                        .mapToObj(node -> story.node(node).id())
                        .toList());
        story.within(Duration.ofSeconds(5), () -> known(story, 0).next().isPresent());
        IntStream.of(kept).forEach(node -> story.store(node).fillUpTo(NO_ROOM));
        story.world.await(order);
    }

    private static void assertServes(MoveStory story) {
        story.put(0, "afterwards", "in a chunk ".repeat(20));
        story.assertReadable(0);
        assertThat(story.status(0).forcedEpoch()).isZero();
    }

    private static void shrinkThatCannotFit() {
        MoveStory story = withFiles(4);
        story.store(3).fillUpTo(LITTLE_ROOM);
        long epoch = story.status(0).epoch();
        assertThatThrownBy(() -> story.shrinkTo(3))
                .hasCauseInstanceOf(PreconditionFailedException.class)
                .hasMessageMatching(".*node n4 would need about \\d+\\.\\d MB more, and has room for 6\\.3 MB.*");
        assertThatThrownBy(() -> story.world.await(
                        story.views(0).drainAsync(story.node(1).id())))
                .hasMessageContaining("node n4 would need about");
        assertThat(story.status(0).epoch()).isEqualTo(epoch);

        story.store(3).foreignBytes = 0;
        story.shrinkTo(3);
        story.within(Duration.ofMinutes(3), () -> known(story, 3).allMembers().size() == 1);
        story.assertReadable(3);
    }

    @Test
    void aDrainOrShrinkThatCannotFitIsRefusedWithTheFiguresUntilThereIsRoom() {
        shrinkThatCannotFit();
        assertFindsBug("ORDERS_IGNORE_DISKS", StuckMoveStoriesTest::shrinkThatCannotFit);
    }

    /** Each of three nodes owns everything, so the share of the one that stays does not grow. */
    @Test
    @Tag("promise")
    void aShrinkToANodeThatIsFullAndLacksReplicasIsRefused() {
        MoveStory story = withFiles(3);
        story.store(2).fillUpTo(0);
        for (int file = 0; file < 5; file++) {
            story.put(0, "large " + file, ("in chunks " + file).repeat(50));
        }

        assertThatThrownBy(() -> story.shrinkTo(2))
                .hasCauseInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("node n3 would need about");
        assertServes(story);
    }

    @Test
    void anEvictionIsRefusedOnlyIfPutsWouldStop() {
        MoveStory story = withFiles(4);
        story.store(1).fillUpTo(LITTLE_ROOM);
        story.store(2).fillUpTo(LITTLE_ROOM);
        story.node(3).crash();
        story.world.pass(Duration.ofSeconds(30));
        assertThatThrownBy(() -> story.world.await(
                        story.views(0).evictAsync(story.node(3).id())))
                .hasMessageContainingAll("node n2 would need about", "node n3 would need about");
        story.store(1).foreignBytes = 0;
        story.world.await(story.views(0).evictAsync(story.node(3).id()));
        story.awaitSettled(3, 3);
        assertServes(story);
    }

    private static void shrinkOntoDiskThatFills() {
        MoveStory story = withFiles(4);
        shrinkAndThenFill(story, 3);
        story.world.pass(Duration.ofSeconds(2));
        assertThat(story.status(0).obstacle()).isEqualTo("ownership is moving to other nodes; n4 has a full disk");
        story.put(0, "meanwhile", "small");
        story.assertReadable(1);
        var cancel = story.views(0).cancelDrainAsync(story.node(0).id());
        story.awaitSettled(4, 4);
        story.world.await(cancel);
        assertServes(story);
    }

    @Test
    void aShrinkOntoADiskThatFillsIsCancelledWhileCallsContinue() {
        shrinkOntoDiskThatFills();
        assertFindsBug("STUCK_OWNER_NEVER_WITHDRAWS", StuckMoveStoriesTest::shrinkOntoDiskThatFills);
    }

    /** Any two of the three could settle the view, so none can cancel the move alone. */
    @Test
    @Tag("promise")
    void severalFullOwnersCancelAMoveTogether() {
        MoveStory story = withFiles(6);
        shrinkAndThenFill(story, 3, 4, 5);
        story.store(3).foreignBytes = 0;
        story.awaitSettled(6, 6);
        story.assertReadable(0);
    }

    /** The two others settle the view, and take a write, before they hear that the full node has withdrawn. */
    private static void shrinkWithOneFullOwner() {
        MoveStory story = withFiles(6);
        shrinkAndThenFill(story, 3, 4, 5);
        story.world.pass(Duration.ofSeconds(5));
        for (int other : new int[] {0, 1, 2, 3, 4}) {
            story.world
                    .world
                    .network()
                    .cut(story.node(5).machine(), story.node(other).machine());
            story.world
                    .world
                    .network()
                    .cut(story.node(other).machine(), story.node(5).machine());
        }
        story.store(3).foreignBytes = 0;
        story.store(4).foreignBytes = 0;
        story.within(Duration.ofSeconds(30), () -> known(story, 3).next().isEmpty());
        story.put(3, "settled", "on the new owners");
        story.world.pass(Duration.ofSeconds(15));
        story.world.meet();
        story.world.pass(Duration.ofSeconds(15));
        assertThat(known(story, 5).current().owners()).hasSize(3);
        story.assertReadable(5);
    }

    @Test
    void aFullOwnerDoesNotCancelAMoveThatTheOthersCanSettle() {
        shrinkWithOneFullOwner();
        assertFindsBug("CANCELS_A_MOVE_THAT_CAN_SETTLE", StuckMoveStoriesTest::shrinkWithOneFullOwner);
    }

    @Test
    void aNodeThatPutsWouldNeedStaysOutWhileItsDiskIsTooSmall() {
        MoveStory story = withFiles(1);
        story.add().fillUpTo(LITTLE_ROOM);
        story.world.pass(Duration.ofSeconds(30));
        assertThat(known(story, 0).allMembers()).hasSize(1);
        assertThat(story.health(1).ready()).isFalse();
        assertThat(story.health(1).reason()).contains("node n2 would need about", "add a larger node first");
        assertServes(story);

        story.add();
        story.awaitSettled(3, 3);
        assertServes(story);
    }

    @Test
    void aJoinOntoADiskThatFillsIsCancelledAndSucceedsAfterARestart() {
        MoveStory story = withFiles(1);
        story.add();
        story.within(Duration.ofSeconds(30), () -> known(story, 0).next().isPresent());
        story.store(1).fillUpTo(NO_ROOM);
        story.awaitSettled(1, 1);
        assertThat(story.status(0).departed()).containsExactly(story.node(1).id());
        assertServes(story);

        story.world.pass(Duration.ofSeconds(5));
        story.restart(1);
        story.awaitSettled(2, 2);
        assertServes(story);
    }

    @Test
    void healthDoesNotAdviseTheJoinThatWasJustCancelled() {
        MoveStory story = withFiles(1);
        story.add();
        story.within(Duration.ofSeconds(30), () -> known(story, 0).next().isPresent());
        story.store(0).fillUpTo(NO_ROOM);
        story.store(1).fillUpTo(NO_ROOM);
        story.awaitSettled(1, 2);

        assertThat(story.health(0).reason()).contains("a drain cannot end").doesNotContain("--keep");
    }

    /** A join of a full node, during which an owner dies that could have settled the view instead. */
    private static MoveStory joinLeftToDeadOwner() {
        MoveStory story = withFiles(3);
        story.add().fillUpTo(NO_ROOM);
        story.within(Duration.ofSeconds(30), () -> known(story, 0).next().isPresent());
        story.node(2).crash();
        story.world.pass(Duration.ofSeconds(90));
        assertThat(story.status(0).obstacle())
                .contains("ownership is moving", "no answer from n3", "n4 has a full disk");
        story.assertReadable(0);
        return story;
    }

    @Test
    void aMoveBetweenADeadAndAFullOwnerEndsWhenThereIsRoom() {
        MoveStory story = joinLeftToDeadOwner();
        story.store(3).foreignBytes = 0;
        story.awaitSettled(4, 4);
        assertServes(story);
    }

    @Test
    void aMoveBetweenADeadAndAFullOwnerMayBeEndedByForce() {
        MoveStory story = joinLeftToDeadOwner();
        story.world.await(story.views(0)
                .forceAsync(IntStream.of(0, 1, 3)
                        .mapToObj(node -> story.node(node).id())
                        .toList()));
        story.awaitSettled(3, 3);
        story.put(0, "afterwards", "served");
        story.assertReadable(0);
    }

    @Test
    void aMoveBetweenARestoredAndAWithdrawnOwnerEndsByTheForceThatHealthAdvises() {
        MoveStory story = withFiles(3);
        DiskContent snapshot = story.node(2).diskContent.copy();
        story.put(0, "later", "than the snapshot");
        story.world.pass(Duration.ofSeconds(15));
        // The node must not get ready before it is put back.
        story.world.world.network().gate =
                (from, to, kind) -> from.equals(story.node(2).id()) && kind == MessageKind.SYNC_PULL.code();
        story.add().fillUpTo(NO_ROOM);
        story.within(Duration.ofSeconds(30), () -> known(story, 0).next().isPresent());
        story.within(Duration.ofSeconds(5), () -> story.node(3).ownership() != null);
        // A withdrawal is listed under an id that no member has. An owner that had heard of it would get ready before
        // its crash.
        story.world.loop.runUntil(
                () -> known(story, 3).synced().stream()
                        .anyMatch(id -> known(story, 3).member(id).isEmpty()),
                Duration.ofMinutes(1));
        story.node(2).crash();
        story.node(2).diskContent.restore(snapshot);
        story.restart(2);
        story.world.pass(Duration.ofSeconds(90));
        assertThat(story.health(0).reason()).contains("kepler force-view --survivors n1,n2,n3,n4");
        story.world.world.network().gate = (from, to, kind) -> false;
        story.store(3).foreignBytes = 0;

        story.world.await(story.views(0)
                .forceAsync(IntStream.range(0, 4)
                        .mapToObj(node -> story.node(node).id())
                        .toList()));

        story.awaitSettled(4, 4);
        story.assertReadable(2);
    }

    @Test
    void aMoveBetweenALostAndAWithdrawnOwnerEndsByTheForceThatHealthAdvises() {
        MoveStory story = withFiles(3);
        // The node must not get ready before it is lost.
        story.world.world.network().gate =
                (from, to, kind) -> from.equals(story.node(2).id()) && kind == MessageKind.SYNC_PULL.code();
        story.add().fillUpTo(NO_ROOM);
        // A withdrawal is listed under an id that no member has.
        story.within(
                Duration.ofMinutes(2),
                () -> known(story, 0).synced().stream()
                        .anyMatch(id -> known(story, 0).member(id).isEmpty()));
        assertThat(story.health(0).reason()).doesNotContain("force-view");
        story.world.world.wipe(story.node(2));
        story.store(3).foreignBytes = 0;
        story.world.pass(Duration.ofMinutes(2));

        assertThat(known(story, 0).next()).isPresent();
        assertThat(story.health(0).reason()).contains("cannot end without n3", "kepler force-view");
        story.world.await(story.views(0)
                .forceAsync(IntStream.of(0, 1, 3)
                        .mapToObj(node -> story.node(node).id())
                        .toList()));

        story.awaitSettled(3, 3);
        story.assertReadable(3);
    }

    @Test
    void aDrainWhoseChunksDoNotFitEndsWithTheCommandThatHealthNames() {
        MoveStory story = new MoveStory(4);
        for (int i = 0; i < 12; i++) {
            story.put(0, "file " + i, ("content " + i).repeat(100));
        }
        shrinkAndThenFill(story, 3);
        story.store(3).foreignBytes = 0;
        story.within(Duration.ofSeconds(30), () -> known(story, 3).next().isEmpty());
        story.store(3).fillUpTo(66 << 20);
        story.world.pass(Duration.ofSeconds(30));
        assertThat(story.health(3).reason()).contains("a drain cannot end", "kepler shrink --keep n1,n2,n3,n4");
        story.assertReadable(0);

        story.shrinkTo(0, 1, 2, 3);
        story.awaitSettled(4, 4);
        assertServes(story);
    }

    private static void shrinkToNodeThatCannotStoreTheView() {
        MoveStory story = withFiles(4);
        story.store(3).failsScans = true;
        story.shrinkTo(3);
        story.world.pass(Duration.ofSeconds(3));
        assertThat(story.health(3).ready()).isFalse();
        assertThat(story.health(3).reason()).contains("cannot store view", "kepler rebuild");
        assertThat(story.status(0).obstacle()).contains("n4 cannot store its view");
        story.awaitSettled(4, 4);
        assertThat(story.health(3).ready()).isTrue();
        assertServes(story);
    }

    @Test
    void aNodeThatCannotStoreItsViewIsNotReadyAndLetsTheShrinkGo() {
        shrinkToNodeThatCannotStoreTheView();
        assertFindsBug("READY_WITHOUT_ITS_VIEW", StuckMoveStoriesTest::shrinkToNodeThatCannotStoreTheView);
    }

    @Test
    void aMoveThatDamageHoldsUpNamesTheNodeAndIsCancelled() {
        MoveStory story = withFiles(3);
        story.store(2).damage("small 7");
        story.store(2).isBeyondRepair = true;
        story.shrinkTo(2);
        story.world.pass(Duration.ofSeconds(15));
        assertThat(story.status(0).obstacle()).contains("ownership is moving", "n3 repairs damaged metadata");
        story.put(0, "meanwhile", "small");

        story.awaitSettled(3, 3);
        assertServes(story);
    }

    @Test
    void aMoveWhoseOldOwnersCannotSendWaitsForTheOperatorsCancel() {
        MoveStory story = withFiles(3);
        story.store(0).failsScans = true;
        story.store(1).failsScans = true;
        story.shrinkTo(2);
        story.world.pass(Duration.ofSeconds(40));
        assertThat(story.status(0).obstacle()).contains("ownership is moving");
        story.put(0, "meanwhile", "small");

        story.world.await(story.views(0).cancelDrainAsync(story.node(0).id()));
        story.store(0).failsScans = false;
        story.store(1).failsScans = false;
        story.awaitSettled(3, 3);
        assertServes(story);
    }
}
