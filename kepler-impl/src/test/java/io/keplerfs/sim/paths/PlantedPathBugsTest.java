package io.keplerfs.sim.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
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
    private static final long MOST_SEEDS = 2_000;

    /** A theme shortens the search. The bugs without one must be found by the seeds that every run has. */
    static List<Arguments> bugs() {
        return List.of(
                Arguments.of("close-deletes-by-name", null),
                Arguments.of("delete-ignores-a-claim", Theme.INBOX),
                Arguments.of("create-new-reserves-nothing", null),
                Arguments.of("restored-source-keeps-its-claim", null),
                Arguments.of("directory-marker-expires", null),
                Arguments.of("marker-follows-the-delete", null),
                Arguments.of("deleted-lock-file-is-free", null),
                Arguments.of("crashed-move-replaces-a-newer-file", Theme.PUBLISHING),
                Arguments.of("reader-ignores-a-claim", Theme.PUBLISHING),
                Arguments.of("append-is-repeated-as-a-new-write", Theme.LOG),
                Arguments.of("append-ignores-a-claim", Theme.LOG),
                Arguments.of("renewal-is-not-noticed", Theme.FILE_LOCK),
                Arguments.of("lost-lock-overwrites", Theme.FILE_LOCK));
    }

    @ParameterizedTest
    @MethodSource("bugs")
    @Tag("recorded")
    void aPlantedBugIsFound(String bug, @Nullable Theme theme) {
        hunt(RecordedSeeds.of(getClass(), bug), Patch.named(bug).plant().inPlace(), theme);
    }

    /**
     * Each patch takes a rare outcome out of the model, so its seed proves that the product has that outcome. It runs in a copy, because
     * the JVM cannot swap the records of the model back.
     */
    @ParameterizedTest
    @CsvSource({
        "completed-move-brings-no-directory-back,",
        "overwritten-copy-leaves-no-doubt,",
        "successful-move-has-one-claim,"
    })
    @Tag("recorded")
    void theModelNeedsEachOfItsRareOutcomes(String patch, @Nullable Theme theme) {
        hunt(RecordedSeeds.of(getClass(), patch), Patch.named(patch).plant(), theme);
    }

    /** The recorded seed fails with the patch, and passes without it. */
    private static void hunt(RecordedSeeds seeds, PatchedCode planted, @Nullable Theme theme) {
        seeds.hunt(MOST_SEEDS, seed -> {
            List<String> violations = planted.call(() -> violations(seed, theme)).stream()
                    .filter(text -> !text.startsWith(Round.UNDECIDED))
                    .toList();
            if (!violations.isEmpty()) {
                assertThat(violations(seed, theme))
                        .as("seed %d without the bug", seed)
                        .isEmpty();
            }
            return violations;
        });
    }

    private static List<String> violations(long seed, @Nullable Theme theme) {
        return PathsSimulation.run(seed, Optional.ofNullable(theme)).world.violations;
    }
}
