package io.keplerfs.cluster.register;

import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;

/**
 * Tells which ownership stage this node has entered, so that requests of other stages are refused. The {@code view}
 * package implements it. Thread-safe. See docs/internals/protocol.md#stages.
 */
public interface OwnershipStageGate {
    /**
     * Returns the stage that this owner has entered, as this very transaction sees it. After the owner has durably
     * entered a stage, it must never apply an accept of an earlier one. 0 without a view, and between two stages.
     */
    long stage(Store.Snapshot transaction);

    /**
     * Is told that a peer has sent a request of a later stage, which was refused. This node should ask the peer for its
     * view. Returns at once.
     */
    void peerIsAhead(NodeId peer, long stage);

    /**
     * Whether a request of this peer may be meant for another cluster. That cluster can list this node too, and count its stages and
     * epochs alike, so the request must be refused. This node should then ask the peer for its view.
     *
     * @param isVote whether the request is about the register of a view
     */
    default boolean mayBeOfAnotherCluster(NodeId peer, boolean isVote) {
        return false;
    }

    /** When another cluster has last joined this one, in milliseconds of the cluster's time. It is 0 if this node knows of none. */
    default long mergedMillis() {
        return 0;
    }
}
