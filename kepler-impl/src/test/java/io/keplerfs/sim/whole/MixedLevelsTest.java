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
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs some seeds of {@link MixedLevels}. {@code -Dseed=4711} replays one seed and prints its events. */
@Tag("long")
@Tag("busy")
@Isolated
class MixedLevelsTest {
    private static final long SEEDS = Seeds.count(2);
    private static final Duration LENGTH = Duration.ofSeconds(20);

    @ParameterizedTest
    @CsvSource({"eb7be69e, 1", "ded580ac, 2", "9536aa84, 3"})
    @Tag("gate")
    @Tag("seeds")
    void nodesAreUpdatedAndGoBackWithoutLoss(String release, int newestLevel) {
        Map<String, Long> faults = new TreeMap<>();
        Seeds.each(SEEDS, seed -> {
            WholeSimulation world = new WholeSimulation(seed, LENGTH, PlantedNodeBug.NONE).withCompression();
            List<String> violations = violations(world, new Release(release, 1, newestLevel));
            world.faults().counts().forEach((what, count) -> faults.merge(what, count, Long::sum));
            if (Seeds.isReplay()) {
                world.trace().tail().forEach(System.out::println);
            }
            assertThat(violations).isEmpty();
        });
        System.out.println(faults);

        if (Seeds.areFixed()) {
            assertThat(faults).containsKey("nodes updated");
        }
    }

    @ParameterizedTest
    @CsvSource({"RISES_WITHOUT_PROMISES, 6", "ADMITS_WITHOUT_PROMISE, 51", "SUMMARY_AT_LEVEL_ONE, 0"})
    void aPlantedBugIsFound(String bug, long knownSeed) {
        Patch.named(bug)
                .plant()
                .inPlace()
                .run(() -> Seeds.hunt(
                        bug,
                        knownSeed,
                        60,
                        seed -> violations(new WholeSimulation(seed, LENGTH, PlantedNodeBug.NONE), Release.FIRST)));
    }

    private static List<String> violations(WholeSimulation world, Release older) {
        List<String> violations = new ArrayList<>();
        SeedRuns.quietly(() -> violations.addAll(new MixedLevels(world, older).run()));
        return violations;
    }
}
