package io.keplerfs.sim;

import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.sim.ViewNode.ViewBug;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Starts nodes that have one name as their seed, within ten seconds. Each node resolves the name at a time of its own, and
 * writes as soon as it can. Greetings take up to a second, and some are lost.
 */
final class FoundingSchedule implements ViewNode.World {
    private static final int NODES = 3;
    private static final int LATEST_MILLIS = 10_000;
    private static final Duration GREET_EVERY = Duration.ofSeconds(1);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final SimLoop loop;
    private final SimNetwork network;
    private final SplittableRandom random;
    private final double loss;
    private final int slowestMillis;
    private final int latestMillis;
    private final List<Starting> nodes = new ArrayList<>();
    private final Map<NodeId, Long> joinedNanos = new HashMap<>();
    /** When a node first knew a view with this number of members. */
    private final Map<Integer, Long> viewNanosBySize = new HashMap<>();

    /** A node and what it knows of the seeds. */
    private final class Starting {
        final ViewNode node;
        final long startMillis = random.nextInt(latestMillis);
        final long resolvesMillis = startMillis + (random.nextBoolean() ? 0 : random.nextInt(latestMillis));
        final Set<NodeId> answered = new HashSet<>();
        boolean written;

        Starting(int number) {
            NodeId id = new NodeId(new UUID(random.nextLong(), number));
            NodeAddress address = new NodeAddress("host" + number, 0, 1, 1);
            MemberInfo info = new MemberInfo(id, "n" + number, "", 1, address, 1, MemberState.ALIVE);
            ClusterFounding.Rules rules = new ClusterFounding.Rules(List.of("all:1"), this::seeds, 0, Optional.empty());
            SimStore store = new SimStore(loop, id, 50_000_000, Set.of(), row -> {});
            node = new ViewNode(FoundingSchedule.this, info, 0, rules, store);
            loop.after(Duration.ofMillis(startMillis), () -> {
                node.start();
                greet();
                write();
            });
        }

        private boolean resolves() {
            return loop.nowNanos() >= resolvesMillis * 1_000_000;
        }

        private List<Membership.Seed> seeds() {
            return resolves()
                    ? nodes.stream()
                            .map(other -> new Membership.Seed(
                                    other.node.info().address().host() + ":1",
                                    Optional.of(other.node.id()).filter(answered::contains),
                                    false))
                            .toList()
                    : List.of(new Membership.Seed("all:1", Optional.empty(), false));
        }

        private void greet() {
            loop.after(GREET_EVERY, this::greet);
            if (resolves()) {
                nodes.forEach(this::greet);
            }
        }

        /** Sends this node's card, and takes the card of the other as the answer. */
        private void greet(Starting other) {
            ClusterFounding mine = node.founding();
            if (mine == null || other == this) {
                answered.add(node.id());
                return;
            }
            ClusterCard card = mine.card();
            send(() -> {
                ClusterFounding theirs = other.node.founding();
                if (theirs != null) {
                    ClusterCard answer = theirs.card();
                    theirs.met(node.info(), card);
                    send(() -> {
                        answered.add(other.node.id());
                        mine.met(other.node.info(), answer);
                    });
                }
            });
        }

        private void write() {
            Registers registers = node.registers();
            if (registers == null) {
                loop.after(Duration.ofMillis(10), this::write);
                return;
            }
            registers
                    .change(
                            new RegisterKey("photos", 0, node.info().label()),
                            new VersionId(new UUID(9, random.nextLong())),
                            false,
                            ChangeFunction.overwriteWith(new byte[1]),
                            false,
                            PATIENCE)
                    .thenAccept(result -> written = result instanceof ChangeResult.Done);
        }
    }

    FoundingSchedule(long seed) {
        this(seed, false);
    }

    /** Starts all nodes within 300 ms, and loses no greeting. */
    static FoundingSchedule together(long seed) {
        return new FoundingSchedule(seed, true);
    }

    private FoundingSchedule(long seed, boolean together) {
        latestMillis = together ? 300 : LATEST_MILLIS;
        loop = new SimLoop(seed);
        network = new SimNetwork(loop, Weather.FINE);
        random = loop.fork();
        loss = together || random.nextBoolean() ? 0 : 0.3;
        slowestMillis = together || random.nextBoolean() ? 5 : 1_000;
        for (int i = 0; i < NODES; i++) {
            nodes.add(new Starting(i));
        }
    }

    private void send(Runnable arrival) {
        if (random.nextDouble() >= loss) {
            loop.after(Duration.ofMillis(random.nextInt(slowestMillis)), arrival);
        }
    }

    /** Runs until every node has written, and returns the clusters that have the data. */
    Set<UUID> run() {
        loop.runUntil(() -> nodes.stream().allMatch(starting -> starting.written), PATIENCE);
        return nodes.stream()
                .filter(starting -> starting.written)
                .map(starting -> Objects.requireNonNull(starting.node.ownership())
                        .current()
                        .clusterId())
                .collect(Collectors.toSet());
    }

    Set<Integer> sizesOfViews() {
        return viewNanosBySize.keySet();
    }

    /** The time from when the last node has chosen the cluster until a view has all nodes. */
    Duration waitForFullView() {
        return Duration.ofNanos(viewNanosBySize.get(NODES) - Collections.max(joinedNanos.values()));
    }

    boolean allHaveWritten() {
        return nodes.stream().allMatch(starting -> starting.written);
    }

    @Override
    public String toString() {
        return nodes.stream()
                .map(starting -> starting.node.info().label() + " starts at " + starting.startMillis
                        + " ms, resolves at " + starting.resolvesMillis
                        + (starting.written ? " and has written" : " and could not write"))
                .collect(Collectors.joining(", "));
    }

    @Override
    public SimLoop loop() {
        return loop;
    }

    @Override
    public SimNetwork network() {
        return network;
    }

    @Override
    public ViewBug bug() {
        return ViewBug.NONE;
    }

    @Override
    public Duration evictAfter() {
        return Duration.ofMinutes(10);
    }

    @Override
    public List<MemberInfo> membersAsSeenBy(ViewNode observer) {
        return nodes.stream()
                .map(starting -> starting.node)
                .filter(node -> node.views() != null
                        && observer.views() != null
                        && node.views().clusterId().equals(observer.views().clusterId()))
                .map(ViewNode::info)
                .toList();
    }

    @Override
    public void knows(ViewNode node, Ownership ownership) {
        viewNanosBySize.putIfAbsent(ownership.newest().members().size(), loop.nowNanos());
    }

    @Override
    public void cardChanged(ViewNode node) {
        if (node.views().clusterId().isPresent() && joinedNanos.putIfAbsent(node.id(), loop.nowNanos()) == null) {
            nodes.forEach(other -> other.node.memberChanged(node.id()));
        }
    }

    @Override
    public boolean isOpen() {
        return true;
    }
}
