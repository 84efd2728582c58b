package io.keplerfs.cluster.view;

import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.OptionalInt;

/**
 * What the operator has decided about members that come and go. The same on every node.
 *
 * @param evictAfter time after which a dead member is removed
 * @param replaceSameLabel whether a new node takes the place of a dead member with its label
 * @param minimumOwners owners that must remain when a member is drained or evicted. Empty: as many as copies
 */
public record ViewPolicy(Duration evictAfter, boolean replaceSameLabel, OptionalInt minimumOwners) {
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
}
