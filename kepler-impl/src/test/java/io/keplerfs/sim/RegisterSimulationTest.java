package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.History.Result;
import io.keplerfs.sim.PlantedBugs.TransferBug;
import io.keplerfs.sim.RegisterSimulation.Level;
import io.keplerfs.sim.SimStore.DiskBug;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the production proposer and acceptor in {@link RegisterSimulation}. More seeds: {@code -Dseeds=20000}. One seed
 * again, with its history printed: {@code -Dseed=4711}.
 */
@ExtendWith(QuietRegisters.class)
@Tag("busy")
@Tag("long")
class RegisterSimulationTest {
    private static final long SEEDS = Seeds.count(60);

    /**
     * The rarest of these bugs shows up once in a few hundred seeds. RegisterScenarioTest has scenarios for rarer ones.
     */
    private static final long SEEDS_TO_FIND_A_BUG = 3_000;

    @Test
    @Tag("promise")
    @Tag("seeds")
    void registersAreLinearizableUnderLossDelayDuplicationSkewCrashesAndPartitions() {
        runAll("resting", seed -> new RegisterSimulation(seed, false, Level.ofSeed(seed)));
    }

    @Test
    @Tag("promise")
    @Tag("seeds")
    void registersStayLinearizableWhileTheyMoveToNewOwners() {
        runAll("moving", seed -> new RegisterSimulation(seed, true, Level.ofSeed(seed)));
    }

    @Test
    @Tag("promise")
    @Tag("seeds")
    void registersStayLinearizableWhileWritesTakeTurnsShareAcceptsAndGiveWay() {
        runAll("crowded", seed -> RegisterSimulation.crowded(seed, seed % 3 == 2));
    }

    @Test
    @Tag("promise")
    @Tag("seeds")
    void aRepeatedRequestRunsOnceAndGetsItsFirstAnswer() {
        runAll("repeated", seed -> new RegisterSimulation(seed, seed % 2 == 1, Level.PROXIED));
    }

    private static void runAll(String name, LongFunction<RegisterSimulation> ofSeed) {
        long[] results = new long[Result.values().length];
        Seeds.each(SEEDS, seed -> {
            RegisterSimulation simulation = ofSeed.apply(seed);
            List<String> violations = simulation.run();
            if (Seeds.isReplay()) {
                System.out.println(simulation.history());
            }
            assertThat(violations).as("%s", simulation.history()).isEmpty();
            for (Result result : Result.values()) {
                results[result.ordinal()] += simulation.history().count(result);
            }
        });
        for (Result result : Result.values()) {
            System.out.println(name + " " + result + ": " + results[result.ordinal()]);
        }
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        for (long seed = 0; seed < 5; seed++) {
            RegisterSimulation first = new RegisterSimulation(seed, true, PlantedBugs.NONE);
            RegisterSimulation second = new RegisterSimulation(seed, true, PlantedBugs.NONE);
            first.run();
            second.run();

            assertThat(first.trace()).hasSizeGreaterThan(100).isEqualTo(second.trace());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "REFUSE_WITHOUT_FINISHING",
                "READ_WITHOUT_FINISHING",
                "CARRY_AT_FRESH_BALLOT",
                "REFUSE_FROM_CARRIED",
                "REFUSE_TIMES_AHEAD",
                "DELETE_AT_OWN_TIME"
            })
    @Tag("recorded")
    void aBugOfTheProtocolIsFound(String bug) {
        hunt(bug, Level.SEVEN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RETRY_WITHOUT_MEMORY", "TRUST_SHORT_LINES", "FORGET_FENCE"})
    @Tag("recorded")
    void aBugOfTheRulesWithoutLedgersIsFound(String bug) {
        hunt(bug, Level.SIX);
    }

    private void hunt(String bug, Level level) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        Patch.named(bug)
                .plant()
                .run(() -> seeds.hunt(SEEDS_TO_FIND_A_BUG, seed -> new RegisterSimulation(seed, false, level).run()));
    }

    @Test
    @Tag("recorded")
    void aDeltaOnAnotherBaseIsFound() {
        String bug = "DELTA_ON_ANY_BASE";
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        Patch.named(bug)
                .plant()
                .run(() -> seeds.hunt(
                        SEEDS_TO_FIND_A_BUG,
                        seed -> RegisterSimulation.crowded(seed, false).run()));
    }

    @ParameterizedTest
    @EnumSource(names = {"ACK_BEFORE_DURABLE", "PROMISE_DROPPED", "MEMORY_DROPPED"})
    @Tag("recorded")
    void aBugOfTheDisksIsFound(DiskBug bug) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug.name());
        // Only at level 6 does an owner remember writes beside the value.
        Level level = bug == DiskBug.MEMORY_DROPPED ? Level.SIX : Level.SEVEN;
        seeds.hunt(SEEDS_TO_FIND_A_BUG, seed -> new RegisterSimulation(seed, false, PlantedBugs.of(bug), level).run());
    }

    @ParameterizedTest
    @EnumSource(names = {"OLD_MAJORITY_ONLY", "ONE_OLD_OWNER", "HEEDS_PROMISES"})
    @Tag("recorded")
    void aBugOfTheMoveIsFound(TransferBug bug) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug.name());
        seeds.hunt(
                SEEDS_TO_FIND_A_BUG,
                seed -> new RegisterSimulation(seed, true, PlantedBugs.of(bug), Level.SEVEN).run());
    }
}
