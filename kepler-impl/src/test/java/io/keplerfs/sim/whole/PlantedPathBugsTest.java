package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.paths.Round;
import io.keplerfs.sim.paths.Theme;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Proves that the {@link PathsWorkload} finds the faults that the file system once had, or could have. Any change of its calls to the
 * cluster gives each seed another run. So no seed is recorded, and each search begins at 0.
 */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedPathBugsTest {
    private static final long MOST_SEEDS = Long.getLong("seeds.most", 300);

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

    /** {@code -Dbug=REGEX} runs only some of the bugs. */
    @ParameterizedTest
    @MethodSource("bugs")
    void aPlantedBugIsFound(String bug, @Nullable Theme theme) {
        assumeTrue(bug.matches(System.getProperty("bug", ".*")));
        PatchedCode planted = Patch.named(bug).plant().inPlace();

        long found = Seeds.search(bug, MOST_SEEDS, seed -> {
            List<String> violations = planted.call(() -> violations(seed, theme)).stream()
                    .filter(text -> !text.startsWith(Round.UNDECIDED))
                    .toList();
            return violations.isEmpty() || violations(seed, theme).isEmpty() ? violations : List.of();
        });

        assertThat(found)
                .as("the first seed that fails with the bug, and passes without it")
                .isNotNegative();
    }

    private static List<String> violations(long seed, @Nullable Theme theme) {
        return PathsSimulation.run(seed, Optional.ofNullable(theme)).world.violations;
    }
}
