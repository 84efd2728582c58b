package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.admin.ViewStatus;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.ChunkId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drains nodes with good replicas while the replicas that stay are damaged. */
@Tag("long")
@Tag("busy")
@Isolated
class LastReplicaStoriesTest {
    private static MoveStory withDamageOnFirstNode(int size) {
        MoveStory story = new MoveStory(size);
        story.put(0, "small", "in its manifest");
        story.put(0, "large", "in a chunk ".repeat(50));
        story.world.pass(Duration.ofSeconds(5));
        story.node(0).diskContent.rot(story.node(0).diskContent.files.firstKey(), 7);
        story.store(0).damage("small");
        return story;
    }

    private static void shrinkToDamagedNode(int size) {
        MoveStory story = withDamageOnFirstNode(size);
        story.shrinkTo(0);
        story.awaitSettled(1, 1);
        story.world.nodes.stream().skip(1).forEach(WholeNode::crash);
        story.assertReadable(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("promise")
    void theNodeThatStaysIsHealedBeforeTheOthersLeave(int size) {
        shrinkToDamagedNode(size);
    }

    @ParameterizedTest
    @ValueSource(strings = {"DRAIN_TRUSTS_CHUNKS", "DRAIN_TRUSTS_REGISTERS", "NO_REPAIR_FROM_DRAINING_NODES"})
    void eachPartOfTheCheckIsNeeded(String bug) {
        var patched = Patch.named(bug).plant().inPlace();
        assertThatThrownBy(() -> patched.run(() -> shrinkToDamagedNode(2))).isInstanceOf(AssertionError.class);
    }

    @Test
    void aDrainThatKeepsThreeReplicasLeavesThreeGoodOnes() {
        MoveStory story = new MoveStory(4);
        for (int i = 0; i < 8; i++) {
            story.put(0, "file " + i, ("content " + i).repeat(20));
        }
        story.world.pass(Duration.ofSeconds(5));
        List<ChunkId> leaving = List.copyOf(story.node(3).diskContent.files.keySet());
        leaving.forEach(chunk -> story.node(0).diskContent.rot(chunk, 3));
        story.world.await(story.views(0).drainAsync(story.node(3).id()));
        story.awaitSettled(3, 3);
        assertThat(leaving).isNotEmpty().allMatch(story.node(0).diskContent::hasGood);
    }

    @Test
    void theProgressCountsWhatIsNotVerifiedYet() {
        MoveStory story = new MoveStory(2);
        story.putSmallFiles(20);
        story.put(0, "large", "in a chunk ".repeat(50));
        story.world.pass(Duration.ofSeconds(5));
        story.store(0).damage("small 7");
        story.shrinkTo(0);
        List<Long> left = new ArrayList<>();
        for (int second = 0; second < 60 && story.store(0).isDamaged(); second++) {
            story.status(0).members().stream()
                    .map(ViewStatus.Member::leftToHandOver)
                    .max(Comparator.naturalOrder())
                    .filter(count -> count >= 0 && story.store(0).isDamaged())
                    .ifPresent(left::add);
        }
        assertThat(left).doesNotContain(0L).anyMatch(count -> count >= 20);
        story.awaitSettled(1, 1);
    }
}
