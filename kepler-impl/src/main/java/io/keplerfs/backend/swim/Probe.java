package io.keplerfs.backend.swim;

import io.keplerfs.values.NodeId;

/** State of one probe of one member: a direct ping, then indirect pings until the round ends. */
final class Probe {
    final NodeId target;
    final long sequence;
    final long sentNanos;
    final long directEndNanos;
    final long endNanos;

    /** Relays that were asked, and those of them that reported no answer but are well. */
    int relaysAsked;

    int nacks;

    /**
     * Sequence of the ping over TCP. It differs from that of the direct ping, so that a late direct ack is not mistaken for it.
     */
    private long tcpSequence;

    private boolean indirect;

    Probe(NodeId target, long sequence, long sentNanos, long directEndNanos, long endNanos) {
        this.target = target;
        this.sequence = sequence;
        this.sentNanos = sentNanos;
        this.directEndNanos = directEndNanos;
        this.endNanos = endNanos;
    }

    boolean isAbout(long otherSequence, NodeId otherTarget) {
        return (sequence == otherSequence || isTcp(otherSequence)) && target.equals(otherTarget);
    }

    void pingOverTcp(long ownSequence) {
        tcpSequence = ownSequence;
    }

    boolean isTcp(long otherSequence) {
        return indirect && tcpSequence == otherSequence;
    }

    /** Begins the indirect phase. Returns true the first time. */
    boolean beginIndirect() {
        boolean first = !indirect;
        indirect = true;
        return first;
    }

    long dueNanos() {
        return indirect ? endNanos : directEndNanos;
    }

    /**
     * Returns how much the failure of this probe adds to the score of {@link LocalHealth}. Each relay that sent neither ack nor
     * nack counts, because at least its nack should have arrived.
     */
    int healthPenalty() {
        return relaysAsked == 0 ? 1 : Math.max(0, relaysAsked - nacks);
    }
}
