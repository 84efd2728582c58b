package io.keplerfs.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.NodeHealth;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.plans.FaultInjector;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.DiskContent;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/**
 * Does what nodes advise when members are lost or wrong, until the cluster serves. {@link ReplacementStoriesTest} follows the advice
 * to replacements, and {@code StuckMoveStoriesTest} the one about disks.
 */
@Tag("long")
@Tag("busy")
@Isolated
class RecoveryAdviceTest {
    private static final Duration UNTIL_DEAD = Duration.ofSeconds(30);

    private static MoveStory withFile(int nodes) {
        MoveStory story = new MoveStory(nodes);
        story.put(0, "first", "in a chunk ".repeat(20));
        story.world.pass(Duration.ofSeconds(3));
        return story;
    }

    private static void assertServes(MoveStory story, int... nodes) {
        story.world.pass(UNTIL_DEAD);
        for (int node : nodes) {
            assertThat(story.health(node).ready())
                    .as(story.health(node).reason())
                    .isTrue();
            story.assertReadable(node);
            story.put(node, "through " + node, "served");
        }
    }

    private static DiskContent copyOf(WholeNode node) {
        DiskContent copy = new DiskContent();
        copy.restore(node.diskContent);
        return copy;
    }

    private static void startWith(MoveStory story, List<DiskContent> directories) {
        for (int node = 0; node < directories.size(); node++) {
            story.node(node).crash();
        }
        for (int node = 0; node < directories.size(); node++) {
            story.node(node).diskContent.restore(directories.get(node));
            story.restart(node);
        }
        story.world.pass(Duration.ofSeconds(10));
    }

    private static void replace(MoveStory story, int lost) {
        WholeNode replacement = story.world.newNode(false);
        replacement.labelOf = story.node(lost);
        story.add(replacement);
    }

    /** Runs the forced view of this advice, if it has one behind the words that the operator has followed. */
    private static void forceAsAdvised(MoveStory story, int on, String advice) {
        Matcher command = Pattern.compile("(?<!or )go on with [^:]*: kepler force-view --survivors (\\S+)")
                .matcher(advice);
        if (command.find()) {
            List<NodeId> survivors = new ArrayList<>();
            for (String label : command.group(1).split(",", -1)) {
                story.world.nodes.stream()
                        .filter(node -> node.name().equals(label))
                        .forEach(node -> survivors.add(node.id()));
            }
            story.world.await(story.views(on).forceAsync(survivors));
        }
    }

    private static void putBackTwoOfThree(boolean hasNewerDirectories) {
        MoveStory story = withFile(3);
        List<DiskContent> old = List.of(copyOf(story.node(0)), copyOf(story.node(1)));
        story.put(0, "second", "on all three");
        story.world.pass(Duration.ofSeconds(5));
        if (hasNewerDirectories) {
            story.node(2).crash();
            story.put(0, "third", "only in the newer directories");
            story.node(0).crash();
            story.node(1).crash();
            story.restart(2);
        }
        List<DiskContent> newer = List.of(copyOf(story.node(0)), copyOf(story.node(1)));
        startWith(story, old);
        String advice = story.health(2).reason();
        assertThat(advice).contains("Too many nodes were put back", "data directories");
        if (hasNewerDirectories) {
            startWith(story, newer);
        }
        forceAsAdvised(story, 2, advice);
        assertServes(story, 0, 1, 2);
    }

    @Test
    void nodesThatWerePutBackServeAgainWithOrWithoutTheirNewerDirectories() {
        putBackTwoOfThree(true);
        putBackTwoOfThree(false);
        PatchedCode patched =
                Patch.named("ADVISES_NEWEST_DIRECTORIES_ALONE").plant().inPlace();
        assertThatThrownBy(() -> patched.run(() -> putBackTwoOfThree(true))).isInstanceOf(AssertionError.class);
    }

    @Test
    void theOnlySurvivorNamesTheForcedViewAlthoughItWasPutBack() {
        MoveStory story = withFile(3);
        DiskContent old = copyOf(story.node(0));
        story.put(0, "second", "on all three");
        story.world.pass(Duration.ofSeconds(5));
        story.node(2).crash();
        startWith(story, List.of(old));
        story.node(1).crash();
        story.world.pass(UNTIL_DEAD);

        assertThat(story.health(0).reason()).contains("this node was put back", "kepler force-view");

        story.world.await(story.views(0).forceAsync(List.of(story.node(0).id())));
        story.awaitSettled(1, 1);
        assertThat(story.health(0).ready()).isTrue();
    }

