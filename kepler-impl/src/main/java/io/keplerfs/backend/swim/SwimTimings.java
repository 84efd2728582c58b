package io.keplerfs.backend.swim;

import io.keplerfs.values.Network;
import java.time.Duration;

/**
 * All periods and timeouts of the membership. Most follow from the two that operators set, in the proportions of memberlist for
 * the distance between the nodes. The SPI fixes how long dead and left members are remembered.
 *
 * @param probeInterval time between two probes
 * @param probeTimeout wait for a direct ack before other members are asked to ping
 * @param gossipInterval time between two gossip packets while there are claims to send
 * @param gossipFanout number of members that get each round of gossip
 * @param suspicionMultiplier shortest suspicion in probe intervals, multiplied by log10 of the cluster size
 * @param syncInterval time between two comparisons with a random member, for up to 32 members; grows with log n above
 * @param deadRetry time between two pings of a dead member, so that the cluster merges after a partition
 * @param deadMemory how long a dead member and its address are remembered
 * @param leftMemory how long a member that has left is remembered
 * @param recentlyDead how long a dead member still gets gossip, because it may be falsely accused
 * @param greetAlone time between two hellos to one address while this node has no cluster
 * @param greetEarly time between the first hellos to one address outside of the cluster
 * @param greetLate the same after {@link PeerDiscovery#EARLY_GREETINGS} hellos
 */
record SwimTimings(
        Duration probeInterval,
        Duration probeTimeout,
        Duration gossipInterval,
        int gossipFanout,
        int suspicionMultiplier,
        Duration syncInterval,
        Duration deadRetry,
        Duration deadMemory,
        Duration leftMemory,
        Duration recentlyDead,
        Duration greetAlone,
        Duration greetEarly,
        Duration greetLate) {
    private static final Duration SECOND = Duration.ofSeconds(1);

    private static final int PROBES_PER_DEAD_RETRY = 30;

    /** Upper bound for {@link #deadRetry}, for clusters that probe rarely. */
    private static final Duration MOST_DEAD_RETRY = Duration.ofSeconds(30);

    /** The suspicion of a single accuser lasts this many times longer, because the accuser may itself be slow. */
    private static final int LONE_ACCUSER_MULTIPLIER = 6;

    /** Above this size comparisons become rarer, so that their traffic grows only with log n. */
    private static final int SYNC_SCALE_FROM = 32;

    SwimTimings {
        if (probeTimeout.isNegative() || probeTimeout.isZero() || probeTimeout.compareTo(probeInterval) >= 0) {
            throw new IllegalArgumentException("probeTimeout is " + probeTimeout
                    + ". It must be positive and shorter than probeInterval " + probeInterval
                    + ", so that other members can be asked in time");
        }
    }

    static SwimTimings of(Network network) {
        return of(network, network.probeInterval(), network.probeTimeout());
    }

    static SwimTimings of(Network network, Duration probeInterval, Duration probeTimeout) {
        return switch (network) {
            case LOCAL -> of(probeInterval, probeTimeout, new Pace(10, 3, 3, 15));
            case LAN -> of(probeInterval, probeTimeout, new Pace(5, 3, 4, 30));
            case WAN -> of(probeInterval, probeTimeout, new Pace(10, 4, 6, 12));
        };
    }

    /**
     * Proportions to the probe interval. With the default intervals gossip is sent every 100, 200 and 500 ms, and states are
     * compared every 15, 30 and 60 s.
     */
    private record Pace(int gossipsPerProbe, int gossipFanout, int suspicionProbes, int probesPerSync) {}

    private static SwimTimings of(Duration probeInterval, Duration probeTimeout, Pace pace) {
        Duration syncInterval = probeInterval.multipliedBy(pace.probesPerSync);
        Duration retry = probeInterval.multipliedBy(PROBES_PER_DEAD_RETRY);
        Duration greet = probeInterval.compareTo(SECOND) < 0 ? probeInterval : SECOND;
        return new SwimTimings(
                probeInterval,
                probeTimeout,
                probeInterval.dividedBy(pace.gossipsPerProbe),
                pace.gossipFanout,
                pace.suspicionProbes,
                syncInterval,
                retry.compareTo(MOST_DEAD_RETRY) < 0 ? retry : MOST_DEAD_RETRY,
                Duration.ofHours(24),
                Duration.ofMinutes(1),
                syncInterval,
                greet,
                greet.multipliedBy(5),
                greet.multipliedBy(30));
    }

    /** Duration of a suspicion that enough members confirm. */
    long shortestSuspicionNanos(int members) {
        return (long) (suspicionMultiplier * Math.max(1, Math.log10(members)) * probeInterval.toNanos());
    }

    /** Duration of a suspicion that no other member confirms. */
    long longestSuspicionNanos(int members) {
        return LONE_ACCUSER_MULTIPLIER * shortestSuspicionNanos(members);
    }

    long syncNanos(int members) {
        double doublings = Math.log((double) members / SYNC_SCALE_FROM) / Math.log(2);
        return syncInterval.toNanos() * (1 + (long) Math.ceil(Math.max(0, doublings)));
    }
}
