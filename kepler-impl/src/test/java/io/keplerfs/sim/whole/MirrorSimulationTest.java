package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs some seeds of {@link MirrorSimulation}. {@code -Dseed=4711} replays one seed. */
@Tag("busy")
@Tag("long")
@Isolated
class MirrorSimulationTest {
    private static final long SEEDS_TO_FIND_A_BUG = 40;

    @Test
    @Tag("promise")
    @Tag("seeds")
    void bothSitesBecomeEqualAndTheBackupStays() {
        Map<String, Long> counts = new TreeMap<>();
        SeedRuns.quietly(() -> Seeds.each(Seeds.count(1), seed -> {
            MirrorSimulation simulation = new MirrorSimulation(seed);
            assertThat(simulation.run()).isEmpty();
            simulation.counts.forEach((what, count) -> counts.merge(what, count, Long::sum));
        }));
        System.out.println("mirror simulation: " + counts);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "CURSOR_BEFORE_DELIVERY; 7; at rest|no event",
                "NO_SECOND_READ; 3; at rest",
                "HEALED_NODE_IS_A_WITNESS; 0; after single nodes have healed",
                "IGNORE_CLAIM; 0; the backup has lost",
                "IGNORE_MARKS; 1; the backup has lost .* put back"
            })
    void aPlantedBugIsFound(String bug, long knownSeed, String violation) {
        Patch.named(bug)
                .plant()
                .inPlace()
                .run(() -> Seeds.hunt(
                        bug,
                        knownSeed,
                        SEEDS_TO_FIND_A_BUG,
                        next -> violations(next).stream()
                                .filter(found -> found.matches("(" + violation + ").*"))
                                .toList()));
    }

    @Test
    void afterAPauseNothingIsSent() {
        SeedRuns.quietly(() -> Seeds.each(
                Seeds.count(1),
                seed -> assertThat(new MirrorSimulation(seed).runPauses()).isEmpty()));
    }

    @ParameterizedTest
    @CsvSource({"PAUSE_IS_NOT_AWAITED, 0, a running node", "PERMIT_NEVER_ENDS, 0, a frozen node"})
    void aPlantedBugOfThePauseIsFound(String bug, long knownSeed, String violation) {
        Patch.named(bug)
                .plant()
                .inPlace()
                .run(() -> Seeds.hunt(bug, knownSeed, SEEDS_TO_FIND_A_BUG, seed -> {
                    List<String> found = new ArrayList<>();
                    SeedRuns.quietly(() -> found.addAll(new MirrorSimulation(seed).runPauses()));
                    return found.stream()
                            .filter(text -> text.contains(violation))
                            .toList();
                }));
    }

    private static List<String> violations(long seed) {
        List<String> found = new ArrayList<>();
        SeedRuns.quietly(() -> found.addAll(new MirrorSimulation(seed).run()));
        return found;
    }
}
