package io.keplerfs.sim.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.whole.ClusterDescription;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Forces a view of survivors in every state that a node can have, and reads all that they had. In virtual time. */
@Tag("long")
class ForcedViewStoriesTest {
    private static final String LARGE = "x".repeat(2 * WholeNode.CHUNK);

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("promise")
    void survivorsThatWereDrainingKeepTheirFiles(int size) {
        assertThat(lostByDrainingSurvivors(size)).isEmpty();
    }

    @Test
    void theStoryFindsSurvivorsThatSetTheirFilesAside() {
        List<String> lost =
                Patch.named("FORCED_VIEW_DROPS_GAINED_REGISTERS").plant().call(() -> lostByDrainingSurvivors(3));

        assertThat(lost).isNotEmpty();
    }

    private static List<String> lostByDrainingSurvivors(int size) {
        Story story = new Story(size);
        List<WholeNode> survivors = story.nodes(1, size);
        story.shrinkUntilDraining(story.nodes(0, 1), survivors);

        story.loseAllBut(survivors);

        return story.wrongFiles(survivors.get(0));
    }

    @Test
    void formerOwnersKeepTheFilesThatHaveMovedToTheLostNodes() {
        Story story = new Story(3);
        for (int i = 0; i < 4; i++) {
            story.join();
        }
        story.world.awaitOne(story.world.nodes);
        List<WholeNode> survivors = story.nodes(0, 2);
        assertThat(story.keysOn(survivors)).containsAll(story.files.keySet());

        story.loseAllBut(survivors);

        assertThat(story.wrongFiles(survivors.get(0))).isEmpty();
    }

    /** The eviction gives the former owner some partitions back, but too few of their owners are left to copy them from. */
    @Test
    void aFormerOwnerKeepsItsFilesIfAnEvictionComesBeforeTheForcedView() {
        Story story = new Story(3);
        story.join();
        story.join();
        story.world.awaitOne(story.world.nodes);
        List<WholeNode> survivors = story.nodes(0, 1);
        story.nodes(3, 5).forEach(WholeNode::crash);
        story.world.pass(Duration.ofMinutes(1));
        // It has freed the registers of which a majority of the owners still answers.
        story.files.keySet().retainAll(story.keysOn(survivors));
        var unused = views(story.node(0)).evictAsync(story.node(4).id());
        story.until(survivors, known -> known.next().isPresent());

        story.loseAllBut(survivors);

        assertThat(story.wrongFiles(survivors.get(0))).isEmpty();
    }

    /** The survivor has the chunks of one file only because its twin was stored there. */
    @Test
    void aFileKeepsTheChunksThatItSharesWithAnotherOneAlthoughItsReferencesAreLost() {
        Story story = new Story(3);
        WholeNode survivor = story.node(0);
        story.put(survivor, "twin", story.files.get("large 0"));
        story.world.pass(Duration.ofSeconds(5));
        story.world.nodes.forEach(WholeNode::crash);
        forgetReferences(survivor, "large 0");
        survivor.start();
        story.loseAllBut(List.of(survivor));

        story.world.await(ClustersApart.files(survivor).deleteAsync("twin"));
        story.files.remove("twin");
        story.world.pass(Duration.ofMinutes(1));

        assertThat(story.wrongFiles(survivor)).isEmpty();
    }

    private static void forgetReferences(WholeNode node, String key) {
        List<Reference> all = node.onDisk(tables -> tables.referencesAfter(null, Integer.MAX_VALUE));
        node.diskContent.alter(tables -> {
            all.forEach(reference -> tables.removeReferences(reference.chunk(), Integer.MAX_VALUE));
            all.stream().filter(other -> !other.pin().key().equals(key)).forEach(tables::copyReference);
        });
    }

    @Test
    void theOutdatedRowsOfADrainingSurvivorUndoNoWriteThatAnotherSurvivorHas() {
        Story story = new Story(3);
        story.shrinkUntilDraining(story.nodes(0, 2), story.nodes(2, 3));
        story.cut(story.node(2), story.node(0));
        story.put(story.node(0), "large 0", "replaced");
        story.world.await(ClustersApart.files(story.node(0)).deleteAsync("small 0"));
        story.files.put("small 0", ClustersApart.MISSING);
        assertThat(story.keysOn(story.nodes(2, 3))).contains("small 0");

        story.loseAllBut(story.nodes(1, 3));

        assertThat(story.wrongFiles(story.node(2))).isEmpty();
    }

