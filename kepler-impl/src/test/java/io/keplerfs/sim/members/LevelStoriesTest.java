package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.release.LevelStatus;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells step by step how whole simulated nodes are updated, go back, and raise their format level. */
@Tag("long")
class LevelStoriesTest {
    private static final Release OLD = OldFormats.LAST_RELEASE;
    private static final Release NEW = Release.THIS;

    @Test
    void aNewClusterHasTheNewestLevelAtOnce() {
        Story story = new Story(NEW, 3);

        story.assertLevel(FormatLevel.NEWEST);
        assertThat(story.status(0).risesIn()).isEmpty();
    }

    @Test
    void theNodesThatHoldTheLevelUpAreNamed() {
        Story story = new Story(OLD, 3);
        story.restart(NEW, 0, 1);
        story.node(1).crash();

        assertThat(story.status(0).holdingUp())
                .extracting(LevelStatus.Member::label)
                .containsExactly("n2", "n3");
        story.assertRefused(
                story.node(0).levels().finish(), "n2 does not answer, n3 runs release 0.1.0-M8 (levels 1 to 6)");
        story.node(1).start();
        story.assertLevel(FormatLevel.OLDEST);
    }

    @Test
    void finishRaisesTheLevelAndKeepsTheFiles() {
        Story story = new Story(OLD, 3);
        story.apart.put(story.node(0), "old", "kept");
        story.restart(NEW, 0, 1, 2);
        story.assertLevel(FormatLevel.OLDEST);

        assertThat(story.await(story.node(1).levels().finish()).level()).isEqualTo(FormatLevel.NEWEST.number());

        story.assertLevel(FormatLevel.NEWEST);
        assertThat(story.apart.read(story.node(2), "old")).isEqualTo("kept");
    }

    @Test
    void aLateMessageFromBeforeItsUpdateDoesNotLockANodeOut() {
        Story story = new Story(OLD, 3);
        story.apart.world.network().courier((from, to, kind) -> kind == MessageKind.VIEW_OFFER ? 60_000 : 0);
        story.apart.pass(Duration.ofSeconds(3));
        story.apart.world.network().courier((from, to, kind) -> 0);
        story.restart(NEW, 0, 1, 2);
        story.await(story.node(1).levels().finish());
        BooleanSupplier isOneRefused = () -> story.apart.nodes.stream()
                .anyMatch(node -> story.apart.nodes.stream()
                        .anyMatch(other -> node.releases().refuses(other.id())));

        story.apart.loop.runUntil(isOneRefused, Duration.ofMinutes(1));

        assertThat(isOneRefused.getAsBoolean()).isFalse();
    }

    @Test
    @Tag("promise")
    void aClusterKeepsItsLevelThroughAnUpdateAndADowngradeUntilItIsRaised() {
        Story story = new Story(OLD, 3);
        story.apart.put(story.node(0), "old", "kept");
        story.restart(NEW, 0, 1);
        story.assertRefused(story.node(0).levels().finish(), "n3 runs release 0.1.0-M8");
        story.restart(NEW, 2);
        story.restart(OLD, 0, 1, 2);
        story.restart(NEW, 0, 1, 2);
        story.assertLevel(FormatLevel.OLDEST);

        story.await(story.node(1).levels().finish());

        story.assertLevel(FormatLevel.NEWEST);
        assertThat(story.apart.read(story.node(2), "old")).isEqualTo("kept");
    }

    @Test
    void theLastReleaseRefusesADiskUntilItsDrainHasEnded() {
        Story story = new Story(OLD, 4);
        story.restart(NEW, 0, 1, 2, 3);
        WholeNode leaving = story.node(3);
        List<WholeNode> staying = story.apart.nodes.subList(0, 3);
        leaving.crash();

        story.await(story.node(0).cluster().admin().views().drainAsync(leaving.id()));
        story.apart.pass(Duration.ofMinutes(1));
        story.node(0).crash();
        story.node(0).start();
        story.apart.pass(Duration.ofMinutes(1));
        assertThat(staying).noneMatch(node -> node.opensWith(OLD));

        leaving.start();
        story.apart.awaitOne(staying);
        story.apart.pass(Duration.ofSeconds(5));
        assertThat(story.apart.nodes).allMatch(node -> node.opensWith(OLD));
    }

