package io.keplerfs.backend.swim;

import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Queues claims until each was sent to enough members, the least sent claim first. Each claim is sent 4·⌈log10(n+1)⌉ times,
 * which reaches all members with overwhelming probability (SWIM, section 4.1). A newer claim about a member replaces the older
 * one.
 */
final class BroadcastQueue {
    private static final int RETRANSMIT_MULTIPLIER = 4;

    /** Of two claims sent equally often the newer goes first, because it is more urgent. */
    private static final Comparator<Broadcast> LEAST_SENT = Comparator.<Broadcast>comparingInt(
                    broadcast -> broadcast.sent)
            .thenComparingLong(broadcast -> -broadcast.number);

    private final Map<NodeId, Broadcast> bySubject = new HashMap<>();
    private final TreeSet<Broadcast> queue = new TreeSet<>(LEAST_SENT);
    private long nextNumber;

    void tell(Claim claim) {
        Broadcast broadcast = new Broadcast(claim, nextNumber++, GossipCodec.claimBytes(claim));
        Broadcast before = bySubject.put(claim.member().id(), broadcast);
        if (before != null) {
            queue.remove(before);
        }
        queue.add(broadcast);
    }

    /**
     * Takes the claims that fit and counts them as sent. The receiver gets no claim about itself, because it knows itself
     * best. If there is no other receiver, such a claim counts as sent too.
     *
     * @param members number of living members, with this node
     */
    List<Claim> take(int roomBytes, int members, NodeId to) {
        int limit = RETRANSMIT_MULTIPLIER * (int) Math.ceil(Math.log10(members + 1.0));
        List<Broadcast> taken = new ArrayList<>();
        int room = roomBytes;
        List<Broadcast> pointless = new ArrayList<>();
        for (Broadcast broadcast : queue) {
            if (broadcast.claim.member().id().equals(to)) {
                pointless.add(broadcast);
            } else if (broadcast.bytes <= room) {
                taken.add(broadcast);
                room -= broadcast.bytes;
            }
        }
        taken.forEach(broadcast -> sent(broadcast, limit));
        if (members <= 2) {
            pointless.forEach(broadcast -> sent(broadcast, limit));
        }
        return taken.stream().map(broadcast -> broadcast.claim).toList();
    }

    private void sent(Broadcast broadcast, int limit) {
        queue.remove(broadcast);
        broadcast.sent++;
        if (broadcast.sent < limit) {
            queue.add(broadcast);
        } else {
            bySubject.remove(broadcast.claim.member().id());
        }
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    int size() {
        return queue.size();
    }

    void clear() {
        queue.clear();
        bySubject.clear();
    }

    private static final class Broadcast {
        final Claim claim;
        final long number;
        final int bytes;
        int sent;

        Broadcast(Claim claim, long number, int bytes) {
            this.claim = claim;
            this.number = number;
            this.bytes = bytes;
        }
    }
}