    @Test
    void aJoiningNodeAndAnOldOwnerKeepTheirFilesInTheMiddleOfAMove() {
        Story story = new Story(3);
        WholeNode joining = story.join();
        List<WholeNode> survivors = List.of(joining, story.node(2));
        story.until(
                survivors, known -> known.next().isPresent() && known.newest().has(joining.id()));

        story.loseAllBut(survivors);

        assertThat(story.wrongFiles(joining)).isEmpty();
    }

    @Test
    void fastWritesAndHintsThatWaitForTheLostNodesAreKept() {
        Story story = new Story(3);
        WholeNode survivor = story.node(2);
        story.node(0).crash();
        story.put(survivor, "hinted", LARGE + "hinted");
        story.node(1).crash();
        story.putFast(survivor, "fast and small", "fast");
        story.putFast(survivor, "fast and large", "y".repeat(3 * WholeNode.CHUNK));

        story.loseAllBut(List.of(survivor));
        WholeNode replacement = story.join();
        story.world.awaitOne(List.of(survivor, replacement));

        assertThat(story.wrongFiles(replacement)).isEmpty();
    }

    @Test
    void aMemberWithoutDataFollowsAForcedViewOfDrainingSurvivors() {
        Story story = new Story(3);
        WholeNode withoutData = story.world.newNode(false);
        withoutData.ownsData = false;
        withoutData.start();
        story.world.pass(Duration.ofSeconds(5));
        story.put(withoutData, "through the member without data", LARGE + "!");
        story.world.pass(Duration.ofSeconds(5));
        List<WholeNode> survivors = story.nodes(1, 3);
        story.shrinkUntilDraining(story.nodes(0, 1), survivors);

        story.loseAllBut(survivors);
        story.world.pass(Duration.ofSeconds(30));

        assertThat(story.wrongFiles(withoutData)).isEmpty();
    }

    @Test
    void aSurvivorStillHandsOverTheFilesOfItsFormerCluster() {
        Story story = new Story(3, 1);
        WholeNode newcomer = story.node(3);
        List<WholeNode> survivors = List.of(story.node(2), newcomer);
        story.fill(newcomer, "former ");
        story.world.meet();
        story.until(survivors, known -> known.allMembers().size() == 4);
        assertThat(newcomer.isHandingOver()).isTrue();

        story.loseAllBut(survivors);

        assertThat(story.wrongFiles(story.node(2))).isEmpty();
    }

    /** No view is forced here, because a cluster that has agreed to join another one continues by itself. */
    @Test
    void aDrainingNodeHandsOverItsFilesIfTheirOwnersAreLostWhileItsClusterJoinsAnother() {
        assertThat(lostByDrainingNodeInMerge()).isEmpty();
    }

    @Test
    void theStoryFindsADrainingNodeThatSetsItsFilesAsideInAMerge() {
        List<String> lost =
                Patch.named("MERGE_DROPS_REGISTERS_OF_NON_OWNERS").plant().call(() -> lostByDrainingNodeInMerge());

        assertThat(lost).isNotEmpty();
    }

    private static List<String> lostByDrainingNodeInMerge() {
        Story story = new Story(4, 3);
        List<WholeNode> owners = story.nodes(4, 6);
        WholeNode draining = story.node(6);
        story.fill(owners.get(0), "former ");
        story.shrinkUntilDraining(owners, List.of(draining));
        story.world.meet();
        story.cut(draining, owners.get(1));
        story.world.loop.runUntil(() -> draining.ownership() == null, Duration.ofMinutes(5));
        assertThat(draining.ownership()).as("its cluster has ended").isNull();
        owners.forEach(WholeNode::crash);

        assertThatThrownBy(() -> story.world.await(views(draining).forceAsync(List.of(draining.id()))))
                .hasMessageContaining("this cluster is joining another one");
        story.until(List.of(draining), known -> known.current().has(draining.id()) && !draining.isHandingOver());
        story.world.pass(Duration.ofSeconds(10));

        return story.wrongFiles(story.node(0));
    }

