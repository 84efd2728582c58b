package io.keplerfs.backend.swim;

import io.keplerfs.values.MemberState;
import io.keplerfs.values.Network;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Simulated scenarios. Each throws an {@link AssertionError} if the detector breaks a rule. */
enum GossipScenario {
    /** All kinds of faults at random. */
    SWARM {
        @Override
        void play(GossipNetwork network) {
            new GossipSwarm(network).run();
        }
    },

    /** One of twelve nodes dies in a healthy network. It must be detected in time, and no other node may be suspected. */
    ONE_DIES {
        @Override
        void play(GossipNetwork network) {
            List<GossipNode> nodes = network.formed(12, List.of());
            network.watchedBy(
                    List.of(
                            new Invariants.NoRunningNodeIsSuspected(network),
                            new Invariants.HealthyNodesTrustThemselves(network),
                            new Invariants.RoundsAreShuffled()),
                    "");
            GossipNode dies = nodes.get(5);
            List<GossipNode> rest = nodes.stream().filter(node -> node != dies).toList();
            network.run(Duration.ofSeconds(60));
            dies.crash();
            Duration limit = Duration.ofSeconds(14);
            if (!network.runUntil(limit, () -> rest.stream().allMatch(n -> n.believes(dies, MemberState.DEAD)))) {
                throw network.fail("a crashed node was not dead for all after " + limit);
            }
            network.run(Duration.ofMinutes(3));
            network.settled();
        }
    },

    /** Two nodes cannot reach each other, but all others reach both. */
    ONE_LINK_IS_CUT {
        @Override
        void play(GossipNetwork network) {
            List<GossipNode> nodes = network.formed(8, List.of());
            network.watchedBy(List.of(new Invariants.NoRunningNodeIsSuspected(network)), "");
            Set<GossipNode> cut = Set.of(nodes.get(0), nodes.get(1));
            network.cut((from, to) -> cut.contains(from) && cut.contains(to));
            network.run(Duration.ofMinutes(3));
        }
    },

    /** Two halves of a cluster are cut apart and merge again without seeds. No member may die after the merge. */
    HALVES {
        @Override
        void play(GossipNetwork network) {
            List<GossipNode> nodes = network.formed(10, List.of());
            Set<GossipNode> half = Set.copyOf(nodes.subList(0, 5));
            network.cut((from, to) -> half.contains(from) != half.contains(to));
            network.run(Duration.ofMinutes(10));
            network.heal();
            network.beliefs.clear();
            Duration limit = Duration.ofSeconds(60);
            if (!network.runUntil(
                    limit, Duration.ofSeconds(1), () -> nodes.stream().allMatch(n -> n.sees(nodes)))) {
                throw network.fail("two halves had not merged after " + limit);
            }
            if (!network.deaths().isEmpty()) {
                throw network.fail("a member was declared dead after the halves had merged: "
                        + network.deaths().get(0));
            }
        }
    },

    /** Slow nodes suspect all others at first. They must learn to distrust themselves. */
    SLOW_MEMBERS {
        @Override
        void play(GossipNetwork network) {
            List<GossipNode> nodes = network.formed(16, List.of());
            List<GossipNode> slow = nodes.subList(0, 2);
            network.clog((from, to) -> slow.contains(to), Duration.ofMillis(1_500));
            network.run(Duration.ofMinutes(1));
            network.beliefs.clear();
            network.run(Duration.ofMinutes(2));
            List<String> accused = new ArrayList<>();
            for (GossipNetwork.Belief belief : network.beliefs) {
                boolean own = belief.reason().contains("no answer to a probe")
                        && slow.stream().anyMatch(node -> node.id.equals(belief.observer()));
                if (own
                        && slow.stream()
                                .noneMatch(node -> node.id.equals(belief.now().id()))) {
                    accused.add(belief.toString());
                }
            }
            if (accused.size() > MOST_FALSE_ACCUSATIONS) {
                throw network.fail("two slow members accused " + accused.size() + " times in 2 minutes");
            }
        }
    },

    /** A member leaves while old packets of it still arrive. */
    LEAVES_AMONG_REPLAYS {
        @Override
        void play(GossipNetwork network) {
            List<GossipNode> nodes = network.formed(8, List.of());
            Duration slow = Duration.ofMillis(20);
            network.weather(new GossipWeather(0, 0.2, 0.3, 0, 0, Duration.ofMillis(1), slow));
            network.run(Duration.ofMinutes(2));
            nodes.get(3).crash();
            network.run(Duration.ofSeconds(40));
            nodes.get(4).leave();
            network.at(network.nowNanos() + Duration.ofSeconds(5).toNanos(), nodes.get(4)::crash);
            network.run(Duration.ofMinutes(12));
            network.heal();
            network.run(Duration.ofMinutes(12));
            network.settled();
        }
    };

    private static final int MOST_FALSE_ACCUSATIONS = 20;

    abstract void play(GossipNetwork network);

    /** Runs the scenario once and returns its network, which has the details. */
    GossipNetwork run(long seed) {
        String secret = this == SWARM ? GossipSwarm.secret(seed) : "";
        GossipNetwork network = new GossipNetwork(seed, SwimTimings.of(Network.LAN), secret);
        network.watchedBy(
                Invariants.ofEveryRun(network),
                "mvn -B -Plong test -pl kepler-api,kepler-impl -Dtest=SwimSimulationTest -Dseed=" + seed
                        + " -Dsurefire.failIfNoSpecifiedTests=false (" + this + ")");
        play(network);
        return network;
    }
}
