package io.keplerfs.sim.whole;

import java.time.Duration;
import java.util.List;

/**
 * Gives a {@link MembersSimulation} periods in which buckets change often, and members without data are paused or cut off for long. A
 * short outage teaches little, because the announcement of a change waits for seconds and is repeated.
 */
final class MemberOutages {
    private static final long LONGEST_PERIOD_MILLIS = 20_000;
    /** More than the failure detector waits, and more than a bucket stays in the cache. */
    private static final long LONGEST_OUTAGE_MILLIS = 12_000;

    private final MembersSimulation world;
    private long untilNanos;

    MemberOutages(MembersSimulation world) {
        this.world = world;
    }

    /** Begins a period. In half of the cases it returns before the end, so that the next order falls into it. */
    void begin() {
        if (world.nodes(node -> !node.ownsData).isEmpty()) {
            world.startNode(node -> node.ownsData = false);
        }
        Duration period = world.upTo(LONGEST_PERIOD_MILLIS);
        world.note("period of outages", "for " + period.toMillis() + " ms");
        untilNanos = world.loop.nowNanos() + period.toNanos();
        world.pass(world.oneIn(2) ? period : period.dividedBy(2));
    }

    boolean areFrequent() {
        return world.loop.nowNanos() < untilNanos;
    }

    /** Pauses a member, or cuts it off this owner or all owners. */
    void takeOut(WholeNode member, WholeNode owner) {
        Duration time = world.upTo(LONGEST_OUTAGE_MILLIS);
        world.count("long outage");
        switch (world.random.nextInt(5)) {
            case 0 -> world.faults.pause(member, time);
            case 1 -> cutOff(member, world.nodes(node -> node.ownsData), time);
            default -> cutOff(member, List.of(owner), time);
        }
    }

    private void cutOff(WholeNode member, List<WholeNode> owners, Duration time) {
        for (WholeNode owner : owners) {
            world.faults.cut(owner, member, time);
            world.faults.cut(member, owner, time);
        }
    }
}
