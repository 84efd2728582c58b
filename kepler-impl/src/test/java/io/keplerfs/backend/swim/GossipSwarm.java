package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** Injects random faults for some minutes, then checks that the cluster recovers. */
final class GossipSwarm {
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);
    private static final Duration FAULTS = Duration.ofMinutes(4);

    /**
     * Suspicions of a single accuser, pings of dead members and late hellos take half a minute each. This is twice their sum.
     */
    private static final Duration HEALING = Duration.ofMinutes(4);

    /** Longer than any packet is replayed. */
    private static final Duration QUIET = Duration.ofMinutes(10);

    private final GossipNetwork network;
    private final SplittableRandom random;
    private final Set<GossipFault> faults = EnumSet.allOf(GossipFault.class);
    private final List<String> seeds = List.of("seed-0:4000", "seed-1:4000", "seed-2:4000");
    private final List<GossipNode> nodes = new ArrayList<>();
    private int nextNumber;

    /** Returns the cluster secret of a seed. Half of the seeds have none. */
    static String secret(long seed) {
        return new SplittableRandom(~seed).nextBoolean() ? "a secret of the swarm" : "";
    }

    GossipSwarm(GossipNetwork network) {
        this.network = network;
        random = network.random.split();
        if (random.nextBoolean()) {
            faults.removeIf(fault -> random.nextBoolean());
        }
    }

    void run() {
        int size = random.nextInt(4, 11);
        for (nextNumber = 0; nextNumber < size; nextNumber++) {
            if (nextNumber < seeds.size()) {
                network.name(
                        "seed-" + nextNumber,
                        NumberedMembers.address(nextNumber).host());
            }
            nodes.add(network.start(NumberedMembers.member(nextNumber), seeds));
        }
        settle("forms");
        for (long end = network.nowNanos() + FAULTS.toNanos(); network.nowNanos() < end; ) {
            network.run(Duration.ofMillis(random.nextLong(200, 8_000)));
            strike();
        }
        network.heal();
        network.lives.forEach(GossipNode::unblock);
        network.run(LONGEST_PAUSE);
        settle("heals");
        network.run(QUIET);
        network.settled();
    }

    private void settle(String what) {
        boolean settled = network.runUntil(
                HEALING,
                Duration.ofSeconds(1),
                () -> Invariants.NoWrongVerdictSurvives.wrongVerdict(network).isEmpty());
        if (!settled) {
            throw network.fail("after " + HEALING + " the cluster of this swarm has not settled, while it " + what
                    + ": " + Invariants.NoWrongVerdictSurvives.wrongVerdict(network));
        }
    }

    private void strike() {
        List<GossipFault> possible = List.copyOf(faults);
        if (possible.isEmpty()) {
            return;
        }
        GossipFault fault = possible.get(random.nextInt(possible.size()));
        int index = random.nextInt(nodes.size());
        GossipNode victim = nodes.get(index);
        network.trace("fault", victim.number, victim.number, fault.name().hashCode(), fault);
        switch (fault) {
            case DELAY, DROP, DUPLICATE, REPLAY, BIT_FLIP, STREAM_RESET -> network.weather(weather());
            case ONE_WAY_PARTITION, PARTIAL_PARTITION -> partition(fault == GossipFault.ONE_WAY_PARTITION);
            case CLOG -> {
                Set<GossipNode> slow = someNodes();
                network.clog((from, to) -> slow.contains(to), Duration.ofMillis(random.nextLong(100, 5_000)));
            }
            case SLOW_PEER -> victim.block(Duration.ofMillis(random.nextLong(500, 30_000)));
            case CRASH -> crash(victim);
            case PAUSE -> pause(victim, false);
            case CLOCK_JUMP -> pause(victim, true);
            case RESTART -> restart(index, victim.self().address(), false);
            case MOVE -> restart(index, NumberedMembers.address(1000 + nextNumber++), false);
            case WIPE -> restart(index, victim.self().address(), true);
            case LEAVE -> leave(victim);
        }
    }

    private GossipWeather weather() {
        return new GossipWeather(
                probability(GossipFault.DROP, 0.3),
                probability(GossipFault.DUPLICATE, 0.3),
                probability(GossipFault.REPLAY, 0.02),
                probability(GossipFault.BIT_FLIP, 0.05),
                probability(GossipFault.STREAM_RESET, 0.3),
                Duration.ofMillis(1),
                Duration.ofMillis(faults.contains(GossipFault.DELAY) ? random.nextLong(2, 800) : 5));
    }

    private double probability(GossipFault fault, double most) {
        return faults.contains(fault) && random.nextBoolean() ? random.nextDouble(most) : 0;
    }

    private void partition(boolean oneWay) {
        Set<GossipNode> side = someNodes();
        if (random.nextInt(3) == 0) {
            network.cut((from, to) -> false);
        } else if (oneWay) {
            network.cut((from, to) -> side.contains(from) && !side.contains(to));
        } else {
            network.cut((from, to) -> side.contains(from) != side.contains(to));
        }
    }

    private Set<GossipNode> someNodes() {
        Set<GossipNode> some = new HashSet<>();
        nodes.forEach(node -> {
            if (random.nextInt(3) == 0) {
                some.add(node);
            }
        });
        return some;
    }

    /** Returns whether only three nodes are left. They stay, so that the others have a cluster to return to. */
    private boolean isSpared() {
        return nodes.stream().filter(node -> node.up && !node.isLeaving()).count() <= 3;
    }

    private void crash(GossipNode victim) {
        if (!isSpared()) {
            victim.crash();
        }
    }

    private void leave(GossipNode victim) {
        if (!isSpared() && victim.isAwake()) {
            victim.leave();
            network.at(network.nowNanos() + Duration.ofSeconds(5).toNanos(), victim::crash);
        }
    }

    private void pause(GossipNode victim, boolean jumps) {
        if (victim.isAwake()) {
            Duration time = Duration.ofMillis(random.nextLong(1_000, LONGEST_PAUSE.toMillis()));
            victim.pause(time);
            if (jumps) {
                // The clock of a stopped machine stops too. That of a suspended one may advance by hours.
                victim.skewClock(
                        random.nextBoolean()
                                ? -time.toNanos()
                                : Duration.ofMinutes(random.nextLong(1, 120)).toNanos());
            }
        }
    }

    /** Restarts a node. Unless it is wiped, it keeps its highest incarnation and the members it knew. */
    private void restart(int index, NodeAddress address, boolean wiped) {
        GossipNode old = nodes.get(index);
        old.crash();
        MemberInfo was = old.self();
        int number = wiped ? 500 + nextNumber++ : 0;
        MemberInfo self = wiped
                ? new MemberInfo(
                        NumberedMembers.id(number), "node-" + number, was.zone(), 1, address, 1, MemberState.ALIVE)
                : new MemberInfo(
                        was.id(), was.label(), was.zone(), 1, address, was.incarnation() + 1, MemberState.ALIVE);
        List<MemberInfo> known = wiped
                ? List.of()
                : old.protocol.members().stream()
                        .filter(member -> !member.id().equals(was.id()))
                        .toList();
        if (index < seeds.size()) {
            network.name("seed-" + index, address.host());
        }
        nodes.set(index, network.start(self, seeds, known));
    }
}
