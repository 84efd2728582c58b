package io.keplerfs.cluster.view;

import com.google.common.collect.Sets;
import io.keplerfs.cluster.view.policy.Autopilot;
import io.keplerfs.cluster.view.policy.DiskRules;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the operator has decided about members that come and go. The same on every node.
 *
 * @param evictAfter time after which a dead member is removed
 * @param replaceSameLabel whether a new node takes the place of a dead member with its label
 * @param minimumOwners owners that must remain when a member is drained or evicted. Empty: as many as copies
 */
public record ViewPolicy(
        Duration evictAfter, boolean replaceSameLabel, OptionalInt minimumOwners, Autopilot autopilot) {
    private DiskRules diskRules(View view) {
        return DiskRules.of(autopilot.disks(), view.replication(), minimumOwners, evictAfter);
    }

    /** Whether the disk of a node that stops is gone. */
    public boolean isStopFinal(View view) {
        return diskRules(view).stopIsFinal();
    }

    /**
     * How long a dead owner stays in the view, if members are evicted early. One that has stopped although the others could spare it
     * wanted to give up its place, and found no room for its data. So its replacement does not wait for its return.
     */
    Duration waitForOwner(View view, boolean hasReplacement, boolean hasStopped) {
        if (!hasReplacement) {
            return diskRules(view).evictAfter();
        }
        return hasStopped && canSpareOwner(view, List.of())
                ? Duration.ZERO
                : diskRules(view).evictForReplacementAfter();
    }

    /** Two owners that wait for a third may become one again. A refusal would leave the other without a majority. */
    boolean allowsDrain(NodeId member, View view) {
        return allowsWithout(member, view) || mayBecomeOne(view);
    }

    private boolean mayBecomeOne(View view) {
        return minimumOwners.isEmpty() && view.owners().size() == 2 && view.replication() > 2;
    }

    /** Whether enough owners remain without this member. */
    boolean allowsWithout(NodeId member, View view) {
        boolean owns = view.owners().contains(member);
        return !owns || view.owners().size() > Math.min(view.replication(), minimumOwners.orElse(view.replication()));
    }

    /**
     * Whether an owner that stops leaves the owners that the autopilot needs, if so many new nodes join. Dead owners count while the others
     * are a majority everywhere, because a second owner that stops without a drain would end that majority.
     */
    boolean allowsDrainForStop(NodeId member, View view, Set<NodeId> dead, int joining, boolean insists) {
        int floor = insists && !isStopFinal(view)
                ? fewestOwnersOfOrder(view)
                : diskRules(view).fewestOwners();
        List<NodeId> others =
                view.owners().stream().filter(owner -> !owner.equals(member)).toList();
        long living = others.stream().filter(owner -> !dead.contains(owner)).count();
        if (joining > 0 || living == others.size()) {
            return living + joining >= floor;
        }
        List<ViewMember> drained = view.members().stream()
                .map(each -> each.id().equals(member) ? each.withDraining(true) : each)
                .toList();
        return others.size() >= floor && hasMajorities(Ownership.settled(view.successor(drained)), dead);
    }

    /** The owners that {@link #allowsDrain} leaves. */
    private int fewestOwnersOfOrder(View view) {
        return mayBecomeOne(view) ? 1 : Math.min(view.replication(), minimumOwners.orElse(view.replication()));
    }

    /** Whether the floor of the autopilot holds without one dead owner. Further dead ones count, so that each new node takes one place. */
    boolean canSpareOwner(View view, List<ViewMember> joining) {
        return view.owners().size() - 1 + joining.size() >= diskRules(view).fewestOwners();
    }

    /** Whether every partition and the voters have a living majority, so that the next view can settle. */
    static boolean hasMajorities(Ownership ownership, Set<NodeId> dead) {
        return !ownership.lacksMajority(Sets.difference(ownership.allMembers(), dead));
    }

    /** Whether a zone with owners has neither a living member nor a new node. The cause is then probably the network. */
    static boolean hasLostZone(View view, Set<NodeId> dead, List<ViewMember> joining) {
        Set<String> living = Stream.concat(view.members().stream(), joining.stream())
                .filter(member -> !dead.contains(member.id()))
                .map(ViewMember::zone)
                .collect(Collectors.toSet());
        return view.members().stream().anyMatch(member -> !member.draining() && !living.contains(member.zone()));
    }
}
