package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.History.Result;
import io.keplerfs.sim.ViewNode.ViewBug;
import io.keplerfs.sim.ViewSimulation.Extent;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the production code of views, transfers and registers in {@link ViewSimulation}. More seeds:
 * {@code -Dseeds=2000}. One seed again, with its story printed: {@code -Dseed=4711}.
 */
@Tag("busy")
@Tag("long")
class ViewSimulationTest {
    private static final long SEEDS = Seeds.count(25);
    private static final long SEEDS_TO_FIND_A_BUG = 600;

    @Test
    @Tag("promise")
    @Tag("seeds")
    void ownershipMovesWithoutLosingWritesHoweverNodesComeAndFail() {
        LongAdder epochs = new LongAdder();
        LongAdder done = new LongAdder();
        LongAdder evictions = new LongAdder();
        LongAdder replacements = new LongAdder();
        LongAdder minorities = new LongAdder();
        Seeds.each(SEEDS, seed -> {
            ViewSimulation simulation = new ViewSimulation(seed, ViewBug.NONE);
            List<String> violations = simulation.run();
            if (Seeds.isReplay()) {
                System.out.println(simulation.story());
            }
            assertThat(violations).isEmpty();
            epochs.add(simulation.epochs());
            evictions.add(simulation.evictions());
            replacements.add(simulation.replacements());
            minorities.add(simulation.minoritiesWatched());
            done.add(simulation.histories().stream()
                    .mapToLong(history -> history.count(Result.DONE))
                    .sum());
        });
        System.out.println("views: " + epochs + ", of them evictions: " + evictions + ", replaced nodes: "
                + replacements + ", minorities watched: "
                + minorities + ", operations done: " + done);
        assertThat(epochs.sum()).isGreaterThan(1);
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        ViewSimulation first = new ViewSimulation(3, ViewBug.NONE);
        ViewSimulation second = new ViewSimulation(3, ViewBug.NONE);
        first.run();
        second.run();

        assertThat(first.loop().trace())
                .hasSizeGreaterThan(100)
                .isEqualTo(second.loop().trace());
    }

    /** Bugs that random runs find too rarely have a scenario in {@link ViewScenarioTest} or {@link FoundingTest}. */
    @ParameterizedTest
    @CsvSource({
        "MERGES_FROM_ONE, linearizable",
        "SETTLES_AT_ONCE, linearizable",
        "EVICTS_BELOW_N, fewer owners than copies",
        "MINORITY_DECIDES, ', others '"
    })
    @Tag("recorded")
    void aBugOfTheProtocolIsFound(String bug, String symptom) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        Patch.named(bug)
                .plant()
                .run(() -> seeds.hunt(
                        SEEDS_TO_FIND_A_BUG, seed -> violations(new ViewSimulation(seed, ViewBug.NONE), symptom)));
    }

    @ParameterizedTest
    @CsvSource({
        "OLD_MAJORITY_ONLY, SMALL, linearizable",
        "NOTHING_SYNCED, SMALL, linearizable",
        "DRAINS_UNSEEN, LARGE, of the drained"
    })
    @Tag("recorded")
    void aBugAroundTheProtocolIsFound(ViewBug bug, Extent extent, String symptom) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug.name());
        seeds.hunt(SEEDS_TO_FIND_A_BUG, seed -> violations(new ViewSimulation(seed, bug, extent), symptom));
    }

    private static List<String> violations(ViewSimulation simulation, String symptom) {
        Predicate<String> hasSymptom = what -> what.contains(symptom);
        return simulation.runUntil(hasSymptom).stream().filter(hasSymptom).toList();
    }
}
