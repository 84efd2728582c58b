package io.keplerfs.spi;

import io.keplerfs.values.NodeId;
import java.util.UUID;

/**
 * Orders the attempts to change a register. The higher one wins. Each is unique, because a node never creates the same one
 * twice. A ballot tells no date and no age, because it can be a minute ahead after a crash.
 *
 * @param time hybrid logical clock: milliseconds since 1970 in the upper 48 bits, a counter in the lower 16
 * @param node the node that created it
 */
public record Ballot(long time, NodeId node) implements Comparable<Ballot> {
    /** Lower than every real ballot. Stands for "nothing promised" and "nothing accepted". */
    public static final Ballot ZERO = new Ballot(0, new NodeId(new UUID(0, 0)));

    /** True for {@link #ZERO}. */
    public boolean isZero() {
        return equals(ZERO);
    }

    @Override
    public int compareTo(Ballot other) {
        int byTime = Long.compare(time, other.time);
        return byTime != 0 ? byTime : node.compareTo(other.node);
    }

    @Override
    public String toString() {
        return time + "@" + node.toString().substring(0, 8);
    }
}
