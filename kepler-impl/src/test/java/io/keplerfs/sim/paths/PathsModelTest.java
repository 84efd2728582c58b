package io.keplerfs.sim.paths;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.keplerfs.nio.AllowedDifference;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.EnumSet;
import java.util.Set;
import java.util.TreeSet;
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

    private static final Set<String> FAULTS =
            Set.of("kill of a caller", "stall of a caller", "lost request of a caller", "lost response of a caller");
    private static final long MOST_SEEDS = 1_000;

    @Test
    void racingCallersSeeADirectory() {
        Seeds.each(
                Seeds.count(3),
                seed -> assertThat(PathsSimulation.run(seed).world.violations).isEmpty());
    }

    /** A row that no history needs would only make the model looser than the product. */
    @Test
    @Tag("long")
    @Tag("busy")
    @Tag("seeds")
    @Tag("recorded")
    void theManualHasEveryDifferenceFromADiskAndNoOther() {
        Set<AllowedDifference> unneeded = EnumSet.complementOf(EnumSet.copyOf(WITHOUT_CALLS));
        // That race needs a fast write, or a format level below 7.
        unneeded.remove(AllowedDifference.MOVE_RACE);
        Set<String> cases = new TreeSet<>(FAULTS);
        unneeded.forEach(row -> cases.add(row.name()));
        RecordedSeeds.of(getClass(), "differences").each(Seeds.count(100), cases, MOST_SEEDS, seed -> {
            PathsWorkload run = PathsSimulation.run(seed);
            assertThat(run.world.violations).isEmpty();
            Set<String> reached = new TreeSet<>(Sets.intersection(FAULTS, run.world.counts.keySet()));
            unneeded.removeIf(row -> needs(run, row) && reached.add(row.name()));
            return reached;
        });
    }

    private static boolean needs(PathsWorkload run, AllowedDifference row) {
        return run.rounds.stream()
                .flatMap(round -> round.violation(EnumSet.complementOf(EnumSet.of(row))).stream())
                .anyMatch(found -> !found.startsWith(Round.UNDECIDED));
    }
}
