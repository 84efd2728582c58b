package io.keplerfs.sim.plans;

/** What the {@link Operator} of a {@link Plan} sets out to do. */
public enum Order {
    JOIN,
    DRAIN,
    SHRINK,
    /** Starts new nodes, and shrinks the cluster to them as soon as they are listed. */
    MIGRATE,
    /** Takes back the drains that are running, or else a shrink that it has just begun. */
    CANCEL,
    EVICT,
    /** Stops one node for a while, as soon as the cluster says that it is redundant. */
    STOP,
    /** Destroys one disk, as soon as the cluster says that it is redundant. */
    SCRAP,
    /** Forces a view. The operator also does that in any plan if a node advises it. */
    FORCE,
    /** Lets clusters meet that were bootstrapped apart. Without this order they meet when the faults have ended. */
    MERGE,
    /** Updates and downgrades nodes, and holds or raises the format level. */
    UPDATE,
    /** Starts a background job now, or pauses the copies of repair for a while. */
    REPAIR
}