    @Test
    void aDrainedNodeIsKeptWithTheCommandThatItNames() {
        MoveStory story = withFile(4);
        NodeId drained = story.node(3).id();
        story.world.await(story.views(0).drainAsync(drained));
        story.awaitSettled(3, 3);
        story.world.pass(Duration.ofSeconds(3));
        assertThat(story.health(3).reason()).contains("'kepler drain " + drained + " --cancel'");
        story.world.await(story.views(3).cancelDrainAsync(drained));
        assertServes(story, 3);
    }

    @Test
    void aDrainOfOneOfThreeSucceedsWithAnotherNodeOrAsAShrink() {
        MoveStory story = withFile(3);
        assertThatThrownBy(() -> story.world.await(
                        story.views(0).drainAsync(story.node(2).id())))
                .hasMessageContainingAll("Add a node first", "'kepler shrink'");
        story.add();
        story.awaitSettled(4, 4);
        story.world.await(story.views(0).drainAsync(story.node(2).id()));
        story.awaitSettled(3, 3);
        story.shrinkTo(0, 1);
        story.awaitSettled(2, 2);
        assertServes(story, 0, 1);
    }

    @Test
    void aLostDiskIsReplacedByAnEmptyOneInsteadOfAForcedViewAndBeforeAShrink() {
        MoveStory story = withFile(3);
        story.node(2).crash();
        story.world.pass(UNTIL_DEAD);
        assertThatThrownBy(() -> story.shrinkTo(0)).hasMessageContaining("with an empty directory if its disk is lost");
        assertThatThrownBy(() -> story.world.await(story.views(0)
                        .forceAsync(List.of(story.node(0).id(), story.node(1).id()))))
                .hasMessageEndingWith("with an empty directory if a disk is lost");
        replace(story, 2);
        assertServes(story, 3);
        story.shrinkTo(0);
        story.awaitSettled(1, 1);
        assertServes(story, 0);
    }

    @Test
    void anEvictionDoesWhatAnUnneededForcedViewWasMeantFor() {
        MoveStory story = withFile(4);
        story.node(3).crash();
        story.world.pass(UNTIL_DEAD);
        List<NodeId> survivors =
                story.world.nodes.stream().limit(3).map(WholeNode::id).toList();
        assertThatThrownBy(() -> story.world.await(story.views(0).forceAsync(survivors)))
                .hasMessageContaining("kepler evict " + story.node(3).id());
        story.world.await(story.views(0).evictAsync(story.node(3).id()));
        story.awaitSettled(3, 3);
        assertServes(story, 0, 1, 2);
    }

    @Test
    void aNewNodeGetsInWhenASilentMemberStartsWithItsOldDirectory() {
        MoveStory story = withFile(3);
        story.node(1).crash();
        story.node(2).crash();
        story.world.pass(UNTIL_DEAD);
        replace(story, 2);
        story.world.pass(UNTIL_DEAD);
        assertThat(story.health(3).reason()).contains("no answer from n2. Start these with their old data directories");
        story.restart(1);
        assertServes(story, 0, 1, 3);
    }

    @Test
    void aForcedViewServesWhenTheSilentMembersAreLostForGood() {
        MoveStory story = withFile(3);
        story.node(1).crash();
        story.node(2).crash();
        story.world.pass(UNTIL_DEAD);
        assertThat(story.health(0).reason()).contains("lost their disks for good, see 'kepler force-view --help'");
        story.world.await(story.views(0).forceAsync(List.of(story.node(0).id())));
        assertServes(story, 0);
    }

    /** The log of each member gives this advice when a new node takes the place of one with its name. */
    @Test
    void aNodeWhoseDiskWasOnlyNotMountedTakesItsPlaceBack() {
        MoveStory story = withFile(3);
        story.node(2).crash();
        replace(story, 2);
        assertServes(story, 3);
        story.node(3).crash();
        story.restart(2);
        story.world.pass(UNTIL_DEAD);
        assertServes(story, 2);
        assertThat(story.status(0).members()).hasSize(3);
    }

    @Test
    void aCloneReplacesItsOriginalWhenThatIsStopped() {
        MoveStory story = withFile(3);
        WholeNode clone = story.node(2).copyTo(3);
        story.world.nodes.add(clone);
        story.add(clone);
        assertThat(story.health(3).reason()).contains("stop that and restart this one");
        story.node(2).crash();
        story.restart(3);
        story.world.pass(UNTIL_DEAD);
        assertServes(story, 0, 3);
    }

