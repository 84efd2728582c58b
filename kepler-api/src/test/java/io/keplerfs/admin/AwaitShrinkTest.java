package io.keplerfs.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.Mockito.CALLS_REAL_METHODS;
import static org.mockito.Mockito.doNothing;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;

import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ViewStatus.Member;
import io.keplerfs.admin.ViewStatus.State;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Proves that only a finished drain ends the wait for a node. */
class AwaitShrinkTest {
    private static final NodeId KEPT = id("kept");
    private static final NodeId OLD = id("old");
    private static final ViewStatus DRAINING = view(List.of(), member("old", State.DRAINING));

    private static NodeId id(String label) {
        return new NodeId(new UUID(0, label.hashCode()));
    }

    private static Member member(String label, State state) {
        return new Member(id(label), label, "", 1, state, -1);
    }

    private static ViewStatus view(List<NodeId> departed, Member... others) {
        List<Member> members = new ArrayList<>(List.of(others));
        members.add(member("kept", State.ACTIVE));
        return new ViewStatus(2, true, 3, 0, members, departed, "");
    }

    private static ClusterViews reporting(ViewStatus first, ViewStatus later) throws KeplerException {
        ClusterViews views = mock(ClusterViews.class, CALLS_REAL_METHODS);
        doReturn(first).doReturn(later).when(views).status();
        doNothing().when(views).drainAllBut(List.of(KEPT));
        return views;
    }

    @Test
    void aDrainedNodeHasHandedOverOnceTheViewIsSettled() throws Exception {
        assertThat(DRAINING.hasHandedOver(OLD, "old")).isFalse();
        ViewStatus leaving = new ViewStatus(3, false, 3, 0, List.of(member("old", State.LEAVING)), List.of(OLD), "");
        assertThat(leaving.hasHandedOver(OLD, "old")).isFalse();
        assertThat(view(List.of(OLD)).hasHandedOver(OLD, "old")).isTrue();
        reporting(DRAINING, view(List.of(OLD))).shrinkTo(List.of(KEPT));
    }

    @Test
    void aNodeThatCannotTellItsProgressCountsWithItsLastNumber() throws Exception {
        ViewStatus counted = view(List.of(), new Member(OLD, "old", "", 1, State.DRAINING, 12));
        ClusterViews views = mock(ClusterViews.class, CALLS_REAL_METHODS);
        doReturn(counted, DRAINING, view(List.of(OLD))).when(views).status();
        List<Long> progress = new ArrayList<>();

        views.awaitShrinkTo(List.of(KEPT), DRAINING, progress::add);

        assertThat(progress).containsExactly(12L, 12L);
    }

    @Test
    void anEvictionFailsTheWait() throws Exception {
        ClusterViews views = reporting(DRAINING, view(List.of()));
        assertThatThrownBy(() -> views.awaitShrinkTo(List.of(KEPT), left -> {}))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContainingAll("node old was evicted", "Keep its disk");
    }

    @Test
    void anEvictionRightAfterTheOrderFailsTheShrink() throws Exception {
        ClusterViews views = reporting(view(List.of(), member("old", State.ACTIVE)), view(List.of()));
        assertThatThrownBy(() -> views.shrinkTo(List.of(KEPT))).hasMessageContaining("node old was evicted");
    }

    @Test
    void aDeadOwnerThatTheShrinkItselfHasEvictedDoesNotFailIt() throws Exception {
        ViewStatus shrunk = new ViewStatus(3, true, 3, 0, List.of(member("kept", State.ACTIVE)), List.of(), "");
        ClusterViews views = reporting(view(List.of(), member("old", State.ACTIVE)), shrunk);

        assertThatCode(() -> views.shrinkTo(List.of(KEPT))).doesNotThrowAnyException();
    }

    @Test
    void aNodeThatHasJoinedMeanwhileIsNotAmongThoseThatCanBeStopped() throws Exception {
        ClusterViews views = reporting(DRAINING, view(List.of(OLD), member("new", State.ACTIVE)));
        assertThatThrownBy(() -> views.shrinkTo(List.of(KEPT))).hasMessageContaining("node new owns data");
    }
}
