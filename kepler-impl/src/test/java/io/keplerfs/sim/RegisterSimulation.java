package io.keplerfs.sim;

import io.keplerfs.base.async.Thresholds;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.sim.History.Call;
import io.keplerfs.sim.History.Kind;
import io.keplerfs.sim.History.Result;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Simulates one seed: five nodes with a client each, and three of them own one register. Messages are lost, clocks are
 * wrong, nodes crash and networks part. In some runs the register moves from nodes 1-3 to nodes 2-4. Then everything
 * heals and is read once more.
 */
final class RegisterSimulation {
    private static final int NODES = 5;
    private static final Duration LIMIT = Duration.ofMinutes(30);

    private static final List<List<Kind>> MIXES = List.of(
            List.of(Kind.PUT, Kind.PUT, Kind.ERASE, Kind.SWAP, Kind.CREATE, Kind.BUILD, Kind.GET),
            List.of(Kind.PUT, Kind.BUILD, Kind.BUILD, Kind.BUILD, Kind.GET),
            List.of(Kind.ERASE, Kind.SWAP, Kind.SWAP, Kind.SWAP, Kind.CREATE, Kind.GET),
            List.of(Kind.BUILD, Kind.BUILD, Kind.SWAP, Kind.GET),
            List.of(Kind.FENCED, Kind.FENCED, Kind.PUT, Kind.BUILD, Kind.ERASE, Kind.GET));

    private static final long JUMP_MILLIS = Duration.ofDays(3_650).toMillis();
    private static final Duration REPLAYS_ARE_OVER = Duration.ofMinutes(11);

    /** Kinds of trouble besides loss, delay, reordering, duplicates and wrong clocks. */
    enum Trouble {
        CRASHES,
        PARTITIONS,
        ONE_WAY_CUTS,
        PAUSES,
        CLOCK_JUMPS,
        SLOW_SYNCS,
        DISK_ERRORS,
        DAMAGED_ROWS,
        REPLAY;

        /** Half of the seeds leave about half of them out, so that common troubles do not hide what rare ones do. */
        static Set<Trouble> draw(SplittableRandom random) {
            Set<Trouble> drawn = EnumSet.allOf(Trouble.class);
            if (random.nextBoolean()) {
                drawn.removeIf(trouble -> random.nextBoolean());
            }
            return drawn;
        }
    }

    private static final List<List<Kind>> DELETES = List.of(
            List.of(Kind.PUT, Kind.ERASE, Kind.ERASE, Kind.CREATE, Kind.GET),
            List.of(Kind.PUT, Kind.ERASE, Kind.ERASE, Kind.CREATE, Kind.GET),
            List.of(Kind.FENCED, Kind.ERASE, Kind.ERASE, Kind.CREATE, Kind.GET));

    private static final List<List<Kind>> OVERWRITES = List.of(
            List.of(Kind.PUT, Kind.PUT, Kind.PUT, Kind.GET),
            List.of(Kind.PUT, Kind.PUT, Kind.PUT, Kind.ERASE, Kind.BUILD, Kind.SWAP, Kind.GET));

    /** What the cluster has to let a write happen once. */
    enum Level {
        SIX(SimOwnership.NEVER),
        /** Level 7 begins with the move. */
        RISING(SimOwnership.BOTH),
        SEVEN(SimOwnership.OLD),
        /** Level 7 with short ledgers, and with a proxy that repeats requests. */
        PROXIED(SimOwnership.OLD);

        private final long ledgersFrom;

        Level(long ledgersFrom) {
            this.ledgersFrom = ledgersFrom;
        }

        static Level ofSeed(long seed) {
            return values()[(int) Math.floorMod(seed, 4L)];
        }
    }

    private final SimLoop loop;
    private final SplittableRandom random;
    private final History history = new History();
    private final RegisterKey key = new RegisterKey("photos", 0, "sunset.jpg");
    private final Map<Ballot, RegisterRow> accepted = new HashMap<>();
    private final List<SimNode> nodes = new ArrayList<>();
    private final List<SimClient> clients = new ArrayList<>();
    private final SimOwnership.Script script;
    private final SimNetwork network;
    private final double paceMillis;
    private final boolean moves;
    private final Set<Trouble> swarm;
    private final boolean removesTombstones;
    private final Duration tombstoneAge;
    private boolean healed;

