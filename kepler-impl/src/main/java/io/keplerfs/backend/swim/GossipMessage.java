package io.keplerfs.backend.swim;

import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.util.List;

/**
 * A message of the membership protocol, such as a ping, an ack or a full state. {@link GossipCodec} draws the bytes. Each
 * message begins with its sender, ALIVE or LEFT, so that the receiver knows where to answer and which incarnation is current.
 */
sealed interface GossipMessage {
    MemberInfo sender();

    /** Claims that travel with the message. */
    default List<Claim> claims() {
        return List.of();
    }

    /** Sent over UDP. */
    sealed interface Packet extends GossipMessage permits Ping, Ack, PingRequest, Nack, Gossip {}

    /** Sent over TCP, and gets one {@link Reply}. */
    sealed interface Request extends GossipMessage permits Ping, Sync, Hello, Compare {}

    /** Sent back over the connection of a {@link Request}. */
    sealed interface Reply extends GossipMessage permits Ack, SyncReply, HelloReply, CompareReply {}

    /**
     * Asks the target for an ack. Another node at the same address does not answer.
     *
     * @param sequence number chosen by the sender, repeated in the ack
     */
    record Ping(MemberInfo sender, long sequence, NodeId target, List<Claim> claims) implements Packet, Request {}

    /** Says that the target of a ping is alive. A relay forwards it with the sequence of the node that asked for the ping. */
    record Ack(MemberInfo sender, long sequence, NodeId target, List<Claim> claims) implements Packet, Reply {}

    /**
     * Asks the receiver to ping the target.
     *
     * @param waitMillis how long the sender waits for the outcome
     */
    record PingRequest(
            MemberInfo sender,
            long sequence,
            NodeId target,
            NodeAddress targetAddress,
            int waitMillis,
            List<Claim> claims)
            implements Packet {}

    /** Says that a relay is well but has no ack yet. The receiver learns that its own network works. */
    record Nack(MemberInfo sender, long sequence, NodeId target) implements Packet {}

    /** Carries claims and nothing else. */
    record Gossip(MemberInfo sender, List<Claim> claims) implements Packet {}

    /**
     * Tells what the sender knows of the members in some buckets, and asks for the same.
     *
     * @param buckets a bit set with one bit per bucket of a {@link MemberDigest}
     */
    record Sync(MemberInfo sender, long buckets, List<Claim> claims) implements Request {}

    /** Tells what the sender knows of the members in the requested buckets. */
    record SyncReply(MemberInfo sender, List<Claim> claims) implements Reply {}

    /** Introduces the sender and its cluster. Only hellos cross from one cluster to another. */
    record Hello(MemberInfo sender, ClusterCard card) implements Request {}

    /** Introduces the receiver of a hello and its cluster. */
    record HelloReply(MemberInfo sender, ClusterCard card) implements Reply {}

    /**
     * Asks which buckets the receiver knows differently.
     *
     * @param sums the checksums of a {@link MemberDigest}, one per bucket
     */
    record Compare(MemberInfo sender, List<Long> sums) implements Request {
        public Compare {
            if (sums.size() != MemberDigest.BUCKETS) {
                throw new IllegalArgumentException(sums.size() + " sums instead of " + MemberDigest.BUCKETS);
            }
        }
    }

    /**
     * Names the buckets that differ.
     *
     * @param buckets a bit set with one bit per bucket
     */
    record CompareReply(MemberInfo sender, long buckets) implements Reply {}
}
