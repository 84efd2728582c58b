package io.keplerfs.sim.workloads;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.plans.Fault;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Plan;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a fixed plan with the {@link NamesakeWorkload}. {@code -Dseed=4711} replays one seed. */
@Tag("busy")
@Tag("long")
@Isolated
class BucketSimulationTest {
    private static final long SEEDS_TO_FIND_A_BUG = 200;

    private static Plan plan(long seed, boolean hasLongFaults) {
        Plan plan = Plan.quiet(seed).withFewFiles().with(Feature.NAMESAKES, Fault.PARTITION);
        return hasLongFaults ? plan.withLongFaults().seconds(60) : plan.seconds(90);
    }

    /** Whether one partition leaves a majority, and lasts while that deletes the bucket and creates it again. */
    private static boolean hidesADeleteFromAMinority(Plan plan) {
        List<Plan.Step> script = plan.script();
        return plan.clusters.get(0) == 5
                && script.size() == 1
                && script.get(0).at().toSeconds() < 10
                && script.get(0).time().toSeconds() >= 48;
    }

    @Test
    @Tag("promise")
    @Tag("seeds")
    void aNewBucketIsEmptyAndLosesNothing() {
        Seeds.each(Seeds.count(2), seed -> Simulation.check(plan(seed, seed % 2 == 1)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            KEEPS_OLD_FAST_WRITES; FastWriteTarget; !isBefore(write.written(), record.sinceMillis()); !isBefore(write.written(), record.sinceMillis()) || true; false; is of a deleted bucket
            DROPS_NEW_FAST_WRITES; FastWriteTarget; !isBefore(write.written(), record.sinceMillis()); record.sinceMillis() == 0 && !isBefore(write.written(), 0); true; a fast put, is lost
            REMOVES_WITHOUT_LOOKING; BucketRemoval; left -> requireEmpty(name, record); left -> completedFuture(left); false; is lost
            """)
    @Tag("recorded")
    void aPlantedBugIsFound(
            String bug, String file, String right, String wrong, boolean hasLongFaults, String violation) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        Patch.replacing(file, right, wrong)
                .plant()
                .inPlace()
                .run(() -> seeds.hunt(
                        SEEDS_TO_FIND_A_BUG,
                        seed -> !hasLongFaults || hidesADeleteFromAMinority(plan(seed, true)),
                        seed -> new Simulation(plan(seed, hasLongFaults))
                                .run().stream()
                                        .filter(found -> found.contains(violation))
                                        .toList()));
    }
}
