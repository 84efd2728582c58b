package io.keplerfs.values;

import java.util.Objects;
import java.util.UUID;

/**
 * Identifies one node. The id is created with the data directory and never used again, so a node with an erased disk is
 * a new node.
 *
 * <p>The order is that of the unsigned bytes of the UUID, which is the same in every programming language.
 *
 * @param uuid a random UUID
 */
public record NodeId(UUID uuid) implements Comparable<NodeId> {
    public NodeId {
        Objects.requireNonNull(uuid, "uuid");
    }

    /**
     * Parses the usual form of a UUID, 36 characters.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static NodeId parse(String text) {
        UUID uuid = UUID.fromString(text);
        if (!uuid.toString().equalsIgnoreCase(text)) {
            throw new IllegalArgumentException("not a node id: " + text);
        }
        return new NodeId(uuid);
    }

    // The generated methods use method handles, which are slow until they are fully compiled.
    @Override
    public final boolean equals(Object other) {
        return this == other || (other instanceof NodeId id && uuid.equals(id.uuid));
    }

    @Override
    public final int hashCode() {
        return uuid.hashCode();
    }

    @Override
    public int compareTo(NodeId other) {
        int high = Long.compareUnsigned(uuid.getMostSignificantBits(), other.uuid.getMostSignificantBits());
        return high != 0
                ? high
                : Long.compareUnsigned(uuid.getLeastSignificantBits(), other.uuid.getLeastSignificantBits());
    }

    @Override
    public String toString() {
        return uuid.toString();
    }
}
