package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cancels a drain through a node that has not heard of it. */
@Tag("long")
@Tag("busy")
class OutdatedOrderStoryTest {
    private final MoveStory story = new MoveStory(5);
    private final WholeNode outdated = story.node(1);
    private final WholeNode draining = story.node(4);

    @BeforeEach
    void drainWhileOneNodeIsCutOff() {
        for (WholeNode other : story.world.nodes) {
            story.world.world.network().cut(other.id(), outdated.id());
            story.world.world.network().cut(outdated.id(), other.id());
        }
        story.world.await(story.views(0).drainAsync(draining.id()));
        assertThat(outdated.ownership().newest().owners()).contains(draining.id());
    }

    @Test
    void theNodeLearnsOfTheDrainAndCancelsIt() {
        story.world.meet();
        CompletableFuture<Void> cancel = story.views(1).cancelDrainAsync(draining.id());

        story.world.await(cancel);
        story.awaitSettled(5, 5);
    }

    @Test
    void aCancelThatComesAfterTheNodeHasLeftSaysHowToTakeItBack() {
        story.world.meet();
        story.awaitSettled(4, 4);
        List<NodeId> all = story.world.nodes.stream().map(WholeNode::id).toList();

        assertThatThrownBy(() -> story.world.await(story.views(0).drainAllButAsync(all)))
                .hasCauseInstanceOf(PreconditionFailedException.class)
                .hasMessageContainingAll("has left the cluster", "kepler drain " + draining.id() + " --cancel");

        story.world.await(story.views(0).cancelDrainAsync(draining.id()));
        story.awaitSettled(5, 5);
    }

    @Test
    void aNodeThatCannotAskDoesNotReportSuccess() {
        CompletableFuture<Void> cancel = story.views(1).cancelDrainAsync(draining.id());

        assertThatThrownBy(() -> story.world.await(cancel))
                .hasCauseInstanceOf(UnavailableException.class)
                .hasMessageContaining("cannot make sure that it is the newest one");
    }
}
