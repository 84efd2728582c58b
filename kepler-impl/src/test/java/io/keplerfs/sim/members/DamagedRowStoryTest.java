package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.spi.RegisterRow;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves ownership while a node has a damaged register that nobody has noticed yet. */
@Tag("long")
@Tag("busy")
class DamagedRowStoryTest {
    @Test
    void aNodeRepairsTheRowThatKeepsItOutOfAStageFromOwnersThatHaveGoneAhead() {
        MoveStory story = fourNodesWithDamagedRowsOnTheSecond(1);

        story.shrinkTo(1);
        story.within(Duration.ofSeconds(5), () -> story.store(1).awaitsRepair());
        assertThat(story.node(1).ownership().newest().owners()).hasSize(4);
        assertThat(story.node(0).ownership().newest().owners()).hasSize(1);

        story.awaitSettled(1, 1);
        story.assertReadable(1);
    }

    /** A node that has missed the move keeps all its rows, so it need not read them. */
    @Test
    void aDamagedRowKeepsNoNodeOutOfAViewThatHasSettledWithoutIt() {
        MoveStory story = fourNodesWithDamagedRowsOnTheSecond(8);

        story.world.await(story.views(0).drainAsync(story.node(3).id()));
        story.within(Duration.ofSeconds(5), () -> story.store(1).awaitsRepair());
        assertThat(story.node(1).ownership().current().owners()).hasSize(3);

        story.awaitSettled(3, 3);
        story.node(3).crash();
        story.assertReadable(1);
    }

    private static MoveStory fourNodesWithDamagedRowsOnTheSecond(int mostRows) {
        MoveStory story = new MoveStory(4);
        story.putSmallFiles(8);
        story.node(1).onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE)).stream()
                .map(RegisterRow::key)
                .filter(key -> key.key().startsWith("small"))
                .limit(mostRows)
                .forEach(key -> story.store(1).damage(key.key()));
        return story;
    }

    /** No other replica fits the checksum of the row, and a new write needs the only new owner. So that node takes the value of the others. */
    @Test
    void aShrinkToANodeWhoseDamagedRowIsOutdatedSucceeds() {
        MoveStory story = new MoveStory(3);
        story.putSmallFiles(1);
        story.store(0).damage("small 0");
        story.put(1, "small 0", "written again");

        story.shrinkTo(0);

        story.awaitSettled(1, 1);
        story.assertReadable(0);
    }

    /** The dead node may have the only good replica of the row, so nobody gives the row up until that node is evicted. */
    @Test
    void aDeadDrainingNodeCanBeEvictedWhileTheRowOfTheSoleOwnerHoldsUpAMove() {
        MoveStory story = new MoveStory(2);
        story.putSmallFiles(1);
        story.store(0).damage("small 0");
        story.views(0).drainAsync(story.node(1).id());
        story.awaitSettled(1, 2);
        story.node(1).crash();
        story.add();
        story.within(
                Duration.ofSeconds(30), () -> story.node(0).ownership().next().isPresent());
        story.world.pass(Duration.ofSeconds(30));

        story.views(0).evictAsync(story.node(1).id());

        story.within(
                Duration.ofMinutes(2),
                () -> !story.node(0).ownership().newest().has(story.node(1).id()));
    }

    @Test
    void aCancelledDrainKeepsTheReplicaThatTheSoleOwnerNeeds() {
        MoveStory story = new MoveStory(2);
        story.putSmallFiles(1);
        story.store(0).damage("small 0");
        story.views(0).drainAsync(story.node(1).id());
        story.awaitSettled(1, 2);

        story.views(0).cancelDrainAsync(story.node(1).id());
        story.within(
                Duration.ofSeconds(1),
                () -> story.node(1).ownership().newest().owners().size() == 2);
        assertThat(story.store(0).isDamaged()).isTrue();

        story.awaitSettled(2, 2);
        story.assertReadable(0);
    }
}
