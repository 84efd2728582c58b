package io.keplerfs.sim.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Plan;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Runs {@code -Dseeds} seeds of the paths, and goes on after those that fail. It writes their stories to {@code target/seeds}. */
class PathsFigures {
    private static final Duration SLOW = Duration.ofSeconds(5);

    @Test
    void alone() throws IOException {
        run(Seeds.range(300), seed -> PathsSimulation.run(seed).world);
    }

    private static void run(LongStream seeds, LongFunction<World> simulation) throws IOException {
        Map<String, Long> counts = new TreeMap<>();
        List<Long> failed = new ArrayList<>();
        Duration before = processorTime();
        for (long seed : seeds.toArray()) {
            long began = System.nanoTime();
            World world = simulation.apply(seed);
            if (System.nanoTime() - began > SLOW.toNanos()) {
                System.out.println("seed " + seed + " takes " + (System.nanoTime() - began) / 1_000_000 + " ms");
            }
            world.counts.forEach((event, count) -> counts.merge(event, count, Long::sum));
            if (!world.violations.isEmpty()) {
                failed.add(seed);
                Files.write(
                        Files.createDirectories(Path.of("target/seeds")).resolve("paths-" + seed + ".txt"),
                        world.story);
                world.violations.forEach(found -> System.out.println(
                        "seed " + seed + " fails: " + found.lines().findFirst().orElse("")));
            }
        }
        System.out.println(processorTime().minus(before).toMillis() + " ms of processor time: " + counts);
        assertThat(failed.size()).as("seeds with a violation").isZero();
    }

    /** The drawn plans, each with the paths. */
    @Test
    void amongFaultsAndOrders() throws IOException {
        run(Seeds.range(20), seed -> {
            Simulation run = new Simulation(Plan.of(seed).with(Feature.PATHS));
            run.plan.cleansUp = false;
            run.world.note("plan", run.plan);
            run.run();
            return run.world;
        });
    }

    private static Duration processorTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    }
}
