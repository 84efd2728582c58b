package io.keplerfs.view;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers since when each member has been dead without a break, as this node sees it. The times are only in memory,
 * so a restart counts from zero. A member of the view that the membership does not know counts as dead. So every
 * proposer evicts a lost member in the end, some of them later.
 *
 * <p>A member that has left counts as dead too, because a planned stop without a drain is a restart.
 */
final class DeathTimes {
    private final Map<NodeId, Long> sinceNanos = new HashMap<>();

    /** @param members the members that the membership knows */
    void note(View view, Map<NodeId, MemberInfo> members, NodeId self, long nowNanos) {
        Set<NodeId> inView = Set.copyOf(view.ids());
        sinceNanos.keySet().removeIf(id -> !inView.contains(id));
        for (NodeId id : inView) {
            MemberInfo info = members.get(id);
            if (!id.equals(self) && isDeadOrLeft(info)) {
                sinceNanos.putIfAbsent(id, nowNanos);
            } else {
                sinceNanos.remove(id);
            }
        }
    }

    static boolean isDeadOrLeft(@Nullable MemberInfo info) {
        return info == null || info.state() == MemberState.DEAD || info.state() == MemberState.LEFT;
    }

    boolean isDead(NodeId id) {
        return sinceNanos.containsKey(id);
    }

    /** Time until the member will have been dead for so long. Zero if it has been. */
    Duration untilDeadFor(Duration limit, NodeId id, long nowNanos) {
        Duration left = limit.minusNanos(nowNanos - sinceNanos.getOrDefault(id, nowNanos));
        return left.isNegative() ? Duration.ZERO : left;
    }
}
