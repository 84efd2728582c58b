package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The invariants of the membership protocol. */
final class Invariants {
    private Invariants() {}

    /** Returns the invariants of every run. */
    static List<Invariant> ofEveryRun(GossipNetwork network) {
        return List.of(
                new EventsAreInOrder(network),
                new SuspicionsTakeTheirTime(network),
                new SuspectsAreTold(network),
                new PacketsAreSmall(network),
                new StateIsBounded(network),
                new NoWrongVerdictSurvives(network));
    }

    /** One node's record of one member. */
    private record Opinion(GossipNode at, NodeId of) {}

    /**
     * A host hears of the changes of a member in order. States change as the table in {@link Roster} allows. Incarnations never
     * fall, and a member that refutes raises its own.
     */
    static final class EventsAreInOrder implements Invariant {
        private final GossipNetwork network;
        private final Map<Opinion, MemberInfo> last = new HashMap<>();

        EventsAreInOrder(GossipNetwork network) {
            this.network = network;
        }

        @Override
        public void changed(GossipNode at, Effect.MemberChanged change) {
            MemberInfo now = change.now();
            MemberInfo before = last.put(new Opinion(at, now.id()), now);
            if (before == null || wasForgotten(at, before, change)) {
                return;
            }
            boolean allowed = change.before() == before.state()
                    && Claim.overrides(before.state(), before.incarnation(), now.state(), now.incarnation());
            if (!allowed) {
                throw network.fail(
                        "node " + at.number + " went from " + before + " to " + now + ": " + change.reason());
            }
        }

        /** Returns whether the node had forgotten the member, after a day or, if it had left, after a minute. */
        private static boolean wasForgotten(GossipNode at, MemberInfo before, Effect.MemberChanged change) {
            return before.state() != MemberState.ALIVE
                    && before.state() != MemberState.SUSPECT
                    && change.before() == change.now().state()
                    && !change.now().id().equals(at.id);
        }
    }

    /** A node declares a member dead only after the shortest time of a suspicion. Its own pauses do not count. */
    static final class SuspicionsTakeTheirTime implements Invariant {
        private record Begin(long clockNanos, long pausedNanos, int pauses) {}

        private final GossipNetwork network;
        private final Map<Opinion, Begin> begins = new HashMap<>();

        SuspicionsTakeTheirTime(GossipNetwork network) {
            this.network = network;
        }

        @Override
        public void changed(GossipNode at, Effect.MemberChanged change) {
            Opinion opinion = new Opinion(at, change.now().id());
            MemberState state = change.now().state();
            if (state == MemberState.SUSPECT) {
                begins.put(opinion, new Begin(at.clockNanos(), at.pausedNanos, at.pauses));
            } else if (state == MemberState.DEAD && change.reason().contains("did not refute")) {
                Begin begin = begins.get(opinion);
                long shortest = network.timings.shortestSuspicionNanos(1);
                // A pause shorter than one probe interval may go unnoticed.
                long unnoticed = begin == null
                        ? 0
                        : (at.pauses - begin.pauses)
                                * network.timings.probeInterval().toNanos();
                long awake =
                        begin == null ? 0 : at.clockNanos() - begin.clockNanos - (at.pausedNanos - begin.pausedNanos);
                if (awake + unnoticed < shortest) {
                    throw network.fail("node " + at.number + " buried " + change.now() + " after "
                            + Duration.ofNanos(awake) + " of being awake");
                }
            }
        }
    }

    /** Buddy ping: a node that pings a suspected member tells it first of the suspicion. */
    static final class SuspectsAreTold implements Invariant {
        private final GossipNetwork network;

        SuspectsAreTold(GossipNetwork network) {
            this.network = network;
        }

        @Override
        public void sent(GossipNode from, GossipMessage.Packet packet, int bytes) {
            if (packet instanceof GossipMessage.Ping ping) {
                MemberRecord target = from.detector.roster().find(ping.target());
                if (target != null
                        && Claim.isAccusation(target.info.state())
                        && ping.claims().stream()
                                .noneMatch(claim -> claim.member().id().equals(ping.target()))) {
                    throw network.fail("node " + from.number + " pings " + target.info + " and does not say so");
                }
            }
        }
    }

    /** Each packet fits into one datagram without fragmentation. */
    static final class PacketsAreSmall implements Invariant {
        private final GossipNetwork network;

        PacketsAreSmall(GossipNetwork network) {
            this.network = network;
        }

        @Override
        public void sent(GossipNode from, GossipMessage.Packet packet, int bytes) {
            if (bytes > GossipCodec.MAX_PACKET_BYTES) {
                throw network.fail("a packet of " + bytes + " bytes: " + packet);
            }
        }
    }

    /** All state is bounded by the number of members. When nothing has happened for long, no claims and suspicions are left. */
    static final class StateIsBounded implements Invariant {
        private final GossipNetwork network;

        StateIsBounded(GossipNetwork network) {
            this.network = network;
        }

