package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Destroys a member without data after the voters have accepted its drain, and before it has told anybody (L27). */
@Tag("long")
@Tag("busy")
class UnansweredOrderStoryTest {
    private final MoveStory story = new MoveStory(4);
    private final World world = story.world.world;
    private final WholeNode drained = story.node(3);

    @BeforeEach
    void decideADrainThatNobodyHearsOf() {
        story.putSmallFiles(10);
        WholeNode proposer = world.newNode(false);
        proposer.ownsData = false;
        proposer.start();
        story.world.pass(Duration.ofSeconds(5));
        world.network().gate = (from, to, kind) -> kind == MessageKind.VIEW_OFFER.code();

        CompletableFuture<Void> unused =
                world.call(proposer, cluster -> cluster.admin().views().drainAsync(drained.id()));
        story.within(Duration.ofSeconds(5), () -> proposer.ownership().newest().isDraining(drained.id()));
        world.wipe(proposer);
        world.network().gate = (from, to, kind) -> false;
        story.world.pass(Duration.ofMinutes(1));

        for (int owner = 0; owner < 4; owner++) {
            assertThat(story.node(owner).ownership().newest().owners()).contains(drained.id());
            assertThat(story.health(owner).ready()).isTrue();
        }
    }

    @AfterEach
    void noFileIsLost() {
        story.assertReadable(0);
    }

    @Test
    void aRepetitionThroughAnotherNodeEndsTheDrain() {
        story.world.await(story.views(0).drainAsync(drained.id()));

        awaitDeparture();
        story.awaitSettled(3, 3);
    }

    @Test
    void theDrainBeginsWithTheNextChangeOfMembers() {
        story.add();

        awaitDeparture();
        story.awaitSettled(4, 4);
    }

    @Test
    void aCancelThroughAnotherNodeCallsTheDecidedDrainOff() {
        story.world.await(story.views(0).cancelDrainAsync(drained.id()));
        story.add();

        story.awaitSettled(5, 5);
    }

    private void awaitDeparture() {
        story.within(
                Duration.ofMinutes(3),
                () -> story.node(0).ownership().newest().departed().contains(drained.id()));
    }
}
