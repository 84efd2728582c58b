package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Proves that the platform finds breaches of its laws: drawn plans those of the first seven and of the backup, and scripted ones the others. */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedPlatformBugsTest {

    private static final long MOST_SEEDS = 300;

    private interface Plans {
        PlatformPlan draw(long seed);
    }

    /**
     * The recorded seed breaks the law with the bug, and passes without it.
     *
     * @param needs what the text of a plan must contain for a search to run it
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            JOINS_BEFORE_THE_APPLICATION_STARTS, FAILED_START, Spring.*CRASH_LOOP
            JOINS_WITHOUT_BEING_STABLE,          SHORT_LIFE,   with autopilot
            STOP_DOES_NOT_AWAIT_ITS_DRAIN,       CLEAN_STOP,   BLUE_GREEN|SCALE_IN
            REPLACEMENT_JOINS_BESIDE_THE_DEAD,   REPLACEMENT,  STOPPED_REPLACEMENT
            DRAIN_OF_A_STOP_IS_FORGOTTEN,        RETURN,       with autopilot.*(FULL_STOP|VOLUME) x. with a grace
            OUTDATED_ADDRESSES_ARE_NOT_TRIED,    CLEAN_STOP,   without autopilot.*CLOSED_TO_OLD
            REMEMBERED_CLUSTER_HAS_NO_VETO,      MEMORY,       FORGOTTEN_VOLUME|CLONED
            """)
    @Tag("recorded")
    void aDrawnPlanFindsTheBug(String bug, Law law, String needs) {
        hunt(bug, law, needs, PlatformPlan::draw);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            SERVES_DURING_THE_RESTORE,    RESTORE,     TEMPORARY.*RECREATE
            RESTORE_FORGETS_THE_TOKEN,    SAME_STORE,  TEMPORARY.*RECREATE
            EVERY_CLAIM_IS_OWN,           OWN_BACKUP,  STAGING_WHILE_DOWN
            RESTORE_IGNORES_THE_LEASE,    PREDECESSOR, KILL_ALL
            ADOPTION_IGNORES_THE_LINEAGE, OWN_BACKUP,  STAGING_WHILE_DOWN
            CATALOG_HAS_ONLY_NAMED_BUCKETS, WHOLE_CLUSTER, CHANGED_BUCKETS
            WRITE_IGNORES_THE_BACKUP,     SAVED_WRITES, TEMPORARY.*KILL_ALL
            """)
    @Tag("recorded")
    void aDrawnPlanWithABackupFindsTheBug(String bug, Law law, String needs) {
        hunt(bug, law, needs, PlatformPlan::drawWithBackup);
    }

    private void hunt(String bug, Law law, String needs, Plans plans) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        PatchedCode planted = Patch.named(bug).plant().inPlace();
        Predicate<String> isPromising = Pattern.compile(needs).asPredicate();

        seeds.hunt(MOST_SEEDS, seed -> isPromising.test(plans.draw(seed).toString()), seed -> {
            List<String> found = planted.call(() -> new PlatformRun(plans.draw(seed)).run()).stream()
                    .filter(violation -> violation.startsWith(law + ":"))
                    .toList();
            if (!found.isEmpty()) {
                PlatformRun.check(plans.draw(seed));
            }
            return found;
        });
    }

    @Test
    void aPauseFindsAnEvictionWithoutRoom() {
        assertFinds("EVICTION_IGNORES_ROOM", Law.ROOM, FullDisksAndRescueTest::pauseOnFullDisks);
    }

    @Test
    void aLargerDiskFindsAWaitWithoutEnd() {
        assertFinds("READINESS_WAITS_FOR_A_FULL_DISK", Law.CURABLE_WAIT, FullDisksAndRescueTest::largerDisk);
    }

    @Test
    void aRolloutFindsAFounderThatWaits() {
        assertFinds("FIRST_INSTANCE_WAITS_FOR_OTHERS", Law.INTRODUCTION, DisksTest::lostFounder);
    }

    @Test
    void twoStopsFindAnOwnerThatKeepsItsPlace() {
        assertFinds("TEMPORARY_OWNER_KEEPS_ITS_PLACE", Law.MAJORITY_STAYS, DisksTest::twoStopTogether);
    }

    @Test
    void aRefusingTargetFindsAnInstanceThatGetsReady() {
        assertFinds("REFUSAL_HOLDS_NO_ROLLOUT", Law.REFUSED_BACKUP, RefusedBackupTest::refusedKey);
    }

    /** The class that has the plan also runs it without the bug. */
    private static void assertFinds(String bug, Law law, PatchedCode.Story<PlatformPlan> plan) {
        assertThat(Patch.named(bug).plant().inPlace().call(() -> new PlatformRun(plan.get()).run()))
                .singleElement()
                .asString()
                .startsWith(law + ":");
    }
}
