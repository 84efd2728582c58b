package io.keplerfs.cluster.view;

import com.google.common.collect.Maps;
import io.keplerfs.cluster.monitor.Eviction;
import io.keplerfs.cluster.ring.RingMember;
import io.keplerfs.cluster.view.policy.Autopilot;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the members of the next view from what the membership says. Every live node is a member, with its present
 * zone, weight, label and address. A member that has been dead for long enough is evicted.
 *
 * <p>A new node with the label of a dead member takes its place at once. So a node that lost its disk costs the cluster
 * no owner. While the member with this label answers, the new node stays out.
 *
 * <p>If the {@link Autopilot} evicts early, any new node waits outside the view while an owner is dead, and then takes its place. If it joined beside
 * the dead one and was stopped again, two owners of some files would be missing.
 */
final class NextView {
    /** If more than one member in this many is dead at the same time, the cause is probably the network. */
    static final int LARGEST_DEAD_FRACTION = 4;

    /** The owners need some seconds in each view to learn what they lack, and to fetch that from each other. */
    private static final Duration WARN_OF_CUT_DRAINS_AFTER = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(NextView.class);

    private final ViewPolicy policy;
    private final Predicate<NodeId> hasOnlyReplicas;
    /** Since when each member has been dead without a break. A restart counts from zero, which only delays an eviction. */
    private final Map<NodeId, Long> deadSinceNanos = new HashMap<>();
    /** How many owners the view had when each of them died. A further one is its replacement. */
    private final Map<NodeId, Integer> ownersAtDeath = new HashMap<>();
    /** The dead members that have announced their stop. */
    private Set<NodeId> stopped = Set.of();
    /** New nodes that the log has named, because a live member has their label. */
    private final Set<NodeId> keptOut = new HashSet<>();

    /** The nodes that want to join, as of the last {@link #noteDeaths}. */
    private List<ViewMember> waiting = List.of();

    private @Nullable Shortage shortage;

    private Autopilot.Replicas replicas = Autopilot.Replicas.AWAITED;
    private long replicasEpoch;
    private long replicasSinceNanos;
    private long warnedEpoch;

    /** The other disks cannot take the share of a dead owner. That holds in one view, and until another node wants to join. */
    private record Shortage(long epoch, List<ViewMember> waiting) {}

    NextView(ViewPolicy policy, Predicate<NodeId> hasOnlyReplicas) {
        this.hasOnlyReplicas = hasOnlyReplicas;
        this.policy = policy;
    }

    /** @param members the members that the membership knows */
    void noteDeaths(View view, Map<NodeId, MemberInfo> members, NodeId self, long nowNanos) {
        Set<NodeId> dead = view.ids().stream()
                .filter(id -> !id.equals(self) && isDead(members.get(id)))
                .collect(Collectors.toSet());
        deadSinceNanos.keySet().retainAll(dead);
        dead.forEach(id -> deadSinceNanos.putIfAbsent(id, nowNanos));
        ownersAtDeath.keySet().retainAll(dead);
        dead.forEach(id -> ownersAtDeath.putIfAbsent(id, view.owners().size()));
        stopped = members.values().stream()
                .filter(info -> info.state() == MemberState.LEFT)
                .map(MemberInfo::id)
                .collect(Collectors.toSet());
        waiting = admissible(view, members);
    }

    /** Is told whether the eviction that is due in this view fits on the other disks. Returns whether that is news. */
    boolean noteRoom(View view, boolean fits) {
        boolean isNews = fits == lacksRoom(view, waiting);
        shortage = fits ? null : new Shortage(view.epoch(), waiting);
        return isNews;
    }

    boolean lacksRoom(View view) {
        return lacksRoom(view, waiting);
    }

    private boolean lacksRoom(View view, List<ViewMember> joining) {
        return shortage != null
                && shortage.epoch() == view.epoch()
                && shortage.waiting().containsAll(joining);
    }

    /** Whether the next view depends on {@link #noteReplicas}. */
    boolean awaitsReplicas(View view) {
        return policy.autopilot().evictsEarly()
                && deadSinceNanos.keySet().stream().anyMatch(view::isDraining);
    }

