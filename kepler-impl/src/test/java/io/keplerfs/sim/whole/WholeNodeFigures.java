package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Figure;
import io.keplerfs.sim.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs many seeds: {@code mvn -Psim test -Dtest=WholeNodeFigures -Dseeds=500 -Dminutes=10}. */
class WholeNodeFigures {
    private static final long FIRST = Seeds.one(0);
    private static final long SEEDS = Long.getLong("seeds", 500);
    private static final Duration LENGTH = Duration.ofMinutes(Long.getLong("minutes", 10));
    /** Number of short runs that are repeated and compared. */
    private static final int TWICE = 50;

    private static final Duration SHORT = Duration.ofSeconds(15);

    @Test
    void manySeedsLoseNothing() {
        SeedRuns runs = new SeedRuns();
        SeedRuns.quietly(() -> {
            for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
                int before = runs.failures().size();
                long beganNanos = System.nanoTime();
                runs.run(seed, LENGTH, false);
                long seconds = Duration.ofNanos(System.nanoTime() - beganNanos).toSeconds();
                System.out.println(
                        runs.failures().size() > before
                                ? runs.failures().get(before)
                                : "seed " + seed + ": ok in " + seconds + " s");
            }
        });
        runs.print();

        assertThat(runs.failures()).isEmpty();
    }

    @Test
    void everySeedGivesTheSameRunAgain() {
        List<Long> differing = new ArrayList<>();
        SeedRuns.quietly(() -> {
            for (long seed = FIRST; seed < FIRST + TWICE; seed++) {
                if (sumOf(seed) != sumOf(seed)) {
                    differing.add(seed);
                }
            }
        });
        Figure.print("whole.seeds_run_twice", TWICE);
        Figure.print("whole.seeds_that_differ_when_run_twice", differing.size());

        assertThat(differing).as("seeds %d to %d", FIRST, FIRST + TWICE - 1).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void everyPlantedBugIsFound(PlantedNodeBug bug) {
        SeedRuns.quietly(() -> {
            int seeds = SeedRuns.seedsToFind(bug, SEEDS, Duration.ofMinutes(1));
            Figure.print("whole.seeds_to_find." + bug.name().toLowerCase(java.util.Locale.ROOT), seeds);
            assertThat(seeds).isPositive();
        });
    }

    private static long sumOf(long seed) {
        WholeSimulation simulation = new WholeSimulation(seed, SHORT, PlantedNodeBug.NONE);
        simulation.run();
        return simulation.trace().sum();
    }
}
