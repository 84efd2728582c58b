package io.keplerfs.sim.platform;

/**
 * What a cluster promises to a platform. Messages count the laws from 1.
 *
 * <p>The laws leave out the known limitations L23 and L24. They excuse only an outage (docs/guarantees.md#two-owners-down), a killed
 * majority (docs/guarantees.md#two-disks-lost), the fast writes of a killed instance (docs/guarantees.md#fast-writes), and two clusters
 * that have yet to merge (docs/guarantees.md#suspending-events).
 */
enum Law {
    /** A Spring application whose start fails never becomes an owner, and no node joins once it is closing. */
    FAILED_START,
    /** With autopilot or Spring, a process that ends within seconds never becomes an owner. */
    SHORT_LIFE,
    /** With autopilot, clean stops lose nothing and need no command, if the expected instances keep running. */
    CLEAN_STOP,
    /** With autopilot, a replacement restores the cluster, and never makes it weaker. */
    REPLACEMENT,
    /** All instances can stop and return with their disks, even if a drain was cut off. */
    RETURN,
    /** No cluster is founded while a member answers at any address in the table. */
    ONE_CLUSTER,
    /** Empty instances found no cluster if the database remembers one. */
    MEMORY,
    /** A restart with the same disk is quick at any address, and logs no warning. */
    QUIET_RESTART,
    /** If files are unavailable or may be lost, health and log say so. */
    HONEST_HEALTH,
    /** An automatic eviction never fills the other disks. */
    ROOM,
    /** Readiness never blocks the deploy that cures full disks. */
    CURABLE_WAIT,
    /** A rolling deploy can introduce the cluster, and a founder that dies blocks nobody for more than a minute. */
    INTRODUCTION,
    /** With temporary disks, a clean stop never ends the majority while some instance stays. */
    MAJORITY_STAYS,
    /** An outage of files is no outage of the application, and blocks no instance that brings its disk back. */
    APPLICATION_STAYS,
    /** With {@code backup}, a target that is down delays no start of a cluster that has its files, and shows in health. */
    BACKUP,
    /** An empty cluster restores its own backup before it gets ready, and no call sees a half-restored bucket. */
    RESTORE,
    /** A cluster neither restores nor writes a backup that its secret and its database do not prove to be its own. */
    OWN_BACKUP,
    /** A cluster never restores while its predecessor may run. */
    PREDECESSOR,
    /** With temporary disks and a backup, a kill of all instances at any moment loses no acknowledged change, also while the target is down. */
    SAVED_WRITES,
    /** A restore brings back every bucket with its settings, its quota and its mirror, and the access keys. It brings none that was deleted. */
    WHOLE_CLUSTER,
    /** A restored cluster has the same buckets, settings, versions, ids, dates, notes, holds, tokens, quotas and access keys. */
    SAME_STORE,

    /** While the target refuses the backup, a new instance stays unready and says why. It gets ready by itself when the refusal ends. */
    REFUSED_BACKUP;

    @Override
    @SuppressWarnings("EnumOrdinal") // the order of the laws is their numbering
    public String toString() {
        return "law " + (ordinal() + 1);
    }
}
