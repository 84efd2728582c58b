package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs some seeds of {@link MergeSimulation}. {@code -Dseed=4711} replays one seed and prints its events. */
@Tag("busy")
@Tag("long")
class MergeSimulationTest {
    private static final long SEEDS = Seeds.count(2);

    @Test
    @Tag("promise")
    @Tag("seeds")
    void clustersThatMeetBecomeOneAndLoseNothing() {
        Runnable all = () -> Seeds.each(
                SEEDS, seed -> assertThat(new MergeSimulation(seed).run()).isEmpty());
        if (Seeds.isReplay()) {
            all.run();
        } else {
            SeedRuns.quietly(all);
        }
    }
}
