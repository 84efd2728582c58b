package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.recorded.RecordedSeeds;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Proves that the simulation finds each planted bug. {@link SwimFigures} prints after how many seeds. */
@Tag("long")
@Tag("busy")
class SwimMistakesTest {
    private static final int ENOUGH_SEEDS = 20;

    private static final List<GossipScenario> CHEAPEST_FIRST = List.of(
            GossipScenario.ONE_LINK_IS_CUT,
            GossipScenario.ONE_DIES,
            GossipScenario.HALVES,
            GossipScenario.LEAVES_AMONG_REPLAYS,
            GossipScenario.SLOW_MEMBERS,
            GossipScenario.SWARM);

    record Failure(long seed, String message) {}

    /** Each bug, with a scenario that is known to find it. */
    static Stream<Arguments> bugs() {
        return Stream.of(
                arguments("NO_REFUTATION", GossipScenario.HALVES),
                arguments("REFUTES_WITHOUT_RAISING", GossipScenario.HALVES),
                arguments("SUSPICION_NEVER_SHRINKS", GossipScenario.ONE_DIES),
                arguments("LATE_NACK", GossipScenario.ONE_DIES),
                arguments("NO_LOCAL_HEALTH", GossipScenario.SLOW_MEMBERS),
                arguments("NO_BUDDY_PING", GossipScenario.ONE_DIES),
                arguments("DEAD_FORGOTTEN", GossipScenario.HALVES),
                arguments("DEAD_NOT_RETRIED", GossipScenario.HALVES),
                arguments("OLD_ACCUSATION_HOLDS", GossipScenario.HALVES),
                arguments("LEFT_COMES_BACK", GossipScenario.LEAVES_AMONG_REPLAYS),
                arguments("REPLAY_REVIVES", GossipScenario.HALVES),
                arguments("PAUSE_NOT_FORGIVEN", GossipScenario.SWARM),
                arguments("RETRANSMITS_FOR_EVER", GossipScenario.ONE_DIES),
                arguments("ROUNDS_NOT_SHUFFLED", GossipScenario.ONE_DIES),
                arguments("NO_INDIRECT_PROBES", GossipScenario.ONE_LINK_IS_CUT),
                arguments("DEAD_NOT_LEARNED", GossipScenario.SWARM),
                arguments("FULL_STATE_BURIES", GossipScenario.HALVES));
    }

    @ParameterizedTest
    @MethodSource("bugs")
    @Tag("recorded")
    void eachPlantedBugIsFound(String bug, GossipScenario knownScenario) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        Patch.named(bug)
                .plant()
                .run(() -> seeds.hunt(ENOUGH_SEEDS, seed -> {
                    Optional<String> found = failure(knownScenario, seed).map(Failure::message);
                    found.ifPresent(message -> assertThat(message)
                            .contains("of seed " + seed)
                            .contains("-Dseed=" + seed)
                            .contains("the last events"));
                    return found.stream().toList();
                }));
    }

    /** Tries all scenarios with each seed from 1 on. */
    static Optional<Failure> search(String bug) {
        for (long seed = 1; seed <= ENOUGH_SEEDS; seed++) {
            for (GossipScenario scenario : CHEAPEST_FIRST) {
                Optional<Failure> found = failure(scenario, seed);
                if (found.isPresent()) {
                    System.out.println(bug + " found by seed " + seed + " of " + scenario);
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<Failure> failure(GossipScenario scenario, long seed) {
        try {
            scenario.run(seed);
            return Optional.empty();
        } catch (AssertionError caught) {
            return Optional.of(new Failure(seed, String.valueOf(caught.getMessage())));
        }
    }
}