    private static ClusterViews views(WholeNode node) {
        return ClusterAdmin.of(node.cluster()).views();
    }

    /** Clusters of which the first has small and large files on all their owners. */
    private static final class Story {
        final ClustersApart world;
        final Map<String, String> files = new TreeMap<>();

        Story(Integer... sizes) {
            world = new ClustersApart(1, List.of(sizes));
            fill(node(0), "");
        }

        WholeNode node(int number) {
            return world.nodes.get(number);
        }

        List<WholeNode> nodes(int from, int to) {
            return List.copyOf(world.nodes.subList(from, to));
        }

        void fill(WholeNode through, String prefix) {
            for (int i = 0; i < 8; i++) {
                put(through, prefix + "small " + i, prefix + i);
                put(through, prefix + "large " + i, i + prefix + LARGE);
            }
            world.pass(Duration.ofSeconds(5));
        }

        void put(WholeNode through, String key, String content) {
            world.put(through, key, content);
            files.put(key, content);
        }

        void putFast(WholeNode through, String key, String content) {
            PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);
            world.await(ClustersApart.files(through).putAsync(key, content.getBytes(UTF_8), fast));
            files.put(key, content);
        }

        WholeNode join() {
            WholeNode node = world.newNode(false);
            node.start();
            return node;
        }

        void shrinkUntilDraining(List<WholeNode> kept, List<WholeNode> others) {
            List<NodeId> ids = kept.stream().map(WholeNode::id).toList();
            var unused = views(kept.get(0)).drainAllButAsync(ids);
            until(
                    others,
                    known -> known.next().isEmpty() && known.current().owners().equals(ids));
        }

        /** A drain does not end while one owner is out of reach. */
        void cut(WholeNode one, WholeNode other) {
            world.world.network().cut(one.id(), other.id());
            world.world.network().cut(other.id(), one.id());
        }

        /** Stops at the first moment in which the views of all these nodes meet the condition. */
        void until(List<WholeNode> nodes, Predicate<Ownership> condition) {
            assertThat(world.loop.runUntil(
                            () -> nodes.stream()
                                    .map(WholeNode::ownership)
                                    .allMatch(known -> known != null && condition.test(known)),
                            Duration.ofMinutes(5)))
                    .as(() -> ClusterDescription.of(world.nodes))
                    .isTrue();
        }

        Set<String> keysOn(List<WholeNode> nodes) {
            return nodes.stream()
                    .flatMap(node -> node.onDisk(tables -> tables.registersAfter(null, 10_000)).stream())
                    .filter(RegisterRow::live)
                    .map(row -> row.key().key())
                    .collect(Collectors.toCollection(TreeSet::new));
        }

        /** Loses the other nodes with data, forces the view, and waits until it has settled. */
        void loseAllBut(List<WholeNode> survivors) {
            world.nodes.stream()
                    .filter(node -> node.ownsData && !survivors.contains(node))
                    .forEach(WholeNode::crash);
            world.pass(Duration.ofMinutes(1));
            List<NodeId> ids = survivors.stream().map(WholeNode::id).toList();
            world.await(views(survivors.get(0)).forceAsync(ids));
            until(survivors, known -> known.next().isEmpty() && known.current().lineage() > 0);
            world.until(() -> survivors.stream().noneMatch(WholeNode::isHandingOver));
            world.pass(Duration.ofSeconds(10));
        }

        /** Returns the files that do not have their content, with the answer. */
        List<String> wrongFiles(WholeNode through) {
            List<String> wrong = new ArrayList<>();
            files.forEach((key, content) -> {
                CompletableFuture<String> read = world.readAsync(through, key);
                String answer = world.await(read.exceptionally(Throwable::toString));
                if (!answer.equals(content)) {
                    wrong.add(key + ": " + answer);
                }
            });
            return wrong;
        }
    }
}
