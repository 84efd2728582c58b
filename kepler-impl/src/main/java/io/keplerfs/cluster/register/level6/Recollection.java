package io.keplerfs.cluster.register.level6;

import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** What the owners know about an earlier attempt of a write. They answer from their {@link OlderWrites} too, and promise nothing. */
public enum Recollection {
    /** No majority can have accepted the write. */
    NONE,
    /** A majority remembers the write. */
    CHOSEN,
    /** A majority may have accepted the write. */
    PERHAPS;

    /**
     * A silent owner is in neither set, because it may have forgotten the write.
     *
     * @param sure the owners that have certainly never accepted the write
     */
    public static Recollection of(List<List<NodeId>> ownerSets, Set<NodeId> sure, Set<NodeId> remembering) {
        if (ownerSets.stream().allMatch(owners -> isMajority(owners, remembering::contains))) {
            return CHOSEN;
        }
        boolean mayBeChosen = ownerSets.stream().anyMatch(owners -> isMajority(owners, owner -> !sure.contains(owner)));
        return mayBeChosen ? PERHAPS : NONE;
    }

    private static boolean isMajority(List<NodeId> owners, Predicate<NodeId> which) {
        return owners.stream().filter(which).count() >= Ring.majority(owners.size());
    }
}
