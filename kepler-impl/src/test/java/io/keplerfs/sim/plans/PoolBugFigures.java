package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Counts how many fresh plans find each planted bug of the pool: {@code mvn -Psim test -Dtest=PoolBugFigures -Dseeds=100}. The first seed
 * comes from the clock, unless {@code -Dseeds.from} names it, and {@code -Dbug=REGEX} chooses the bugs.
 *
 * <p>A plan that lacks what a bug needs does not run, and counts as a miss. A plan that finds a bug must pass without it.
 */
@Isolated
class PoolBugFigures {
    private static final long FIRST = Seeds.one(System.currentTimeMillis());
    private static final Set<Long> passWithoutBug = new HashSet<>();

    @ParameterizedTest
    @CsvSource(textBlock = """
            CHANGE_DROPS_A_FAST_PUT,           fast
            OLDER_WRITES_ARE_FORGOTTEN,        old
            REPEATED_APPEND_HAPPENS_TWICE,     APPENDS
            APPEND_IGNORES_A_CLAIM,            APPENDS
            failed-append-releases-the-upload, APPENDS
            append-uses-a-salt-twice,          APPENDS ENCRYPTION
            """)
    void freshPlansFindTheBug(String bug, String needs) {
        assumeTrue(bug.matches(System.getProperty("bug", ".*")));
        long count = Seeds.count(100);
        long[] seeds = LongStream.range(FIRST, FIRST + count)
                .filter(seed -> PlantedWorldBugsTest.hasAll(Plan.of(seed), needs))
                .toArray();

        List<Long> found =
                Patch.named(bug).plant().inPlace().call(() -> SeedRuns.failing(LongStream.of(seeds), run -> {}));

        System.out.printf(
                "%s: %d of %d plans from seed %d find it, and %d have what it needs%n",
                bug, found.size(), count, FIRST, seeds.length);
        LongStream unchecked =
                found.stream().filter(seed -> !passWithoutBug.contains(seed)).mapToLong(seed -> seed);
        assertThat(SeedRuns.failing(unchecked, run -> passWithoutBug.add(run.plan.seed)))
                .as("seeds that also fail without the bug")
                .isEmpty();
    }
}