    void noteReplicas(View view, Autopilot.Replicas found, long nowNanos) {
        if (found != replicas || view.epoch() != replicasEpoch) {
            replicasSinceNanos = nowNanos;
        }
        replicas = found;
        replicasEpoch = view.epoch();
        if (found == Autopilot.Replicas.AWAITED
                && nowNanos - replicasSinceNanos >= WARN_OF_CUT_DRAINS_AFTER.toNanos()) {
            warnOfCutDrains(view);
        }
    }

    /** Warns once in a view if the owners lack chunks, and so many members have died in their drains that only they may have them. */
    private void warnOfCutDrains(View view) {
        List<String> cutOff = view.members().stream()
                .filter(ViewMember::draining)
                .filter(member -> deadSinceNanos.containsKey(member.id()))
                .map(ViewMember::label)
                .sorted()
                .toList();
        if (cutOff.size() > view.replication() / 2 && warnedEpoch != view.epoch()) {
            warnedEpoch = view.epoch();
            log.warn(
                    "{} stopped before the end of the hand-over, so some files may be unavailable. If the disks still exist, start these nodes again, and give their next stop more time",
                    cutOff);
        }
    }

    /**
     * A member that the membership does not know counts as dead, so every proposer evicts a lost member in the end. So does one
     * that has left, because a planned stop without a drain is a restart.
     */
    static boolean isDead(@Nullable MemberInfo info) {
        return info == null || info.state() == MemberState.DEAD || info.state() == MemberState.LEFT;
    }

    /** Returns the members of the next view by id, or those of the current view if nothing changes. */
    List<ViewMember> after(View current, Map<NodeId, MemberInfo> members, long nowNanos) {
        Map<NodeId, Eviction> fates = new LinkedHashMap<>(evictions(current, admissible(current, members), nowNanos));
        Optional<NodeId> evicted = evictable(fates);
        List<ViewMember> next = new ArrayList<>();
        for (ViewMember member : current.members()) {
            MemberInfo info = members.get(member.id());
            if (!evicted.equals(Optional.of(member.id()))) {
                next.add(info != null && canJoin(info) ? member.refreshed(info) : member);
            }
        }
        // While a dead owner remains, new nodes get only the place that this view frees.
        int places = evicted.filter(id -> !current.isDraining(id)).isPresent() ? 1 : 0;
        evicted.ifPresent(fates::remove);
        boolean awaitsEviction = awaitsEviction(current, fates);
        for (ViewMember joining : newNodes(current, members)) {
            if (!awaitsEviction || !withLabelOf(joining, next).isEmpty()) {
                join(next, joining);
            } else if (places > 0) {
                places--;
                join(next, joining);
            }
        }
        next.sort(Comparator.comparing(ViewMember::id));
        return next;
    }

    /** A dead owner that only an operator can evict keeps no node out, because that operator must add one first. */
    private boolean awaitsEviction(View current, Map<NodeId, Eviction> fates) {
        return policy.autopilot().evictsEarly()
                && current.owners().stream()
                        .map(fates::get)
                        .anyMatch(fate -> fate instanceof Eviction.Due || fate == Eviction.Blocked.TOO_MANY_DEAD);
    }

    private static List<ViewMember> newNodes(View current, Map<NodeId, MemberInfo> members) {
        return members.values().stream()
                .filter(info -> canJoin(info) && !current.has(info.id()))
                .filter(info -> !current.departed().contains(info.id()))
                .sorted(Comparator.comparing(MemberInfo::id))
                .map(info -> ViewMember.joining(info, current.epoch() + 1))
                .toList();
    }

    /** The new nodes that add an owner. One with the label of a member replaces that member, or stays out. */
    private List<ViewMember> admissible(View current, Map<NodeId, MemberInfo> members) {
        return newNodes(current, members).stream()
                .filter(joining -> withLabelOf(joining, current.members()).isEmpty())
                .toList();
    }

    private List<ViewMember> withLabelOf(ViewMember joining, List<ViewMember> members) {
        return policy.replaceSameLabel()
                ? members.stream()
                        .filter(member -> member.label().equals(joining.label()))
                        .toList()
                : List.of();
    }

