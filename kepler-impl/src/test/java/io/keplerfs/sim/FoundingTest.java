package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Starts nodes that have no cluster yet, and counts their clusters. */
@Tag("busy")
@Tag("long")
class FoundingTest {
    private static final int SEEDS = 200;
    private static final int SCHEDULES = 50;
    private static final long SLOW_DISK_NANOS = Duration.ofMillis(50).toNanos();

    private static final Membership.Seed SILENT = new Membership.Seed("10.0.0.8:1", Optional.empty(), false);
    private static final Membership.Seed REFUSING = new Membership.Seed("10.0.0.9:1", Optional.empty(), true);

    private static final ClusterFounding.Registry WITHOUT_HISTORY = new ClusterFounding.Registry() {
        @Override
        public boolean isOutdated(String address) {
            return false;
        }

        @Override
        public Optional<String> veto() {
            return Optional.empty();
        }
    };

    private static final class Founder {
        final MemberInfo info;
        final SimProcess process;
        final Views views;
        final ClusterFounding founding;
        Set<NodeId> firstMembers;

        /** A node without seeds, which founds a cluster at once. */
        Founder(SimLoop loop, SimNetwork network, int number) {
            this(loop, network, number, new ClusterFounding.Rules(List.of(), List::of, 0, Optional.empty()));
        }

        Founder(SimLoop loop, SimNetwork network, int number, ClusterFounding.Rules rules) {
            this(loop, network, number, rules, Release.THIS);
        }

        Founder(SimLoop loop, SimNetwork network, int number, ClusterFounding.Rules rules, Release release) {
            NodeId id = new NodeId(new UUID(0, number));
            info = new MemberInfo(id, "n" + number, "", 1, new NodeAddress("host", 0, 1, 1), 1, MemberState.ALIVE);
            process = new SimProcess(loop, 0);
            Rpc rpc = network.attach(id, process);
            SimStore store = new SimStore(loop, id, SLOW_DISK_NANOS, Set.of(), row -> {});
            views = new Views(process, rpc, store, release, true);
            founding = new ClusterFounding(
                    process, store, views, ViewMember.of(info), 3, rules, () -> {}, nodes -> firstMembers = nodes);
            process.execute(founding::start);
        }

        /** Sends its card again and again. Each one is under way for some milliseconds. */
        void tell(Founder other) {
            ClusterCard card = founding.card();
            process.schedule(Duration.ofMillis(process.random().nextInt(1, 20)), () -> other.founding.met(info, card));
            process.schedule(Duration.ofMillis(process.random().nextInt(1, 20)), () -> tell(other));
        }
    }

    @Test
    @Tag("gate")
    @Tag("seeds")
    void nodesWithOneNameForAllFoundOneCluster() {
        Seeds.each(SCHEDULES, seed -> {
            FoundingSchedule schedule = new FoundingSchedule(seed);

            assertThat(schedule.run()).as("seed %d: %s", seed, schedule).hasSize(1);
            assertThat(schedule.allHaveWritten())
                    .as("seed %d: %s", seed, schedule)
                    .isTrue();
        });
    }

    /** Two votes elect a founder. Node 3 votes for node 2, and then hears of node 1. Those two never meet. */
    private static List<String> foundersWithOneVoterBetweenThem() {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        ClusterFounding.Rules rules = rules("all:1", 2, seed(1), seed(2), seed(3));
        Founder one = new Founder(loop, network, 1, rules);
        Founder two = new Founder(loop, network, 2, rules);
        Founder voter = new Founder(loop, network, 3, rules);

        for (Founder candidate : List.of(two, one)) {
            loop.runUntil(() -> candidate.founding.card().founder().isPresent(), Duration.ofSeconds(1));
            voter.founding.met(candidate.info, candidate.founding.card());
            loop.runUntil(() -> false, Duration.ofMillis(600));
            candidate.founding.met(voter.info, voter.founding.card());
        }
        loop.runUntil(() -> false, Duration.ofSeconds(5));

        return Stream.of(one, two, voter)
                .filter(node -> node.views.ownership().isPresent())
                .map(node -> node.info.label())
                .toList();
    }

    @Test
    void aNodeKeepsItsVoteWhenItHearsOfABetterFounder() {
        assertThat(foundersWithOneVoterBetweenThem()).containsExactly("n2");
    }

