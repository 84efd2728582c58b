package io.keplerfs.cluster.register;

import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers for a moment which majority of some owners answered a read first. The next reads ask only these, which saves a busy
 * node a third of its queries. Only the loop changes it.
 */
final class FastestOwners {
    /** After this time a read asks all owners again. So an idle node always does. */
    private static final Duration LIFETIME = Duration.ofMillis(200);

    private final Map<OwnerSets, List<NodeId>> majorities = new ConcurrentHashMap<>();
    private volatile long sinceNanos;

    /** The owners that a read asks first. */
    Collection<NodeId> of(OwnerSets ownerSets, long nowNanos) {
        if (majorities.isEmpty() || hasExpired(nowNanos)) {
            majorities.clear();
            sinceNanos = nowNanos;
        }
        List<NodeId> known = majorities.get(ownerSets);
        return known != null ? known : ownerSets.owners();
    }

    /** The majority that is remembered now. Empty if a read must ask all owners. Thread-safe. */
    List<NodeId> known(OwnerSets ownerSets, long nowNanos) {
        return hasExpired(nowNanos) ? List.of() : majorities.getOrDefault(ownerSets, List.of());
    }

    private boolean hasExpired(long nowNanos) {
        return nowNanos - sinceNanos > LIFETIME.toNanos();
    }

    void remember(OwnerSets ownerSets, List<NodeId> majority) {
        majorities.put(ownerSets, majority);
    }

    /** Puts this owner in the place of the slowest one, if that leaves a majority. */
    void include(OwnerSets ownerSets, NodeId owner) {
        List<NodeId> known = majorities.get(ownerSets);
        if (known != null && !known.contains(owner)) {
            List<NodeId> changed = new ArrayList<>(known);
            changed.set(known.size() - 1, owner);
            if (ownerSets.isMajority(changed)) {
                remember(ownerSets, List.copyOf(changed));
            }
        }
    }
}
