package io.keplerfs.sim.backups;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.plans.Fault;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Plan;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a fixed plan with the {@link MirrorWorkload}. {@code -Dseed=4711} replays one seed. */
@Tag("busy")
@Tag("long")
@Isolated
class MirrorSimulationTest {
    private static final long SEEDS_TO_FIND_A_BUG = 200;

    private static Plan plan(long seed) {
        return Plan.quiet(seed)
                .withFewFiles()
                .nodes(3)
                .with(Feature.MIRRORS, Fault.CRASH, Fault.ROLLBACK)
                .seconds(60);
    }

    @Test
    @Tag("promise")
    @Tag("seeds")
    void bothSitesBecomeEqualAndTheBackupStays() {
        Seeds.each(Seeds.count(2), seed -> Simulation.check(plan(seed)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            CURSOR_BEFORE_DELIVERY; at rest|no event
            NO_SECOND_READ; at rest
            HEALED_NODE_IS_A_WITNESS; a follower has stopped
            IGNORE_CLAIM; the backup has lost
            IGNORE_MARKS; the backup has lost .* put back
            PAUSE_IS_NOT_AWAITED; after the pause, a running node
            PERMIT_NEVER_ENDS; after the pause, a frozen node
            """)
    @Tag("recorded")
    void aPlantedBugIsFound(String bug, String violation) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        PatchedCode planted = Patch.named(bug).plant().inPlace();
        seeds.hunt(SEEDS_TO_FIND_A_BUG, seed -> isPromising(plan(seed), bug), seed -> {
            List<String> found = planted.call(() -> new Simulation(plan(seed, bug)).run()).stream()
                    .filter(text -> text.matches("(?s)(" + violation + ").*"))
                    .toList();
            if (!found.isEmpty() && seeds.isNew(seed)) {
                Simulation.check(plan(seed, bug));
            }
            return found;
        });
    }

    /** The workload itself stalls a mirror and heals a node. Further faults only hide those two bugs, or excuse them. */
    private static Plan plan(long seed, String bug) {
        Plan calm = Plan.quiet(seed).withFewFiles().nodes(3).with(Feature.MIRRORS);
        return switch (bug) {
            case "HEALED_NODE_IS_A_WITNESS" -> calm.seconds(5);
            case "NO_SECOND_READ" -> calm.seconds(60);
            default -> plan(seed);
        };
    }

    /** Healing takes long, and only one bug needs it. */
    private static boolean isPromising(Plan plan, String bug) {
        Predicate<String> has = what -> MirrorWorkload.choice(plan, what);
        return switch (bug) {
            case "HEALED_NODE_IS_A_WITNESS" -> has.test("heals") && !has.test("prefixes");
            case "NO_SECOND_READ" -> Stream.of("heals", "conditions", "outages").noneMatch(has);
            default -> !has.test("heals");
        };
    }
}