    @Test
    void aSecondClusterIsFoundedIfVotesAreTakenBack() {
        List<String> founders =
                Patch.named("TAKES_VOTES_BACK").plant().call(FoundingTest::foundersWithOneVoterBetweenThem);

        assertThat(founders).containsExactly("n1", "n2");
    }

    @Test
    @Tag("gate")
    @Tag("seeds")
    void nodesThatStartTogetherJoinInOneViewThatWaitsForNoTimer() {
        Seeds.each(10, seed -> {
            FoundingSchedule schedule = FoundingSchedule.together(seed);

            assertThat(schedule.run()).as("seed %d", seed).hasSize(1);
            assertThat(schedule.sizesOfViews()).as("seed %d", seed).containsOnly(1, 3);
            assertThat(schedule.waitForFullView()).as("seed %d", seed).isLessThan(Duration.ofSeconds(1));
        });
    }

    @Test
    void aViewOfTwoComesFirstIfTheFounderDoesNotWaitForAll() {
        boolean isFound = Patch.named("ADMITS_THE_FIRST_VOTER_ALONE")
                .plant()
                .call(() -> LongStream.range(0, 50)
                        .mapToObj(FoundingSchedule::together)
                        .anyMatch(schedule -> schedule.run().size() == 1
                                && schedule.sizesOfViews().contains(2)));

        Seeds.expectReached(
                () -> assertThat(isFound).as("a seed has a view of two").isTrue());
    }

    @ParameterizedTest
    @CsvSource({
        "3, 0, false, false, 2",
        "2, 2, false, false, 1",
        "3, 3, true, true, 2",
        "3, 0, true, false, 0",
        "3, 3, true, false, 0"
    })
    void aFounderNamesItsFirstMembersOnlyIfNoOtherIsLikelyToCome(
            int nodes, int expectedNodes, boolean hasSilentSeed, boolean seedsExpire, int named) {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        List<Membership.Seed> seeds = hasSilentSeed ? List.of(seed(1), seed(2), SILENT) : List.of(seed(1), seed(2));
        ClusterFounding.Rules rules = new ClusterFounding.Rules(
                List.of("all:1"),
                () -> seeds,
                expectedNodes,
                Optional.empty(),
                seedsExpire ? Optional.of(WITHOUT_HISTORY) : Optional.empty());
        Founder one = new Founder(loop, network, 1, rules);
        for (int number = 2; number <= nodes; number++) {
            Founder other = new Founder(loop, network, number, rules);
            one.tell(other);
            other.tell(one);
        }

        loop.runUntil(() -> one.firstMembers != null, Duration.ofSeconds(5));

        assertThat(one.firstMembers).hasSize(named);
    }

    @Test
    void aSeedThatIsAloneSaysWhomItWaitsForAndNeverFoundsACluster() {
        SimLoop loop = new SimLoop(1);
        Founder alone = new Founder(loop, new SimNetwork(loop, Weather.FINE), 1, rules(0));

        loop.runUntil(() -> false, Duration.ofHours(1));

        assertThat(alone.founding.progress())
                .startsWith("waiting for 2 of 3 nodes to found the cluster. No answer from 10.0.0.8:1");
        assertThat(alone.views.clusterId()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "0, 1, 1, 1, true",
        "0, 2, 1, 1, false",
        "0, 2, 2, 2, true",
        "0, 3, 2, 2, false",
        "0, 3, 3, 3, true",
        "0, 3, 1, 3, false",
        "0, 5, 3, 3, true",
        "0, 6, 3, 3, false",
        "3, 3, 1, 3, false",
        "3, 5, 3, 3, true",
        "3, 6, 3, 3, false"
    })
    void byDefaultThreeNodesOrAllSeedsMustMeetAndAMajorityOfTheSeeds(
            int expected, int addresses, int runningSeeds, int nodes, boolean founds) {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        List<Membership.Seed> seeds = IntStream.rangeClosed(1, addresses)
                .mapToObj(number -> number <= runningSeeds
                        ? seed(number)
                        : new Membership.Seed(seed(number).address(), Optional.empty(), false))
                .toList();
        ClusterFounding.Rules rules = new ClusterFounding.Rules(
                seeds.stream().map(Membership.Seed::address).toList(), () -> seeds, expected, Optional.empty());
        Founder one = new Founder(loop, network, 1, rules);
        for (int number = 2; number <= nodes; number++) {
            Founder other = new Founder(loop, network, number, rules);
            one.tell(other);
            other.tell(one);
        }

        loop.runUntil(() -> one.views.ownership().isPresent(), Duration.ofMinutes(2));

        assertThat(one.views.ownership().isPresent()).isEqualTo(founds);
    }

