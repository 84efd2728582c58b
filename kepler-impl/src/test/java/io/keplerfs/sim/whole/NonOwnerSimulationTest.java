package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Adds members without data to {@link WholeSimulation}. They come, lose links and are killed, beside all other faults. */
@Tag("long")
@Tag("busy")
class NonOwnerSimulationTest {
    @Test
    @Tag("gate")
    @Tag("seeds")
    void nothingThatTheyHaveAcknowledgedEndsWithThem() {
        Seeds.each(Seeds.count(1), seed -> assertThat(violationsOf(seed)).isEmpty());
    }

    private static List<String> violationsOf(long seed) {
        WholeSimulation world = new WholeSimulation(seed, Duration.ofSeconds(30), PlantedNodeBug.NONE);
        world.whenFaultsBegin = () -> comeAndGo(world, new SplittableRandom(seed));
        List<String> violations = new ArrayList<>();
        SeedRuns.quietly(() -> violations.addAll(world.run()));
        return violations;
    }

    private static void comeAndGo(WholeSimulation world, SplittableRandom random) {
        if (world.isOver()) {
            return;
        }
        WholeNode node = world.startNonOwner();
        WholeNode owner = world.nodes().get(random.nextInt(world.nodes().size()));
        world.loop()
                .after(
                        Duration.ofMillis(random.nextInt(10_000)),
                        () -> world.network().cut(node.id(), owner.id()));
        world.loop().after(Duration.ofMillis(random.nextInt(500, 15_000)), () -> world.crash(node));
        world.loop().after(Duration.ofMillis(random.nextInt(4_000)), () -> comeAndGo(world, random));
    }
}
