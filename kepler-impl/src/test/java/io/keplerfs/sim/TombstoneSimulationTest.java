package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link RegisterSimulation} with tombstones that are removed after seconds, while clients delete and create. */
@ExtendWith(QuietRegisters.class)
@Tag("busy")
@Tag("long")
class TombstoneSimulationTest {
    private static final long SEEDS = Seeds.count(30);
    private static final long SEEDS_TO_FIND_A_BUG = 3_000;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("promise")
    @Tag("seeds")
    void nothingDeletedComesBackWhenItsTombstoneGoes(boolean moves) {
        AtomicInteger removedTombstones = new AtomicInteger();
        Seeds.each(SEEDS, seed -> {
            RegisterSimulation simulation = new RegisterSimulation(seed, moves, PlantedBugs.NONE, true);
            assertThat(simulation.run())
                    .as("seed %d, moves %s%n%s", seed, moves, simulation.history())
                    .isEmpty();
            removedTombstones.addAndGet(simulation.removedTombstones());
        });
        if (Seeds.areFixed()) {
            assertThat(removedTombstones).hasValueGreaterThan((int) SEEDS / 12);
        }
    }

    @ParameterizedTest
    @CsvSource({"SWEEP_WITHOUT_ALL, 24", "SWEEP_WITHOUT_FLOOR, 57"})
    void aTombstoneDroppedTooSoonIsFound(String bug, long knownSeed) {
        Patch.named(bug)
                .plant()
                .run(() -> Seeds.hunt(
                        bug,
                        knownSeed,
                        SEEDS_TO_FIND_A_BUG,
                        seed -> new RegisterSimulation(seed, false, PlantedBugs.NONE, true).run()));
    }
}
