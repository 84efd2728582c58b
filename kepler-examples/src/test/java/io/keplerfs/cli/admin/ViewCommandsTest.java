package io.keplerfs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.FakeCluster;
import io.keplerfs.admin.FakeViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.admin.ViewStatus.State;
import io.keplerfs.cli.Terminal;
import io.keplerfs.cli.Terminal.Result;
import io.keplerfs.values.MemberState;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the commands about members say what has happened, what is at risk, and what to run next. */
class ViewCommandsTest {
    private final Terminal terminal = new Terminal();

    @Test
    void aMergeNeedsTheIdOfTheOtherCluster() {
        String other = "2f1c0e64-6d5b-4c8e-9d0a-0f6a3f7b1c22";
        assertThat(terminal.run("merge", "node-b").exitCode()).isEqualTo(2);
        assertThat(terminal.run("merge", other).out()).contains("The merge with cluster " + other + " is ordered");
    }

    @Test
    void aShrinkNamesTheRemovedNodesAndSaysThatTheirDisksMayBeWiped() {
        assertThat(terminal.run("shrink", "--keep", "node-a").out())
                .contains("node-gone (" + FakeViews.GONE + "), node-b (" + FakeViews.TWO + ")")
                .containsSubsequence("Stop the removed nodes (node-b)", "wipe their disks", "1 replica instead of 3");
    }

    @Test
    void aShrinkAllowsNoWipeOfANodeThatItHasEvicted() {
        terminal.cluster().views().hasDeadOwner = true;

        Result shrunk = terminal.run("shrink", "--keep", "node-a");

        assertThat(shrunk.out())
                .containsSubsequence(
                        "Stop the removed nodes (node-b)", "wipe their disks", "node-c", "Keep their disks");
        assertThat(shrunk.err()).doesNotContain("can be stopped: node-b, node-c");
    }

    @Test
    void aDrainedNodeDoesNotCallTheOthersRedundantUnchecked() throws Exception {
        terminal.cluster().views().drained.add(terminal.cluster().status().self());

        Result result = terminal.run("status", "--await-redundant", "3");

        assertThat(result.exitCode()).isEqualTo(5);
        assertThat(result.err()).contains("was drained", "1 of 3 nodes own data");
    }

    @Test
    void aShrinkThatFailsOrDrainsNobodyAllowsNoWipe() {
        terminal.cluster().views().evictsInstead = true;
        Result failed = terminal.run("shrink", "--keep", "node-a");
        assertThat(failed.err()).contains("Wipe no disk").doesNotContain("Try again");
        assertThat(failed.out()).isEmpty();

        assertThat(new Terminal().run("shrink", "--keep", "node-a,node-b").out())
                .contains("no node was drained", "Keep the disk")
                .doesNotContain("wipe");
    }

    @Test
    void onlyADrainThatHasEndedAllowsAWipe() {
        assertThat(terminal.run("drain", "node-b").out())
                .contains("Keep its disk until 'kepler drain " + FakeViews.TWO + " --wait'")
                .doesNotContain("wipe");
        assertThat(terminal.run("evict", "node-b").out())
                .contains("Keep its disk until 'kepler status --await-redundant 3'");
        assertThat(terminal.run("drain", "--wait", FakeViews.GONE.toString()).out())
                .containsSubsequence("Stop node-gone", "wipe its disk");
    }

    @Test
    void theStatusNamesARemovedNodeThatOnlyTheStoreRemembers() {
        assertThat(terminal.run("status").out()).contains("node-gone (" + FakeViews.GONE + ")");
    }

    /** A later node of that name may have been evicted, so the name must not pass for a finished drain. */
    @Test
    void theNameOfARemovedNodeIsRefusedWithItsId() {
        Result refused = terminal.run("drain", "node-gone", "--wait");

        assertThat(refused.exitCode()).isEqualTo(3);
        assertThat(refused.err())
                .contains("was drained and removed", "'kepler drain " + FakeViews.GONE + " --cancel'")
                .doesNotContain("bucket");
    }

    @Test
    void aForcedViewSaysWhatIsLostAndWhatToRunNext() {
        assertThat(terminal.run("force-view", "--survivors", "node-a", "--i-accept-data-loss")
                        .out())
                .containsSubsequence(
                        "continues with node-a, and without node-b",
                        "are lost",
                        "'kepler repair missing --wait'",
                        "--await-redundant 3",
                        "'kepler mirror adopt'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "force-view --survivors node-a --i-accept-data-loss",
                "drain node-a",
                "evict node-a",
                "shrink --keep node-a"
            })
    void aNodeWithoutAClusterSaysSo(String command) {
        terminal.cluster().views().hasJoined = false;

        Result refused = terminal.run(command.split(" "));

        assertThat(refused.exitCode()).isEqualTo(3);
        assertThat(refused.err())
                .contains("has not joined a cluster yet", "Nothing changed")
                .doesNotContain("view 0");
    }

    @Test
    void theStatusSaysWhatToDoBeforeANodeMayBeStopped() {
        assertThat(status(3, State.ACTIVE, MemberState.DEAD)).contains("Start node-2 again");
        assertThat(status(3, State.DRAINING, MemberState.ALIVE)).contains("'kepler drain node-2 --wait'");
        assertThat(status(4, State.JOINING, MemberState.ALIVE))
                .contains("--await-redundant 4")
                .doesNotContain("Add nodes");
        assertThat(status(2, State.ACTIVE, MemberState.ALIVE)).contains("Add nodes until there are 3");
    }

    @Test
    void theStatusDoesNotCallAnOutageARisk() {
        assertThat(status(3, State.ACTIVE, MemberState.DEAD, 1)).contains("If another node stops");
        assertThat(status(2, State.ACTIVE, MemberState.DEAD, 0))
                .contains("failing already", "Start node-2 again")
                .doesNotContain("may fail");
    }

    private static String status(int nodes, State roleOfSecond, MemberState stateOfSecond) {
        return status(nodes, roleOfSecond, stateOfSecond, 1);
    }

    private static String status(int nodes, State roleOfSecond, MemberState stateOfSecond, double writableShare) {
        List<ViewStatus.Member> members = IntStream.rangeClosed(1, nodes)
                .mapToObj(n -> new ViewStatus.Member(
                        FakeCluster.id(n), "node-" + n, "", 1, n == 2 ? roleOfSecond : State.ACTIVE, -1))
                .toList();
        return new ViewText(new ViewStatus(7, true, 3, 0, members, List.of(), "an obstacle"), Map.of())
                .forStatus(List.of(FakeCluster.member(2, stateOfSecond, true)), writableShare);
    }
}
