/**
 * Detects which nodes are alive: SWIM with Lifeguard over UDP, full states over TCP on the same port number.
 *
 * <p>The protocol is a pure state machine. It has no clock, thread or socket, so the simulator runs the same code. Each event
 * returns effects, which {@link io.keplerfs.backend.swim.SwimRunner} carries out.
 *
 * <pre>
 * SwimMembership → SwimRunner (threads, event queue)
 *                    ├→ SwimProtocol (one event in, effects out)
 *                    │    ├→ PeerDiscovery (hellos to addresses outside of the cluster)
 *                    │    └→ Detector (members of the cluster)
 *                    │         ├→ Prober → Probe, RelayedPings, LocalHealth (probes, and suspects members that do not answer)
 *                    │         ├→ Roster → MemberIndex → MemberRecord, Suspicion (the only place where states change)
 *                    │         └→ Outbox → BroadcastQueue (fills packets with claims about members)
 *                    ├→ Datagrams, TcpExchanges → EnvelopeCodec → GossipCodec (bytes), Seal (encryption, replays)
 *                    └→ Membership.Host (memberChanged, clusterMet)
 *
 * death of a member:  Prober.failed → Roster.apply (SUSPECT) → Detector.expireSuspicions → Roster.become (DEAD)
 *                     → Effect.MemberChanged → SwimRunner.notifyHost → Membership.Host.memberChanged
 * </pre>
 *
 * <p>The failure detector uses the timeouts of HashiCorp's memberlist. Shorter ones would declare living nodes dead, or
 * cost more traffic.
 */
@NullMarked
package io.keplerfs.backend.swim;

import org.jspecify.annotations.NullMarked;
