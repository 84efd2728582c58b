package io.keplerfs.cluster.autopilot;

/** Where the stop of a node stands. {@link Departure} finds the state, and acts on it. */
enum StopState {
    /** The node is outside the view, but has promised to join. */
    MAY_BE_JOINING(false),
    /** Enough owners remain, and the node asks for its drain. */
    ASKING_FOR_DRAIN(false),
    /** Enough owners remain once the new nodes have joined. */
    AWAITING_NEW_NODES(false),
    /** The node has been told to drain, and waits for a new node to start. */
    AWAITING_SUCCESSOR(false),
    /** The node keeps its place, and first sends its fast writes and their chunks. */
    DELIVERING(false),
    DRAINING(false),
    /** The node has nothing to hand over. */
    OUTSIDE(true),
    HANDED_OVER(true),
    /** Only dead or full owners hold the drain up. */
    HANDED_TO_LIVING(true),
    /** The others have evicted the node during its drain. */
    EVICTED(true),
    DRAIN_CANCELLED(true),
    /** No view can be agreed, probably because all nodes are stopping. */
    NO_MAJORITY(true),
    KEEPS_PLACE(true);

    /** Whether the node may be closed. */
    final boolean isFinal;

    StopState(boolean isFinal) {
        this.isFinal = isFinal;
    }
}
