package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs some seeds of {@link BucketSimulation}. {@code -Dseed=4711} replays one seed. */
@Tag("busy")
@Tag("long")
@Isolated
class BucketSimulationTest {
    private static final long SEEDS_TO_FIND_A_BUG = 40;

    @Test
    @Tag("promise")
    @Tag("seeds")
    void aNewBucketIsEmptyAndLosesNothing() {
        Seeds.each(Seeds.count(2), seed -> assertThat(violations(seed)).isEmpty());
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            FastWriteTarget; !isBefore(written, record.sinceMillis()); true; 0; is of a deleted bucket
            FastWriteTarget; !isBefore(written, record.sinceMillis()); record.sinceMillis() == 0; 1; a fast put, is lost
            BucketRemoval; left -> requireEmpty(name, record); left -> completedFuture(left); 4; is lost
            """)
    void aPlantedBugIsFound(String file, String right, String wrong, long knownSeed, String violation) {
        Patch.replacing(file, right, wrong)
                .plant()
                .inPlace()
                .run(() -> Seeds.hunt(
                        wrong,
                        knownSeed,
                        SEEDS_TO_FIND_A_BUG,
                        seed -> violations(seed).stream()
                                .filter(found -> found.contains(violation))
                                .toList()));
    }

    private static List<String> violations(long seed) {
        List<String> found = new ArrayList<>();
        SeedRuns.quietly(() -> found.addAll(new BucketSimulation(seed).run()));
        return found;
    }
}
