package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.spi.Membership;
import io.keplerfs.values.Network;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PeerDiscoveryTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final GossipAddress SEED = GossipAddress.parse("seed-1:4000");

    private final Set<NodeId> living = new HashSet<>();
    private long now = 5 * SECOND;
    private PeerDiscovery discovery = discovery(SEED);

    private PeerDiscovery discovery(GossipAddress... seeds) {
        return new PeerDiscovery(SwimTimings.of(Network.LAN), NumberedMembers.id(0), List.of(seeds), now);
    }

    @Test
    void withoutAClusterASeedThatIsDownGetsAHelloPerSecond() {
        assertThat(greetingsIn(10, false)).isEqualTo(10);
    }

    @Test
    void inAClusterAStrangerGetsAHelloEveryFiveSecondsAtFirstAndEveryThirtyLater() {
        assertThat(greetingsIn(60, true)).isEqualTo(12);
        assertThat(greetingsIn(300, true)).isBetween(10, 11);
    }

    @Test
    void aLivingMemberGetsNoHelloUntilItIsGone() {
        discovery.due(true, living::contains, now);
        discovery.answered(SEED, NumberedMembers.id(1), now);
        living.add(NumberedMembers.id(1));
        assertThat(greetingsIn(120, true)).isZero();

        living.clear();

        assertThat(greetingsIn(31, true)).isPositive();
    }

    @Test
    void aSeedThatIsThisNodeRarelyGetsAHello() {
        discovery.due(false, living::contains, now);
        discovery.answered(SEED, NumberedMembers.id(0), now);

        assertThat(greetingsIn(29, false)).isZero();
    }

    @Test
    void aChangedCardIsSentAtOnce() {
        discovery.due(true, living::contains, now);
        discovery.failed(SEED);
        assertThat(discovery.due(true, living::contains, now)).isEmpty();

        discovery.greetAllNow(now);

        assertThat(discovery.due(true, living::contains, now)).containsExactly(SEED);
    }

    @Test
    void eachAddressGetsOneHelloAtATimeAndOnlyAFewAreInProgress() {
        discovery = discovery(IntStream.range(0, 10)
                .mapToObj(i -> GossipAddress.parse("seed-" + i + ":4000"))
                .toArray(GossipAddress[]::new));
        List<GossipAddress> first = discovery.due(false, living::contains, now);
        now += 10 * SECOND;

        assertThat(first).hasSize(4);
        assertThat(discovery.due(false, living::contains, now)).isEmpty();
        discovery.failed(first.get(0));
        assertThat(discovery.due(false, living::contains, now)).hasSize(1).doesNotContainAnyElementsOf(first);
    }

    @Test
    void nodesOnceMetAreGreetedForADayAndSeedsForEver() {
        discovery.remember(NumberedMembers.member(3), now);
        List<GossipAddress> greeted = new ArrayList<>(discovery.due(true, living::contains, now));
        assertThat(greeted).containsExactlyInAnyOrder(SEED, GossipAddress.of(NumberedMembers.address(3)));
        greeted.forEach(discovery::failed);

        now += Duration.ofHours(24).toNanos();

        assertThat(discovery.due(true, living::contains, now)).containsExactly(SEED);
    }

    @Test
    void theAddressesOfASeedReplaceItsName() {
        GossipAddress first = GossipAddress.parse("10.0.0.1:4000");
        GossipAddress second = GossipAddress.parse("10.0.0.2:4000");
        assertThat(discovery.seeds()).containsExactly(silent(SEED));

        discovery.useSeeds(List.of(first, second), now);
        assertThat(discovery.due(false, living::contains, now)).containsExactlyInAnyOrder(first, second);
        discovery.answered(second, NumberedMembers.id(1), now);
        Membership.Seed answering = new Membership.Seed("10.0.0.2:4000", Optional.of(NumberedMembers.id(1)), false);
        assertThat(discovery.seeds()).containsExactly(silent(first), answering);

        discovery.useSeeds(List.of(second), now);
        assertThat(discovery.seeds()).containsExactly(answering);
    }

    @Test
    void aSeedRefusesUntilItAnswersOrFallsSilent() {
        discovery.due(false, living::contains, now);
        discovery.refused(SEED);
        assertThat(discovery.seeds()).containsExactly(new Membership.Seed(SEED.toString(), Optional.empty(), true));

        now += SECOND;
        discovery.due(false, living::contains, now);
        discovery.failed(SEED);

        assertThat(discovery.seeds()).containsExactly(silent(SEED));
    }

    private static Membership.Seed silent(GossipAddress address) {
        return new Membership.Seed(address.toString(), Optional.empty(), false);
    }

    @Test
    void aNameCountsEachNodeOnceAndStaysWhileItIsUnknown() {
        GossipAddress unknown = GossipAddress.parse("unknown.invalid:4000");

        assertThat(AddressResolver.resolveSeeds(
                        List.of(GossipAddress.parse("localhost:4000"), unknown, GossipAddress.parse("127.0.0.1:4000"))))
                .containsExactly(GossipAddress.parse("127.0.0.1:4000"), unknown);
    }

    @Test
    void theNumberOfRememberedAddressesIsBounded() {
        IntStream.range(1, 5000).forEach(number -> discovery.remember(NumberedMembers.member(number), now));

        Set<GossipAddress> greeted = new HashSet<>();
        for (List<GossipAddress> due = discovery.due(true, living::contains, now);
                !due.isEmpty();
                due = discovery.due(true, living::contains, now)) {
            due.forEach(discovery::failed);
            greeted.addAll(due);
        }
        assertThat(greeted).hasSize(256);
    }

    @Test
    void addressesAreParsedWithNamesAndBothKindsOfIpAddresses() {
        assertThat(GossipAddress.parse("node-a.example:4001")).isEqualTo(new GossipAddress("node-a.example", 4001));
        assertThat(GossipAddress.parse("127.0.0.1:4001")).isEqualTo(new GossipAddress("127.0.0.1", 4001));
        assertThat(GossipAddress.parse("[::1]:4001"))
                .isEqualTo(new GossipAddress("::1", 4001))
                .hasToString("[::1]:4001");
        for (String bad : List.of("", "host", "host:", ":4000", "host:0", "host:65536", "host:port")) {
            assertThatThrownBy(() -> GossipAddress.parse(bad))
                    .as(bad)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("host:gossip_port");
        }
    }

    /** Returns how many hellos a seed gets that never answers. */
    private int greetingsIn(int seconds, boolean inCluster) {
        int greetings = 0;
        for (long end = now + seconds * SECOND; now < end; now += SECOND / 4) {
            for (GossipAddress address : discovery.due(inCluster, living::contains, now)) {
                discovery.failed(address);
                greetings++;
            }
        }
        return greetings;
    }
}
