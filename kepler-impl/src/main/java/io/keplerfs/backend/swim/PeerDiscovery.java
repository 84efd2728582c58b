package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which addresses get a hello and when, so that this node finds its cluster. Seeds get hellos for ever, members of an
 * earlier run and nodes met once for a day. An address gets none while this node itself or a living member of the cluster
 * answers there. Pure, like {@link Detector}, and confined to the same thread.
 *
 * <p>Hellos go on after a node has joined a cluster, because two nodes that started apart may each have founded one.
 */
final class PeerDiscovery {
    /** About a minute. A node that has not answered by then is down, not slow. */
    static final int EARLY_GREETINGS = 12;

    /** Hellos in progress. A dead address can hold a connection attempt for seconds, and others need room too. */
    private static final int MAX_IN_PROGRESS = 4;

    /** Known addresses beside the seeds. One that answers leads to all others. */
    private static final int MAX_KNOWN = 256;

    private final SwimTimings timings;
    private final NodeId self;
    private final Map<GossipAddress, Target> targets = new LinkedHashMap<>();
    private List<GossipAddress> seeds;
    private int inProgress;
    private int mostInProgress = MAX_IN_PROGRESS;

    PeerDiscovery(SwimTimings timings, NodeId self, List<GossipAddress> seeds, long nowNanos) {
        this.timings = timings;
        this.self = self;
        this.seeds = List.of();
        useSeeds(seeds, nowNanos);
    }

    /** Replaces the addresses of the seeds. */
    void useSeeds(List<GossipAddress> addresses, long nowNanos) {
        targets.keySet().removeIf(address -> seeds.contains(address) && !addresses.contains(address));
        addresses.forEach(address -> targets.computeIfAbsent(address, added -> new Target(added, nowNanos)));
        seeds = List.copyOf(addresses);
    }

    /** Allows this many hellos in progress beyond the usual number. */
    void allowFurther(int hellos) {
        mostInProgress = MAX_IN_PROGRESS + hellos;
    }

    /** Returns how the last hello to each address of the seeds ended. */
    List<Membership.Seed> seeds() {
        return seeds.stream()
                .map(seed -> {
                    Target target = targets.get(seed);
                    return new Membership.Seed(
                            seed.toString(),
                            Optional.ofNullable(target).map(known -> known.node),
                            target != null && target.refuses);
                })
                .toList();
    }

    /** Remembers the address of a node. */
    void remember(MemberInfo other, long nowNanos) {
        GossipAddress address = GossipAddress.of(other.address());
        if (!other.id().equals(self) && (targets.containsKey(address) || targets.size() < MAX_KNOWN)) {
            targets.computeIfAbsent(address, added -> new Target(added, nowNanos))
                    .answeredBy(other.id(), nowNanos);
        }
    }

    /**
     * Returns the addresses that need a hello now, the longest overdue first. Each must be followed by {@link #answered},
     * {@link #refused} or {@link #failed}.
     */
    List<GossipAddress> due(boolean inCluster, Predicate<NodeId> isLivingMember, long nowNanos) {
        targets.values().removeIf(target -> target.isForgotten(nowNanos));
        List<Target> due = targets.values().stream()
                .filter(target -> !target.inProgress && target.dueNanos - nowNanos <= 0)
                .sorted(Comparator.comparingLong(target -> target.dueNanos - nowNanos))
                .toList();
        List<GossipAddress> greeted = new ArrayList<>();
        for (Target target : due) {
            if (inCluster && target.node != null && isLivingMember.test(target.node)) {
                // Checked again later, because the member may be gone by then.
                target.dueNanos = nowNanos + timings.greetLate().toNanos();
            } else if (inProgress < mostInProgress) {
                begin(target, inCluster, nowNanos);
                greeted.add(target.address);
            }
        }
        return greeted;
    }

    private void begin(Target target, boolean inCluster, long nowNanos) {
        target.inProgress = true;
        inProgress++;
        target.greetings += inCluster ? 1 : 0;
        target.dueNanos = nowNanos + pause(target, inCluster).toNanos();
    }

    private Duration pause(Target target, boolean inCluster) {
        if (!inCluster) {
            return timings.greetAlone();
        }
        return target.greetings <= EARLY_GREETINGS ? timings.greetEarly() : timings.greetLate();
    }

    void answered(GossipAddress address, NodeId by, long nowNanos) {
        Target target = end(address);
        if (target != null) {
            target.answeredBy(by, nowNanos);
            if (by.equals(self)) {
                // Asked again later, because the address may belong to another node by then.
                target.dueNanos = nowNanos + timings.greetLate().toNanos();
            }
        }
    }

    void failed(GossipAddress address) {
        unanswered(address, false);
    }

    void refused(GossipAddress address) {
        unanswered(address, true);
    }

    private void unanswered(GossipAddress address, boolean refuses) {
        Target target = end(address);
        if (target != null) {
            target.node = null;
            target.refuses = refuses;
        }
    }

    private @Nullable Target end(GossipAddress address) {
        inProgress--;
        Target target = targets.get(address);
        if (target != null) {
            target.inProgress = false;
        }
        return target;
    }

    /** Sends the changed cluster card to all addresses at once. */
    void greetAllNow(long nowNanos) {
        for (Target target : targets.values()) {
            if (!self.equals(target.node)) {
                target.dueNanos = nowNanos;
                target.greetings = 0;
            }
        }
    }

    /** Returns when {@link #due} must be called next. */
    long wakeNanos(long nowNanos) {
        long wait = timings.greetAlone().toNanos();
        for (Target target : targets.values()) {
            if (!target.inProgress && inProgress < mostInProgress) {
                wait = Math.min(wait, target.dueNanos - nowNanos);
            }
        }
        return nowNanos + Math.max(0, wait);
    }

    private final class Target {
        final GossipAddress address;

        /** The node that answered last. */
        @Nullable
        NodeId node;

        /** Whether a node runs there that this one cannot talk to. */
        boolean refuses;

        long seenNanos;
        long dueNanos;
        int greetings;
        boolean inProgress;

        Target(GossipAddress address, long nowNanos) {
            this.address = address;
            seenNanos = nowNanos;
            dueNanos = nowNanos;
        }

        void answeredBy(NodeId by, long nowNanos) {
            node = by;
            refuses = false;
            seenNanos = nowNanos;
        }

        boolean isForgotten(long nowNanos) {
            return !seeds.contains(address)
                    && !inProgress
                    && nowNanos - seenNanos >= timings.deadMemory().toNanos();
        }
    }
}
