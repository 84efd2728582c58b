package io.keplerfs.cluster.register;

import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The nodes that may have a copy of a register, by the newest ownership that this node has heard of.
 *
 * @param ownerSets a majority of each set has accepted every value that was chosen. While ownership moves, these are the old owners
 * @param members all that may have a copy. Former owners keep theirs for a while
 * @param evicted the members that the next view leaves out. Their rows are set aside if they return
 * @param hasEnded whether the cluster joins another one
 * @param takesWrites whether this node can write the register in this stage
 */
public record RegisterHolders(
        UUID cluster,
        long stage,
        List<List<NodeId>> ownerSets,
        Set<NodeId> members,
        Set<NodeId> evicted,
        boolean hasEnded,
        boolean takesWrites) {

    /** For a row of this node on which no node relies. */
    public static RegisterHolders none(UUID cluster, long stage) {
        return new RegisterHolders(cluster, stage, List.of(), Set.of(), Set.of(), false, false);
    }

    boolean isOwner(NodeId node) {
        return ownerSets.stream().anyMatch(owners -> owners.contains(node));
    }
}
