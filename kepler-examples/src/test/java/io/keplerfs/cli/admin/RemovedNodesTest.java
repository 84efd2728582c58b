package io.keplerfs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Member;
import io.keplerfs.admin.FakeCluster;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RemovedNodesTest {
    @Test
    void theStatusNamesARemovedNodeForAsLongAsItsLabelIsKnown() {
        Member remembered = FakeCluster.member(4, MemberState.LEFT, false);
        NodeId forgotten = FakeCluster.id(5);
        ViewStatus view = new ViewStatus(7, true, 3, 0, List.of(), List.of(remembered.id(), forgotten), "");

        assertThat(new ViewText(view, Map.of(remembered.id(), remembered.label())).forStatus(List.of(remembered), 1))
                .contains(remembered.label() + " (" + remembered.id() + "), " + forgotten);
    }
}
