package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.pool.Kind;
import io.keplerfs.sim.recorded.RecordedSeeds;
import io.keplerfs.sim.workloads.PlannedPool;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that in the recorded seeds, each two kinds of change hit one file while one of them is still running or pending. */
@Tag("long")
@Tag("busy")
class ChangePairsTest {
    /** Only a bucket that keeps versions has holds, and it refuses fast writes. */
    private static final Set<Set<Kind>> NEVER =
            Set.of(Set.of(Kind.HOLD, Kind.FAST_PUT), Set.of(Kind.HOLD, Kind.FAST_DELETE));

    private static final long MOST_SEEDS = 500;
    /** A search chooses among the plans of so many seeds. */
    private static final long CANDIDATES = 2_000;

    @Test
    @Tag("recorded")
    void theRecordedSeedsLetEachTwoKindsOfChangeMeetOnOneFile() {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), "changes");

        Map<Long, Set<String>> reached = seeds.cover(
                possiblePairs(Kind.CHANGES),
                MOST_SEEDS,
                ChangePairsTest::mostPromising,
                seed -> names(SeedRuns.check(seed).pool.files.meetings()));

        assertThat(reached.values().stream().flatMap(Set::stream))
                .as("pairs that are called impossible")
                .doesNotContainAnyElementsOf(names(NEVER));
    }

    /** A kind also meets itself. */
    private static Set<String> possiblePairs(List<Kind> kinds) {
        return names(kinds.stream()
                .flatMap(one -> kinds.stream().<Set<Kind>>map(other -> EnumSet.of(one, other)))
                .filter(pair -> !NEVER.contains(pair))
                .toList());
    }

    private static Set<String> names(Collection<Set<Kind>> pairs) {
        return pairs.stream().map(pair -> EnumSet.copyOf(pair).toString()).collect(Collectors.toSet());
    }

    /** Returns the seed whose plan promises the most missing pairs. Faults fail calls, and they and other clusters make a run slow. */
    private static long mostPromising(Set<String> missing, Set<Long> tried) {
        return LongStream.iterate(RecordedSeeds.firstToSearch(), seed -> seed + 1)
                .filter(seed -> !tried.contains(seed))
                .limit(CANDIDATES)
                .mapToObj(Plan::of)
                .filter(plan -> plan.clusters.size() == 1 && !plan.cleansUp)
                .map(plan -> Map.entry(plan.seed, promise(plan, missing)))
                .max(Map.Entry.comparingByValue(Comparator.naturalOrder()))
                .orElseThrow()
                .getKey();
    }

    private static double promise(Plan plan, Set<String> missing) {
        List<Kind> kinds = PlannedPool.kindsOf(plan);
        double pairs = possiblePairs(kinds).stream().filter(missing::contains).count();
        return pairs / kinds.size() / plan.callMillis / (10 + plan.script().size());
    }
}
