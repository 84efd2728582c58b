package io.keplerfs.cluster.register;

import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.values.NodeId;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The nodes that own a register. A round succeeds when a majority of every set agrees.
 *
 * @param cluster the cluster of these nodes
 * @param stage number of this ownership: 2e while view e is settled, 2e+1 while ownership moves from view e to e+1
 * @param sets one set of owners normally, two while ownership moves, none if the view does not tell them
 */
public record OwnerSets(UUID cluster, long stage, List<List<NodeId>> sets) {
    /** Says that this node knows no view. Reads and writes wait until it does. */
    public static final OwnerSets UNKNOWN = new OwnerSets(new UUID(0, 0), 0, List.of());

    public OwnerSets {
        sets = sets.size() == 1
                ? List.of(List.copyOf(sets.get(0)))
                : sets.stream().map(List::copyOf).toList();
        if (sets.contains(List.of())) {
            throw new IllegalArgumentException("a set of owners is empty: " + sets);
        }
    }

    /** Every owner once, in the order of the sets. */
    public Set<NodeId> owners() {
        Set<NodeId> owners = new LinkedHashSet<>();
        sets.forEach(owners::addAll);
        return owners;
    }

    public boolean isMajority(Predicate<NodeId> of) {
        for (List<NodeId> set : sets) {
            if (!isMajority(set, of)) {
                return false;
            }
        }
        return !sets.isEmpty();
    }

    boolean isMajorityOfAny(Predicate<NodeId> of) {
        return sets.stream().anyMatch(set -> isMajority(set, of));
    }

    private static boolean isMajority(List<NodeId> owners, Predicate<NodeId> of) {
        int count = 0;
        for (NodeId owner : owners) {
            count += of.test(owner) ? 1 : 0;
        }
        return count >= Ring.majority(owners.size());
    }

    boolean isMajority(Collection<NodeId> of) {
        return isMajority(of::contains);
    }

    /** Says why a write is refused if so many owners have no room. */
    public String describeFull(int count) {
        return "the disks of " + count + " of its " + owners().size()
                + " owners are full. Nothing was changed. Delete files, or add disks or nodes";
    }
}