    @Test
    void theLastReleaseRefusesADiskAtEveryMomentOfAMerge() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 2), Duration.ofDays(100), node -> OLD);
        for (WholeNode node : apart.nodes) {
            apart.put(node, node.name(), "kept");
        }
        for (WholeNode node : apart.nodes) {
            node.crash();
            node.release = NEW;
            node.start();
        }
        apart.until(() -> apart.clusters.stream().allMatch(ClustersApart::isOne));
        Predicate<WholeNode> isUnguarded = node -> node.opensWith(OLD)
                && (node.isHandingOver()
                        || Objects.requireNonNull(node.ownership()).next().isPresent());

        apart.meet();
        apart.loop.runUntil(
                () -> apart.nodes.stream().anyMatch(isUnguarded) || ClustersApart.isOne(apart.nodes),
                Duration.ofMinutes(10));

        assertThat(apart.nodes).noneMatch(isUnguarded);
        apart.awaitOne(apart.nodes);
        apart.pass(Duration.ofSeconds(5));
        assertThat(apart.nodes).allMatch(node -> node.opensWith(OLD));
    }

    @Test
    void theLevelRisesWhenTheLastMemberHasRunForADay() {
        Story story = new Story(OLD, 3);
        story.restart(NEW, 0, 1, 2);
        assertThat(story.status(0).risesIn()).contains(LevelStatus.RISES_AFTER);
        story.leaveToRun(Duration.ZERO, 0, 1);
        story.leaveToRun(Duration.ofMinutes(4), 2);

        story.node(2).crash();
        story.apart.pass(Duration.ofMinutes(10));
        story.node(2).start();
        story.apart.pass(Duration.ofMinutes(3));
        story.assertLevel(FormatLevel.OLDEST);

        story.apart.pass(Duration.ofMinutes(3));
        story.assertLevel(FormatLevel.NEWEST);
    }

    @Test
    void goingBackBeginsTheDayAgain() {
        Story story = new Story(OLD, 3);
        story.restart(NEW, 0, 1, 2);
        story.leaveToRun(Duration.ofMinutes(2), 0, 1, 2);
        // The last release resets the count like this, when it finds that another release has stored the incarnation.
        byte[] incarnation =
                story.node(2).onDisk(tables -> tables.setting("incarnation").orElseThrow());
        assertThat(incarnation).hasSize(Long.BYTES);
        story.rewrite(2, "release", new WireWriter().uint(1).int64(0));

        story.apart.pass(Duration.ofMinutes(5));

        story.assertLevel(FormatLevel.OLDEST);
        assertThat(story.status(0).members())
                .extracting(member -> member.ran().toHours())
                .containsExactly(24L, 24L, 0L);
    }

    @Test
    void aHoldOutlastsItsNodeRestartsAndGoingBack() {
        Story story = new Story(OLD, 4);
        story.restart(NEW, 0, 1, 2, 3);
        assertThat(story.await(story.node(3).levels().hold()).held()).isTrue();
        story.evict(3);
        story.restart(OLD, 0, 1, 2);
        story.restart(NEW, 0, 1, 2);
        story.leaveToRun(Duration.ZERO, 0, 1, 2);

        story.apart.pass(Duration.ofMinutes(5));
        story.assertLevel(FormatLevel.OLDEST);
        assertThat(story.status(1).held()).isTrue();
        assertThat(story.status(1).risesIn()).isEmpty();

        assertThat(story.await(story.node(0).levels().finish()).held()).isFalse();
        story.assertLevel(FormatLevel.NEWEST);
    }

    @Test
    void finishEndsAHoldAtTheNewestLevel() {
        Story story = new Story(NEW, 3);
        story.await(story.node(0).levels().hold());
        assertThat(story.status(1).held()).isTrue();

        story.await(story.node(2).levels().finish());

        assertThat(story.status(0).held()).isFalse();
    }

    @Test
    void afterARiseThatFailedAllNodesCanGoBack() {
        Story story = new Story(OLD, 3);
        story.restart(NEW, 0, 1, 2);
        story.node(2).diskFaults.full = true;

        story.assertRefused(story.node(0).levels().finish(), "have not confirmed it: n3");
        assertThat(story.node(1).diskContent.formatLevel).isEqualTo(FormatLevel.NEWEST.number());
        story.node(2).diskFaults.full = false;
        story.restart(NEW, 0, 1);

        story.apart.pass(Duration.ofSeconds(20));
        story.assertLevel(FormatLevel.OLDEST);
    }

    @Test
    void anOldNodeStaysOutAndSaysWhyUntilItIsUpdated() {
        Story story = new Story(NEW, 3);
        WholeNode old = story.apart.newNode(false);
        old.release = OLD;
        old.start();

        story.assertStaysOut(old);
        story.restart(NEW, 3);
        story.apart.awaitOne(story.apart.nodes);
        story.assertLevel(FormatLevel.NEWEST);
        assertThat(old.releases().refusal()).isEmpty();
    }

    @Test
    void aNodeThatWasEvictedBeforeTheRiseReturnsOnlyWithTheNewRelease() {
        Story story = new Story(OLD, 4);
        story.evict(3);
        story.restart(NEW, 0, 1, 2);
        story.await(story.node(0).levels().finish());
        story.node(3).start();

        story.assertStaysOut(story.node(3));
        story.restart(NEW, 3);
        story.apart.awaitOne(story.apart.nodes);
        story.assertLevel(FormatLevel.NEWEST);
    }

    @Test
    void aForcedViewKeepsTheLevel() {
        Story story = new Story(NEW, 3);
        story.node(1).crash();
        story.node(2).crash();
        story.apart.pass(Duration.ofMinutes(1));

        story.await(ClusterAdmin.of(story.node(0).cluster())
                .views()
                .forceAsync(List.of(story.node(0).id())));

        story.assertLevel(FormatLevel.NEWEST);
    }

    @Test
    void anEmptyNodeGivesUpItsLevelForTheClusterThatItJoins() {
        Story story = new Story(OLD, 3);
        WholeNode empty = story.apart.newNode(true);
        for (WholeNode other : story.apart.clusters.get(0)) {
            story.apart.world.network().cut(empty.id(), other.id());
            story.apart.world.network().cut(other.id(), empty.id());
        }
        empty.start();
        story.apart.pass(Duration.ofSeconds(10));
        assertThat(empty.diskContent.formatLevel).isEqualTo(FormatLevel.NEWEST.number());

        story.apart.meet();

        story.apart.awaitOne(story.apart.nodes);
        story.assertLevel(FormatLevel.OLDEST);
    }

    @Test
    void clustersOfDifferentLevelsMergeWhenTheLowerOneHasRisen() {
        Story story =
                new Story(new ClustersApart(1, List.of(3, 1), Duration.ofDays(100), node -> node < 3 ? OLD : NEW));
        story.apart.put(story.node(3), "of the small one", "kept");
        story.restart(NEW, 0, 1, 2);
        story.apart.meet();
        story.apart.pass(Duration.ofMinutes(2));
        assertThat(story.view(0).clusterId()).isNotEqualTo(story.view(3).clusterId());

        story.await(story.node(0).levels().finish());

        story.apart.awaitOne(story.apart.nodes);
        story.assertLevel(FormatLevel.NEWEST);
        assertThat(story.apart.read(story.node(1), "of the small one")).isEqualTo("kept");
    }

    /** The cluster of three cannot evict that member. The size of the other cluster decides which of the two stays. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aMemberThatHasEnteredAnotherClusterHoldsUpNeitherTheRiseNorTheMerge(int size) {
        Story story =
                new Story(new ClustersApart(1, List.of(3, size), Duration.ofDays(100), node -> node < 3 ? OLD : NEW));
        List<WholeNode> lower = story.apart.clusters.get(0);
        List<WholeNode> higher = story.apart.clusters.get(1);
        story.apart.put(story.node(0), "of the lower level", "kept");
        story.apart.put(story.node(3), "of the higher level", "kept");
        story.restart(NEW, 0, 1, 2);
        story.apart.world.wipe(story.node(2));
        story.apart.pass(Duration.ofSeconds(20));

        WholeNode replacement = story.apart.newNode(false);
        replacement.labelOf = story.node(2);
        story.cut(replacement, higher);
        replacement.start();
        story.apart.loop.runUntil(
                () -> story.view(0).has(replacement.id()) || story.view(1).has(replacement.id()),
                Duration.ofMinutes(1));
        story.apart.meet();
        story.cut(replacement, lower);
        lower.forEach(node -> story.cut(node, higher));
        story.apart.until(() -> story.view(3).has(replacement.id()));
        story.apart.meet();
        story.apart.pass(Duration.ofMinutes(2));
        assertThat(story.view(0).ids()).hasSize(3).contains(replacement.id());
        assertThat(replacement.level()).isEqualTo(FormatLevel.NEWEST);
        assertThat(replacement.ownership().stage() == story.node(0).ownership().stage())
                .as("whether both clusters count the same stage")
                .isEqualTo(size == 3);
        story.apart.put(story.node(0), "meanwhile", "kept");
        story.apart.pass(Duration.ofSeconds(5));
        assertThat(Losses.rowsOf(replacement))
                .as("the registers of a node that both clusters list")
                .noneMatch(row -> row.key().key().equals("meanwhile"));

        story.await(story.node(0).levels().finish());

        story.apart.awaitOne(story.apart.world.nodes(node -> !node.destroyed));
        story.assertLevel(FormatLevel.NEWEST);
        story.node(0).crash();
        assertThat(story.apart.read(replacement, "of the lower level")).isEqualTo("kept");
        assertThat(story.apart.read(replacement, "meanwhile")).isEqualTo("kept");
        assertThat(story.apart.read(replacement, "of the higher level")).isEqualTo("kept");
    }

    private record Story(ClustersApart apart) {
        Story(Release release, int size) {
            this(new ClustersApart(1, List.of(size), Duration.ofDays(100), node -> release));
        }

        WholeNode node(int number) {
            return apart.nodes.get(number);
        }

        View view(int number) {
            return Objects.requireNonNull(node(number).ownership()).newest();
        }

        <T> T await(CompletableFuture<T> call) {
            return apart.await(call);
        }

        LevelStatus status(int number) {
            return await(node(number).levels().status());
        }

        void restart(Release release, int... numbers) {
            for (int number : numbers) {
                node(number).crash();
                assertThat(release.knows(node(number).diskContent.formatLevel)).isTrue();
                node(number).release = release;
                node(number).start();
                apart.pass(Duration.ofSeconds(3));
            }
        }

        void cut(WholeNode node, List<WholeNode> others) {
            for (WholeNode other : others) {
                apart.world.network().cut(node.id(), other.id());
                apart.world.network().cut(other.id(), node.id());
            }
        }

        /** Restarts the nodes as if they had run for a day less this time. */
        void leaveToRun(Duration left, int... numbers) {
            long ran = LevelStatus.RISES_AFTER.minus(left).toMillis();
            for (int number : numbers) {
                rewrite(
                        number,
                        "release",
                        new WireWriter().uint(NEW.newestLevel()).int64(ran));
            }
        }

        void rewrite(int number, String setting, WireWriter value) {
            await(node(number).store().write(tables -> {
                tables.putSetting(setting, value.toBytes());
                return true;
            }));
            restart(NEW, number);
        }

        void evict(int number) {
            node(number).crash();
            apart.pass(Duration.ofMinutes(1));
            await(ClusterAdmin.of(node(0).cluster())
                    .views()
                    .evictAsync(node(number).id()));
            apart.pass(Duration.ofSeconds(10));
        }

        /** Checks the views and the disks of all nodes that run. */
        void assertLevel(FormatLevel level) {
            apart.pass(Duration.ofSeconds(3));
            assertThat(apart.nodes).filteredOn(WholeNode::isUp).isNotEmpty().allSatisfy(node -> {
                assertThat(node.level()).isEqualTo(level);
                assertThat(node.diskContent.formatLevel).isEqualTo(level.number());
            });
        }

        void assertRefused(CompletableFuture<?> call, String why) {
            assertThatThrownBy(() -> await(call))
                    .hasCauseInstanceOf(PreconditionFailedException.class)
                    .hasMessageContaining(why);
        }

        void assertStaysOut(WholeNode old) {
            apart.pass(Duration.ofSeconds(80));
            assertThat(view(0).has(old.id())).isFalse();
            assertThat(old.level()).isEqualTo(FormatLevel.OLDEST);
            assertThat(old.diskContent.formatLevel).isEqualTo(FormatLevel.OLDEST.number());
            assertThat(old.releases().refusal().orElseThrow())
                    .contains("at format level " + NEW.newestLevel(), "0.1.0-M8 (levels 1 to 6). Update it");
            apart.put(node(0), "meanwhile", "written");
        }
    }
}