    /** A node that lost its disk and has a typo in its secret. */
    @Test
    void aNodeFoundsNoClusterWhileASeedRefusesIt() {
        SimLoop loop = new SimLoop(1);
        AtomicReference<Membership.Seed> other = new AtomicReference<>(REFUSING);
        ClusterFounding.Rules rules =
                new ClusterFounding.Rules(List.of("all:1"), () -> List.of(seed(1), other.get()), 0, Optional.empty());
        Founder refused = new Founder(loop, new SimNetwork(loop, Weather.FINE), 1, rules);

        loop.runUntil(() -> false, Duration.ofHours(1));
        assertThat(refused.views.clusterId()).isEmpty();
        assertThat(refused.founding.progress()).contains("refused by 10.0.0.9:1", "CLUSTER_SECRET");

        other.set(SILENT);
        loop.runUntil(() -> false, Duration.ofHours(1));
        assertThat(refused.views.clusterId()).isEmpty();
    }

    @Test
    void aNodeThatExpectsOnlyItselfWaitsUntilASilentEntryExpires() {
        SimLoop loop = new SimLoop(1);
        AtomicReference<List<Membership.Seed>> known = new AtomicReference<>(List.of(seed(1), SILENT));
        ClusterFounding.Rules rules = new ClusterFounding.Rules(
                List.of("all:1"), known::get, 1, Optional.empty(), Optional.of(WITHOUT_HISTORY));
        Founder empty = new Founder(loop, new SimNetwork(loop, Weather.FINE), 1, rules);

        loop.runUntil(() -> false, Duration.ofMinutes(2));
        assertThat(empty.views.clusterId()).isEmpty();

        known.set(List.of(seed(1)));
        loop.runUntil(() -> false, Duration.ofSeconds(5));
        assertThat(empty.views.clusterId()).isPresent();
    }

    @Test
    void theExpectedNodesFoundAClusterAlthoughOneSeedRefuses() {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        ClusterFounding.Rules rules = rules("all:1", 2, seed(1), seed(2), REFUSING);
        Founder one = new Founder(loop, network, 1, rules);
        Founder two = new Founder(loop, network, 2, rules);
        one.tell(two);
        two.tell(one);

        loop.runUntil(() -> false, Duration.ofSeconds(5));

        assertThat(one.views.ownership()).isPresent();
    }

    @ParameterizedTest
    @EnumSource(FormatLevel.class)
    void aFounderTakesTheHighestLevelThatItsSeedsKnow(FormatLevel ofSeed) {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        ClusterFounding.Rules rules = rules("all:1", 2, seed(1), seed(2));
        Founder one = new Founder(loop, network, 1, rules);
        Founder two = new Founder(loop, network, 2, rules, new Release("other", 1, ofSeed.number()));
        one.tell(two);
        two.tell(one);

        loop.runUntil(() -> false, Duration.ofSeconds(5));

        assertThat(one.views.ownership().orElseThrow().newest().level()).isEqualTo(ofSeed);
    }

    /** The cluster could be too old, and one of level 1 would let the node in. */
    @Test
    void aNodeNeitherJoinsNorFoundsWhileTheClusterThatGreetsItHasNotToldItsRelease() {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        ClusterFounding.Rules alone = new ClusterFounding.Rules(List.of(), List::of, 0, Optional.empty());
        Founder member = new Founder(loop, network, 1, alone);
        loop.runUntil(() -> false, Duration.ofSeconds(5));
        Founder empty = new Founder(loop, network, 2, alone);
        network.cut(empty.info.id(), member.info.id());

        empty.founding.met(member.info, member.founding.card());
        loop.runUntil(() -> false, Duration.ofSeconds(10));

        assertThat(empty.views.clusterId()).isEmpty();
        assertThat(empty.founding.progress()).contains("TRANSFER_PORT");
        network.heal();
        empty.founding.met(member.info, member.founding.card());
        loop.runUntil(() -> false, Duration.ofSeconds(1));
        assertThat(empty.views.clusterId()).isEqualTo(member.views.clusterId());
    }

