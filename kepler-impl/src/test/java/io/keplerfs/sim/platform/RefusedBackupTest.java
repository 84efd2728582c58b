package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.function.Consumer;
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

    private static void setVersioning(PlatformRun run, Versioning versioning) {
        run.offsite()
                .ask(target ->
                        target.changeBucket(World.BUCKET, (BucketSettings now) -> now.withVersioning(versioning)));
    }

    @ParameterizedTest
    @CsvSource({"true, does not know the access key", "false, keeps no versions"})
    void aRefusalKeepsANewInstanceUnreadyUntilItEnds(boolean isOfKey, String cause) {
        PlatformRun.check(plan(), run -> {
            Consumer<Boolean> refuse = isOfKey
                    ? refuses -> run.offsite().refusesKey = refuses
                    : refuses -> setVersioning(run, refuses ? Versioning.SUSPENDED : Versioning.ON);
            refuse.accept(true);
            Instance added = run.platform.start(null, true);
            run.world.pass(Duration.ofSeconds(40));

            assertThat(added.isReady()).isFalse();
            assertThat(added.askForHealth().reason()).contains("refuses the backup", cause);

            refuse.accept(false);
            assertThat(run.world.becomesTrue(added::isReady, Duration.ofMinutes(1)))
                    .isTrue();
        });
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
