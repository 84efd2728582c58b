package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs some seeds of {@link MirrorSimulation}. {@code -Dseed=4711} replays one seed. */
@Tag("seeds")
@Tag("long")
class MirrorSimulationTest {
    private static final long SEED = Long.getLong("seed", -1);
    private static final long SEEDS_TO_FIND_A_BUG = 40;

    @Test
    void bothSitesBecomeEqualAndTheBackupStays() {
        long first = Long.getLong("seeds.from", 0);
        Map<String, Long> counts = new TreeMap<>();
        List<String> violations = new ArrayList<>();
        SeedRuns.quietly(() -> (SEED >= 0 ? LongStream.of(SEED) : LongStream.range(first, first + Seeds.count(1)))
                .forEach(seed -> {
                    MirrorSimulation simulation = new MirrorSimulation(seed);
                    simulation
                            .run()
                            .forEach(violation -> violations.add(
                                    violation + ", replay with -Dtest=MirrorSimulationTest -Dseed=" + seed));
                    simulation.counts.forEach((what, count) -> counts.merge(what, count, Long::sum));
                }));
        System.out.println("mirror simulation: " + counts);

        assertThat(violations).isEmpty();
    }

    @Tag("busy")
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "CURSOR_BEFORE_DELIVERY; 0; at rest|no event",
                "NO_SECOND_READ; 5; at rest",
                "HEALED_NODE_IS_A_WITNESS; 0; after single nodes have healed",
                "IGNORE_CLAIM; 0; the backup has lost",
                "IGNORE_MARKS; 1; the backup has lost .* put back"
            })
    void aPlantedBugIsFound(String bug, long knownSeed, String violation) {
        long seed = Patch.named(bug)
                .plant()
                .call(() -> Seeds.hunt(
                        bug,
                        knownSeed,
                        SEEDS_TO_FIND_A_BUG,
                        next -> violations(next).stream()
                                .filter(found -> found.matches("(" + violation + ").*"))
                                .toList()));

        assertThat(seed).isNotNegative();
    }

    private static List<String> violations(long seed) {
        List<String> found = new ArrayList<>();
        SeedRuns.quietly(() -> found.addAll(new MirrorSimulation(seed).run()));
        return found;
    }
}
