package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares a cluster with its restore through the public API. */
@Tag("long")
@Tag("busy")
class ExactRestoreTest {
    private static PlatformPlan temporary(long seed) {
        PlatformPlan plan = new PlatformPlan(seed);
        plan.statesDisks = true;
        plan.hasBackup = true;
        plan.hasArchive = true;
        return plan;
    }

    static LongStream seeds() {
        return Seeds.range(Seeds.count(2));
    }

    /** The second restore reads what the mirror of a restored cluster has written. */
    @ParameterizedTest
    @MethodSource("seeds")
    @ExtendWith(SeedReplay.class)
    void aClusterAndItsRestoreAreEqual(long seed) {
        PlatformRun done = PlatformRun.check(temporary(seed), run -> {
            for (int round = 0; round < 2; round++) {
                assertThat(run.archive.change(150).orElseThrow().facts()).hasSizeGreaterThan(30);
                new BackupScenes(run).recreate(run.platform.wanted());
            }
        });

        assertThat(done.world.counts).containsEntry("compared restore", 2L);
    }
}
