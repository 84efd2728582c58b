package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import io.keplerfs.sim.Figure;
import io.keplerfs.sim.Patch;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.Network;
import io.keplerfs.values.NodeId;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Measures the membership at scale and compares it with its targets. {@code -Dseeds=N} sets the number of swarms, {@code
 * -Dminutes=M} the length of the day without a false death.
 */
class SwimFigures {
    private static final double FIVE_PERCENT = 0.05;
    private static final Duration SECOND = Duration.ofSeconds(1);

    /** Time until a change was sent often enough to leave room for the next. */
    private static final Duration QUIET = Duration.ofSeconds(3);

    @Test
    void aThousandNodesDetectADeathAndSpreadAChangeInTime() {
        List<Double> first = new ArrayList<>();
        List<Double> last = new ArrayList<>();
        List<Double> change = new ArrayList<>();
        for (long seed = 0; seed < 4; seed++) {
            Large large = new Large(1_000, seed);
            large.measureLoad();
            large.measureChanges(60, change);
            large.measureDeaths(50, first, last);
        }

        print("swim.1000.detection", first);
        print("swim.1000.known_to_all", last);
        print("swim.1000.change_reaches_last", change);
        assertThat(GossipStopwatch.percentile(array(first), 99)).isLessThanOrEqualTo(18);
        assertThat(GossipStopwatch.percentile(array(change), 99)).isLessThanOrEqualTo(1.5);
    }

    /**
     * Each claim is sent four times per begun decade of members: 12 times by 999 members, 16 times by 1,000. So 999 is the
     * worst case.
     */
    @Test
    void justBelowADecadeAFewChangesArriveLate() {
        List<Double> change = new ArrayList<>();
        for (long seed = 0; seed < 4; seed++) {
            new Large(999, seed).measureChanges(60, change);
        }

        print("swim.999.change_reaches_last", change);
        assertThat(GossipStopwatch.percentile(array(change), 95)).isLessThanOrEqualTo(1.5);
    }

    @Test
    void tenThousandNodesInOneRun() {
        long cpu = cpuNanos();
        Large large = new Large(10_000, 1);
        long bytes = usedBytes();
        Figure.print("swim.10000.heap_mb", bytes >> 20);
        Figure.print("swim.10000.heap_bytes_per_member", bytes / (10_000.0 * 10_000.0));
        List<Double> first = new ArrayList<>();
        List<Double> last = new ArrayList<>();
        List<Double> change = new ArrayList<>();
        large.measureLoad();
        large.measureChanges(5, change);
        large.measureDeaths(100, first, last);

        print("swim.10000.detection", first);
        Figure.print(
                "swim.10000.detection.share_within_21_seconds",
                first.stream().filter(seconds -> seconds <= 21).count() / (double) first.size());
        print("swim.10000.known_to_all", last);
        print("swim.10000.change_reaches_last", change);
        Figure.print("swim.10000.cpu_seconds", (cpuNanos() - cpu) / 1e9);
        // The target is 21 s. The constants allow 21.6 s: see docs/reference/limits.md.
        assertThat(GossipStopwatch.percentile(array(first), 99)).isLessThanOrEqualTo(22);
        assertThat(GossipStopwatch.percentile(array(change), 100)).isLessThanOrEqualTo(1.5);
        assertThat(large.watch.wrongDeaths()).isZero();
    }

    @Test
    void aHundredNodesCostAsLittle() {
        new Large(100, 1).measureLoad();
    }

    @Test
    void fivePercentLossCausesNoFalseDeathInADay() {
        int nodes = Integer.getInteger("nodes", 100);
        Duration day = Duration.ofMinutes(Long.getLong("minutes", 24 * 60));
        Large large = new Large(nodes, 3);
        large.network.run(day);

        Figure.print("swim.loss5.nodes", nodes);
        Figure.print("swim.loss5.hours", day.toMinutes() / 60.0);
        Figure.print("swim.loss5.false_deaths", large.watch.wrongDeaths());
        assertThat(large.watch.wrongDeaths()).isZero();
    }

    @Test
    void lifeguardPreventsFalseDeathsWhereMembersAreSlow() {
        long[] with = falseDeaths();
        long[] without = Patch.named("NO_LIFEGUARD").plant().call(SwimFigures::falseDeaths);

        Figure.print("swim.slow.lifeguard.false_deaths", with[0]);
        Figure.print("swim.slow.plain.false_deaths", without[0]);
        Figure.print("swim.slow.lifeguard.healthy_members_buried", with[1]);
        Figure.print("swim.slow.plain.healthy_members_buried", without[1]);
        Figure.print("swim.slow.ratio", (double) without[0] / Math.max(1, with[0]));
        assertThat(without[0]).isGreaterThanOrEqualTo(10 * Math.max(1, with[0]));
    }

