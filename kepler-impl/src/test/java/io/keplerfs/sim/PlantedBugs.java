package io.keplerfs.sim;

import java.util.Set;
import java.util.stream.Stream;

/**
 * Bugs of the simulated disks and moves, which prove that the simulation finds them. A bug of the protocol is a {@link Patch}.
 *
 * @param disk bugs of every node's disk
 * @param move bugs in the move from one view to the next
 */
record PlantedBugs(Set<SimStore.DiskBug> disk, Set<TransferBug> move) {
    static final PlantedBugs NONE = new PlantedBugs(Set.of(), Set.of());

    /** A bug in the move from one view to the next. */
    enum TransferBug {
        /** While ownership moves, a majority of the old owners is enough. */
        OLD_MAJORITY_ONLY,
        /** A new owner merges from one old owner. */
        ONE_OLD_OWNER,
        /** A new owner merges from old owners that have not entered the transition. */
        UNFENCED,
        /** A new owner refuses merged values below its promise. */
        HEEDS_PROMISES,
        /** A new owner does not take over the promises of the old ones. */
        DROPS_PROMISES,
        /** A new owner counts what it merged below its promise as its own vote. */
        VOTES_FOR_INHERITED,
        /** A new owner keeps its vote for a value although an old owner has promised a later ballot without it. */
        KEEPS_VOTE_BELOW_PROMISE,
        /** The gate does not look at the stage in the transaction. */
        GATE_NOT_IN_TRANSACTION
    }

    static PlantedBugs of(SimStore.DiskBug bug) {
        return new PlantedBugs(Set.of(bug), Set.of());
    }

    static PlantedBugs of(TransferBug bug) {
        return new PlantedBugs(Set.of(), Set.of(bug));
    }

    /** The name of the only bug. */
    String name() {
        return Stream.concat(disk.stream(), move.stream())
                .findFirst()
                .orElseThrow()
                .name();
    }

    boolean has(TransferBug bug) {
        return move.contains(bug);
    }
}
