package io.keplerfs.node.backup;

import io.keplerfs.cluster.repair.redundancy.SoleHolders;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.function.Supplier;

/** Decides whether a node of a new cluster may try the restore yet. Thread-safe. */
public record RestoreTurn(NodeId self, Supplier<List<MemberInfo>> members, Views views, SoleHolders soleHolders) {
    /** Only the other owners learn when the founder is no sole holder any more, so it leaves the first turn to them. */
    boolean isClusterForming() {
        boolean isAlone = members.get().stream()
                .noneMatch(member -> member.state() == MemberState.ALIVE
                        && member.ownsData()
                        && !member.id().equals(self));
        return !isAlone
                && views.ownership()
                        .filter(now -> now.next().isEmpty()
                                && now.current().owners().stream().noneMatch(soleHolders::hasOnlyReplicas))
                        .flatMap(now -> now.current().member(self))
                        .filter(member -> member.joinedEpoch() > View.FIRST_EPOCH)
                        .isEmpty();
    }
}
