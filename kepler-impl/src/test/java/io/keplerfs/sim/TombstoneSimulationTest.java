package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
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
    @Tag("recorded")
    void nothingDeletedComesBackWhenItsTombstoneGoes(boolean moves) {
        AtomicInteger removedTombstones = new AtomicInteger();
        // A seed shows only the case of its remainder, so three runs must remove a tombstone.
        Set<String> removals = Set.of("removal 0", "removal 1", "removal 2");
        RecordedSeeds.of(getClass(), moves ? "moving" : "resting").each(SEEDS, removals, SEEDS_TO_FIND_A_BUG, seed -> {
            RegisterSimulation simulation = new RegisterSimulation(seed, moves, PlantedBugs.NONE, true);
            assertThat(simulation.run())
                    .as("seed %d, moves %s%n%s", seed, moves, simulation.history())
                    .isEmpty();
            removedTombstones.addAndGet(simulation.removedTombstones());
            return simulation.removedTombstones() > 0 ? Set.of("removal " + seed % 3) : Set.of();
        });
        // The processes that record seeds share the runs, so none of them has the whole count.
        if (Seeds.areFixed() && !RecordedSeeds.areBeingRecorded()) {
            Seeds.expectReached(() -> assertThat(removedTombstones).hasValueGreaterThan((int) SEEDS / 12));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SWEEP_WITHOUT_ALL", "SWEEP_WITHOUT_FLOOR"})
    @Tag("recorded")
    void aTombstoneDroppedTooSoonIsFound(String bug) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        Patch.named(bug)
                .plant()
                .run(() -> seeds.hunt(
                        SEEDS_TO_FIND_A_BUG,
                        seed -> new RegisterSimulation(seed, false, PlantedBugs.NONE, true).run()));
    }
}
