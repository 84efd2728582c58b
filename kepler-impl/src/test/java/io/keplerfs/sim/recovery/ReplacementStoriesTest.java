package io.keplerfs.sim.recovery;

import static io.keplerfs.sim.whole.ClustersApart.files;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Loses disks of three simulated nodes, whose replacements found a cluster of another format level. */
@Tag("long")
@Tag("busy")
class ReplacementStoriesTest {
    private ClustersApart world;
    private List<WholeNode> survivors;
    private final List<WholeNode> replacements = new ArrayList<>();

    /** Each cluster gets a file, and the level of its first release. Then all nodes are updated, and meet. */
    private void lose(int disks, Release ofSurvivors, Release ofReplacements) {
        world = new ClustersApart(1, List.of(3), Duration.ofDays(100), node -> ofSurvivors);
        List<WholeNode> old = List.copyOf(world.nodes);
        survivors = old.subList(0, 3 - disks);
        world.put(old.get(0), "old", "kept");
        world.awaitOne(old);
        old.forEach(WholeNode::crash);
        for (WholeNode lost : old.subList(3 - disks, 3)) {
            WholeNode replacement = world.newNode(replacements.isEmpty());
            replacement.labelOf = lost;
            replacement.release = ofReplacements;
            replacement.start();
            replacements.add(replacement);
        }
        world.awaitOne(replacements);
        world.await(replacements.get(0).cluster().createBucketAsync(World.BUCKET));
        world.put(replacements.get(0), "new", "kept too");
        for (WholeNode node : all()) {
            node.crash();
            node.release = Release.THIS;
            node.start();
        }
        world.pass(Duration.ofMinutes(1));
    }

    private List<WholeNode> all() {
        List<WholeNode> all = new ArrayList<>(survivors);
        all.addAll(replacements);
        return all;
    }

    private String advice() {
        return world.await(replacements.get(0).cluster().statusAsync()).health().reason();
    }

    private void force() {
        WholeNode survivor = survivors.get(0);
        world.await(ClusterAdmin.of(survivor.cluster()).views().forceAsync(List.of(survivor.id())));
    }

    private void finishOn(WholeNode node) {
        world.await(ClusterAdmin.of(node.cluster()).upgrade().finishAsync());
    }

    private void assertMerged() {
        world.awaitOne(all());
        for (WholeNode node : all()) {
            assertThat(node.level()).isEqualTo(FormatLevel.NEWEST);
            assertThat(world.read(node, "old")).isEqualTo("kept");
            assertThat(world.read(node, "new")).isEqualTo("kept too");
        }
    }

    @Test
    @Tag("promise")
    void replacementsRefuseEveryCallUntilTheirSurvivorIsForcedAndHasRisen() {
        lose(2, OldFormats.LAST_RELEASE, Release.THIS);
        WholeNode node = replacements.get(0);

        assertThat(advice())
                .containsSubsequence("kepler force-view --survivors n1 ", "run there: kepler upgrade finish");
        for (CompletableFuture<?> call : List.of(
                files(node).putAsync("fast", new byte[1], PutOptions.defaults().withDurability(Durability.FAST)),
                files(node).snapshotAsync("old", GetOptions.defaults().withConsistency(Consistency.LOCAL)),
                files(node).listPageAsync(ListOptions.prefix("").withConsistency(Consistency.LOCAL)),
                files(node).changePageAsync(Optional.empty()),
                node.cluster().bucketInfoAsync(World.BUCKET))) {
            assertThatThrownBy(() -> world.await(call))
                    .hasCauseInstanceOf(UnavailableException.class)
                    .hasMessageContaining("the files are in the earlier cluster");
        }
        force();
        finishOn(survivors.get(0));

        assertMerged();
    }

    @Test
    void replacementsOfALowerLevelRiseWhileTheyAreSuspended() {
        lose(2, Release.THIS, OldFormats.LAST_RELEASE);

        assertThat(advice()).contains("run here: kepler upgrade finish");
        force();
        finishOn(replacements.get(0));

        assertMerged();
    }

    @Test
    void replacementsThatHaveLostTheirOwnMajorityAdviseEmptyDirectories() {
        lose(2, Release.THIS, Release.THIS);
        replacements.remove(1).crash();
        world.pass(Duration.ofMinutes(1));
        assertThat(advice()).doesNotContain("empty directories");
        force();
        world.pass(Duration.ofMinutes(1));

        assertThat(advice())
                .containsSubsequence("disks of n3 ", "empty directories", "kepler rebuild --into")
                .doesNotContain("force-view");
        assertAnEmptyReplacementJoins();
    }

    @Test
    void aMajorityThatCannotRiseTakesAnEmptyReplacement() {
        lose(1, OldFormats.LAST_RELEASE, Release.THIS);
        assertThatThrownBy(() -> finishOn(survivors.get(0))).hasCauseInstanceOf(PreconditionFailedException.class);

        assertThat(advice()).contains("empty directories", "kepler rebuild --into");
        assertAnEmptyReplacementJoins();
    }

    private void assertAnEmptyReplacementJoins() {
        WholeNode stopped = replacements.remove(0);
        stopped.crash();
        WholeNode empty = world.newNode(false);
        empty.labelOf = stopped.labelOf;
        empty.start();
        replacements.add(empty);

        world.awaitOne(all());
        assertThat(world.read(empty, "old")).isEqualTo("kept");
    }
}
