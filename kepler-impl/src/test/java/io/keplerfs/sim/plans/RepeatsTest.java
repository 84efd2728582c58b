package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs plans in which a proxy repeats many requests, and proves that they find each missing rule of the ledger. */
@Tag("long")
@Tag("busy")
@Isolated
class RepeatsTest {
    private static final long MOST_SEEDS = 500;
    private static final Pattern SECOND_RUN = Pattern.compile("not linearizable: pool|two answers|has happened twice");

    /** Cut links leave owners without the first writes of a file. */
    static Plan repeats(long seed) {
        Plan plan = Plan.quiet(seed)
                .nodes(3)
                .seconds(15)
                .with(Feature.CONDITIONS, Feature.APPENDS, Feature.COPIES, Fault.CUT_LINK);
        plan.repeatsOldWrites = true;
        plan.faultMillis = 2_000;
        plan.newFilesMillis = 500;
        return plan;
    }

    static Plan duringMoves(long seed) {
        return repeats(seed).with(Feature.FAST_WRITES, Feature.PARTS, Order.JOIN, Order.DRAIN, Fault.CRASH);
    }

    static Plan duringMerge(long seed) {
        Plan plan = repeats(seed).nodes(2, 3).seconds(45).with(Feature.FAST_WRITES, Order.MERGE);
        plan.newFilesMillis = 4_000;
        plan.callMillis = 200;
        return plan;
    }

    static Plan duringRise(long seed) {
        return repeats(seed).seconds(30).with(Feature.FAST_WRITES, Feature.OLD_RELEASE, Order.UPDATE);
    }

    private static void check(String name, String event, LongFunction<Plan> plans) {
        Set<String> events = Set.of(event, "second answer");
        RecordedSeeds.of(RepeatsTest.class, name)
                .each(
                        Seeds.count(2),
                        events,
                        MOST_SEEDS,
                        seed -> Sets.intersection(
                                events,
                                Simulation.check(plans.apply(seed)).world.counts.keySet()));
    }

    @Test
    @Tag("seeds")
    @Tag("recorded")
    void noRequestRunsTwiceWhileOwnersChange() {
        check("moves", "late copy", RepeatsTest::duringMoves);
    }

    @Test
    @Tag("seeds")
    @Tag("recorded")
    void noRequestRunsTwiceAfterAMerge() {
        check("merge", "copy after a merge", RepeatsTest::duringMerge);
    }

    @Test
    @Tag("seeds")
    @Tag("recorded")
    void noRequestRunsTwiceAfterTheRise() {
        check("rise", "copy after the rise", RepeatsTest::duringRise);
    }

    /** The recorded seed fails with the bug, and passes without it. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "BLIND_PUTS_STAY",
                "FIRST_VALUES_HIDE_OTHERS",
                "OWN_PROMISE_TRUSTS_A_FIRST_VALUE",
                "REFUSALS_ARE_NOT_STORED",
                "HORIZON_OF_COMMIT_TIMES",
                "A_SLOT_FORGETS_ITS_TIME"
            })
    @Tag("recorded")
    void aPlanFindsTheBug(String bug) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        PatchedCode planted = Patch.named(bug).plant().inPlace();
        seeds.hunt(MOST_SEEDS, seed -> {
            List<String> found = planted.call(() -> new Simulation(repeats(seed)).run()).stream()
                    .filter(SECOND_RUN.asPredicate())
                    .toList();
            if (!found.isEmpty() && seeds.isNew(seed)) {
                assertThat(new Simulation(repeats(seed)).run())
                        .as("seed %d without the bug", seed)
                        .isEmpty();
            }
            return found;
        });
    }
}
