package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Figure;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link WholeSimulation} with many restored nodes and twins among its faults. {@code -Dseed=4711} replays one seed. */
@Tag("long")
@Tag("seeds")
class CopySimulationTest {
    private static final long FIRST = Long.getLong("seed", 0);
    private static final long SEEDS = Long.getLong("seed") == null ? Seeds.count(3) : 1;
    private static final long SEEDS_TO_FIND_A_BUG = 10;

    private static List<String> run(long seed, Map<String, Long> faults) {
        WholeSimulation simulation = new WholeSimulation(seed, Duration.ofSeconds(15), PlantedNodeBug.NONE);
        simulation.awaitsCleanUp = false;
        simulation.faults().insistOn(FaultInjector.Kind.RESTORE, Duration.ofSeconds(3));
        simulation.faults().insistOn(FaultInjector.Kind.TWIN, Duration.ofSeconds(7));
        List<String> violations = new ArrayList<>();
        SeedRuns.quietly(() -> simulation.run().forEach(what -> violations.add("seed " + seed + ": " + what)));
        simulation.faults().counts().forEach((what, count) -> faults.merge(what, count, Long::sum));
        return violations;
    }

    @Test
    void noCopyOfADiskLosesAnAcknowledgedWrite() {
        Map<String, Long> faults = new TreeMap<>();
        List<String> violations = new ArrayList<>();
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            violations.addAll(run(seed, faults));
        }
        Figure.print("copies.seeds", SEEDS);
        Figure.print("copies.snapshots_put_back", faults.getOrDefault("snapshots put back", 0L));
        Figure.print("copies.twins_kept_out", faults.getOrDefault("twins kept out", 0L));

        assertThat(violations).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"restore-is-not-noticed", "old-marks-are-dropped"})
    void aRestoreThatIsNotNoticedIsFound(String bug) {
        List<String> violations = Patch.named(bug).plant().call(() -> {
            List<String> found = List.of();
            for (long seed = 0; seed < SEEDS_TO_FIND_A_BUG && found.isEmpty(); seed++) {
                found = run(seed, new TreeMap<>());
            }
            return found;
        });

        assertThat(violations).isNotEmpty();
    }
}
