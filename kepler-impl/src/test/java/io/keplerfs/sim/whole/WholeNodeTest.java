package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs some seeds of {@link WholeSimulation}. {@link WholeNodeFigures} runs many. {@code -Dseed=4711} replays one seed and prints its
 * events.
 */
@Tag("long")
@Tag("busy")
class WholeNodeTest {
    private static final long SEEDS = Seeds.count(3);
    private static final Duration LENGTH = Duration.ofSeconds(Long.getLong("seconds", 20));

    @Test
    @Tag("gate")
    @Tag("seeds")
    void nothingAcknowledgedIsLostWhateverFails() {
        SeedRuns runs = new SeedRuns();
        SeedRuns.quietly(() -> Seeds.range(SEEDS).forEach(seed -> runs.run(seed, LENGTH, Seeds.isReplay())));
        runs.print();

        assertThat(runs.failures()).isEmpty();
        assertThat(runs.hasCompressed() || !Seeds.areFixed() || SEEDS < 2)
                .as("a file was compressed")
                .isTrue();
        if (Seeds.areFixed()) {
            assertThat(runs.chunksPassedOn()).as("chunks in chains").isPositive();
        }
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
}
