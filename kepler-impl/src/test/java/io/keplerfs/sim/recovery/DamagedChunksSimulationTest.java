package io.keplerfs.sim.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Flips bits in the chunks on all links, while coordinators miscalculate hashes, replicas rot, the scrub runs, a node joins, and all
 * others are drained. No read may return wrong bytes, and the last node must have every acknowledged file.
 */
@Tag("long")
class DamagedChunksSimulationTest {
    private static final int FILES = 12;

    @Test
    @Tag("seeds")
    void noDamagePassesAndNoWrongHashLosesAFile() {
        PatchedCode faultyProcessor = Patch.named("MISCALCULATED_HASHES").plant();

        Seeds.each(Seeds.count(4), seed -> faultyProcessor.run(() -> new Run(seed).check()));
    }

    @Test
    void aReaderThatChecksNoCrcIsFound() {
        PatchedCode trusting = Patch.replacing("ChunkClient", "in.remaining() > 0 && in.int64() !=", "false && 0 !=")
                .plant();

        assertThatThrownBy(() -> trusting.run(() -> new Run(1).check())).hasMessageContaining("wrong bytes");
    }

    private static final class Run {
        private final MoveStory story;
        private final World world;
        private final Map<String, String> acknowledged = new TreeMap<>();

        Run(long seed) {
            story = new MoveStory(seed, 4);
            world = story.world.world;
        }

        void check() {
            world.network().networkFaults.damage = 0.1;
            for (int file = 0; file < FILES; file++) {
                put("file " + file);
            }
            readAll();
            world.pass(Duration.ofSeconds(30));
            rotSpareReplicas(story.node(1));
            story.world.await(story.node(0).cluster().admin().repair().startAsync(RepairJob.SCRUB, List.of()));
            world.pass(Duration.ofSeconds(30));
            readAll();
            story.add();
            story.awaitSettled(5, 5);
            readAll();
            story.shrinkTo(0);
            story.awaitSettled(1, 1);
            story.world.nodes.stream().skip(1).forEach(WholeNode::crash);

            acknowledged.forEach((key, content) ->
                    assertThat(story.world.read(story.node(0), key)).isEqualTo(content));
            assertThat(world.violations).isEmpty();
            assertThat(world.counts).containsKeys("damaged bodies", "wrong hashes found");
        }

        private void put(String key) {
            String content = world.random
                    .ints(world.random.nextInt(100, 5 * WholeNode.CHUNK), 'a', 'z')
                    .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                    .toString();
            story.world.await(ClustersApart.files(story.node(world.random.nextInt(4)))
                    .putAsync(key, content.getBytes(UTF_8))
                    .handle((stored, failure) -> failure == null ? acknowledged.put(key, content) : refused(failure)));
        }

        private static String refused(Throwable failure) {
            assertThat(CompletionFailures.unwrap(failure)).isInstanceOf(UnavailableException.class);
            return "";
        }

        private void readAll() {
            for (WholeNode node : story.world.nodes) {
                acknowledged.forEach((key, content) -> assertThat(story.world.await(
                                story.world.readAsync(node, key).exceptionally(Run::refused)))
                        .as("wrong bytes")
                        .isIn(content, ""));
            }
        }

        private void rotSpareReplicas(WholeNode node) {
            List.copyOf(node.diskContent.files.keySet()).stream()
                    .filter(chunk -> world.nodes(other -> other.diskContent.files.containsKey(chunk))
                                    .size()
                            > 2)
                    .forEach(chunk -> node.diskContent.rot(chunk, world.random.nextInt(8 * WholeNode.CHUNK)));
        }
    }
}