    /** Adds a new node, unless a member with its label is alive. */
    private void join(List<ViewMember> next, ViewMember joining) {
        List<ViewMember> sameLabel = withLabelOf(joining, next);
        if (sameLabel.stream().allMatch(member -> deadSinceNanos.containsKey(member.id()))) {
            next.removeAll(sameLabel);
            next.add(joining);
        } else if (keptOut.add(joining.id())) {
            log.info(
                    "node {} stays out of the cluster while member {} answers, which has the same label {}. If both are to "
                            + "run, give one of them another NODE_ID",
                    joining.id(),
                    sameLabel.get(0).id(),
                    joining.label());
        }
    }

    /** Checks the weight too, because it came over the network. */
    private static boolean canJoin(MemberInfo info) {
        return info.state() == MemberState.ALIVE && info.weight() >= 1 && info.weight() <= RingMember.MAX_WEIGHT;
    }

    /**
     * Evicts one member at a time, and never if too few owners would remain or it has the only replicas. If many members are dead at the
     * same time, it evicts none, because the cause is probably the network.
     */
    private static Optional<NodeId> evictable(Map<NodeId, Eviction> fates) {
        return fates.entrySet().stream()
                .filter(dead ->
                        dead.getValue() instanceof Eviction.Due due && due.in().isZero())
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /** What will happen to each dead member, in the order of the view. */
    Map<NodeId, Eviction> evictions(View current, long nowNanos) {
        return evictions(current, waiting, nowNanos);
    }

    private Map<NodeId, Eviction> evictions(View current, List<ViewMember> joining, long nowNanos) {
        List<NodeId> dead =
                current.ids().stream().filter(deadSinceNanos::containsKey).toList();
        boolean wholeZone = wholeZoneIsDead(current, dead);
        return Maps.toMap(dead, id -> {
            if (hasOnlyReplicas.test(id)) {
                return Eviction.Blocked.ONLY_REPLICAS;
            } else if (lacksRoom(current, joining) && !current.isDraining(id)) {
                return Eviction.Blocked.NO_ROOM;
            } else if (policy.autopilot().evictsEarly()) {
                return byAutopilot(id, current, joining, nowNanos);
            }
            if (!policy.allowsWithout(id, current)) {
                return Eviction.Blocked.TOO_FEW_NODES;
            } else if (dead.size() * LARGEST_DEAD_FRACTION > current.members().size()) {
                return Eviction.Blocked.TOO_MANY_DEAD;
            }
            return wholeZone ? Eviction.Blocked.WHOLE_ZONE : due(id, policy.evictAfter(), nowNanos);
        });
    }

    /** A dead member that was draining owns nothing, so it counts in no majority. */
    private Eviction byAutopilot(NodeId id, View current, List<ViewMember> joining, long nowNanos) {
        Set<NodeId> dead = deadSinceNanos.keySet();
        if (!ViewPolicy.hasMajorities(Ownership.settled(current), dead)) {
            return Eviction.Blocked.TOO_MANY_DEAD;
        } else if (current.isDraining(id)) {
            Autopilot.Replicas known = replicasEpoch == current.epoch() ? replicas : Autopilot.Replicas.AWAITED;
            return due(id, Autopilot.waitForDraining(known, policy.evictAfter()), nowNanos);
        } else if (!policy.canSpareOwner(current, joining)) {
            return Eviction.Blocked.TOO_FEW_NODES;
        }
        boolean hasReplacement =
                !joining.isEmpty() || current.owners().size() > ownersAtDeath.getOrDefault(id, Integer.MAX_VALUE);
        // A platform may put the replacement into another zone, and never use the old one again.
        return ViewPolicy.hasLostZone(current, dead, joining) && joining.isEmpty()
                ? Eviction.Blocked.WHOLE_ZONE
                : due(id, policy.waitForOwner(current, hasReplacement, stopped.contains(id)), nowNanos);
    }

    private Eviction due(NodeId id, Duration after, long nowNanos) {
        Duration left = after.minusNanos(nowNanos - deadSinceNanos.getOrDefault(id, nowNanos));
        return new Eviction.Due(left.isNegative() ? Duration.ZERO : left);
    }

    private static boolean wholeZoneIsDead(View current, List<NodeId> dead) {
        Map<String, List<ViewMember>> zones =
                current.members().stream().collect(Collectors.groupingBy(ViewMember::zone));
        return zones.size() > 1
                && zones.values().stream()
                        .anyMatch(zone -> zone.stream().allMatch(member -> dead.contains(member.id())));
    }
}
