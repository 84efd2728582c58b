package io.keplerfs.backend.swim;

import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import java.util.Optional;
import java.util.UUID;

/** An action that {@link SwimProtocol} asks {@link SwimRunner} to carry out, such as sending a packet. */
sealed interface Effect {
    /** Send a packet. It may be lost. */
    record Send(GossipAddress to, GossipMessage.Packet packet) implements Effect {}

    /** Send a request over TCP and pass the reply, or null, to {@link SwimProtocol#replied}. */
    record Exchange(GossipAddress with, GossipMessage.Request request) implements Effect {}

    /** The reply to the request that was passed to {@link SwimProtocol#answer}. */
    record Answer(GossipMessage.Reply reply) implements Effect {}

    /**
     * A member is new, or its state, address or incarnation has changed.
     *
     * @param before same as the present state for a new member
     * @param reason explanation for the operator's log
     */
    record MemberChanged(MemberState before, MemberInfo now, String reason) implements Effect {}

    /** This node has entered another cluster, or has left its cluster. The effects that follow forget the old members. */
    record ClusterEntered(Optional<UUID> cluster) implements Effect {}

    /** This node exchanged hellos with a node of another cluster, or has no cluster itself. The host decides what follows. */
    record ClusterMet(MemberInfo other, ClusterCard card) implements Effect {}

    /** Enough members know that this node leaves. */
    record Departed() implements Effect {}
}