    /** The greetings of the old node arrive, but for some seconds no call reaches it. */
    @ParameterizedTest
    @CsvSource({"10, SIX", "60, SEVEN"})
    void aFounderWaitsForTheReleasesAndNeverFallsBackForLackOfAnswers(int cutSeconds, FormatLevel expected) {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        ClusterFounding.Rules rules = rules("all:1", 2, seed(1), seed(2));
        Founder one = new Founder(loop, network, 1, rules);
        Founder old = new Founder(loop, network, 2, rules, OldFormats.LAST_RELEASE);
        network.cut(one.info.id(), old.info.id());
        network.cut(old.info.id(), one.info.id());
        one.tell(old);
        old.tell(one);

        loop.runUntil(() -> false, Duration.ofSeconds(5));
        assertThat(one.founding.progress()).contains("to tell their releases");
        loop.runUntil(() -> false, Duration.ofSeconds(cutSeconds - 5));
        network.heal();
        loop.runUntil(() -> false, Duration.ofSeconds(5));

        assertThat(one.views.ownership().orElseThrow().newest().level()).isEqualTo(expected);
    }

    @Test
    void aNodeWithoutSeedsThatNobodyHasGreetedFoundsAtOnceAtItsNewestLevel() {
        SimLoop loop = new SimLoop(1);
        Founder one = new Founder(loop, new SimNetwork(loop, Weather.FINE), 1);

        loop.runUntil(() -> false, Duration.ofMillis(400));

        assertThat(one.views.ownership().orElseThrow().newest().level()).isEqualTo(FormatLevel.NEWEST);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "2, 60"})
    void aNodeWithoutSeedsTakesTheLevelOfAnOldNodeThatHasGreetedItOrIsExpected(int expectedNodes, int lateSeconds) {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        Founder old = new Founder(loop, network, 2, rules("one:1", 0, seed(1)), OldFormats.LAST_RELEASE);
        Founder one = new Founder(
                loop, network, 1, new ClusterFounding.Rules(List.of(), List::of, expectedNodes, Optional.empty()));
        if (lateSeconds == 0) {
            one.founding.met(old.info, old.founding.card());
        }
        loop.runUntil(() -> false, Duration.ofSeconds(lateSeconds));
        one.tell(old);
        old.tell(one);

        loop.runUntil(() -> false, Duration.ofSeconds(5));

        assertThat(one.views.ownership().orElseThrow().newest().level()).isEqualTo(FormatLevel.SIX);
    }

    @Test
    void aNodeWithoutSeedsFoundsTheClusterOfThreeThatNameOnlyIt() {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        Founder one =
                new Founder(loop, network, 1, new ClusterFounding.Rules(List.of(), List::of, 3, Optional.empty()));
        for (int number = 2; number <= 3; number++) {
            Founder other = new Founder(loop, network, number, rules("one:1", 3, seed(1)));
            one.tell(other);
            other.tell(one);
        }

        loop.runUntil(() -> false, Duration.ofSeconds(5));

        assertThat(one.views.ownership()).isPresent();
    }

    @Test
    void aNameWithOnlyTheAddressOfThisNodeMayGetOthers() {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        Founder named = new Founder(loop, network, 1, rules("all:1", 0, seed(1)));
        Founder first = new Founder(loop, network, 2, rules("10.0.0.2:1", 0, seed(2)));
        Founder alone = new Founder(loop, network, 3, rules("all:1", 1, seed(3)));

        loop.runUntil(() -> false, Duration.ofSeconds(3));
        assertThat(first.views.ownership()).isPresent();
        assertThat(alone.views.ownership()).isPresent();
        loop.runUntil(() -> false, Duration.ofHours(1));
        assertThat(named.views.clusterId()).isEmpty();
        assertThat(named.founding.progress()).contains("waiting for 2 of 3", "EXPECTED_NODES");
    }

    @Test
    void aClusterIsNotFoundedBeforeTheExpectedNodesHaveMet() {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        ClusterFounding.Rules rules = rules("all:1", 3, seed(1), seed(2), SILENT);
        Founder one = new Founder(loop, network, 1, rules);
        Founder other = new Founder(loop, network, 2, rules);
        one.tell(other);
        other.tell(one);
        loop.runUntil(() -> false, Duration.ofHours(1));
        assertThat(one.founding.progress())
                .startsWith("waiting for 1 of 3 nodes to found the cluster. No answer from 10.0.0.8:1");
        assertThat(one.views.clusterId()).isEmpty();

        Founder last = new Founder(loop, network, 3, rules);
        last.tell(one);
        one.tell(last);
        loop.runUntil(() -> false, Duration.ofSeconds(5));

        assertThat(one.views.ownership()).isPresent();
    }

    /** One name with the addresses of three nodes. Only the first of them answers. */
    private static ClusterFounding.Rules rules(int expectedNodes) {
        return rules("all:1", expectedNodes, seed(1), SILENT, SILENT);
    }

    private static ClusterFounding.Rules rules(String configured, int expectedNodes, Membership.Seed... known) {
        return new ClusterFounding.Rules(List.of(configured), () -> List.of(known), expectedNodes, Optional.empty());
    }

    private static Membership.Seed seed(int number) {
        return new Membership.Seed("10.0.0." + number + ":1", Optional.of(new NodeId(new UUID(0, number))), false);
    }

    @Test
    void aNodeThatGetsNoViewOfItsClusterLooksForAnotherOne() {
        SimLoop loop = new SimLoop(1);
        Founder node = new Founder(loop, new SimNetwork(loop, Weather.FINE), 1);
        UUID lost = new UUID(0, 0);
        loop.runUntil(() -> node.views.ownership().isPresent(), Duration.ofSeconds(2));
        node.founding.met(node.info, new ClusterCard(Optional.of(lost), 2, true, 3, Optional.empty()));

        loop.runUntil(() -> false, Duration.ofSeconds(25));
        assertThat(node.views.clusterId()).contains(lost);
        loop.runUntil(() -> false, Duration.ofSeconds(10));

        assertThat(node.views.clusterId()).isPresent().isNotEqualTo(Optional.of(lost));
        assertThat(node.views.ownership()).isPresent();
    }

    /** Otherwise two new nodes that look for another cluster at the same time could found a second one. */
    @Test
    void aNodeStaysWithAClusterThatExistsAlthoughItLetsNobodyIn() {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        Founder member = new Founder(loop, network, 1);
        Founder joining = new Founder(loop, network, 2, rules("all:1", 0, seed(1), seed(2)));
        loop.runUntil(() -> member.views.ownership().isPresent(), Duration.ofSeconds(2));
        joining.founding.met(member.info, member.founding.card());

        loop.runUntil(() -> false, Duration.ofMinutes(10));

        assertThat(joining.views.clusterId()).isEqualTo(member.views.clusterId());
        assertThat(joining.views.ownership()).isEmpty();
    }

    /** The member that let it in waits until it has its registers. */
    @Test
    void aNewNodeDoesNotLeaveAClusterOfOneMemberForAnotherCluster() {
        SimLoop loop = new SimLoop(1);
        SimNetwork network = new SimNetwork(loop, Weather.FINE);
        Founder member = new Founder(loop, network, 1);
        loop.runUntil(() -> member.views.ownership().isPresent(), Duration.ofSeconds(2));
        UUID cluster = member.views.clusterId().orElseThrow();
        Founder joining = new Founder(loop, network, 2, rules(3));
        joining.founding.met(member.info, new ClusterCard(Optional.of(cluster), 1, true, 3, Optional.empty()));
        loop.runUntil(() -> joining.views.clusterId().isPresent(), Duration.ofSeconds(2));
        joining.views.peerIsAhead(member.info.id(), 2);
        loop.runUntil(() -> joining.views.ownership().isPresent(), Duration.ofSeconds(2));

        joining.founding.met(member.info, new ClusterCard(Optional.of(new UUID(0, 0)), 2, true, 3, Optional.empty()));
        loop.runUntil(() -> false, Duration.ofSeconds(2));

        assertThat(joining.views.clusterId()).contains(cluster);
        assertThat(joining.views.ownership()).isPresent();
    }

    @Test
    @Tag("gate")
    @Tag("seeds")
    void oneOfTwoNewClustersStaysAndTheOtherNodeWantsToJoinIt() {
        Seeds.each(SEEDS, seed -> {
            SimLoop loop = new SimLoop(seed);
            SimNetwork network = new SimNetwork(loop, Weather.FINE);
            Founder one = new Founder(loop, network, 1);
            Founder other = new Founder(loop, network, 2);
            one.tell(other);
            other.tell(one);

            loop.runUntil(() -> false, Duration.ofSeconds(2));

            assertThat(one.views.clusterId()).as("seed %d", seed).isPresent().isEqualTo(other.views.clusterId());
            assertThat(one.views.ownership().isPresent())
                    .as("seed %d", seed)
                    .isNotEqualTo(other.views.ownership().isPresent());
        });
    }
}
