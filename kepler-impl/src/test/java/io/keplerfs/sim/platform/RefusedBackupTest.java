package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.platform.PlatformPlan.Step;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A new instance of a cluster with files gets ready unless its target refuses the backup. */
@Tag("long")
@Tag("busy")
class RefusedBackupTest {
    private static PlatformPlan plan() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.statesDisks = true;
        plan.keepsDisks = true;
        plan.hasBackup = true;
        return plan;
    }

    /** Is played with a planted bug too. */
    static PlatformPlan refusedKey() {
        PlatformPlan plan = plan();
        plan.steps.add(Step.of(Scene.REFUSING_TARGET, 1));
        return plan;
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, true", "1, false", "2, false"})
    void aRefusalKeepsANewInstanceUnreadyUntilItEnds(int kind, boolean keepsDisks) {
        PlatformPlan plan = plan();
        plan.keepsDisks = keepsDisks;
        plan.prefix = keepsDisks ? "" : "teams/shop/";
        plan.steps.add(Step.of(Scene.REFUSING_TARGET, kind));

        assertThat(PlatformRun.check(plan).story()).contains("refuses the backup");
    }

    @Test
    void anOutageDoesNot() {
        PlatformRun.check(plan(), run -> {
            run.offsite().isDown = true;
            Instance added = run.platform.start(null, true);

            assertThat(run.world.becomesTrue(added::isReady, Duration.ofSeconds(40)))
                    .isTrue();
            run.offsite().isDown = false;
        });
    }
}
