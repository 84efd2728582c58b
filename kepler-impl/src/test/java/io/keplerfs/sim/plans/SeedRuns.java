package io.keplerfs.sim.plans;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.slf4j.LoggerFactory;

/** Runs many drawn plans, and goes on after those that fail. */
public final class SeedRuns {
    private SeedRuns() {}

    /** Turns off logging, because crashing nodes and failing disks log thousands of warnings. {@code -Dsim.log=true} keeps it. */
    public static void quietly(Runnable work) {
        Logger log = (Logger) LoggerFactory.getLogger("io.keplerfs");
        Level before = log.getLevel();
        log.setLevel(Boolean.getBoolean("sim.log") ? before : Level.OFF);
        // kepler-api logs through the JDK.
        java.util.logging.Logger ofApi = java.util.logging.Logger.getLogger("io.keplerfs");
        java.util.logging.Level ofApiBefore = ofApi.getLevel();
        ofApi.setLevel(Boolean.getBoolean("sim.log") ? ofApiBefore : java.util.logging.Level.OFF);
        try {
            work.run();
        } finally {
            ofApi.setLevel(ofApiBefore);
            log.setLevel(before);
        }
    }

    /** Prints one line for each seed. Returns those that fail, and writes their stories to {@code target/seeds}. */
    static List<Long> failing(LongStream seeds, Consumer<Simulation> passed) {
        List<Long> failed = new ArrayList<>();
        seeds.forEach(seed -> {
            long beganNanos = System.nanoTime();
            Simulation run = new Simulation(Plan.of(seed));
            List<String> violations = run.run();
            if (violations.isEmpty()) {
                passed.accept(run);
                System.out.printf(
                        "seed %d %s: %d virtual seconds in %.1f s%n",
                        seed,
                        run.world.counts.containsKey(Invariants.UNANSWERED_DRAIN)
                                ? "meets the " + Invariants.UNANSWERED_DRAIN
                                : "passes",
                        run.now() / 1_000_000_000,
                        (System.nanoTime() - beganNanos) / 1e9);
            } else {
                failed.add(seed);
                writeStory(run);
                System.out.println("seed " + seed + " fails: "
                        + violations.get(0).lines().findFirst().orElse("") + " | " + run.plan);
            }
        });
        return failed;
    }

    /** Runs one drawn plan, and fails with the command that replays it if it has a violation. */
    static Simulation check(long seed) {
        Simulation run = new Simulation(Plan.of(seed));
        List<String> violations = run.run();
        if (!violations.isEmpty()) {
            writeStory(run);
            throw new AssertionError(
                    "replay with -Plong -Dtest='WorldTest#drawnPlans*' -Dseed=" + seed + "\n" + violations.get(0));
        }
        return run;
    }

    private static void writeStory(Simulation run) {
        List<String> lines = new ArrayList<>(List.of(run.plan.toString()));
        lines.addAll(run.world.story);
        try {
            Files.write(Files.createDirectories(Path.of("target/seeds")).resolve(run.plan.seed + ".txt"), lines);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
