package io.keplerfs.cluster.ring;

import io.keplerfs.values.NodeId;
import java.util.Objects;

/**
 * A node with the properties that decide its place in the {@link Ring}.
 *
 * @param id identity of its data directory
 * @param zone failure zone; all members without one (empty) share one zone
 * @param weight share of data relative to the others, 1 to {@link #MAX_WEIGHT}
 */
public record RingMember(NodeId id, String zone, int weight) {
    /** Limits a member to 25,600 virtual nodes, so that a ring of hundreds is computed quickly. */
    public static final int MAX_WEIGHT = 100;

    public RingMember {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(zone, "zone");
        if (weight < 1 || weight > MAX_WEIGHT) {
            throw new IllegalArgumentException(
                    "weight of node " + id + " is " + weight + ", allowed are 1 to " + MAX_WEIGHT);
        }
    }
}
