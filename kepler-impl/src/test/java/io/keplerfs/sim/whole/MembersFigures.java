package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Figure;
import io.keplerfs.sim.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Runs many seeds of {@link MembersSimulation}, and counts what they reach: {@code mvn -Psim test -Dtest=MembersFigures -Dseeds=300}. */
class MembersFigures {
    @Test
    void manySeedsLoseNothing() {
        Map<String, Long> counts = new TreeMap<>();
        List<Long> failed = new ArrayList<>();
        SeedRuns.quietly(() -> Seeds.range(300).forEach(seed -> {
            MembersSimulation simulation = new MembersSimulation(seed);
            List<String> violations = simulation.run();
            System.out.println("seed " + seed + ": " + (violations.isEmpty() ? "ok" : violations.get(0)));
            if (!violations.isEmpty()) {
                failed.add(seed);
                simulation.story.forEach(line -> System.out.println("    " + line));
            }
            simulation.count("seeds");
            simulation.counts.forEach((what, count) -> counts.merge(what, count, Long::sum));
        }));
        counts.forEach((what, count) ->
                Figure.print("members." + what.toLowerCase(Locale.ROOT).replace(' ', '_'), count));

        assertThat(failed).isEmpty();
    }
}
