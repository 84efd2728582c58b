package io.keplerfs.cluster.register;

import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers for a moment which majority of some owners answered a read first. The next reads ask only these, which saves a busy
 * node a third of its queries. Confined to the loop.
 */
final class FastestOwners {
    /** After this time a read asks all owners again. So an idle node always does. */
    private static final Duration LIFETIME = Duration.ofMillis(200);

    private final Map<OwnerSets, List<NodeId>> majorities = new HashMap<>();
    private long sinceNanos;

    /** The owners that a read asks first. */
    Collection<NodeId> of(OwnerSets ownerSets, long nowNanos) {
        if (majorities.isEmpty() || nowNanos - sinceNanos > LIFETIME.toNanos()) {
            majorities.clear();
            sinceNanos = nowNanos;
        }
        List<NodeId> known = majorities.get(ownerSets);
        return known != null ? known : ownerSets.owners();
    }

    void remember(OwnerSets ownerSets, List<NodeId> majority) {
        majorities.put(ownerSets, majority);
    }
}