    RegisterSimulation(long seed, boolean moves, PlantedBugs bugs) {
        this(seed, moves, bugs, false);
    }

    RegisterSimulation(long seed, boolean moves, Level level) {
        this(seed, moves, PlantedBugs.NONE, level);
    }

    RegisterSimulation(long seed, boolean moves, PlantedBugs bugs, Level level) {
        this(seed, moves, bugs, false, false, level);
    }

    /**
     * @param removesTombstones whether tombstones are removed after seconds, while clients delete and create all the
     *     time
     */
    RegisterSimulation(long seed, boolean moves, PlantedBugs bugs, boolean removesTombstones) {
        this(seed, moves, bugs, removesTombstones, false, removesTombstones ? Level.ofSeed(seed) : Level.SIX);
    }

    /**
     * Gives three nodes three clients each. So writes take turns, share accepts and give way to other nodes.
     */
    static RegisterSimulation crowded(long seed, boolean moves) {
        return new RegisterSimulation(seed, moves, PlantedBugs.NONE, false, true, Level.ofSeed(seed));
    }

    private RegisterSimulation(
            long seed, boolean moves, PlantedBugs bugs, boolean removesTombstones, boolean crowded, Level level) {
        this.loop = new SimLoop(seed);
        this.random = loop.fork();
        this.moves = moves;
        List<NodeId> ids = IntStream.rangeClosed(1, NODES)
                .mapToObj(i -> new NodeId(new UUID(0, i)))
                .toList();
        this.script = new SimOwnership.Script(
                key, ids.subList(0, 3), ids.subList(moves ? 1 : 0, moves ? 4 : 3), bugs, level.ledgersFrom);
        this.paceMillis = pick(3, 10, 40);
        this.swarm = Trouble.draw(random);
        this.removesTombstones = removesTombstones;
        if (removesTombstones) {
            history.forgetTombstones();
        }
        this.tombstoneAge = Duration.ofMillis((long) (80 * paceMillis) + 1_500);
        this.network = new SimNetwork(
                loop,
                new Weather(pick(0, 0.05, 0.2, 0.3), pick(0, 0.1), paceMillis, chosen(Trouble.REPLAY) ? 0.05 : 0));
        long maxSyncNanos = (long) (pick(0.1, 2, 20) * 1e6);
        Duration roundTimeout = Duration.ofNanos((long) (paceMillis * 2.5e6) + 2 * maxSyncNanos);
        if (level.ledgersFrom == SimOwnership.OLD) {
            history.requireTokensOfDoneWrites();
        }
        Thresholds thresholds = level == Level.PROXIED
                ? Thresholds.PRODUCTION.withLedgerEntries((int) pick(1, 3, 128))
                : Thresholds.PRODUCTION;
        SimNode.World world = new SimNode.World(loop, network, script, roundTimeout, thresholds);
        double skewMillis = pick(0, 30, 100, 600);
        int operations = (int) (crowded ? pick(2, 3) : pick(3, 4, 5));
        List<List<Kind>> mixes = removesTombstones ? DELETES : crowded && random.nextBoolean() ? OVERWRITES : MIXES;
        List<Kind> mix = mixes.get(random.nextInt(mixes.size()));
        for (NodeId id : ids) {
            SimStore store = new SimStore(loop, id, maxSyncNanos, bugs.disk(), this::observe);
            SimNode node = new SimNode(world, id, (long) (pick(0, 0, -1, -0.3, 0.3, 1) * skewMillis), store);
            nodes.add(node);
            int callers = !crowded ? 1 : nodes.size() % 2 == 1 ? 3 : 0;
            for (int number = 1; number <= callers; number++) {
                SimClient client = new SimClient(loop, node, key, history, mix, operations, paceMillis);
                if (crowded) {
                    client.numbered(number).crowding();
                }
                if (level == Level.PROXIED) {
                    client.behindProxy(nodes);
                }
                clients.add(removesTombstones ? client.slow(tombstoneAge.toMillis()) : client);
            }
        }
    }

