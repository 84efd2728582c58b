package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Figure;
import io.keplerfs.sim.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Runs fresh plans of the platform, prints one line for each that fails, and counts what the others reach: {@code mvn -Psim test
 * -Dtest=PlatformFigures -Dseeds=500}. The first seed comes from the clock, unless {@code -Dseeds.from} names it. {@code
 * -Dseeds.list=3,17} runs chosen ones. Even seeds state the kind of disks, and with {@code -Ddisks=true} all do. Every fourth has a backup too, and with {@code -Dbackup=true} all have. The story of each failure is in {@code target/seeds}.
 */
class PlatformFigures {

    @Test
    void freshPlansPass() throws IOException {
        long[] seeds = seeds().toArray();
        Map<String, Long> counts = new TreeMap<>();
        Map<String, List<Long>> failedByLaw = new TreeMap<>();
        System.out.println(seeds.length + " seeds from " + seeds[0]);
        long beganNanos = System.nanoTime();
        for (long seed : seeds) {
            PlatformRun run = new PlatformRun(planOf(seed));
            for (String violation : run.run()) {
                failedByLaw
                        .computeIfAbsent(violation.split(":", 2)[0], law -> new ArrayList<>())
                        .add(seed);
                System.out.println(
                        run.plan + "\n    " + violation.lines().findFirst().orElse(""));
                Files.writeString(
                        Files.createDirectories(Path.of("target/seeds")).resolve("platform-" + seed + ".txt"),
                        run.story());
            }
            run.world.counts.forEach((what, times) -> counts.merge(what, times, Long::sum));
        }
        System.out.println("events: " + counts);
        Figure.print("platform.seeds_per_minute", seeds.length * 60_000_000_000L / (System.nanoTime() - beganNanos));
        assertThat(failedByLaw)
                .as(
                        "replay one with -Plong -Dtest='PlatformTest#drawnPlans*' -Dseed=N, or with DisksTest or BackupSettingTest if it has those settings")
                .isEmpty();
    }

    private static PlatformPlan planOf(long seed) {
        if (seed % 4 == 0 || Boolean.getBoolean("backup")) {
            return PlatformPlan.drawWithBackup(seed);
        }
        return seed % 2 == 0 || Boolean.getBoolean("disks")
                ? PlatformPlan.drawWithDisks(seed)
                : PlatformPlan.draw(seed);
    }

    private static LongStream seeds() {
        String chosen = System.getProperty("seeds.list");
        long first = Seeds.one(System.currentTimeMillis());
        return chosen == null
                ? LongStream.range(first, first + Seeds.count(500))
                : Stream.of(chosen.split(",")).mapToLong(Long::parseLong);
    }
}
