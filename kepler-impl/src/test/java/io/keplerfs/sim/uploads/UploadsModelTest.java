package io.keplerfs.sim.uploads;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.whole.World;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the sweep against its model. {@code -Dseeds.from=N -Dseeds=500} runs fresh seeds. */
@Tag("long")
@Tag("gate")
@Tag("busy")
@Tag("seeds")
class UploadsModelTest {
    @Test
    void noNamedFileIsGoneForGoodAndEveryUnusedOneGoes() {
        Map<String, Long> events = new TreeMap<>();
        Seeds.each(Seeds.count(5), seed -> {
            World world = UploadsSimulation.run(seed);
            assertThat(world.violations).as(String.join("\n", world.story)).isEmpty();
            world.counts.forEach((event, times) -> events.merge(event, times, Long::sum));
        });
        System.out.println("events: " + events);
    }

    @Test
    void aSeedGivesOneRun() {
        assertThat(UploadsSimulation.run(1).story).isNotEmpty().isEqualTo(UploadsSimulation.run(1).story);
    }
}