    private boolean chosen(Trouble trouble) {
        return swarm.contains(trouble);
    }

    private double pick(double... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /** Runs the seed and returns what went wrong. Empty if all is well. */
    List<String> run() {
        clients.forEach(SimClient::start);
        planAll();
        if (moves) {
            planMove();
        }
        if (removesTombstones) {
            removeTombstonesAgain();
        }
        if (!loop.runUntil(() -> clients.stream().allMatch(SimClient::isFinished), LIMIT)) {
            history.violation("the clients did not come to an end");
        }
        heal();
        return history.violations();
    }

    private void planAll() {
        for (Trouble trouble : swarm) {
            switch (trouble) {
                case CRASHES -> planCrashes();
                case PARTITIONS -> planPartitions();
                case ONE_WAY_CUTS -> planCuts();
                case PAUSES -> somewhere(2, node -> node.pause(Duration.ofMillis(random.nextLong(1_000, 60_000))));
                case CLOCK_JUMPS -> somewhere(4, node -> node.setSkew(random.nextLong(-JUMP_MILLIS, JUMP_MILLIS)));
                case SLOW_SYNCS -> somewhere(4, node -> node.store().stall(Duration.ofMillis((long) (8 * paceMillis))));
                case DISK_ERRORS -> somewhere(2, this::breakDisk);
                case DAMAGED_ROWS -> planDamage();
                case REPLAY -> {}
            }
        }
    }

    /** Applies this to random nodes at random times. */
    private void somewhere(int mostTimes, Consumer<SimNode> what) {
        for (int i = random.nextInt(1, mostTimes + 1); i > 0; i--) {
            SimNode node = nodes.get(random.nextInt(NODES));
            trouble(random.nextDouble(0, 60) * paceMillis, () -> what.accept(node));
        }
    }

    /** A failed disk keeps failing until its node is restarted. */
    private void breakDisk(SimNode node) {
        node.store().failNextCommit();
        mend(node);
    }

    private void mend(SimNode node) {
        trouble(random.nextDouble(0, 20) * paceMillis, () -> {
            if (node.store().isBroken()) {
                node.crash();
                node.restart();
            } else if (node.store().breaks()) {
                mend(node);
            }
        });
    }

    /** Only one owner is damaged. If most owners forget a register, its value is lost. */
    private void planDamage() {
        SimNode victim = nodes.get(random.nextInt(3));
        for (int i = random.nextInt(1, 5); i > 0; i--) {
            double atMillis = random.nextDouble(0, 60) * paceMillis;
            trouble(atMillis, () -> victim.store().damage(key));
            trouble(atMillis + random.nextDouble(0, 20) * paceMillis, victim::replaceDamaged);
        }
    }

    private void planCuts() {
        for (int i = random.nextInt(1, 6); i > 0; i--) {
            SimNode from = nodes.get(random.nextInt(NODES));
            SimNode to = nodes.get(random.nextInt(NODES));
            double atMillis = random.nextDouble(0, 60) * paceMillis;
            trouble(atMillis, () -> network.cut(from.id(), to.id()));
        }
        trouble(random.nextDouble(30, 90) * paceMillis, network::heal);
    }

    /** Some seeds have many short crashes of owners, which find answers that were not durable. */
    private void planCrashes() {
        boolean storm = random.nextInt(4) == 0;
        int crashes = storm ? 20 : (int) pick(0, 0, 1, 3, 6);
        for (int i = 0; i < crashes; i++) {
            SimNode node = nodes.get(random.nextInt(storm ? 3 : NODES));
            double downMillis = random.nextDouble(0, storm ? 1 : 15) * paceMillis;
            double atMillis = random.nextDouble(0, 60) * paceMillis;
            trouble(atMillis, node::crash);
            trouble(atMillis + downMillis, node::restart);
        }
    }

    private void planPartitions() {
        int partitions = (int) pick(0, 0, 1, 2);
        for (int i = 0; i < partitions; i++) {
            SimNode lonely = nodes.get(random.nextInt(NODES));
            boolean bothWays = random.nextBoolean();
            double atMillis = random.nextDouble(0, 60) * paceMillis;
            trouble(atMillis, () -> isolate(lonely, bothWays));
            trouble(atMillis + random.nextDouble(0, 30) * paceMillis, network::heal);
        }
    }

    private void isolate(SimNode lonely, boolean bothWays) {
        for (SimNode node : nodes) {
            if (node != lonely) {
                network.cut(lonely.id(), node.id());
            }
            if (node != lonely && bothWays) {
                network.cut(node.id(), lonely.id());
            }
        }
    }

    /** Runs this unless everything has healed by then. */
    private void trouble(double atMillis, Runnable what) {
        loop.after((long) (atMillis * 1e6), () -> {
            if (!healed) {
                what.run();
            }
        });
    }

    /**
     * Announces the transition, lets the new owners merge, and declares the new view when a majority of them is ready. In half
     * of the runs only the newcomers merge.
     */
    private void planMove() {
        long begin = (long) (random.nextDouble(0, 12) * paceMillis * 1e6);
        announce(SimOwnership.BOTH, begin);
        loop.after(begin, () -> watchMove(begin % 2 == 0));
    }

    private void announce(long stage, long delayNanos) {
        for (SimNode node : nodes) {
            long at = delayNanos + (long) (random.nextDouble(0.1, 8 * paceMillis) * 1e6);
            loop.after(at, () -> {
                if (node.isUp()) {
                    node.ownership().enter(stage);
                }
            });
        }
    }

    private void watchMove(boolean allMerge) {
        List<SimNode> owners = nodes.stream()
                .filter(node -> script.after().contains(node.id()))
                .filter(node -> allMerge || !script.before().contains(node.id()))
                .toList();
        if (owners.stream().filter(node -> node.ownership().isSynced()).count() >= (allMerge ? 2 : owners.size())) {
            announce(SimOwnership.NEW, 0);
            return;
        }
        owners.stream().filter(SimNode::isUp).forEach(node -> {
            node.ownership().enter(SimOwnership.BOTH);
            node.ownership().pull();
        });
        loop.after((long) (random.nextDouble(0.5, 2.5) * paceMillis * 1e6), () -> watchMove(allMerge));
    }

    private void removeTombstonesAgain() {
        List<NodeId> allNodes = nodes.stream().map(SimNode::id).toList();
        nodes.get(random.nextInt(NODES)).removeTombstones(tombstoneAge, allNodes);
        loop.after(healed ? Duration.ofMinutes(1) : tombstoneAge.dividedBy(5), this::removeTombstonesAgain);
    }

    /** The number of removed tombstones. */
    int removedTombstones() {
        return nodes.stream().mapToInt(SimNode::removedTombstones).sum();
    }

    private void heal() {
        healed = true;
        network.weather(Weather.FINE);
        network.heal();
        // A node that is down may have a disk that is about to fail. The second start gets a sound one.
        nodes.forEach(SimNode::restart);
        nodes.forEach(SimNode::crash);
        nodes.forEach(SimNode::restart);
        nodes.forEach(node -> node.setSkew(0));
        loop.runUntil(() -> false, chosen(Trouble.REPLAY) ? REPLAYS_ARE_OVER : Duration.ofSeconds(2));
        for (int reader : new int[] {0, 4, 2}) {
            Call call = history.call(Kind.GET, RegisterValue.NONE.id(), "final", loop.nowNanos());
            boolean[] over = {false};
            new SimClient(loop, nodes.get(reader), key, history, List.of(), 0, 1_000).read(call, () -> over[0] = true);
            loop.runUntil(() -> over[0], Duration.ofMinutes(2));
            if (call.result != Result.DONE) {
                history.violation("no progress: a read failed after everything had healed");
            }
        }
    }

    /** Checks that a ballot has only one value. A node that uses a ballot twice has forgotten something. */
    private void observe(RegisterRow row) {
        RegisterRow before = row.accepted().isZero() ? null : accepted.putIfAbsent(row.accepted(), row);
        if (before != null && !Arrays.equals(before.value(), row.value())) {
            history.violation("two values under ballot " + row.accepted());
        }
    }

    History history() {
        return history;
    }

    List<String> trace() {
        return loop.trace();
    }
}
