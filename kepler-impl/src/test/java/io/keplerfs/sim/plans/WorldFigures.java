package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Figure;
import io.keplerfs.sim.Seeds;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Runs fresh seeds, prints one line for each, and counts what they reach: {@code mvn -Psim test -Dtest=WorldFigures
 * -Dseeds=500}. The first seed comes from the clock, unless {@code -Dseeds.from} names it.
 */
class WorldFigures {
    @Test
    void freshSeedsPass() {
        long first = Seeds.one(System.currentTimeMillis());
        long count = Seeds.count(500);
        Map<String, Long> counts = new TreeMap<>();
        System.out.println(count + " seeds from " + first);
        long beganNanos = System.nanoTime();
        List<Long> failed = SeedRuns.failing(
                LongStream.range(first, first + count),
                run -> run.world.counts.forEach((what, times) -> counts.merge(what, times, Long::sum)));
        System.out.println("events: " + counts);
        System.out.println("plans that meet the " + Invariants.UNANSWERED_DRAIN + ": "
                + counts.getOrDefault(Invariants.UNANSWERED_DRAIN, 0L));
        Figure.print("world.seeds_per_minute", count * 60_000_000_000L / (System.nanoTime() - beganNanos));
        assertThat(failed)
                .as("replay one with -Plong -Dtest='WorldTest#drawnPlans*' -Dseed=N")
                .isEmpty();
    }
}