    private static long[] falseDeaths() {
        long[] sum = {0, 0};
        for (long seed = 0; seed < 5; seed++) {
            long[] more = falseDeaths(seed);
            sum[0] += more[0];
            sum[1] += more[1];
        }
        return sum;
    }

    /**
     * Returns the number of false deaths of healthy members, and of these members, in five minutes with six slow members of a
     * hundred.
     */
    private static long[] falseDeaths(long seed) {
        GossipNetwork network = new GossipNetwork(seed, SwimTimings.of(Network.LAN)).withoutBeliefs();
        List<GossipNode> nodes = network.formed(100, List.of());
        Set<NodeId> slow = nodes.stream().limit(6).map(node -> node.id).collect(Collectors.toSet());
        long[] deaths = {0};
        Set<NodeId> buried = new HashSet<>();
        network.watchedBy(
                List.of(new Invariant() {
                    @Override
                    public void changed(GossipNode at, Effect.MemberChanged change) {
                        boolean dead = change.now().state() == MemberState.DEAD;
                        if (dead && !slow.contains(change.now().id())) {
                            deaths[0]++;
                            buried.add(change.now().id());
                        }
                    }
                }),
                "");
        for (GossipNode node : nodes.subList(0, 6)) {
            blockAgainAndAgain(network, node);
        }
        network.run(Duration.ofMinutes(5));
        return new long[] {deaths[0], buried.size()};
    }

    /**
     * As in Lifeguard, section V: messages wait for up to half a minute, then all are sent at once, then the node is well for a
     * moment.
     */
    private static void blockAgainAndAgain(GossipNetwork network, GossipNode node) {
        Duration blocked = Duration.ofMillis(network.random.nextLong(8_000, 32_000));
        Duration well = Duration.ofMillis(network.random.nextLong(5, 4_000));
        node.block(blocked);
        network.at(network.nowNanos() + blocked.plus(well).toNanos(), () -> blockAgainAndAgain(network, node));
    }

    @Test
    void halvesOfAThousandMergeWithoutSeeds() {
        for (int size : new int[] {100, 1_000}) {
            GossipNetwork network = new GossipNetwork(5, SwimTimings.of(Network.LAN)).withoutBeliefs();
            List<GossipNode> nodes = network.formed(size, List.of());
            network.cut((from, to) -> from.number < size / 2 != to.number < size / 2);
            network.run(Duration.ofMinutes(10));
            assertThat(nodes.get(0).believes(nodes.get(size - 1), MemberState.DEAD))
                    .isTrue();
            network.heal();
            Duration healed = network.now();

            boolean merged = network.runUntil(
                    Duration.ofMinutes(5), SECOND, () -> nodes.stream().allMatch(node -> node.sees(nodes)));

            Figure.print(
                    "swim.halves." + size + ".merged_after_seconds",
                    seconds(network.now().minus(healed)));
            assertThat(merged).isTrue();
            assertThat(network.now().minus(healed)).isLessThanOrEqualTo(Duration.ofSeconds(60));
        }
    }

    @Test
    void aClusterWithAllNewAddressesFormsAgainThroughItsSeeds() {
        int size = 50;
        GossipNetwork network = new GossipNetwork(6, SwimTimings.of(Network.LAN)).withoutBeliefs();
        List<String> seeds = List.of("seed-0:4000", "seed-1:4000", "seed-2:4000");
        List<GossipNode> old = network.formed(size, seeds);
        List<GossipNode> nodes = new ArrayList<>();
        Duration since = network.now();
        old.forEach(GossipNode::crash);
        for (int i = 0; i < size; i++) {
            MemberInfo was = old.get(i).self();
            if (i < seeds.size()) {
                network.name("seed-" + i, NumberedMembers.address(1_000 + i).host());
            }
            MemberInfo self = new MemberInfo(
                    was.id(), was.label(), was.zone(), 1, NumberedMembers.address(1_000 + i), 2, MemberState.ALIVE);
            nodes.add(network.start(self, seeds, old.get(i).protocol.members()));
        }

        boolean found = network.runUntil(
                Duration.ofMinutes(5), SECOND, () -> nodes.stream().allMatch(node -> node.sees(nodes)));

        Figure.print(
                "swim.all_addresses_changed." + size + ".found_after_seconds",
                seconds(network.now().minus(since)));
        assertThat(found).isTrue();
    }

