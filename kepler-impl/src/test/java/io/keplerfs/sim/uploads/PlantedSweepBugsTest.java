package io.keplerfs.sim.uploads;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Proves that the model of uploads finds a broken sweep. Each bug shows within a few seeds, so none is recorded. */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedSweepBugsTest {
    private static final long MOST_SEEDS = 100;

    @ParameterizedTest
    @CsvSource({
        "commit-deletes-a-swept-file, is gone for good",
        "returned-row-gets-no-file, has not come back|unused files stay",
        "sweep-trusts-a-cut-off-query, must not be touched|is gone for good",
        "sweep-trusts-a-query-that-hides-most, must not be touched",
        "sweep-ignores-holds, documents/held must not be touched",
        "sweep-leaves-its-folder, must not be touched",
        "sweep-deletes-a-changed-file, has an older content",
        "trash-expires-early, is gone for good"
    })
    void aPlantedBugIsFound(String bug, String violation) {
        PatchedCode planted = Patch.named(bug).plant().inPlace();
        long seed = Seeds.search(bug, MOST_SEEDS, one -> violations(planted, one));

        assertThat(seed).as("the first seed that finds it").isNotNegative();
        assertThat(violations(planted, seed).get(0)).containsPattern(violation);
        assertThat(UploadsSimulation.run(seed).violations).as("without the bug").isEmpty();
    }

    private static List<String> violations(PatchedCode planted, long seed) {
        return planted.call(() -> UploadsSimulation.run(seed).violations);
    }
}
