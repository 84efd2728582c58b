package io.keplerfs.cluster.repair.ownership;

import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.space.Handover;
import io.keplerfs.cluster.view.FormerRegisters;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.RegisterTransfer;
import io.keplerfs.cluster.view.Views;

/**
 * Lists what a node does when a member joins, drains or is evicted, in the order in which it happens. Confined to the loop.
 *
 * <p>Before that, {@code ViewProposer} has had the next view agreed, and {@code Views} has stored it. A node may hear of a stage
 * twice or miss it, so each step works from the present ownership alone.
 */
public record OwnershipChange(
        Views views,
        RegisterTransfer registers,
        AntiEntropy antiEntropy,
        Handover handover,
        Drain drain,
        FormerRegisters formerRegisters) {

    /** Continues a change that began before a restart, and follows all later ones. Call once, on the loop. */
    public void start() {
        views.onChange(this::follow);
        views.ownership().ifPresent(this::follow);
    }

    private void follow(Ownership now) {
        // 1. Ownership moves. Writes go to old and new owners, and nothing is collected.
        //    New owners read the registers of the old ones. When enough have, the view is settled.
        registers.resume();

        // 2. New owners take the references of the old ones, and former owners offer theirs.
        //    The replication queue of each new owner fetches the bytes, the most urgent first.
        //    The collector goes on when a majority of the owners has its references.
        antiEntropy.advance();

        // 3. A draining node leaves the view when the owners have everything.
        drain.follow(now);

        // 4. Any other former owner keeps its copies for an hour. It frees them when the owners have hashed theirs.
        handover.postpone();

        // 5. It frees its registers after half an hour, when the owners show the same ballots or later ones.
        formerRegisters.follow(now);
    }
}
