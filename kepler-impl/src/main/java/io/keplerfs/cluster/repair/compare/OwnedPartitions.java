package io.keplerfs.cluster.repair.compare;

import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The partitions that this node owns in a view, and the nodes from which it must learn their references. Immutable. */
final class OwnedPartitions {
    private final RepairContext node;
    private final View view;
    private final @Nullable View before;
    private final boolean followsEviction;
    /** The view as it would be without its drains, if they may be those of nodes that a platform is about to kill. */
    private final @Nullable View withoutDrains;

    private final BitSet owned = new BitSet();
    private final BitSet gained = new BitSet();

    /** Partitions whose earlier owners are unknown, or mostly gone. Any member may know their references. */
    private final BitSet orphaned = new BitSet();

    /** @param informed the last view in which this node knew the references of all its partitions */
    OwnedPartitions(RepairContext node, View view, @Nullable View informed) {
        this.node = node;
        this.view = view;
        this.before = informed != null && informed.clusterId().equals(view.clusterId()) ? informed : null;
        this.followsEviction = before != null && hasEvicted(before, view);
        this.withoutDrains = node.views().candidacy().autopilot().handsOver()
                        && view.members().stream().anyMatch(ViewMember::draining)
                ? view.successor(view.members().stream()
                        .map(member -> member.withDraining(false))
                        .toList())
                : null;
        boolean skippedViews = before == null || view.epoch() > before.epoch() + 1;
        for (int first = 0, end; first < view.ring().partitions(); first = end) {
            end = Math.min(
                    view.ring().rangeEnd(first),
                    (before == null ? view : before).ring().rangeEnd(first));
            if (view.ring().owners(first).contains(node.self())) {
                boolean isNew = !earlierOwners(first).contains(node.self());
                owned.set(first, end);
                gained.set(first, end, isNew);
                orphaned.set(first, end, skippedViews || (isNew && !mostEarlierOwners(first, view::has)));
            }
        }
    }

    View view() {
        return view;
    }

    /** Whether a member of the view before has left without a drain. */
    boolean followsEviction() {
        return followsEviction;
    }

    static boolean hasEvicted(View earlier, View later) {
        return earlier.ids().stream()
                .anyMatch(member -> !later.has(member) && !later.departed().contains(member));
    }

    /** The partitions that this node does not own. */
    BitSet foreign() {
        BitSet foreign = (BitSet) owned.clone();
        foreign.flip(0, view.ring().partitions());
        return foreign;
    }

    /** The partitions that this node shares with each other owner. */
    Map<NodeId, BitSet> shared() {
        return node.byOwner(view, owned);
    }

    /** The partitions whose references this node should take from each member. */
    Map<NodeId, BitSet> sources() {
        Map<NodeId, BitSet> sources = before == null ? new HashMap<>() : node.byOwner(before, gained);
        if (!orphaned.isEmpty()) {
            view.ids()
                    .forEach(member -> sources.computeIfAbsent(member, first -> new BitSet())
                            .or(orphaned));
        }
        sources.keySet().removeIf(source -> source.equals(node.self()) || !view.has(source));
        return sources;
    }

    /** Whether these {@link #sources} together know every reference that a majority of the earlier owners knew. */
    boolean areEnough(Set<NodeId> read) {
        return orphaned.isEmpty()
                ? gained.stream().allMatch(partition -> mostEarlierOwners(partition, read::contains))
                : view.ids().stream().allMatch(member -> member.equals(node.self()) || read.contains(member));
    }

    /**
     * Whether a source counts that was last informed in this epoch. One that had just become an owner may not know its references
     * yet. A node that asks every member waits for nobody, so two nodes never wait for each other.
     */
    boolean mayRelyOn(long informedEpoch) {
        return before == null || !orphaned.isEmpty() || informedEpoch >= before.epoch();
    }

    /** How urgently this node needs a chunk that it has gained. Empty for any other chunk. */
    Optional<Priority> priorityOf(ChunkId chunk) {
        int partition = view.ring().partitionOf(chunk);
        List<NodeId> earlier = earlierOwners(partition);
        // Owners that left the view took their copies with them. A draining owner still has its copy.
        int left = (int) earlier.stream().filter(view::has).count();
        // A cluster that has just grown beyond one node needs more copies than it had before.
        int wanted = Math.max(earlier.size(), view.ring().owners(partition).size());
        Priority priority = before == null ? Priority.UNDER_REPLICATED : Priority.ofCopiesLeft(left, wanted);
        if (!priority.isShort() && isOnlyAtDrainingNodes(partition)) {
            priority = Priority.UNDER_REPLICATED;
        }
        return gained.get(partition) ? Optional.of(priority) : Optional.empty();
    }

    /** Nodes that stop together drain in one view each, so the earlier owners may include some that have nothing yet. */
    private boolean isOnlyAtDrainingNodes(int partition) {
        return withoutDrains != null
                && withoutDrains.ring().owners(partition).stream().allMatch(view::isDraining);
    }

    private List<NodeId> earlierOwners(int partition) {
        return before == null ? List.of() : before.ring().owners(partition);
    }

    private boolean mostEarlierOwners(int partition, Predicate<NodeId> counts) {
        List<NodeId> earlier = earlierOwners(partition);
        return earlier.stream().filter(counts).count() >= Ring.majority(earlier.size());
    }
}
