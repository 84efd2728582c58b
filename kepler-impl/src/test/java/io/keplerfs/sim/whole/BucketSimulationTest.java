package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs some seeds of {@link BucketSimulation}. {@code -Dseed=4711} replays one seed. */
@Tag("seeds")
@Tag("long")
class BucketSimulationTest {
    private static final long SEED = Long.getLong("seed", -1);
    private static final long SEEDS_TO_FIND_A_BUG = 40;

    @Test
    void aNewBucketIsEmptyAndLosesNothing() {
        assertThat(firstViolation(SEED >= 0 ? LongStream.of(SEED) : LongStream.range(0, Seeds.count(2))))
                .isEmpty();
    }

    @Tag("busy")
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            FastWriteTarget; !isBefore(written, record.sinceMillis()); true; is of a deleted bucket
            FastWriteTarget; !isBefore(written, record.sinceMillis()); record.sinceMillis() == 0; a fast put, is lost
            BucketRemoval; left -> requireEmpty(name, record); left -> completedFuture(left); is lost
            """)
    void aPlantedBugIsFound(String file, String right, String wrong, String violation) {
        Optional<String> found = Patch.replacing(file, right, wrong)
                .plant()
                .call(() -> firstViolation(LongStream.range(0, SEEDS_TO_FIND_A_BUG)));

        assertThat(found).get().asString().contains(violation);
    }

    private static Optional<String> firstViolation(LongStream seeds) {
        List<String> found = new ArrayList<>();
        SeedRuns.quietly(() -> seeds.takeWhile(seed -> found.isEmpty())
                .forEach(seed -> new BucketSimulation(seed)
                        .run()
                        .forEach(violation ->
                                found.add(violation + ", replay with -Dtest=BucketSimulationTest -Dseed=" + seed))));
        return found.stream().findFirst();
    }
}
