package io.keplerfs.sim.plans;

import io.keplerfs.sim.whole.SimLimits;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Makes two subjects overlap, which a script does only by chance. The run tries the leader until it takes effect, and from that moment
 * the follower. A negative seed stands for a short plan with such an aim.
 */
record Aim(Enum<?> leader, Enum<?> follower) {

    private static final List<Enum<?>> SUBJECTS = Plan.subjects();

    /** Each of these needs a calmer cluster or more time to take effect than the ones after it, and than all other orders and faults. */
    private static final List<Enum<?>> LEADERS = List.of(Fault.ROLLBACK, Order.STOP, Order.SCRAP, Order.MERGE);

    private static final Duration TRY_EVERY = Duration.ofSeconds(3);
    private static final Duration EVICT_AFTER = Duration.ofSeconds(10);

    /** Every fourth seed lets any of the two subjects lead. */
    static Aim of(long seed) {
        Stream<Enum<?>> drawn = new SplittableRandom(seed)
                .ints(0, SUBJECTS.size())
                .distinct()
                .limit(2)
                .mapToObj(SUBJECTS::get);
        List<Enum<?>> two = (seed % 4 == 0 ? drawn : drawn.sorted(Comparator.comparing(Aim::rank))).toList();
        return new Aim(two.get(0), two.get(1));
    }

    private static int rank(Enum<?> subject) {
        if (LEADERS.contains(subject)) {
            return LEADERS.indexOf(subject);
        } else if (subject == Order.EVICT || subject == Order.FORCE) {
            // These last only for a moment.
            return LEADERS.size() + (subject == Order.EVICT ? 2 : 3);
        }
        return subject instanceof Feature ? -1 : LEADERS.size() + (subject instanceof Order ? 0 : 1);
    }

    /** The plan has the two subjects, and what they need. */
    Plan plan(long seed) {
        Plan plan = Plan.quiet(seed).with(leader, follower);
        plan.aim = this;
        if (leader == Order.EVICT
                || (leader instanceof Order && plan.dice("slow").nextInt(3) == 0)) {
            // A move then lasts for seconds.
            plan.with(Fault.SLOW_NETWORK);
        }
        plan.seconds(
                Stream.of(Fault.ROLLBACK, Order.MERGE, Order.FORCE, Order.EVICT).anyMatch(plan::has) ? 30 : 12);
        if (plan.features.removeIf(Feature::comesFromThresholds)) {
            plan.limits = SimLimits.draw(plan.dice("limits"));
        }
        if (plan.has(Order.UPDATE)) {
            plan.with(Feature.OLD_RELEASE);
        }
        if (plan.has(Order.FORCE)) {
            plan.nodes(3).with(Fault.DISK_LOSS);
        }
        if (plan.has(Order.EVICT)) {
            plan.nodes(plan.has(Order.FORCE) ? 4 : 5);
        }
        if (plan.has(Order.MERGE)) {
            plan.nodes(plan.clusters.get(0), 3);
        }
        if (awaitsEviction()) {
            plan.nodes(4).seconds(50).limits = plan.limits.evictingAfter(EVICT_AFTER);
        }
        return plan;
    }

    /** While a stopped node is a member, the cluster is not redundant, and the operator's forced view waits for that node. */
    private boolean awaitsEviction() {
        return leader == Order.STOP && (follower == Order.SCRAP || follower == Order.FORCE);
    }

    void pursue(Simulation run) {
        if (run.plan.has(Fault.SLOW_NETWORK)) {
            run.take(Fault.SLOW_NETWORK, run.plan.length);
        }
        Duration delay =
                awaitsEviction() ? Operator.DEAD_AFTER.plus(EVICT_AFTER).plus(TRY_EVERY) : Duration.ZERO;
        run.overlaps.whenBegun(leader, () -> run.world.loop.after(delay, () -> tryToMeet(run, follower)));
        run.world.loop.after(Duration.ofSeconds(1), () -> tryToMeet(run, leader));
    }

    /** The workloads bring the features. The operator forces a view when a majority of the disks is lost. */
    private void tryToMeet(Simulation run, Enum<?> subject) {
        // A hiccup is too short to wait for its follower.
        Enum<?> other = subject == leader && subject == Fault.HICCUP ? follower : leader;
        if (!(subject instanceof Feature) && !run.isOver() && !run.overlaps.have(subject, other)) {
            run.take(subject == Order.FORCE ? Fault.DISK_LOSS : subject, run.plan.length);
            run.world.loop.after(pauseAfter(subject), () -> tryToMeet(run, subject));
        }
    }

    private static Duration pauseAfter(Enum<?> subject) {
        if (subject == Fault.HICCUP) {
            return Duration.ofSeconds(1);
        }
        return subject == Order.EVICT || subject == Fault.ROLLBACK ? Operator.DEAD_AFTER.plus(TRY_EVERY) : TRY_EVERY;
    }
}
