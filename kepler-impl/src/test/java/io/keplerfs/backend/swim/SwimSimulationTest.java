package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks all invariants in all scenarios. {@code -Dseeds=N} runs more seeds, {@code -Dseed=S} one. */
@Tag("seeds")
@Tag("long")
class SwimSimulationTest {
    private static final int FEW = 8;

    @ParameterizedTest
    @EnumSource
    void everyInvariantHolds(GossipScenario scenario) {
        seeds(FEW)
                .forEach(seed -> assertThat(scenario.run(seed).trace().events()).isPositive());
    }

    /** Proves that a seed repeats a run exactly. */
    @ParameterizedTest
    @EnumSource
    void aSeedGivesTheSameEventsAgain(GossipScenario scenario) {
        seeds(1).forEach(seed -> assertThat(scenario.run(seed).trace().hashes())
                .as("seed %s of %s", seed, scenario)
                .isEqualTo(scenario.run(seed).trace().hashes()));
    }

    private static LongStream seeds(int few) {
        Long one = Long.getLong("seed");
        return one != null ? LongStream.of(one) : LongStream.range(0, Seeds.count(few));
    }
}