        @Override
        public void watched(GossipNode node) {
            int known = node.detector.roster().others().size() + 1;
            int broadcasts = node.detector.broadcasts().size();
            int suspicions = node.detector.roster().suspicions().size();
            int relayedPings = node.detector.prober().relayedPings().size();
            if (broadcasts > known
                    || suspicions > known
                    || relayedPings > RelayedPings.MAX_PINGS
                    || known > network.lives.size()) {
                throw network.fail("node " + node.number + " keeps " + broadcasts + " claims to send, " + suspicions
                        + " suspicions, " + relayedPings + " relays and " + known + " members");
            }
        }

        @Override
        public void settled(GossipNetwork settled) {
            for (GossipNode node : settled.alive()) {
                int broadcasts = node.detector.broadcasts().size();
                int waiting = node.detector.roster().suspicions().size();
                if (broadcasts + waiting > 0) {
                    throw settled.fail("node " + node.number + " still has " + broadcasts + " claims to send and "
                            + waiting + " suspicions although nothing happened for long");
                }
            }
        }
    }

    /** After all faults have ended, each node knows the present state of each running node, and all nodes agree on the dead. */
    static final class NoWrongVerdictSurvives implements Invariant {
        private final GossipNetwork network;

        NoWrongVerdictSurvives(GossipNetwork network) {
            this.network = network;
        }

        @Override
        public void settled(GossipNetwork settled) {
            String wrong = wrongVerdict(settled);
            if (!wrong.isEmpty()) {
                throw network.fail(wrong);
            }
        }

        /** Returns the first wrong record, or an empty text. */
        static String wrongVerdict(GossipNetwork network) {
            List<GossipNode> here =
                    network.alive().stream().filter(node -> !node.isLeaving()).toList();
            Map<NodeId, MemberInfo> living = new HashMap<>();
            here.forEach(node -> living.put(node.id, node.self()));
            Set<NodeId> dead = new HashSet<>();
            Set<NodeId> left = new HashSet<>();
            network.lives.stream().filter(GossipNode::isLeaving).forEach(node -> left.add(node.id));
            for (GossipNode node : here) {
                for (MemberRecord known : node.detector.roster().others()) {
                    MemberInfo truth = living.get(known.info.id());
                    if (truth == null && known.isLiving()) {
                        return "node " + node.number + " takes a dead member for " + known.info;
                    } else if (truth == null && known.info.state() == MemberState.DEAD) {
                        dead.add(known.info.id());
                    }
                }
                for (GossipNode other : here) {
                    MemberInfo seen = node.view(other);
                    if (!other.self().equals(seen)) {
                        return "node " + node.number + " has " + seen + " of node " + other.number + ", which is "
                                + other.self();
                    }
                }
            }
            dead.removeAll(left);
            for (GossipNode node : here) {
                for (NodeId id : dead) {
                    if (node.view(id) == null) {
                        return "node " + node.number + " does not know that " + id + " is dead, others do";
                    }
                }
            }
            return "";
        }
    }

    // ---- those of a calm network

    /** No running node is suspected. */
    static final class NoRunningNodeIsSuspected implements Invariant {
        private final GossipNetwork network;

        NoRunningNodeIsSuspected(GossipNetwork network) {
            this.network = network;
        }

        @Override
        public void changed(GossipNode at, Effect.MemberChanged change) {
            boolean lives = network.lives.stream()
                    .anyMatch(node -> node.up && node.id.equals(change.now().id()));
            if (lives && Claim.isAccusation(change.now().state())) {
                throw network.fail("node " + at.number + " accuses " + change.now() + ": " + change.reason());
            }
        }
    }

    /** A node trusts itself if only other nodes fail, because relays report in time that they got no answer. */
    static final class HealthyNodesTrustThemselves implements Invariant {
        private final GossipNetwork network;

        HealthyNodesTrustThemselves(GossipNetwork network) {
            this.network = network;
        }

        @Override
        public void watched(GossipNode node) {
            int score = node.detector.prober().health().score();
            if (score > 1) {
                throw network.fail("node " + node.number + " distrusts itself by " + score + " although it is well");
            }
        }
    }

    /** The order of probes is unpredictable, because it changes in each round. */
    static final class RoundsAreShuffled implements Invariant {
        private final Map<GossipNode, List<NodeId>> probed = new HashMap<>();

        @Override
        public void sent(GossipNode from, GossipMessage.Packet packet, int bytes) {
            if (packet instanceof GossipMessage.Ping ping) {
                probed.computeIfAbsent(from, node -> new ArrayList<>()).add(ping.target());
            }
        }

        @Override
        public void settled(GossipNetwork network) {
            int size = network.lives.size() - 1;
            for (Map.Entry<GossipNode, List<NodeId>> entry : probed.entrySet()) {
                List<NodeId> all = entry.getValue();
                for (int at = 0; size > 4 && at + 3 * size <= all.size(); at++) {
                    List<NodeId> one = all.subList(at, at + size);
                    if (one.equals(all.subList(at + size, at + 2 * size))
                            && one.equals(all.subList(at + 2 * size, at + 3 * size))) {
                        throw network.fail(
                                "node " + entry.getKey().number + " probes in the same order again and again");
                    }
                }
            }
        }
    }
}
