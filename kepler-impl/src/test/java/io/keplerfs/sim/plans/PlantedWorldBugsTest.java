package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.recorded.RecordedSeeds;
import io.keplerfs.sim.whole.PlantedNodeBug;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Proves that the {@link Simulation} finds the faults that whole nodes once had, or could have. */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedWorldBugsTest {
    private static final long MOST_SEEDS = 5_000;

    /**
     * Each of these lay between two of the former simulations, and no plan is aimed at them. The words name what a drawn plan needs to
     * find the bug, so that a search skips the other plans. A count skips only those that lack the event of the bug.
     */
    static Stream<Arguments> drawnBugs() {
        return RecordedSeeds.countedBugs().isEmpty()
                ? Stream.of(
                        arguments("DRAIN_FORGETS_FORMER_CLUSTER", "MERGE SHRINK pages"),
                        arguments("EVICTION_COUNTS_AS_HANDOVER", "DRAIN EVICT large"),
                        arguments("FORCED_VIEW_DROPS_GAINED_REGISTERS", "SHRINK DISK_LOSS drains"),
                        arguments("DAMAGED_REGISTER_STAYS", "SHRINK DAMAGED_ROW"),
                        arguments("APPEND_IGNORES_A_CLAIM", "APPENDS"),
                        arguments("CHANGE_DROPS_A_FAST_PUT", "fast"),
                        arguments("REPEATED_APPEND_HAPPENS_TWICE", "APPENDS"))
                : RecordedSeeds.countedBugs().stream().map(bug -> arguments(bug, ""));
    }

    /** The recorded seed fails with the bug, and passes without it. */
    @ParameterizedTest
    @MethodSource("drawnBugs")
    @Tag("recorded")
    void aDrawnPlanFindsTheBug(String bug, String needs) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        PatchedCode planted = Patch.named(bug).plant().inPlace();
        seeds.hunt(
                MOST_SEEDS,
                seed -> needs.isEmpty() ? hasEventOf(bug, Plan.of(seed)) : isPromising(Plan.of(seed), needs),
                seed -> {
                    List<String> found = planted.call(() -> new Simulation(Plan.of(seed)).run());
                    if (!found.isEmpty()) {
                        SeedRuns.check(seed);
                    }
                    return found;
                });
    }

    /** A skipped plan counts as a miss, so this can only raise a count. */
    private static boolean hasEventOf(String bug, Plan plan) {
        Predicate<Enum<?>> occurs = subject -> plan.script().stream().anyMatch(step -> step.subject() == subject);
        boolean drains = Stream.of(Order.DRAIN, Order.SHRINK, Order.MIGRATE, Order.CANCEL)
                .anyMatch(occurs);
        return switch (bug) {
            case "DRAIN_FORGETS_FORMER_CLUSTER" -> drains && occurs.test(Order.MERGE);
            case "EVICTION_COUNTS_AS_HANDOVER" -> (drains || plan.has(Order.DRAIN)) && occurs.test(Order.EVICT);
            case "FORCED_VIEW_DROPS_GAINED_REGISTERS" -> occurs.test(Fault.DISK_LOSS);
            default -> true;
        };
    }

    /** Further faults and orders hide a bug or excuse its loss, and they and the slow features prolong the search. */
    private static boolean isPromising(Plan plan, String needs) {
        List<String> names = List.of(needs.split(" ", -1));
        long others = Stream.concat(plan.faults.stream(), plan.orders.stream())
                .filter(subject -> !names.contains(subject.name()))
                .count();
        return others <= 3
                && !plan.cleansUp
                && !plan.repeatsOldWrites
                && plan.features.stream().noneMatch(Feature::isSlow)
                && plan.has(Order.MERGE) == names.contains("MERGE")
                && hasAll(plan, needs);
    }

    static boolean hasAll(Plan plan, String needs) {
        return Stream.of(needs.split(" ", -1)).allMatch(name -> switch (name) {
            case "pages" ->
                plan.pageTime.toSeconds() > 2 && plan.limits.thresholds().pageRows() < 5 && shrinksOnlyAfterMerge(plan);
            case "fast" -> plan.has(Feature.FAST_WRITES) && !plan.has(Feature.VERSIONS);
            case "large" -> plan.clusters.get(0) > 3;
            case "drains" -> plan.strikesDrains;
            default ->
                Plan.subjects().stream()
                        .anyMatch(subject -> plan.has(subject) && subject.name().matches(name));
        });
    }

    private static boolean shrinksOnlyAfterMerge(Plan plan) {
        return plan.script().stream()
                .filter(step -> step.subject() == Order.SHRINK)
                .findFirst()
                .filter(first -> first.at().toSeconds() >= 25)
                .isPresent();
    }

    /** The plan has only what brings the bug out, so that a search for a seed is short. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            CHUNK_ACKED_BEFORE_FSYNC,         5, SLOW_DISK,                          acknowledged with
            COMMIT_ACKED_BEFORE_FSYNC,        5, SLOW_DISK,                          acknowledged with
            CHUNK_LOST_AFTER_ACK,             3, '',                                 acknowledged with
            FAILED_CHUNK_COUNTED,             5, PARTITION,                          acknowledged with
            CHAIN_ANSWER_COUNTS,              5, CUT_LINK PARTITION,                 acknowledged with
            PIN_ANSWERS_HAVE,                 3, CRASH,                              lacks a chunk|acknowledged with
            HINTS_NOT_QUEUED,                 3, CRASH,                              lacks a chunk
            REFERENCE_NOT_RECORDED,           3, '',                                 lacks a chunk|is lost
            READS_NOT_VERIFIED,               3, ROT,                                wrong bytes
            PENDING_WRITE_REMOVED_EARLY,      3, FAST_WRITES,                        not linearizable: fast
            UPLOADS_DROPPED_WITHOUT_ASKING,   5, POWER_CUT,                          no disk has chunk
            REFERENCES_NOT_RELEASED,          1, clean-up,                           garbage is left
            STUCK_OWNER_NEVER_WITHDRAWS,      1, JOIN SMALL_DISK moves,              neither ends nor is cancelled
            ORDERS_IGNORE_DISKS,              5, SHRINK SMALL_DISK,                  an order that cannot fit
            FORMER_OWNERS_RECEIPT_COUNTS,     3, NON_OWNERS overtaken,               is lost|acknowledged with
            DRAIN_TRUSTS_CHUNKS,              3, SHRINK ROT,                         is lost
            DRAIN_TRUSTS_REGISTERS,           3, SHRINK DAMAGED_ROW,                 is lost|does not end
            NO_REPAIR_FROM_DRAINING_NODES,    3, SHRINK DAMAGED_ROW,                 is lost|does not end
            CANCEL_DROPS_THE_GOOD_REPLICA,    2, CANCEL DAMAGED_ROW,                 is lost|does not end
            DRAINED_NODE_KEEPS_FAST_WRITES,   3, SHRINK FAST_WRITES undelivered,     not linearizable: fast
            ORDER_TRUSTS_AN_OLD_VIEW,         4, CANCEL PAUSE PARTITION,             a cancel is agreed
            SKIPPED_OWNER_IS_NOT_ASKED,       3, STOP HICCUP,                        a put fails although
            EXPIRY_TRUSTS_THE_ID,             3, EXPIRY CLOCK_JUMP,                  is lost|not linearizable
            NON_OWNER_TRUSTS_CACHED_BUCKET,   3, NON_OWNERS SETTINGS CUT_LINK,       has plain text
            ADVISES_NEWEST_DIRECTORIES_ALONE, 3, ROLLBACK,                           does not end|is lost|no progress
            restore-is-not-noticed,           3, ROLLBACK CONDITIONS CRASH,          .
            RISES_WITHOUT_PROMISES,           3, OLD_RELEASE UPDATE,                 old release
            ADMITS_WITHOUT_PROMISE,           3, OLD_RELEASE UPDATE JOIN,            old release
            """)
    @Tag("recorded")
    void aFixedPlanFindsTheBug(String bug, int nodes, String subjects, String violation) {
        assumeTrue(RecordedSeeds.countedBugs().isEmpty());
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        Optional<PatchedCode> planted = nodeBug(bug) == PlantedNodeBug.NONE
                ? Optional.of(Patch.named(bug).plant().inPlace())
                : Optional.empty();
        seeds.hunt(MOST_SEEDS, seed -> {
            PatchedCode.Story<List<String>> story = () -> new Simulation(plan(seed, bug, nodes, subjects)).run();
            List<String> found = planted.map(code -> code.call(story)).orElseGet(story).stream()
                    .filter(Pattern.compile(violation).asPredicate())
                    .toList();
            if (!found.isEmpty() && seeds.isNew(seed)) {
                assertThat(new Simulation(plan(seed, "NONE", nodes, subjects)).run())
                        .as("seed %d without the bug", seed)
                        .isEmpty();
            }
            return found;
        });
    }

    private static PlantedNodeBug nodeBug(String name) {
        return Stream.of(PlantedNodeBug.values())
                .filter(bug -> bug.name().equals(name))
                .findFirst()
                .orElse(PlantedNodeBug.NONE);
    }

    private static Plan plan(long seed, String bug, int nodes, String subjects) {
        List<String> names = List.of(subjects.split(" ", -1));
        Plan plan = Plan.quiet(seed).nodes(nodes).seconds(15);
        Plan.subjects().stream()
                .filter(subject -> names.contains(subject.name()))
                .forEach(plan::with);
        plan.cleansUp = names.contains("clean-up");
        plan.strikesMoves = names.contains("moves");
        plan.faultMillis = 2_000;
        plan.bug = nodeBug(bug);
        if (plan.cleansUp) {
            // The collector asks about each leaked reference again and again, for an hour.
            plan.withFewFiles();
        }
        if (names.contains("undelivered")) {
            // The drained nodes take calls in the last moment of the plan, and are wiped before they deliver them.
            plan.wipesLate = true;
            plan.taskDelay = Duration.ofSeconds(3);
            plan.opening = run -> run.world.loop.after(
                    plan.length.minusMillis(50), () -> run.owners().forEach(node -> callOften(run, node)));
        }
        if (names.contains("overtaken")) {
            plan.seconds(35).wipesLate = true;
            plan.opening = run -> run.world.loop.after(Duration.ofSeconds(2), () -> overtakePuts(run));
        }
        return plan;
    }

    /** The members without data pause in the middle of puts. They wake up when all owners were replaced, and the former ones still run. */
    private static void overtakePuts(Simulation run) {
        run.take(Order.MIGRATE, Duration.ZERO);
        for (WholeNode node : run.world.running(member -> !member.ownsData)) {
            callOften(run, node);
            run.world.loop.after(run.world.upTo(6), () -> node.life().pause(Duration.ofSeconds(25)));
        }
    }

    private static void callOften(Simulation run, WholeNode node) {
        for (int left = 4; left > 0; left--) {
            run.files.burst(node);
        }
    }
}
