package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Probes one member per interval, directly, then through three other members and over TCP, and accuses it if no answer arrives.
 * Also relays the pings of other nodes. Part of the {@link Detector}.
 */
final class Prober {
    /** SWIM's k. At 5 % loss fewer than one probe in a thousand fails falsely, even without TCP. */
    private static final int RELAYS_PER_PROBE = 3;

    private final Roster roster;
    private final SwimTimings timings;
    private final Outbox outbox;
    private final DetectorStats stats;
    private final RelayedPings relayedPings = new RelayedPings();
    private final LocalHealth health = new LocalHealth();
    private final long intervalNanos;
    private @Nullable Probe probe;
    private long nextProbeNanos;

    Prober(
            Roster roster,
            SwimTimings timings,
            Outbox outbox,
            DetectorStats stats,
            RandomGenerator random,
            long nowNanos) {
        this.roster = roster;
        this.timings = timings;
        this.outbox = outbox;
        this.stats = stats;
        intervalNanos = timings.probeInterval().toNanos();
        // Nodes that start together must not probe at the same moments.
        nextProbeNanos = nowNanos + random.nextLong(intervalNanos);
    }

    LocalHealth health() {
        return health;
    }

    RelayedPings relayedPings() {
        return relayedPings;
    }

    /** Forgets the running probe and all relayed pings. */
    void reset() {
        probe = null;
        relayedPings.clear();
    }

    // ---- probes of this node

    void advance(long nowNanos) {
        Probe current = probe;
        if (current != null && current.endNanos - nowNanos <= 0) {
            probe = null;
            failed(current, nowNanos);
        } else if (current != null && current.directEndNanos - nowNanos <= 0 && current.beginIndirect()) {
            probeIndirectly(current, nowNanos);
        }
        if (probe == null && nextProbeNanos - nowNanos <= 0) {
            begin(nowNanos);
        }
    }

    private void begin(long nowNanos) {
        long roundNanos = intervalNanos * health.multiplier();
        nextProbeNanos = nowNanos + roundNanos;
        MemberRecord target = roster.nextToProbe();
        if (target != null) {
            long directNanos = timings.probeTimeout().toNanos() * health.multiplier();
            Probe next = new Probe(
                    target.info.id(), outbox.nextSequence(), nowNanos, nowNanos + directNanos, nowNanos + roundNanos);
            probe = next;
            stats.probes.increment();
            outbox.send(
                    target.info,
                    claims -> new GossipMessage.Ping(roster.self(), next.sequence, next.target, claims),
                    nowNanos);
        }
    }

    /** Asks three other members, and pings over TCP in case only UDP packets are lost. */
    private void probeIndirectly(Probe current, long nowNanos) {
        MemberRecord target = roster.find(current.target);
        if (target == null) {
            return;
        }
        MemberInfo self = roster.self();
        int waitMillis = (int) Math.min(GossipCodec.MAX_WAIT_MILLIS, (current.endNanos - nowNanos) / 1_000_000);
        for (MemberRecord relay : roster.pick(RELAYS_PER_PROBE, member -> isRelayFor(current, member))) {
            current.relaysAsked++;
            outbox.send(
                    relay.info,
                    claims -> new GossipMessage.PingRequest(
                            self, current.sequence, current.target, target.info.address(), waitMillis, claims),
                    nowNanos);
        }
        List<Claim> accusation = target.info.state() == MemberState.ALIVE ? List.of() : List.of(target.claim(nowNanos));
        long tcpSequence = outbox.nextSequence();
        current.pingOverTcp(tcpSequence);
        outbox.add(new Effect.Exchange(
                target.address(), new GossipMessage.Ping(self, tcpSequence, current.target, accusation)));
    }

    private static boolean isRelayFor(Probe current, MemberRecord member) {
        return member.info.state() == MemberState.ALIVE && !member.info.id().equals(current.target);
    }

    private void failed(Probe expired, long nowNanos) {
        health.worse(expired.healthPenalty());
        MemberRecord target = roster.find(expired.target);
        stats.probesFailed.increment();
        if (target != null && target.isLiving()) {
            stats.suspicions.increment();
            target.contactStats().accused = true;
            MemberInfo suspect = target.info.withState(MemberState.SUSPECT);
            roster.apply(
                    new Claim(suspect, roster.self().id()),
                    nowNanos,
                    "no answer to a probe, neither directly nor through others (" + expired.relaysAsked + " asked)");
        }
    }

    void acknowledged(GossipMessage.Ack ack, long nowNanos) {
        if (probe != null && probe.isAbout(ack.sequence(), ack.target())) {
            countAck(probe, ack, nowNanos);
            probe = null;
            health.better();
            return;
        }
        RelayedPings.RelayedPing relay = relayedPings.answered(ack.sequence(), ack.target());
        if (relay != null) {
            outbox.send(
                    relay.requester,
                    relay.requesterId,
                    claims -> new GossipMessage.Ack(roster.self(), relay.requesterSequence, relay.target, claims),
                    nowNanos);
        }
    }

    private void countAck(Probe answered, GossipMessage.Ack ack, long nowNanos) {
        if (answered.isTcp(ack.sequence())) {
            stats.ackedByStream.increment();
        } else if (!ack.sender().id().equals(answered.target)) {
            stats.ackedThroughRelay.increment();
        } else {
            stats.ackedDirectly.increment();
            MemberRecord target = roster.find(answered.target);
            if (target != null) {
                target.contactStats().addRoundTrip(nowNanos - answered.sentNanos);
            }
        }
    }

    void nacked(GossipMessage.Nack nack) {
        if (probe != null && probe.isAbout(nack.sequence(), nack.target())) {
            probe.nacks++;
        }
    }

    // ---- pings for other nodes

    void relay(GossipMessage.PingRequest request, long nowNanos) {
        long sequence = outbox.nextSequence();
        if (relayedPings.add(sequence, new RelayedPings.RelayedPing(request, nowNanos))) {
            outbox.send(
                    GossipAddress.of(request.targetAddress()),
                    request.target(),
                    claims -> new GossipMessage.Ping(roster.self(), sequence, request.target(), claims),
                    nowNanos);
        }
    }

    void nackOverdueRelays(long nowNanos) {
        for (RelayedPings.RelayedPing relay : relayedPings.all()) {
            if (!relay.nacked && relay.nackNanos - nowNanos <= 0) {
                relay.nacked = true;
                outbox.add(new Effect.Send(
                        relay.requester, new GossipMessage.Nack(roster.self(), relay.requesterSequence, relay.target)));
            }
        }
        relayedPings.removeExpired(nowNanos);
    }

    /** Returns the nanoseconds until the next action is due, at most {@code mostNanos}. */
    long waitNanos(long mostNanos, long nowNanos) {
        long wait = Math.min(mostNanos, nextProbeNanos - nowNanos);
        if (probe != null) {
            wait = Math.min(wait, probe.dueNanos() - nowNanos);
        }
        for (RelayedPings.RelayedPing relay : relayedPings.all()) {
            wait = Math.min(wait, relay.dueNanos() - nowNanos);
        }
        return wait;
    }
}
