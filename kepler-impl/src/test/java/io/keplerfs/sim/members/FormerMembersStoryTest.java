package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Proves that a node can name the former members after the failure detector has forgotten them. */
@Tag("long")
class FormerMembersStoryTest {
    private final MoveStory story = new MoveStory(3);

    private Map<NodeId, String> formerMembers() {
        return story.world.await(story.views(0).formerMembersAsync());
    }

    @Test
    void aDeadMemberBecomesAFormerOneWithItsEviction() {
        story.add();
        story.awaitSettled(4, 4);
        story.node(3).crash();
        story.world.pass(Duration.ofSeconds(20));
        assertThat(formerMembers()).isEmpty();

        story.world.await(story.views(0).evictAsync(story.node(3).id()));
        story.awaitSettled(3, 3);
        story.restart(0);
        story.world.pass(Duration.ofSeconds(30));

        assertThat(formerMembers()).isEqualTo(Map.of(story.node(3).id(), "n4"));
    }

    @Test
    void theRemainingNodeNamesTheRemovedOnesAfterAShrinkAndARestart() {
        Map<NodeId, String> removed =
                Map.of(story.node(1).id(), "n2", story.node(2).id(), "n3");
        assertThat(formerMembers()).isEmpty();

        story.shrinkTo(0);
        story.awaitSettled(1, 1);
        assertThat(formerMembers()).isEqualTo(removed);

        story.node(1).crash();
        story.node(2).crash();
        story.restart(0);
        story.world.pass(Duration.ofMinutes(2));
        assertThat(formerMembers()).isEqualTo(removed);
    }
}
