package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs some seeds of {@link WholeSimulation}. {@link WholeNodeFigures} runs many. {@code -Dseed=4711} replays one seed and prints its
 * events.
 */
@Tag("long")
@Tag("busy")
class WholeNodeTest {
    private static final long SEEDS = Seeds.count(3);
    private static final long SEED = Long.getLong("seed", -1);
    private static final Duration LENGTH = Duration.ofSeconds(Long.getLong("seconds", 20));
    private static final long SEEDS_TO_FIND_A_BUG = 10;

    @Test
    void nothingAcknowledgedIsLostWhateverFails() {
        SeedRuns runs = new SeedRuns();
        SeedRuns.quietly(() -> {
            for (long seed = SEED >= 0 ? SEED : 0; seed < (SEED >= 0 ? SEED + 1 : SEEDS); seed++) {
                runs.run(seed, LENGTH, SEED >= 0);
            }
        });
        runs.print();

        assertThat(runs.failures()).isEmpty();
        assertThat(runs.hasCompressed() || SEED >= 0 || SEEDS < 2)
                .as("a file was compressed")
                .isTrue();
    }

    /** Replays a seed that once renewed an overwritten fast write for ever, while every later task waited. */
    @Test
    void aFastWriteThatIsOverwrittenDuringItsRenewalDoesNotBlockLaterTasks() {
        SeedRuns.quietly(() -> assertThat(new WholeSimulation(15, Duration.ofSeconds(15), PlantedNodeBug.NONE).run())
                .isEmpty());
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        long[] sums = new long[2];
        SeedRuns.quietly(() -> {
            for (int run = 0; run < 2; run++) {
                WholeSimulation simulation = new WholeSimulation(8, Duration.ofSeconds(5), PlantedNodeBug.NONE);
                simulation.run();
                sums[run] = simulation.trace().sum();
            }
        });

        assertThat(sums[0]).isNotZero().isEqualTo(sums[1]);
    }

    /** Tries the bugs that are found quickly. {@link WholeNodeFigures} tries all. */
    @ParameterizedTest
    @EnumSource(names = {"PIN_ANSWERS_HAVE", "PENDING_WRITE_REMOVED_EARLY"})
    void aPlantedBugIsFound(PlantedNodeBug bug) {
        SeedRuns.quietly(() -> assertThat(SeedRuns.seedsToFind(bug, SEEDS_TO_FIND_A_BUG, LENGTH))
                .as("seeds until %s is found", bug)
                .isPositive());
    }
}
