package io.keplerfs.backup.cluster;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** What a node knows of its cluster without a call. Thread-safe, and never waits. */
public interface OwnCluster {
    /** Empty while the node has no view. */
    Optional<UUID> id();

    /** Whether this node was in that cluster when it merged into the present one. */
    boolean hasMerged(UUID former);

    /** The last view that an operator has forced, 0 for none. */
    long forcedEpoch();

    /** The gossip addresses of the running members that own data, sorted. */
    List<String> addresses();

    /** Whether a running member is known to have the last release, whose mirrors know only the root of a target. */
    boolean runsLastRelease();

    /** As {@link #runsLastRelease}, but also true while a member has not told its release. */
    boolean mayRunLastRelease();

    /** Whether the cluster ends when this node stops. */
    boolean isLastOwner();

    /** Whether the node knows that no restore is due. */
    boolean isOpen();

    /** Is told that {@link BackupKeeper#successor} has changed. */
    void successorChanged();

    /** Empty without discovery. */
    Optional<Memory> memory();

    /** Whether an operator has told this node to adopt a backup that may be that of another environment. */
    boolean hasOrderToAdopt();

    /**
     * What discovery knows of earlier clusters in this environment.
     *
     * @param clusters those with files that it has remembered at any time since this node has started
     */
    record Memory(Optional<Lineage> lineage, Set<UUID> clusters) {}
}
