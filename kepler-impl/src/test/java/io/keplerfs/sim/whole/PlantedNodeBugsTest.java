package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.whole.FaultInjector.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Proves that the invariants of {@link WholeSimulation} notice each {@link PlantedNodeBug}. Each bug gets only the faults that bring it
 * out, so that nearly every seed finds it. {@link WholeNodeFigures} looks for the bugs among all faults.
 */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedNodeBugsTest {
    private static final long MOST_SEEDS = 20;
    private static final String NOT_DURABLE = "acknowledged with";
    private static final String GARBAGE = "garbage is left";
    private static final String LACKS_REPLICA = "after all faults ended";

    /** @param violation how the message of the invariant begins that must find the bug */
    private record Scene(long seed, int nodes, int seconds, String violation, List<Kind> faults) {
        List<String> violations(long tried, PlantedNodeBug bug) {
            WholeSimulation simulation = new WholeSimulation(tried, Duration.ofSeconds(seconds), bug);
            simulation.lookFor(violation, nodes, faults);
            if (violation.equals(GARBAGE)) {
                simulation.nodes().forEach(node -> node.retention = checkingRarely(node.retention));
            }
            return simulation.run();
        }
    }

    /** The hour for which the simulation waits is cheap only if the nodes do not try every two seconds to release the garbage. */
    private static RetentionTimes checkingRarely(RetentionTimes usual) {
        return new RetentionTimes(
                Duration.ofMinutes(2),
                usual.unreferenced(),
                usual.trash(),
                usual.trashWhenNearlyFull(),
                usual.upload(),
                usual.audit(),
                usual.surplusCopy(),
                Duration.ofMinutes(1),
                usual.scrub());
    }

    private static Scene sceneOf(PlantedNodeBug bug) {
        return switch (bug) {
            case CHUNK_ACKED_BEFORE_FSYNC -> new Scene(1, 5, 30, NOT_DURABLE, List.of(Kind.SLOW_DISK));
            case COMMIT_ACKED_BEFORE_FSYNC -> new Scene(0, 5, 30, NOT_DURABLE, List.of(Kind.SLOW_DISK));
            case CHUNK_LOST_AFTER_ACK -> new Scene(0, 3, 10, NOT_DURABLE, List.of());
            case FAILED_CHUNK_COUNTED -> new Scene(0, 5, 30, NOT_DURABLE, List.of(Kind.PARTITION));
            case PIN_ANSWERS_HAVE, HINTS_NOT_QUEUED -> new Scene(0, 3, 3, LACKS_REPLICA, List.of(Kind.CRASH));
            case REFERENCE_NOT_RECORDED -> new Scene(0, 3, 2, LACKS_REPLICA, List.of());
            case READS_NOT_VERIFIED -> new Scene(0, 3, 20, "wrong bytes", Collections.nCopies(4, Kind.ROT));
            case PENDING_WRITE_REMOVED_EARLY -> new Scene(0, 3, 2, "not linearizable: fast", List.of());
            case UPLOADS_DROPPED_WITHOUT_ASKING ->
                new Scene(0, 5, 60, "no disk has this needed chunk", List.of(Kind.POWER_CUT));
            case REFERENCES_NOT_RELEASED -> new Scene(0, 3, 1, GARBAGE, List.of());
            case NONE -> throw new IllegalArgumentException("no bug");
        };
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void aRecordedSeedFindsTheBug(PlantedNodeBug bug) {
        Scene scene = sceneOf(bug);

        SeedRuns.quietly(() -> Seeds.hunt(bug, scene.seed(), MOST_SEEDS, seed -> scene.violations(seed, bug)));
    }

    @Test
    void aRecordedSeedFindsThatTheAnswerOfAChainIsNoAck() {
        String bug = "CHAIN_ANSWER_COUNTS";
        PatchedCode planted = Patch.named(bug).plant().inPlace();

        long seed = Seeds.hunt(bug, 0, MOST_SEEDS, tried -> planted.call(() -> violationsWithBrokenChains(tried)));

        assertThat(violationsWithBrokenChains(seed)).as("without the bug").isEmpty();
    }

    /** The first node reaches all others, which cannot pass chunks to each other. */
    private static List<String> violationsWithBrokenChains(long seed) {
        WholeSimulation simulation = new WholeSimulation(seed, Duration.ofSeconds(5), PlantedNodeBug.NONE);
        simulation.lookFor(NOT_DURABLE, 5, List.of());
        List<WholeNode> others = List.copyOf(simulation.nodes().subList(1, 5));
        simulation.whenFaultsBegin = () -> others.forEach(from -> others.stream()
                .filter(to -> to != from)
                .forEach(to -> simulation.network().cut(from.id(), to.id())));
        List<String> found = new ArrayList<>();
        SeedRuns.quietly(() -> found.addAll(simulation.run()));
        return found;
    }
}
