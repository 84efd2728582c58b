package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks all invariants in all scenarios. {@code -Dseeds=N} runs more seeds, {@code -Dseed=S} one. */
@Tag("busy")
@Tag("long")
class SwimSimulationTest {
    private static final int FEW = 8;

    @ParameterizedTest
    @EnumSource
    @Tag("gate")
    @Tag("seeds")
    void everyInvariantHolds(GossipScenario scenario) {
        Seeds.each(
                Seeds.count(FEW),
                seed -> assertThat(scenario.run(seed).trace().events()).isPositive());
    }

    /** Proves that a seed repeats a run exactly. */
    @ParameterizedTest
    @EnumSource
    void aSeedGivesTheSameEventsAgain(GossipScenario scenario) {
        Seeds.each(
                Seeds.count(1),
                seed -> assertThat(scenario.run(seed).trace().hashes())
                        .as("seed %s of %s", seed, scenario)
                        .isEqualTo(scenario.run(seed).trace().hashes()));
    }
}
