package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Collects the outgoing messages and other effects of one step of the {@link Detector}, and fills each packet with as many
 * claims as fit.
 */
final class Outbox {
    private final List<Effect> effects;
    private final Roster roster;
    private final BroadcastQueue broadcasts;
    private long nextSequence;

    /**
     * @param effects list to which the roster adds its effects too, so that their order is kept
     * @param firstSequence a random number, so that a node that has not seen a ping cannot guess its ack
     */
    Outbox(List<Effect> effects, Roster roster, BroadcastQueue broadcasts, long firstSequence) {
        this.effects = effects;
        this.roster = roster;
        this.broadcasts = broadcasts;
        this.nextSequence = firstSequence;
    }

    long nextSequence() {
        return nextSequence++;
    }

    void add(Effect effect) {
        effects.add(effect);
    }

    List<Effect> drain() {
        List<Effect> drained = List.copyOf(effects);
        effects.clear();
        return drained;
    }

    /** Sends to the address that the member itself names, which the roster may not know yet. */
    void send(MemberInfo to, Function<List<Claim>, GossipMessage.Packet> packet, long nowNanos) {
        send(GossipAddress.of(to.address()), to.id(), packet, nowNanos);
    }

    /**
     * @param packet makes a packet with the given claims; called first without claims, to learn how much room is left
     */
    void send(GossipAddress address, NodeId to, Function<List<Claim>, GossipMessage.Packet> packet, long nowNanos) {
        add(new Effect.Send(address, packet.apply(claimsFor(to, packet, nowNanos))));
    }

    /** Sends a ping outside of a probe, to exchange claims. */
    void ping(MemberRecord member, long nowNanos) {
        long sequence = nextSequence();
        send(
                member.info,
                claims -> new GossipMessage.Ping(roster.self(), sequence, member.info.id(), claims),
                nowNanos);
    }

    /** Returns the claims that fit into the packet. An accusation of the receiver comes first, so that it can refute. */
    List<Claim> claimsFor(NodeId to, Function<List<Claim>, ? extends GossipMessage> packet, long nowNanos) {
        MemberRecord member = roster.find(to);
        boolean accused = member != null && member.info.state() != MemberState.ALIVE;
        if (broadcasts.isEmpty() && !accused) {
            return List.of();
        }
        int room = GossipCodec.MAX_PACKET_BYTES - GossipCodec.packetBytes(packet.apply(List.of()));
        List<Claim> claims = new ArrayList<>();
        if (member != null && accused) {
            Claim accusation = member.claim(nowNanos);
            int bytes = GossipCodec.claimBytes(accusation);
            if (bytes <= room) {
                room -= bytes;
                claims.add(accusation);
            }
        }
        claims.addAll(broadcasts.take(room, roster.living(), to));
        return claims;
    }
}
