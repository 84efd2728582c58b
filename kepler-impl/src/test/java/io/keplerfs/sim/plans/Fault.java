package io.keplerfs.sim.plans;

/** The one list of what can go wrong in a {@link Plan}. {@link FaultInjector} makes it happen. */
public enum Fault {
    CRASH,
    /** Crashes a node, whose next starts fail or are short. */
    FAILED_STARTS,
    /** Cuts the power of every node at the moment when a write is acknowledged. */
    POWER_CUT,
    /** Crashes the node that acknowledges the next write, at that moment. */
    DEATH_AT_ACK,
    PAUSE,
    /** A pause of one second, which must fail no call. Several in a row can amount to a longer pause. */
    HICCUP,
    PARTITION,
    /** Cuts the link between two nodes, often in one direction only. */
    CUT_LINK,
    RESETS,
    LATE_REQUESTS,
    SLOW_NETWORK,
    SLOW_PEER,
    /** The failure detector takes living nodes for silent. */
    MISJUDGED,
    SLOW_DISK,
    /** Calls to the disk neither end nor fail for a while. */
    HANGING_DISK,
    /** Writes of chunks fail, although the disk reports free space. */
    FULL_DISK,
    /** The disk reports that it has little or no room, often until the end of the run. */
    SMALL_DISK,
    IO_ERRORS,
    COMMIT_ERROR,
    /** Flips bits in replicas of chunks, even in the last good one. */
    ROT,
    MISDIRECTED_READS,
    /** Damages replicas of manifests, even the last good one. */
    DAMAGED_ROW,
    /** Destroys some disks of a cluster, often a majority. */
    DISK_LOSS,
    /** Puts some nodes back to snapshots of their disks. */
    ROLLBACK,
    /** Starts a snapshot of a node beside it. */
    TWIN,
    CLOCK_JUMP
}
