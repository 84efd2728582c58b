package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs some seeds of {@link MergeSimulation}. {@code -Dseed=4711} replays one seed and prints its events. */
@Tag("seeds")
@Tag("long")
class MergeSimulationTest {
    private static final long SEEDS = Seeds.count(2);
    private static final long SEED = Long.getLong("seed", -1);

    @Test
    void clustersThatMeetBecomeOneAndLoseNothing() {
        if (SEED >= 0) {
            run(SEED);
        } else {
            SeedRuns.quietly(() -> {
                for (long seed = 0; seed < SEEDS; seed++) {
                    run(seed);
                }
            });
        }
    }

    private static void run(long seed) {
        assertThat(new MergeSimulation(seed).run())
                .as("seed %d, replay with -Dtest=MergeSimulationTest -Dseed=%d", seed, seed)
                .isEmpty();
    }
}
