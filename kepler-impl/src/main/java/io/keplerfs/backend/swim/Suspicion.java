package io.keplerfs.backend.swim;

import io.keplerfs.values.NodeId;
import java.util.HashSet;
import java.util.Set;

/**
 * Computes how long a suspected member may take to refute (Lifeguard, section IV-B). A single accuser may itself be slow, so
 * its suspicion lasts long. Each further accuser shortens the time logarithmically, down to the shortest.
 */
final class Suspicion {
    private final Set<NodeId> accusers = new HashSet<>();
    private final long shortestNanos;
    private final long longestNanos;
    private final int confirmationsWanted;
    private long startNanos;

    /**
     * @param confirmationsWanted number of confirmations after which the time is shortest; 0 if no other member could confirm
     */
    Suspicion(NodeId accuser, long startNanos, long shortestNanos, long longestNanos, int confirmationsWanted) {
        accusers.add(accuser);
        this.startNanos = startNanos;
        this.shortestNanos = shortestNanos;
        this.longestNanos = longestNanos;
        this.confirmationsWanted = confirmationsWanted;
    }

    /** Returns whether this accuser is new and shortens the time. */
    boolean confirm(NodeId accuser) {
        return accusers.size() <= confirmationsWanted && accusers.add(accuser);
    }

    long deadlineNanos() {
        if (confirmationsWanted == 0) {
            return startNanos + shortestNanos;
        }
        double share = Math.log(accusers.size()) / Math.log(confirmationsWanted + 1.0);
        return startNanos + Math.max(shortestNanos, longestNanos - (long) (share * (longestNanos - shortestNanos)));
    }

    void postpone(long nanos) {
        startNanos += nanos;
    }
}
