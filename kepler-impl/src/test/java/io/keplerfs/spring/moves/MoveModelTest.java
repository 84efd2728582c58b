package io.keplerfs.spring.moves;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.whole.World;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the move against its {@linkplain MoveSimulation model}. {@code -Dseeds.from=N -Dseeds=500} runs fresh seeds. */
@Tag("long")
@Tag("busy")
@Isolated
class MoveModelTest {
    private static final long MOST_SEEDS = 100;

    @Test
    @Tag("seeds")
    void noRowEndsWithStaleBytes() {
        Map<String, Long> events = new TreeMap<>();
        Seeds.each(Seeds.count(10), seed -> {
            World world = MoveSimulation.run(seed);
            assertThat(world.violations).as(String.join("\n", world.story)).isEmpty();
            world.counts.forEach((event, times) -> events.merge(event, times, Long::sum));
        });
        System.out.println("events: " + events);
    }

    @ParameterizedTest
    @CsvSource({
        "move-looks-only-at-rows-without-a-key, stale bytes",
        "move-ignores-removals, but health says",
        "move-forgets-its-uploads, but health says",
        "move-trusts-a-key-without-its-file, names a missing file",
        "move-forgets-former-keys, is back",
        "move-reads-without-a-lock, is back",
        "move-overwrites-a-later-key, has lost its upload",
        "move-prefers-the-old-content, has lost its upload",
        "move-follows-emptied-content, with the old space"
    })
    void aPlantedBugIsFound(String bug, String violation) {
        PatchedCode planted = Patch.named(bug).plant().inPlace();
        long seed = Seeds.search(
                bug,
                MOST_SEEDS,
                one -> planted.call(() -> MoveSimulation.run(one).violations).stream()
                        .filter(Pattern.compile(violation).asPredicate())
                        .toList());

        Seeds.expectReached(
                () -> assertThat(seed).as("the first seed that finds %s", bug).isNotNegative());
    }
}
