package io.keplerfs.cluster.view.policy;

import io.keplerfs.values.Disks;
import java.time.Duration;
import java.util.OptionalInt;

/**
 * Says what the kind of disks decides. {@code ViewPolicy} applies these rules to a view.
 *
 * <pre>
 *                                           lasting                          temporary
 * an owner stops, and enough others remain  it hands its data over           the same
 * an owner stops, and fewer remain          it keeps its place               it hands over, down to one owner
 * an owner is dead, and a new node waits    it is evicted after 60 s         the same
 * it has stopped, and could not hand over   a new node replaces it at once   the same
 * an owner is dead, and none waits          it is evicted after evictAfter   it is evicted after 60 s
 * </pre>
 *
 * Both kinds begin in the same way: the first node bootstraps the cluster alone, unless the registry remembers one with files.
 *
 * @param fewestOwners the owners that a stop or an eviction must leave
 * @param stopIsFinal whether a node that stops takes its disk with it. Its stop then also removes owners that are dead or stopping
 */
public record DiskRules(int fewestOwners, boolean stopIsFinal, Duration evictForReplacementAfter, Duration evictAfter) {
    /** @param replicas the replication factor of the cluster */
    public static DiskRules of(Disks disks, int replicas, OptionalInt minimumOwners, Duration evictAfter) {
        Duration early = Autopilot.early(evictAfter);
        return switch (disks) {
            case LASTING -> new DiskRules(minimumOwners.orElse(replicas), false, early, evictAfter);
            case TEMPORARY -> new DiskRules(minimumOwners.orElse(1), true, early, early);
        };
    }
}