    /** The nodes that were taken for lost have raised their level meanwhile, so they cannot follow the forced view. */
    @Test
    void aNodeOfAHistoryThatAForcedViewHasEndedJoinsWithAnEmptyDirectory() {
        ClustersApart apart = new ClustersApart(1, List.of(4), Duration.ofDays(100), node -> OldFormats.LAST_RELEASE);
        WholeNode survivor = apart.nodes.get(0);
        List<WholeNode> others = List.copyOf(apart.nodes.subList(1, 4));
        for (WholeNode node : apart.nodes) {
            node.crash();
            node.release = Release.THIS;
            node.start();
        }
        apart.pass(UNTIL_DEAD);
        for (WholeNode other : others) {
            apart.world.network().cut(survivor.id(), other.id());
            apart.world.network().cut(other.id(), survivor.id());
        }
        apart.pass(UNTIL_DEAD);
        apart.await(ClusterAdmin.of(survivor.cluster()).views().forceAsync(List.of(survivor.id())));
        ClusterAdmin majority = ClusterAdmin.of(others.get(0).cluster());
        apart.await(majority.views().evictAsync(survivor.id()));
        apart.pass(UNTIL_DEAD);
        apart.await(majority.upgrade().finishAsync());

        assertThat(logUntilTheyHaveMet(apart))
                .contains("start it with an empty data directory", "run 'kepler force-view' there again");

        others.forEach(WholeNode::crash);
        WholeNode empty = apart.newNode(false);
        empty.labelOf = others.get(0);
        empty.start();
        apart.pass(UNTIL_DEAD);
        apart.await(ClusterAdmin.of(survivor.cluster()).views().forceAsync(List.of(survivor.id())));
        apart.awaitOne(List.of(survivor, empty));
        apart.put(empty, "after the advice", "served");
        assertThat(apart.read(survivor, "after the advice")).isEqualTo("served");
    }

    @Test
    void theFilesOfAClusterWhoseTimeIsAheadAreCopiedAndItsNodeJoinsWithAnEmptyDirectory() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 1));
        WholeNode larger = apart.clusters.get(0).get(0);
        WholeNode ahead = apart.clusters.get(1).get(0);
        ahead.life().age(Duration.ofDays(365));
        apart.put(ahead, "file", "of the smaller cluster");
        apart.put(larger, "other", "of the larger cluster");

        assertThat(logUntilTheyHaveMet(apart)).contains("Copy its files, and start its nodes with empty directories");

        apart.put(larger, "file", apart.read(ahead, "file"));
        ahead.crash();
        WholeNode empty = apart.newNode(false);
        empty.labelOf = ahead;
        empty.start();
        apart.awaitOne(
                Stream.concat(apart.clusters.get(0).stream(), Stream.of(empty)).toList());
        assertThat(apart.read(empty, "file")).isEqualTo("of the smaller cluster");
    }

    private static String logUntilTheyHaveMet(ClustersApart apart) {
        Logger views = (Logger) LoggerFactory.getLogger("io.keplerfs.cluster.view");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        views.addAppender(lines);
        try {
            apart.meet();
            apart.pass(UNTIL_DEAD);
        } finally {
            views.detachAppender(lines);
        }
        return lines.list.stream().map(ILoggingEvent::getFormattedMessage).collect(Collectors.joining("\n"));
    }

    @Test
    void aNodeWhoseNewMemberHasJoinedAnotherClusterSaysHowToContinue() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 1));
        List<WholeNode> larger = apart.clusters.get(0);
        WholeNode alone = apart.clusters.get(1).get(0);
        apart.put(alone, "file", "content");
        WholeNode joining = apart.newNode(false);
        larger.forEach(other -> separate(apart, joining, other));
        joining.start();
        apart.loop.runUntil(() -> alone.ownership().next().isPresent(), Duration.ofMinutes(1));
        joining.crash();
        apart.meet();
        apart.nodes.stream().filter(other -> other != alone).forEach(other -> separate(apart, alone, other));
        joining.start();
        apart.until(() -> FaultInjector.memberSince(joining) > 0);
        apart.meet();
        apart.pass(Duration.ofMinutes(1));

        NodeHealth stuck = apart.await(alone.cluster().statusAsync()).health();
        assertThat(stuck.ready()).isFalse();
        assertThat(stuck.reason()).contains("n5", "joined another cluster", "kepler force-view --survivors n4 ");

        apart.await(alone.cluster().admin().views().forceAsync(List.of(alone.id())));
        apart.awaitOne(apart.nodes);
        assertThat(apart.read(joining, "file")).isEqualTo("content");
    }

    private static void separate(ClustersApart apart, WholeNode one, WholeNode other) {
        apart.world.network().cut(one.id(), other.id());
        apart.world.network().cut(other.id(), one.id());
    }
}
