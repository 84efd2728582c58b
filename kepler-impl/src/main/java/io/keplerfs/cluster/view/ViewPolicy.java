package io.keplerfs.cluster.view;

import com.google.common.collect.Sets;
import io.keplerfs.cluster.view.policy.Autopilot;
import io.keplerfs.cluster.view.policy.DiskRules;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
    public ViewPolicy(Duration evictAfter, boolean replaceSameLabel, OptionalInt minimumOwners) {
        this(evictAfter, replaceSameLabel, minimumOwners, Autopilot.OFF);
    }

    /** Empty unless the kind of disks is set. */
    Optional<DiskRules> diskRules(View view) {
        return autopilot
                .disks()
                .map(disks -> DiskRules.of(disks, view.replication(), autopilot.floor(), minimumOwners, evictAfter));
    }

    /** Whether the disk of a node that stops is gone. */
    public boolean isStopFinal(View view) {
        return diskRules(view).filter(DiskRules::stopIsFinal).isPresent();
    }

    /** How long a dead owner stays in the view of an autopilot. */
    Duration waitForOwner(View view, boolean hasReplacement, boolean hasLostZone) {
        // Without the kind of disks, a replacement in another zone waits for the return of the old one.
        return diskRules(view)
                .map(rules -> hasReplacement ? rules.evictForReplacementAfter() : rules.evictAfter())
                .orElse(hasLostZone ? evictAfter : Autopilot.early(evictAfter));
    }

    /** Two owners that wait for a third may become one again. A refusal would leave the other without a majority. */
    boolean allowsDrain(NodeId member, View view) {
        return allowsWithout(member, view)
                || (minimumOwners.isEmpty() && view.owners().size() == 2 && view.replication() > 2);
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
    boolean allowsDrainForStop(NodeId member, View view, Set<NodeId> dead, int joining, int ownersAtStop) {
        int floor = diskRules(view)
                .map(DiskRules::fewestOwners)
                .orElseGet(
                        () -> floorForStop(Math.min(ownersAtStop, view.owners().size())));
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

    /**
     * One of two owners is no majority, so it could neither serve calls nor admit a replacement. Nodes that join so few owners during the
     * stop do not bring the floor back, because they have no replicas yet.
     */
    private int floorForStop(int fewestOwners) {
        return autopilot.floor() == 2 || fewestOwners <= 2 ? minimumOwners.orElse(1) : autopilot.floor();
    }

    /** Whether the floor of the autopilot holds without one dead owner. Further dead ones count, so that each new node takes one place. */
    boolean canSpareOwner(View view, List<ViewMember> joining) {
        return view.owners().size() - 1 + joining.size()
                >= diskRules(view).map(DiskRules::fewestOwners).orElse(autopilot.floor());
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
