package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.view.Release;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs some seeds of {@link MixedLevels}. {@code -Dseed=4711} replays one seed and prints its events. */
@Tag("long")
@Tag("busy")
class MixedLevelsTest {
    private static final long SEEDS = Seeds.count(2);
    private static final long SEED = Long.getLong("seed", -1);
    private static final Duration LENGTH = Duration.ofSeconds(20);

    @ParameterizedTest
    @CsvSource({"eb7be69e, 1", "ded580ac, 2"})
    void nodesAreUpdatedAndGoBackWithoutLoss(String release, int newestLevel) {
        Map<String, Long> faults = new TreeMap<>();
        List<String> failures = new ArrayList<>();
        for (long seed = Math.max(0, SEED); seed < (SEED >= 0 ? SEED + 1 : SEEDS); seed++) {
            WholeSimulation world = new WholeSimulation(seed, LENGTH, PlantedNodeBug.NONE).withCompression();
            for (String violation : violations(world, new Release(release, 1, newestLevel))) {
                failures.add("replay with -Plong -Dtest=MixedLevelsTest -Dseed=" + seed + ": " + violation);
            }
            world.faults().counts().forEach((what, count) -> faults.merge(what, count, Long::sum));
            if (SEED >= 0) {
                world.trace().tail().forEach(System.out::println);
            }
        }
        System.out.println(faults);

        assertThat(failures).isEmpty();
        assertThat(faults).containsKey("nodes updated");
    }

    @ParameterizedTest
    @CsvSource({"RISES_WITHOUT_PROMISES, 2", "ADMITS_WITHOUT_PROMISE, 51", "SUMMARY_AT_LEVEL_ONE, 0"})
    void aPlantedBugIsFound(String bug, long knownSeed) {
        long found = Patch.named(bug)
                .plant()
                .call(() -> Seeds.hunt(
                        bug,
                        knownSeed,
                        60,
                        seed -> violations(new WholeSimulation(seed, LENGTH, PlantedNodeBug.NONE), Release.FIRST)));

        assertThat(found).as("a seed that finds %s", bug).isNotNegative();
    }

    private static List<String> violations(WholeSimulation world, Release older) {
        List<String> violations = new ArrayList<>();
        SeedRuns.quietly(() -> violations.addAll(new MixedLevels(world, older).run()));
        return violations;
    }
}
