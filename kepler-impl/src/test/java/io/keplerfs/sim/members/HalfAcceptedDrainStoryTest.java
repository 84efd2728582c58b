package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One voter accepts a drain whose proposer then dies. A cancel that cannot reach this voter must still call the drain off for good. */
@Tag("long")
@Tag("busy")
class HalfAcceptedDrainStoryTest {
    private final MoveStory story = new MoveStory(4);
    private final World world = story.world.world;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theDrainNeverBeginsAfterItsCancel(boolean asShrink) {
        List<WholeNode> owners = List.copyOf(story.world.nodes);
        WholeNode voter = story.node(2);
        WholeNode drained = story.node(3);
        WholeNode proposer = world.newNode(false);
        proposer.ownsData = false;
        proposer.start();
        story.world.pass(Duration.ofSeconds(5));
        world.network().gate = (from, to, kind) -> kind == MessageKind.ACCEPT.code() && !to.equals(voter.id());
        var unused = world.call(proposer, cluster -> cluster.admin().views().drainAsync(drained.id()));
        story.world.pass(Duration.ofSeconds(2));
        world.wipe(proposer);
        story.world.pass(Duration.ofSeconds(1));

        world.network().gate = (from, to, kind) -> to.equals(voter.id());
        story.world.await(
                asShrink
                        ? story.views(0)
                                .drainAllButAsync(
                                        owners.stream().map(WholeNode::id).toList())
                        : story.views(0).cancelDrainAsync(drained.id()));

        // The next change of members needs the promise of that voter.
        world.network().gate = (from, to, kind) -> kind == MessageKind.PREPARE.code()
                && !to.equals(voter.id())
                && (to.equals(drained.id()) || from.equals(drained.id()));
        story.add();
        story.world.pass(Duration.ofSeconds(30));
        world.network().gate = (from, to, kind) -> false;
        story.world.pass(Duration.ofMinutes(1));

        assertThat(story.node(0).ownership().newest().owners()).contains(drained.id());
        story.awaitSettled(5, 5);
    }
}
