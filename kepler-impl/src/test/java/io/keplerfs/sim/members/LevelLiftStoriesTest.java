package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tells how a cluster that is too old for a rolling update gets to this release, and how a mistake is refused. */
@Tag("long")
@Tag("promise")
class LevelLiftStoriesTest {
    private static final Duration A_WHILE = Duration.ofSeconds(20);

    private final ClustersApart cluster =
            new ClustersApart(1, List.of(3), Duration.ofDays(100), node -> OldFormats.LAST_RELEASE);
    private final List<WholeNode> members = List.copyOf(cluster.nodes);
    private final WholeNode first = members.get(0);
    private final WholeNode last = members.get(2);

    private Release runOlder(String name, int level) {
        Release older = new Release(name, 1, 6);
        cluster.put(first, "old", "kept");
        for (WholeNode node : members) {
            cluster.await(node.store().write(tables -> OldFormats.withLevel(tables, level)));
        }
        restart(members, older);
        return older;
    }

    private void restart(List<WholeNode> nodes, Release release) {
        nodes.forEach(WholeNode::crash);
        for (WholeNode node : nodes) {
            node.release = release;
            node.start();
        }
        cluster.pass(A_WHILE);
    }

    @ParameterizedTest
    @CsvSource({"0.1.0-M8, 5", "0.1.0-M7, 6"})
    void allNodesAreStoppedAndStartAtTheOldestLevel(String name, int level) {
        runOlder(name, level);

        restart(members, Release.THIS);

        assertThat(members).allSatisfy(node -> {
            assertThat(node.refusedStart).isEmpty();
            assertThat(node.onDisk(OldFormats::level)).isEqualTo(FormatLevel.OLDEST.number());
            assertThat(cluster.read(node, "old")).isEqualTo("kept");
        });
        assertThat(cluster.await(last.levels().finish()).level()).isEqualTo(FormatLevel.NEWEST.number());
    }

    @ParameterizedTest
    @CsvSource({"0.1.0-M8, 5", "0.1.0-M7, 6"})
    void aRollingUpdateIsRefusedAndTheOlderReleaseGoesOn(String name, int level) {
        Release older = runOlder(name, level);

        restart(List.of(last), Release.THIS);

        assertThat(last.isUp()).isFalse();
        assertThat(last.refusedStart.orElseThrow())
                .contains("n1 runs release " + name + " at format level " + level, "stop all nodes", "upgrade finish");
        restart(List.of(last), older);
        assertThat(last.onDisk(OldFormats::level)).isEqualTo(level);
        assertThat(cluster.read(last, "old")).isEqualTo("kept");
    }

    @Test
    void twoNodesThatStartTogetherBothNoticeTheThirdAlthoughItIsPaused() {
        runOlder("0.1.0-M8", 5);
        List<WholeNode> updated = members.subList(0, 2);
        last.life().pause(Duration.ofSeconds(4));

        restart(updated, Release.THIS);

        assertThat(updated)
                .allSatisfy(node -> assertThat(node.refusedStart.orElseThrow()).contains("n3 runs"));
    }

    @Test
    void aMemberThatReturnsWithTheOlderReleaseGetsNoWorkAndHoldsUpNoRestart() {
        Release older = runOlder("0.1.0-M8", 5);
        last.crash();
        restart(members.subList(0, 2), Release.THIS);
        List<Integer> kinds = new ArrayList<>();
        cluster.world.network().watcher = (to, kind, isAnswer, message) -> {
            // A node that starts looks for its twin with a request for its own status.
            if (to.equals(last.id()) && !isAnswer && kind != MessageKind.STATUS.code()) {
                kinds.add(kind);
            }
        };

        restart(List.of(last), older);
        restart(List.of(first), Release.THIS);
        for (int second = 0; second < 30; second++) {
            cluster.put(first, "new", "of second " + second);
            cluster.pass(Duration.ofSeconds(1));
        }

        assertThat(first.refusedStart).isEmpty();
        assertThat(kinds).containsOnly(MessageKind.VIEW_OFFER.code());
        restart(List.of(last), Release.THIS);
        cluster.awaitOne(members);
        assertThat(cluster.read(last, "new")).isEqualTo("of second 29");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void anEmptyNodeNeitherJoinsNorFoundsUntilTheClusterIsUpdated(boolean ownsData) {
        runOlder("0.1.0-M8", 5);
        WholeNode empty = cluster.newNode(false);
        empty.ownsData = ownsData;

        empty.start();
        cluster.pass(Duration.ofMinutes(2));

        Optional<byte[]> joined = empty.onDisk(tables -> tables.setting("cluster"));
        assertThat(joined).isEmpty();
        assertThat(Objects.requireNonNull(first.ownership()).allMembers()).hasSize(3);
        assertThat(cluster.await(empty.cluster().statusAsync()).health().reason())
                .contains("at format level 5", "stop all nodes");
        restart(members, Release.THIS);
        cluster.pass(A_WHILE);
        assertThat(cluster.read(empty, "old")).isEqualTo("kept");
    }
}
