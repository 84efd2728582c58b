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
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@link WholeSimulation} with many restored nodes and twins among its faults. {@code -Dseed=4711} replays one seed. */
@Tag("long")
@Tag("busy")
@Isolated
class CopySimulationTest {
    private static final long SEEDS = Seeds.count(3);
    private static final long SEEDS_TO_FIND_A_BUG = 10;

    private static List<String> run(long seed, Map<String, Long> faults) {
        WholeSimulation simulation = new WholeSimulation(seed, Duration.ofSeconds(15), PlantedNodeBug.NONE);
        simulation.awaitsCleanUp = false;
        simulation.faults().insistOn(FaultInjector.Kind.RESTORE, Duration.ofSeconds(3));
        simulation.faults().insistOn(FaultInjector.Kind.TWIN, Duration.ofSeconds(7));
        List<String> violations = new ArrayList<>();
        SeedRuns.quietly(() -> violations.addAll(simulation.run()));
        simulation.faults().counts().forEach((what, count) -> faults.merge(what, count, Long::sum));
        return violations;
    }

    @Test
    @Tag("gate")
    @Tag("seeds")
    void noCopyOfADiskLosesAnAcknowledgedWrite() {
        Map<String, Long> faults = new TreeMap<>();
        Seeds.each(SEEDS, seed -> assertThat(run(seed, faults)).isEmpty());
        Figure.print("copies.seeds", Seeds.range(SEEDS).count());
        Figure.print("copies.snapshots_put_back", faults.getOrDefault("snapshots put back", 0L));
        Figure.print("copies.twins_kept_out", faults.getOrDefault("twins kept out", 0L));
    }

    @ParameterizedTest
    @CsvSource({"restore-is-not-noticed, 1", "old-marks-are-dropped, 5"})
    void aRestoreThatIsNotNoticedIsFound(String bug, long knownSeed) {
        Patch.named(bug)
                .plant()
                .inPlace()
                .run(() -> Seeds.hunt(bug, knownSeed, SEEDS_TO_FIND_A_BUG, seed -> run(seed, new TreeMap<>())));
    }
}
