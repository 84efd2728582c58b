package io.keplerfs.repair;

import io.keplerfs.loop.Loop;
import io.keplerfs.replication.ChunkHandoff;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.view.Ownership;
import io.keplerfs.view.View;
import io.keplerfs.view.ViewMember;
import io.keplerfs.view.Views;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Groups the parts of a node that its repair jobs share.
 *
 * @param loop runs every job
 * @param rpc sends requests to other nodes
 * @param store this node's disk
 * @param views which nodes own which chunks
 * @param handoff queues hints for owners that lack a chunk
 */
public record RepairContext(Loop loop, Rpc rpc, Store store, Views views, ChunkHandoff handoff) {
    NodeId self() {
        return rpc.self();
    }

    /** The current view. Empty while ownership is moving and before this node has a view. */
    Optional<View> settledView() {
        return views.ownership().filter(ownership -> ownership.next().isEmpty()).map(Ownership::current);
    }

    /** The nodes that must hold a copy of the chunk in this view. */
    static List<NodeId> owners(View view, ChunkId chunk) {
        return view.ring().owners(view.ring().partitionOf(chunk));
    }

    /** Those of the partitions that each other node owns in this view. */
    Map<NodeId, BitSet> byOwner(View view, BitSet partitions) {
        Map<NodeId, BitSet> owned = new HashMap<>();
        for (int first = partitions.nextSetBit(0), end; first >= 0; first = partitions.nextSetBit(end)) {
            end = Math.min(view.ring().rangeEnd(first), partitions.nextClearBit(first));
            for (NodeId owner : view.ring().owners(first)) {
                owned.computeIfAbsent(owner, none -> new BitSet()).set(first, end);
            }
        }
        owned.remove(self());
        return owned;
    }

    boolean isDraining(View view) {
        return view.member(self()).filter(ViewMember::draining).isPresent();
    }

    /** Whether this stage is still the current one. */
    boolean isIn(long stage) {
        return views.ownership().filter(now -> now.stage() == stage).isPresent();
    }
}
