package io.keplerfs.cluster.monitor;

import io.keplerfs.ClusterStatus;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The cluster at one moment, as one node sees it.
 *
 * @param status members and health
 * @param roles role of each member of the status
 * @param reports answers of the members. A silent member has none, and neither has one of an older version
 * @param evictions what will happen to each dead member of the view
 * @param removable members without which enough owners remain, so that an operator may drain or evict them
 * @param longestSuspicion time within which a suspect is alive again or dead, if the membership knows one
 * @param repair copies that are missing or moving
 * @param upgrade format level, and releases of the members
 */
public record ClusterSnapshot(
        ClusterStatus status,
        Map<NodeId, Role> roles,
        Map<NodeId, NodeReport> reports,
        Map<NodeId, Eviction> evictions,
        Set<NodeId> removable,
        Optional<Duration> longestSuspicion,
        RepairSummary repair,
        UpgradeStatus upgrade) {

    /** What a member is to the view, whether it answers or not. */
    public enum Role {
        /** It waits to be let in, or ownership is moving to it. */
        JOINING,
        ACTIVE,
        DRAINING,
        /** It serves calls, and never owns data. */
        STATELESS,
        /** It was drained or evicted. */
        GONE
    }
}
