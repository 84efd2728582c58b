package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.nio.AllowedDifference;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.paths.Round;
import io.keplerfs.sim.paths.Theme;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lets file systems race in a simulated cluster, and checks what they see against a model of a directory. */
class PathsModelTest {
    /** These rows are about attributes, mappings and links, which no caller here asks for. {@code DiskComparisonTest} has them. */
    private static final Set<AllowedDifference> WITHOUT_CALLS = EnumSet.of(
            AllowedDifference.PERMISSIONS_NOT_ENFORCED,
            AllowedDifference.TIMES,
            AllowedDifference.MAP,
            AllowedDifference.LINKS);

    @Test
    void racingCallersSeeADirectory() {
        Seeds.each(
                Seeds.count(3),
                seed -> assertThat(PathsSimulation.run(seed).world.violations).isEmpty());
    }

    @Test
    void aListingThatCompletesAMoveMayBringItsDirectoryBack() {
        PathsWorkload run = PathsSimulation.run(31_605_355_365L);

        assertThat(run.world.violations).isEmpty();
        assertThat(needs(run, AllowedDifference.DIRECTORY_RACE)).isTrue();
    }

    @Test
    void aMoveWhoseCopyIsOverwrittenMayStayInDoubt() {
        assertThat(PathsSimulation.run(31_605_355_376L).world.violations).isEmpty();
    }

    @Test
    void aPatchMayFailForTheFirstClaimOfAMoveThatSucceedsLater() {
        assertThat(PathsSimulation.run(31_605_355_476L).world.violations).isEmpty();
    }

    /** A row that no history needs would only make the model looser than the product. */
    @Test
    @Tag("long")
    @Tag("busy")
    @Tag("seeds")
    void theManualHasEveryDifferenceFromADiskAndNoOther() {
        Set<AllowedDifference> unneeded = EnumSet.complementOf(EnumSet.copyOf(WITHOUT_CALLS));
        Map<String, Long> counts = new TreeMap<>();
        Seeds.each(Seeds.count(100), seed -> {
            PathsWorkload run = PathsSimulation.run(seed);
            assertThat(run.world.violations).isEmpty();
            run.world.counts.forEach((event, count) -> counts.merge(event, count, Long::sum));
            unneeded.removeIf(row -> needs(run, row));
        });
        if (Seeds.areFixed()) {
            // The race of a move is rare among drawn jobs.
            for (long seed = 0; seed < 300 && unneeded.contains(AllowedDifference.MOVE_RACE); seed++) {
                PathsWorkload run = PathsSimulation.run(seed, Optional.of(Theme.PUBLISHING));
                assertThat(run.world.violations).isEmpty();
                unneeded.removeIf(row -> needs(run, row));
            }
            assertThat(unneeded).as("differences that no seed has shown").isEmpty();
            assertThat(counts)
                    .containsKeys(
                            "kill of a caller",
                            "stall of a caller",
                            "lost request of a caller",
                            "lost response of a caller");
        }
    }

    private static boolean needs(PathsWorkload run, AllowedDifference row) {
        return run.rounds.stream()
                .flatMap(round -> round.violation(EnumSet.complementOf(EnumSet.of(row))).stream())
                .anyMatch(found -> !found.startsWith(Round.UNDECIDED));
    }
}
