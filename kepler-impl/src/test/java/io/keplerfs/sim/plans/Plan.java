package io.keplerfs.sim.plans;

import io.keplerfs.sim.whole.PlantedNodeBug;
import io.keplerfs.sim.whole.SimLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says what one run of a {@link Simulation} has. {@link #of} draws all of it from the seed. A fixed plan begins with {@link #quiet}, and
 * names what it needs.
 *
 * <p>A drawn plan has a subset of the features, faults and orders, because they hide each other if all come at once. Each choice
 * depends on the seed and on its own name alone, so a new one leaves the others as they were.
 */
public final class Plan {
    final long seed;
    final Set<Feature> features = EnumSet.noneOf(Feature.class);
    public final Set<Fault> faults = EnumSet.noneOf(Fault.class);
    public final Set<Order> orders = EnumSet.noneOf(Order.class);

    /** The number of nodes of each cluster at the start. */
    public List<Integer> clusters;

    public SimLimits limits;

    public Duration length = Duration.ofSeconds(30);
    /** The longest pauses between two calls, two faults and two orders. */
    public long callMillis;

    public long faultMillis;
    long orderMillis;
    /** Whether the run goes on for the hours in which garbage and tombstones go. They take most of its time. */
    public boolean cleansUp;

    /** With {@link Feature#APPENDS}, one of so many meetings in the pool is a crowd of appenders. */
    public int meetingsPerCrowd = 32;

    /** Whether each fault waits until a node begins to fetch its new registers, and then strikes that node. */
    boolean strikesMoves;

    /** Whether each fault waits until a draining node owns nothing any more but has not left yet, and then strikes that node. */
    boolean strikesDrains;

    /** See {@code SimLoop.pageTime}. */
    Duration pageTime = Duration.ZERO;

    /** See {@code World.taskDelay}. It applies while callers run. */
    public Duration taskDelay = Duration.ZERO;

    /** Whether some requests arrive again after more writers than the ledger of their file holds, and on many new files. */
    public boolean repeatsOldWrites;

    /** The longest pause between two of those new files. */
    public long newFilesMillis = 4_000;

    /** Whether drained nodes run on until the faults have ended. No drawn plan has such a patient operator. */
    boolean wipesLate;

    /** Runs when the script begins, for calls, faults and orders that must hit certain nodes. */
    Consumer<Simulation> opening = run -> {};

    PlantedNodeBug bug = PlantedNodeBug.NONE;

    /** Takes the place of the script. */
    @Nullable
    Aim aim;

    private Duration shortest = Duration.ZERO;

    /** A fault or an order, with its beginning and the time that it may last. */
    public record Step(Enum<?> subject, Duration at, Duration time) {}

    private Plan(long seed) {
        this.seed = seed;
        clusters = List.of(draw("nodes", 3, 4, 5));
        limits = SimLimits.PRODUCTION;
        callMillis = draw("calls", 200, 400, 1_000);
        faultMillis = draw("faults", 2_000, 5_000, 12_000);
        orderMillis = draw("orders", 3_000, 6_000, 15_000);
    }

    /** One cluster of three to five nodes, without a feature, a fault or an order. */
    public static Plan quiet(long seed) {
        return new Plan(seed);
    }

    /** A negative seed gives a plan with an {@link Aim}. */
    public static Plan of(long seed) {
        if (seed < 0) {
            return Aim.of(seed).plan(seed);
        }
        Plan plan = new Plan(seed);
        int count = plan.draw("clusters", 1, 1, 1, 1, 2, 2, 3);
        plan.clusters =
                plan.dice("sizes").ints(count, 1, count == 1 ? 6 : 4).boxed().toList();
        plan.limits = SimLimits.draw(plan.dice("limits"));
        SplittableRandom large = plan.dice("large inline");
        if (large.nextInt(8) == 5 && plan.limits.mediumBytes() > plan.limits.smallBytes()) {
            plan.limits = plan.limits.withLargeFiles(large.nextInt(1024, 2048));
        }
        plan.cleansUp = plan.dice("clean-up").nextInt(20) == 0;
        plan.strikesMoves = plan.dice("moves").nextInt(8) == 0;
        plan.pageTime = Duration.ofSeconds(plan.draw("pages", 0, 0, 2, 8));
        plan.taskDelay = Duration.ofMillis(plan.draw("tasks", 0, 30, 100, 100, 300, 300, 1_000, 3_000));
        plan.repeatsOldWrites = plan.draw("old writes", true, false, false);
        plan.choose(Feature.values(), 2, plan.features);
        plan.choose(Fault.values(), plan.draw("share of faults", 2, 4, 8), plan.faults);
        plan.choose(Order.values(), plan.draw("share of orders", 2, 2, 3), plan.orders);
        plan.features.removeIf(Feature::comesFromThresholds);
        plan.features.removeIf(feature -> feature.isSlow() && plan.draw("slow " + feature, false, true));
        if (plan.draw("old release", false, true)) {
            plan.features.remove(Feature.OLD_RELEASE);
        }
        if (!plan.has(Feature.OLD_RELEASE)) {
            plan.orders.remove(Order.UPDATE);
        }
        plan.orders.remove(Order.MERGE);
        plan.strikesDrains = !plan.strikesMoves
                && (plan.has(Order.SHRINK) || plan.has(Order.MIGRATE))
                && plan.dice("drains").nextInt(6) == 0;
        // Clusters need about 15 s to find each other, and the orders must go on after that.
        return count > 1 ? plan.with(Order.MERGE).seconds(45) : plan;
    }

    /** A source of random numbers for one purpose. */
    public SplittableRandom dice(String purpose) {
        return new SplittableRandom(new SplittableRandom(seed).nextLong() + purpose.hashCode()).split();
    }

    @SafeVarargs
    private <T> T draw(String purpose, T... choices) {
        return choices[dice(purpose).nextInt(choices.length)];
    }

    private <T extends Enum<T>> void choose(T[] all, int oneIn, Set<T> into) {
        Stream.of(all).filter(one -> dice(one.name()).nextInt(oneIn) == 0).forEach(into::add);
    }

    /** The plan alone decides on the times of faults and orders, so that a change of the product moves few overlaps. */
    public List<Step> script() {
        List<Step> steps = new ArrayList<>();
        script(List.copyOf(faults), dice("script of faults"), faultMillis, steps);
        script(List.copyOf(orders), dice("script of orders"), orderMillis, steps);
        if (has(Order.MERGE)) {
            steps.add(new Step(Order.MERGE, length.dividedBy(3), Duration.ZERO));
        }
        return steps;
    }

    /** Every third step follows the one before within a second. */
    private void script(List<Enum<?>> all, SplittableRandom dice, long pauseMillis, List<Step> into) {
        for (long millis = dice.nextLong(pauseMillis / 2); !all.isEmpty() && millis < length.toMillis(); ) {
            Enum<?> one = all.get(dice.nextInt(all.size()));
            Duration time = Duration.ofMillis(dice.nextLong(1, dice.nextInt(3) == 0 ? 30_000 : 6_000));
            into.add(new Step(one, Duration.ofMillis(millis), time.plus(shortest)));
            millis += dice.nextLong(dice.nextInt(3) == 0 ? 1_000 : pauseMillis);
        }
    }

    /** Adds features, faults and orders. */
    public Plan with(Enum<?>... subjects) {
        for (Enum<?> subject : subjects) {
            if (subject instanceof Feature feature) {
                features.add(feature);
            } else if (subject instanceof Fault fault) {
                faults.add(fault);
            } else {
                orders.add((Order) subject);
            }
        }
        return this;
    }

    public Plan nodes(Integer... ofEachCluster) {
        clusters = List.of(ofEachCluster);
        return this;
    }

    public Plan seconds(int seconds) {
        length = Duration.ofSeconds(seconds);
        return this;
    }

    /** Leaves the time to the other workloads, and mostly lets one fault end before the next. */
    public Plan withFewFiles() {
        callMillis = 5_000;
        faultMillis = 20_000;
        return this;
    }

    /** Lets each fault outlast the time for which calls wait for a silent node. */
    public Plan withLongFaults() {
        faultMillis = 60_000;
        shortest = Duration.ofSeconds(25);
        return this;
    }

    Plan cleaningUp() {
        cleansUp = true;
        return this;
    }

    public boolean has(Enum<?> subject) {
        return Stream.of(features, faults, orders).anyMatch(chosen -> chosen.contains(subject));
    }

    /** All that a plan can have. */
    public static List<Enum<?>> subjects() {
        return Stream.<Enum<?>[]>of(Feature.values(), Fault.values(), Order.values())
                .flatMap(Stream::of)
                .toList();
    }

    @Override
    public String toString() {
        return "nodes %s, features %s%s, faults %s, orders %s, pauses %d/%d/%d ms, pages of %d s, tasks up to %d ms late, %s%s"
                .formatted(
                        clusters,
                        features,
                        has(Feature.OLD_RELEASE) ? " from the last release" : "",
                        faults,
                        orders,
                        callMillis,
                        faultMillis,
                        orderMillis,
                        pageTime.toSeconds(),
                        taskDelay.toMillis(),
                        limits,
                        (aim == null ? "" : ", " + aim)
                                + (repeatsOldWrites ? ", repeats old writes" : "")
                                + (cleansUp ? ", clean-up" : "")
                                + (strikesMoves ? ", strikes moves" : "")
                                + (strikesDrains ? ", strikes drains" : ""));
    }
}
