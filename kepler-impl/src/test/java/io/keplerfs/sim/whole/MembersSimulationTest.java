package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs some seeds of {@link MembersSimulation}. {@link MembersFigures} runs many. {@code -Dseed=4711} replays one seed. */
@Tag("long")
@Tag("busy")
class MembersSimulationTest {
    @Test
    @Tag("promise")
    @Tag("seeds")
    void noChangeOfMembersLosesAnAcknowledgedFile() {
        SeedRuns.quietly(() -> Seeds.each(Seeds.count(5), seed -> {
            MembersSimulation simulation = new MembersSimulation(seed);

            assertThat(simulation.run())
                    .as(() -> String.join("\n", simulation.story))
                    .isEmpty();
        }));
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        assertThat(sumOf(1)).isNotZero().isEqualTo(sumOf(1));
    }

    private static long sumOf(long seed) {
        MembersSimulation simulation = new MembersSimulation(seed);
        SeedRuns.quietly(simulation::run);
        return simulation.machines.world.trace().sum();
    }
}