    @Test
    void noWrongVerdictSurvivesASwarm() {
        long seeds = Long.getLong("seeds", 200);
        long events = 0;
        for (long seed = 0; seed < seeds; seed++) {
            events += GossipScenario.SWARM.run(seed).trace().events();
        }
        Figure.print("swim.swarm.seeds", seeds);
        Figure.print("swim.swarm.events", events);
    }

    @ParameterizedTest
    @MethodSource("plantedBugs")
    void seedsThatEachPlantedBugNeeds(String bug) {
        long seeds = Patch.named(bug)
                .plant()
                .call(() -> SwimMistakesTest.search(bug).orElseThrow().seed());

        Figure.print("swim.mistake." + bug.toLowerCase(Locale.ROOT) + ".seeds", seeds);
    }

    static Stream<String> plantedBugs() {
        return SwimMistakesTest.bugs().map(arguments -> (String) arguments.get()[0]);
    }

    // ---- what they have in common

    /** A large cluster with 5 % packet loss that was formed long ago. */
    private static final class Large {
        final GossipNetwork network;
        final GossipStopwatch watch;
        final List<GossipNode> nodes;

        Large(int size, long seed) {
            network = new GossipNetwork(seed, SwimTimings.of(Network.LAN)).withoutBeliefs();
            nodes = network.formed(size, List.of());
            watch = new GossipStopwatch(network);
            network.watchedBy(List.of(watch), "-Dtest=SwimFigures");
            network.lose(FIVE_PERCENT);
            network.run(Duration.ofSeconds(5));
        }

        void measureLoad() {
            long before = nodes.stream().mapToLong(node -> node.bytesSent).sum();
            Duration time = Duration.ofSeconds(60);
            network.run(time);
            long sent = nodes.stream().mapToLong(node -> node.bytesSent).sum() - before;
            double perNode = sent / (double) nodes.size() / time.toSeconds();
            Figure.print("swim." + nodes.size() + ".bytes_per_second_per_node", perNode);
            assertThat(perNode).isLessThan(1_000);
        }

        void measureDeaths(int crashes, List<Double> first, List<Double> last) {
            List<GossipNode> victims = new ArrayList<>();
            List<Duration> when = new ArrayList<>();
            for (int i = 0; i < crashes; i++) {
                network.run(Duration.ofMillis(network.random.nextLong(200, 2_000)));
                GossipNode victim = alive();
                victims.add(victim);
                when.add(network.now());
                watch.crash(victim);
            }
            network.run(Duration.ofSeconds(60));
            for (int i = 0; i < crashes; i++) {
                MemberInfo dead = victims.get(i).self();
                first.add(watch.secondsToFirst(dead.id(), MemberState.DEAD, dead.incarnation(), when.get(i)));
                last.add(watch.secondsToLast(dead.id(), MemberState.DEAD, dead.incarnation(), when.get(i)));
            }
        }

        /** Measures how long it takes until all members know that one has raised its incarnation. */
        void measureChanges(int changes, List<Double> last) {
            int everybody = network.alive().size();
            for (int i = 0; i < changes; i++) {
                GossipNode node = alive();
                Claim accusation = new Claim(node.self().withState(MemberState.SUSPECT), alive().id);
                Duration since = network.now();
                node.receive(new GossipMessage.Gossip(alive().self(), List.of(accusation)));
                // Read after the refutation. At this loss the node may have to refute again before the last member
                // knows.
                MemberInfo now = node.self();
                network.runUntil(
                        Duration.ofMinutes(5),
                        SECOND,
                        () -> watch.believers(now.id(), MemberState.ALIVE, now.incarnation()) == everybody);
                last.add(
                        watch.believers(now.id(), MemberState.ALIVE, now.incarnation()) == everybody
                                ? watch.secondsToLast(now.id(), MemberState.ALIVE, now.incarnation(), since)
                                : Double.POSITIVE_INFINITY);
                network.run(QUIET);
            }
        }

        private GossipNode alive() {
            GossipNode node = nodes.get(network.random.nextInt(nodes.size()));
            return node.up ? node : alive();
        }
    }

    private static void print(String name, List<Double> seconds) {
        Figure.print(name + ".samples", seconds.size());
        for (int percent : new int[] {50, 99, 100}) {
            String at = percent == 100 ? "max" : "p" + percent;
            Figure.print(name + "." + at + "_seconds", GossipStopwatch.percentile(array(seconds), percent));
        }
    }

    private static double[] array(List<Double> values) {
        return values.stream().mapToDouble(Double::doubleValue).toArray();
    }

    private static double seconds(Duration time) {
        return time.toMillis() / 1e3;
    }

    private static long cpuNanos() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    }

    private static long usedBytes() {
        Runtime runtime = Runtime.getRuntime();
        System.gc();
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
