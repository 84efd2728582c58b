package io.keplerfs.backend.swim;

import io.keplerfs.values.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Keeps the pings that this node sends for other nodes, until they are answered or expire. */
final class RelayedPings {
    /** A failed probe asks three relays, so only an attacker reaches this limit. */
    static final int MAX_PINGS = 1024;

    private final Map<Long, RelayedPing> bySequence = new LinkedHashMap<>();

    /** Returns false if there is no room. */
    boolean add(long sequence, RelayedPing relay) {
        if (bySequence.size() >= MAX_PINGS) {
            return false;
        }
        bySequence.put(sequence, relay);
        return true;
    }

    /** Removes and returns the ping that this ack answers. Returns null if there is none. */
    @Nullable
    RelayedPing answered(long sequence, NodeId target) {
        RelayedPing relay = bySequence.get(sequence);
        return relay != null && relay.target.equals(target) ? bySequence.remove(sequence) : null;
    }

    Iterable<RelayedPing> all() {
        return bySequence.values();
    }

    int size() {
        return bySequence.size();
    }

    void removeExpired(long nowNanos) {
        bySequence.values().removeIf(relay -> relay.endNanos - nowNanos <= 0);
    }

    void clear() {
        bySequence.clear();
    }

    /**
     * One relayed ping.
     *
     * <p>The nack is sent at 80 % of the requester's wait. If it arrived after the deadline, a healthy relay would look slow.
     */
    static final class RelayedPing {
        private static final double NACK_AT = 0.8;

        final GossipAddress requester;
        final NodeId requesterId;
        final long requesterSequence;
        final NodeId target;
        final long nackNanos;
        final long endNanos;
        boolean nacked;

        RelayedPing(GossipMessage.PingRequest request, long nowNanos) {
            long waitNanos = request.waitMillis() * 1_000_000L;
            requester = GossipAddress.of(request.sender().address());
            requesterId = request.sender().id();
            requesterSequence = request.sequence();
            target = request.target();
            nackNanos = nowNanos + (long) (NACK_AT * waitNanos);
            endNanos = nowNanos + waitNanos;
        }

        long dueNanos() {
            return nacked ? endNanos : nackNanos;
        }
    }
}
