package io.keplerfs.sim.paths;

import static io.keplerfs.sim.paths.BucketCaller.Job.EXPIRE;
import static io.keplerfs.sim.paths.BucketCaller.Job.SWEEP;
import static io.keplerfs.sim.paths.BucketCaller.Job.UNDELETE;
import static io.keplerfs.sim.paths.CallerProcess.Faults.KILLS;
import static io.keplerfs.sim.paths.CallerProcess.Faults.LOST_RESPONSES;
import static io.keplerfs.sim.paths.CallerProcess.Faults.STALLS;
import static io.keplerfs.sim.paths.PathCaller.Job.APPEND;
import static io.keplerfs.sim.paths.PathCaller.Job.ATOMIC_MOVE;
import static io.keplerfs.sim.paths.PathCaller.Job.CREATE_NEW;
import static io.keplerfs.sim.paths.PathCaller.Job.DELETE;
import static io.keplerfs.sim.paths.PathCaller.Job.DELETE_ON_CLOSE;
import static io.keplerfs.sim.paths.PathCaller.Job.LIST;
import static io.keplerfs.sim.paths.PathCaller.Job.LOCK;
import static io.keplerfs.sim.paths.PathCaller.Job.MOVE;
import static io.keplerfs.sim.paths.PathCaller.Job.READ;
import static io.keplerfs.sim.paths.PathCaller.Job.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.io.Serializable;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Proves that the {@link PathsWorkload} finds the faults that the file system once had, or could have. */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedPathBugsTest {
    private static final long MOST_SEEDS = 200;

    /** Runs one seed, also in a copy of the code. */
    private interface Run extends LongFunction<PathsWorkload>, Serializable {}

    /** Each focus has only jobs, names and rates of faults that the workload also draws by itself. */
    static List<Arguments> bugs() {
        return List.of(
                Arguments.of("close-deletes-by-name", Focus.on(DELETE_ON_CLOSE, WRITE, READ)),
                Arguments.of("create-new-reserves-nothing", Focus.on(CREATE_NEW, DELETE)),
                Arguments.of(
                        "restored-source-keeps-its-claim",
                        Focus.on(ATOMIC_MOVE, READ).beside(UNDELETE)),
                Arguments.of("directory-marker-expires", Focus.on(LIST).beside(EXPIRE)),
                Arguments.of(
                        "marker-follows-the-delete",
                        Focus.on(DELETE, LIST).withFiles("d/x", "d/e/z").with(KILLS)),
                Arguments.of("deleted-lock-file-is-free", Focus.on(LOCK).beside(SWEEP)),
                Arguments.of(
                        "crashed-move-replaces-a-newer-file",
                        Focus.on(MOVE, MOVE, WRITE)
                                .withFiles("a", "b", "d/x")
                                .with(KILLS)
                                .inSingleSteps()),
                Arguments.of(
                        "reader-ignores-a-claim",
                        Focus.on(ATOMIC_MOVE, LIST, LIST)
                                .withFiles("d/x", "a")
                                .with(KILLS)
                                .inSingleSteps()),
                Arguments.of(
                        "append-is-repeated-as-a-new-write", Focus.on(APPEND).with(LOST_RESPONSES)),
                Arguments.of(
                        "append-ignores-a-claim", Focus.on(APPEND, ATOMIC_MOVE).inSingleSteps()),
                Arguments.of("renewal-is-not-noticed", Focus.on(LOCK).withLongWork()),
                Arguments.of("lost-lock-overwrites", Focus.on(LOCK).with(STALLS)));
    }

    @ParameterizedTest
    @MethodSource("bugs")
    @Tag("recorded")
    void aPlantedBugIsFound(String bug, Focus focus) {
        hunt(
                RecordedSeeds.of(getClass(), bug),
                Patch.named(bug).plant().inPlace(),
                seed -> PathsSimulation.run(seed, focus));
    }

    @ParameterizedTest
    @CsvSource({
        "delete-ignores-a-claim, DELETE_OF_A_COPIED_SOURCE",
        "bucket-delete-ignores-a-claim, DELETE_OF_A_CLAIMED_KEY",
        "put-ignores-a-claim, PUT_OVER_A_CLAIMED_SOURCE"
    })
    @Tag("recorded")
    void aPlantedBugOfARareRaceIsFound(String bug, ScriptedRace race) {
        hunt(
                RecordedSeeds.of(getClass(), bug),
                Patch.named(bug).plant().inPlace(),
                seed -> PathsSimulation.run(seed, race));
    }

    /**
     * Each patch takes a rare outcome out of the model, so its seed proves that the product has that outcome. It runs in a copy, because
     * the JVM cannot swap the records of the model back.
     */
    @ParameterizedTest
    @CsvSource({
        "completed-move-brings-no-directory-back, SLOW_HELPER_OF_A_MOVE",
        "overwritten-copy-leaves-no-doubt, PUT_OVER_THE_COPY_OF_A_HELPER",
        "successful-move-has-one-claim, EDIT_MEETS_THE_FIRST_CLAIM"
    })
    @Tag("recorded")
    void theModelNeedsEachOfItsRareOutcomes(String patch, ScriptedRace race) {
        hunt(RecordedSeeds.of(getClass(), patch), Patch.named(patch).plant(), seed -> PathsSimulation.run(seed, race));
    }

    /** The recorded seed fails with the patch, and passes without it. */
    private static void hunt(RecordedSeeds seeds, PatchedCode planted, Run run) {
        seeds.hunt(MOST_SEEDS, seed -> {
            List<String> violations = planted.call(() -> run.apply(seed).world.violations).stream()
                    .filter(text -> !text.startsWith(Round.UNDECIDED))
                    .toList();
            if (!violations.isEmpty()) {
                assertThat(run.apply(seed).world.violations)
                        .as("seed %d without the bug", seed)
                        .isEmpty();
            }
            return violations;
        });
    }
}
