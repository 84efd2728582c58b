package io.keplerfs.cluster.monitor;

import java.time.Duration;

/** When the other nodes take over the share of a dead member, or why they do not. */
public sealed interface Eviction {
    /**
     * The member is evicted unless it comes back.
     *
     * @param in time that is left, zero if it is over
     */
    record Due(Duration in) implements Eviction {}

    /** The cluster waits for the member, however long that takes. */
    enum Blocked implements Eviction {
        TOO_FEW_NODES,
        TOO_MANY_DEAD,
        WHOLE_ZONE,
        ONLY_REPLICAS,
        NO_ROOM
    }
}
