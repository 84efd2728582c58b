package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.recorded.RecordedSeeds;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs some drawn plans, and fixed plans that each keep to one subject. {@code -Dseed=4711} replays one seed and prints its last events.
 * {@link WorldFigures} runs many.
 */
@Tag("long")
@Tag("busy")
class WorldTest {
    private static final long MOST_SEEDS = 50;

    @Test
    @Tag("gate")
    @Tag("seeds")
    void drawnPlansKeepEveryInvariant() {
        Seeds.each(Seeds.count(6), seed -> Simulation.check(Plan.of(seed)));
    }

    @Test
    @Tag("gate")
    @Tag("seeds")
    void nothingAcknowledgedIsLostWhateverFails() {
        Seeds.each(
                Seeds.count(1),
                seed -> Simulation.check(Plan.quiet(seed)
                        .with(Fault.values())
                        .with(
                                Feature.CONDITIONS,
                                Feature.FAST_WRITES,
                                Feature.PARTS,
                                Feature.COPIES,
                                Feature.COMPRESSION)
                        .cleaningUp()));
    }

    /** One repeats the beginning of an upload in a re-created bucket, and one a change of settings after a merge. */
    @Test
    void plansThatHaveFoundRepeatedRecordsPass() {
        Simulation.check(Plan.of(202701080019L));
        Simulation.check(Plan.of(202701080545L));
    }

    /** Puts store files inline that appends, joins and versions would store in chunks. */
    @Test
    @Tag("seeds")
    void largeInlineFilesMeetEveryFeatureOfFiles() {
        Seeds.each(Seeds.count(4), seed -> {
            Plan plan = Plan.quiet(seed)
                    .with(Feature.CONDITIONS, Feature.FAST_WRITES, Feature.COPIES, Feature.PARTS, Feature.APPENDS)
                    .with(Feature.SETTINGS, Feature.COMPRESSION, Order.JOIN, Fault.CRASH, Fault.PARTITION)
                    .with(List.of(Feature.PATHS, Feature.ENCRYPTION, Feature.MIRRORS, Feature.OLD_RELEASE)
                            .get((int) (seed % 4)));
            plan.limits = plan.limits.withLargeFiles(2 * WholeNode.CHUNK);
            assertThat(Simulation.check(plan).files.largeInlineFiles).isPositive();
        });
    }

    /** Without a lost disk, the sweep gets no excuse. */
    @Test
    @Tag("seeds")
    void sweepsKeepTheFilesOfRowsWhileNodesFail() {
        Seeds.each(
                Seeds.count(2),
                seed -> Simulation.check(Plan.quiet(seed)
                        .withFewFiles()
                        .seconds(90)
                        .with(Feature.UPLOADS, Feature.ENCRYPTION, Order.JOIN, Order.DRAIN)
                        .with(Fault.CRASH, Fault.POWER_CUT, Fault.PARTITION, Fault.LATE_REQUESTS, Fault.IO_ERRORS)));
    }

    @Test
    @Tag("promise")
    @Tag("seeds")
    void noChangeOfMembersLosesAnAcknowledgedFile() {
        Seeds.each(
                Seeds.count(3),
                seed -> Simulation.check(Plan.quiet(seed)
                        .with(
                                Order.JOIN,
                                Order.DRAIN,
                                Order.SHRINK,
                                Order.MIGRATE,
                                Order.CANCEL,
                                Order.EVICT,
                                Order.SCRAP)
                        .with(Fault.PAUSE, Fault.CRASH, Fault.ROT, Fault.DAMAGED_ROW, Fault.SMALL_DISK)
                        .with(Feature.NON_OWNERS, Feature.SETTINGS, Feature.FAST_WRITES, Feature.PARTS)));
    }

    @Test
    @Tag("promise")
    @Tag("seeds")
    @Tag("recorded")
    void clustersThatMeetBecomeOneAndLoseNothing() {
        check(
                "merge",
                2,
                seed -> Plan.quiet(seed).nodes(3, 1 + (int) (seed % 3)).with(Order.MERGE, Fault.CRASH));
    }

    @Test
    @Tag("gate")
    @Tag("seeds")
    @Tag("recorded")
    void nothingEndsWithTheMembersWithoutData() {
        check(
                "members-without-data",
                1,
                seed -> Plan.quiet(seed)
                        .with(Feature.NON_OWNERS, Feature.FAST_WRITES, Feature.SETTINGS)
                        .with(Fault.CRASH, Fault.DEATH_AT_ACK, Fault.CUT_LINK));
    }

    @Test
    @Tag("gate")
    @Tag("seeds")
    @Tag("recorded")
    void noCopyOfADiskLosesAnAcknowledgedWrite() {
        check(
                "copied-disks",
                3,
                seed -> Plan.quiet(seed).with(Fault.ROLLBACK, Fault.TWIN, Feature.CONDITIONS, Feature.FAST_WRITES));
    }

    @Test
    @Tag("gate")
    @Tag("seeds")
    @Tag("recorded")
    void nodesAreUpdatedAndGoBackWithoutLoss() {
        check(
                "update",
                5,
                seed -> Plan.quiet(seed)
                        .with(Feature.OLD_RELEASE)
                        .with(Order.UPDATE, Order.JOIN, Fault.CRASH, Fault.PARTITION, Feature.COMPRESSION));
    }

    @Test
    @Tag("seeds")
    @Tag("recorded")
    void lateTasksAndLateDuplicatesLoseNothingAndRepeatNothing() {
        Set<String> events =
                Set.of("late tasks", "duplicate after more than 128 writes", "retry after more than 128 writes");
        RecordedSeeds.of(getClass(), "late-tasks").each(Seeds.count(3), events, MOST_SEEDS, seed -> {
            Plan plan = Plan.quiet(seed)
                    .seconds(1)
                    .with(Feature.FAST_WRITES, Feature.APPENDS, Feature.CONDITIONS, Feature.COPIES);
            plan.taskDelay = Duration.ofMillis(seed % 2 == 0 ? 300 : 3_000);
            plan.repeatsOldWrites = true;
            return Sets.intersection(events, Simulation.check(plan).world.counts.keySet());
        });
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        Seeds.each(Seeds.count(3), seed -> assertThat(sumOf(seed)).isNotZero().isEqualTo(sumOf(seed)));
    }

    /** With the fixed and the recorded seeds, each fault and order of a short plan must really take effect. */
    private static void check(String name, int count, LongFunction<Plan> plans) {
        Set<Enum<?>> subjects = Sets.newHashSet(Iterables.concat(plans.apply(0).faults, plans.apply(0).orders));
        RecordedSeeds.of(WorldTest.class, name).each(Seeds.count(count), names(subjects), MOST_SEEDS, seed -> {
            Overlaps reached = Simulation.check(plans.apply(seed)).overlaps;
            return names(Sets.filter(subjects, subject -> reached.have(subject, subject)));
        });
    }

    private static Set<String> names(Set<Enum<?>> subjects) {
        return subjects.stream().map(Enum::name).collect(Collectors.toSet());
    }

    private static long sumOf(long seed) {
        return Simulation.check(Plan.of(seed)).world.trace().sum();
    }
}
