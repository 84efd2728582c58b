package io.keplerfs.sim.workloads;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.async.Thresholds;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Plan;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.recorded.RecordedSeeds;
import io.keplerfs.sim.whole.SimLimits;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the appends of the pool beside faults and orders, and proves that it finds planted bugs. */
@Tag("long")
@Tag("busy")
@Isolated
class AppendSimulationTest {
    private static final long MOST_SEEDS = 100;

    /** A full inline tail makes a short chunk. Three of those are merged, and four chunks need an index chunk. */
    private static final SimLimits LOW = new SimLimits(
            new Thresholds(Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE, 3),
            32,
            64,
            Duration.ofDays(100));

    @ParameterizedTest
    @CsvSource(textBlock = """
            1, 3, ENCRYPTION low
            2, 5, CRASH PARTITION clean-up
            3, 3, ENCRYPTION VERSIONS PAUSE CUT_LINK
            4, 3, SETTINGS JOIN SHRINK low
            5, 3, OLD_RELEASE UPDATE NON_OWNERS
            """)
    void logsKeepEachAcknowledgedRecordOnce(long seed, int nodes, String subjects) {
        List<String> names = List.of(subjects.split(" ", -1));
        Plan plan = quiet(seed + Long.getLong("seeds.shift", 0)).nodes(nodes);
        Plan.subjects().stream()
                .filter(subject -> names.contains(subject.name()))
                .forEach(plan::with);
        plan.limits = names.contains("low") ? LOW : plan.limits;
        plan.cleansUp = names.contains("clean-up");
        plan.faultMillis = 4_000;

        assertThat(Simulation.check(plan).world.counts.get("pool APPEND DONE")).isGreaterThan(5);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            failed-append-releases-the-upload, the upload of a file is released
            append-uses-a-salt-twice,          a keystream is used twice
            """)
    @Tag("recorded")
    void aPlantedBugIsFound(String bug, String violation) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        PatchedCode planted = Patch.named(bug).plant().inPlace();

        seeds.hunt(MOST_SEEDS, seed -> {
            List<String> found = planted.call(() -> new Simulation(quiet(seed).with(Feature.ENCRYPTION)).run());
            if (found.size() != 1 || !found.get(0).startsWith(violation)) {
                return List.of();
            }
            if (seeds.isNew(seed)) {
                Simulation.check(quiet(seed).with(Feature.ENCRYPTION));
            }
            return found;
        });
    }

    @Test
    void thePlanOfThePlantedBugsPassesWithoutThem() {
        Simulation run = Simulation.check(quiet(0).with(Feature.ENCRYPTION));

        assertThat(run.world.counts.get("pool APPEND DONE")).isGreaterThan(60);
    }

    /** A crowd of appenders meets about every second. */
    private static Plan quiet(long seed) {
        Plan plan = Plan.quiet(seed).nodes(3).with(Feature.APPENDS);
        plan.callMillis = 600;
        plan.meetingsPerCrowd = 1;
        return plan;
    }
}
