package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.History.Result;
import io.keplerfs.sim.PlantedBugs.TransferBug;
import io.keplerfs.sim.SimStore.DiskBug;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@link RegisterSimulation} with thousands of seeds, at rest and while the register moves, some of them twice.
 * Then it counts the seeds that each planted bug takes. {@code -Dseeds=N}, {@code -Dseed=first}.
 */
@ExtendWith(QuietRegisters.class)
class RegisterFigures {
    private static final long SEEDS = Long.getLong("seeds", 2_000);
    private static final long FIRST = Math.max(0, Long.getLong("seed", 0));
    /** One in this many seeds is run again and compared event by event. */
    private static final int COMPARED = 20;
    /** The rarest planted bugs are found once in some thousand seeds. */
    private static final long SEEDS_TO_FIND_A_BUG = Math.max(5_000, 2 * SEEDS);

    /** Bugs that random runs need not find. For each there is a scenario that fails with it. */
    private static final Map<String, String> RARE = Map.of(
            "TRUST_LATE_FIRST_ATTEMPTS", "aFirstAttemptThatIsTrustedAfterItsRepetitionHidesALaterWrite",
            "FORGET_ANCESTORS", "aWriteThatWasBuiltOnTwiceIsNotDoneAgain",
            "PROMISE_NOT_SYNCED", "aPromiseOutlivesACrash",
            "CARRY_NOT_SYNCED", "aCachedPromiseOutlivesACrashOfAnOwner",
            "UNFENCED", "oldOwnersRefuseWritesAfterNewOwnersHaveMerged",
            "DROPS_PROMISES", "aPreparedWriteCannotComeBackFromAnOldOwnerOverANewerOne",
            "VOTES_FOR_INHERITED", "aMergedValueIsNoVoteOfTheNewOwner",
            "GATE_NOT_IN_TRANSACTION", "nothingIsAcceptedInAViewThatTheOwnerHasBegunToLeave");

    @Test
    void noSeedBreaksAPromise() {
        Map<Result, Long> results = new EnumMap<>(Result.class);
        long operations = 0;
        long compared = 0;
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            boolean moves = seed % 2 == 1;
            RegisterSimulation simulation = new RegisterSimulation(seed, moves, PlantedBugs.NONE);
            List<String> violations = simulation.run();
            assertThat(violations)
                    .as("seed %d, %s%n%s", seed, moves ? "moving" : "resting", simulation.history())
                    .isEmpty();
            if (seed % COMPARED == 0) {
                RegisterSimulation again = new RegisterSimulation(seed, moves, PlantedBugs.NONE);
                again.run();
                assertThat(again.trace()).as("seed %d again", seed).isEqualTo(simulation.trace());
                compared++;
            }
            operations += simulation.history().calls().size();
            for (Result result : Result.values()) {
                results.merge(result, simulation.history().count(result), Long::sum);
            }
        }
        Figure.print("register.seeds", SEEDS);
        Figure.print("register.seeds.run.twice.and.equal", compared);
        Figure.print("register.operations", operations);
        Figure.print("register.acked", results.get(Result.DONE));
        Figure.print("register.refused", results.get(Result.REFUSED));
        Figure.print("register.unavailable", results.get(Result.NOTHING_HAPPENED));
        Figure.print("register.indeterminate", results.get(Result.MAYBE));
        Figure.print("register.violations", 0);
    }

    static Stream<Arguments> plantedBugs() {
        return Stream.of(
                Arguments.of(PlantedBugs.of(DiskBug.ACK_BEFORE_DURABLE), false),
                Arguments.of(PlantedBugs.of(DiskBug.PROMISE_NOT_SYNCED), false),
                Arguments.of(PlantedBugs.of(DiskBug.PROMISE_DROPPED), false),
                Arguments.of(PlantedBugs.of(DiskBug.CARRY_NOT_SYNCED), false),
                Arguments.of(PlantedBugs.of(DiskBug.MEMORY_DROPPED), false),
                Arguments.of(PlantedBugs.of(TransferBug.OLD_MAJORITY_ONLY), true),
                Arguments.of(PlantedBugs.of(TransferBug.ONE_OLD_OWNER), true),
                Arguments.of(PlantedBugs.of(TransferBug.UNFENCED), true),
                Arguments.of(PlantedBugs.of(TransferBug.HEEDS_PROMISES), true),
                Arguments.of(PlantedBugs.of(TransferBug.DROPS_PROMISES), true),
                Arguments.of(PlantedBugs.of(TransferBug.VOTES_FOR_INHERITED), true),
                Arguments.of(PlantedBugs.of(TransferBug.GATE_NOT_IN_TRANSACTION), true));
    }

    @ParameterizedTest
    @ValueSource(strings = {"SWEEP_WITHOUT_ALL", "SWEEP_WITHOUT_FLOOR"})
    void aTombstoneDroppedTooSoonIsFound(String bug) {
        report(
                bug,
                Patch.named(bug)
                        .plant()
                        .call(() ->
                                firstSeed(bug, seed -> new RegisterSimulation(seed, false, PlantedBugs.NONE, true))));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "RETRY_WITHOUT_MEMORY",
                "TRUST_SHORT_LINES",
                "FORGET_ANCESTORS",
                "REFUSE_WITHOUT_FINISHING",
                "READ_WITHOUT_FINISHING",
                "DELETE_AT_OWN_TIME",
                "REFUSE_TIMES_AHEAD",
                "CARRY_AT_FRESH_BALLOT",
                "REFUSE_FROM_CARRIED",
                "FORGET_FENCE"
            })
    void aBugOfTheProtocolIsFound(String bug) {
        report(
                bug,
                Patch.named(bug)
                        .plant()
                        .call(() -> firstSeed(bug, seed -> new RegisterSimulation(seed, false, PlantedBugs.NONE))));
    }

    @ParameterizedTest
    @MethodSource("plantedBugs")
    void aBugOfTheDisksOrTheMoveIsFound(PlantedBugs bugs, boolean moves) {
        report(bugs.name(), firstSeed(bugs.name(), seed -> new RegisterSimulation(seed, moves, bugs)));
    }

    private static long firstSeed(String bug, LongFunction<RegisterSimulation> simulation) {
        return Seeds.search(
                bug, SEEDS_TO_FIND_A_BUG, seed -> simulation.apply(seed).run());
    }

    private static void report(String name, long firstSeed) {
        String bug = "register.bug." + name.toLowerCase(Locale.ROOT);
        if (firstSeed >= 0) {
            Figure.print(bug + ".seeds", firstSeed + 1);
        }
        String story = RARE.get(name);
        if (story != null) {
            assertThat(RegisterScenarioTest.class.getDeclaredMethods())
                    .as("the story of %s", name)
                    .anyMatch(method -> method.getName().equals(story));
            Figure.print(bug + ".scenarios", 1);
        }
        assertThat(firstSeed >= 0 || story != null)
                .as("%s in %d seeds", name, SEEDS_TO_FIND_A_BUG)
                .isTrue();
    }
}
