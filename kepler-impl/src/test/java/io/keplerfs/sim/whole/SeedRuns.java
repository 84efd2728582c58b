package io.keplerfs.sim.whole;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.keplerfs.sim.Figure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.LoggerFactory;

/** Runs seeds of {@link WholeSimulation} one after the other and sums up their operations and faults. */
final class SeedRuns {
    /** Without {@code -Dcompress=true}, only odd seeds run with compression. */
    private static final boolean ALL_COMPRESS = Boolean.getBoolean("compress");

    private final Map<String, Long> outcomes = new TreeMap<>();
    private final Map<String, Long> faults = new TreeMap<>();
    private final List<String> failures = new ArrayList<>();
    private long seeds;
    private long virtualSeconds;
    private long views;
    private long messages;
    private long chunksPassedOn;

    /** Turns off logging, because crashing nodes and failing disks log thousands of warnings. */
    static void quietly(Runnable work) {
        Logger log = (Logger) LoggerFactory.getLogger("io.keplerfs");
        Level before = log.getLevel();
        log.setLevel(Level.OFF);
        try {
            work.run();
        } finally {
            log.setLevel(before);
        }
    }

    void run(long seed, Duration length, boolean printEvents) {
        WholeSimulation simulation = new WholeSimulation(seed, length, PlantedNodeBug.NONE);
        List<String> violations = (ALL_COMPRESS || seed % 2 != 0 ? simulation.withCompression() : simulation).run();
        seeds++;
        virtualSeconds += simulation.loop().nowNanos() / 1_000_000_000;
        views += simulation.epochs();
        messages += simulation.network().messages;
        chunksPassedOn += simulation.network().chunksPassedOn;
        simulation.outcomes().forEach((what, count) -> outcomes.merge(what, count, Long::sum));
        simulation.faults().counts().forEach((what, count) -> faults.merge(what, count, Long::sum));
        if (printEvents) {
            simulation.trace().tail().forEach(System.out::println);
        }
        if (!violations.isEmpty()) {
            failures.add("seed " + seed + ", replay with -Plong -Dtest=WholeNodeTest -Dseed=" + seed + " -Dseconds="
                    + length.toSeconds() + (ALL_COMPRESS ? " -Dcompress=true" : "") + ": "
                    + String.join("; ", violations));
        }
    }

    /** Returns how many seeds it took to find a bug, or 0 if none of them found it. */
    static int seedsToFind(PlantedNodeBug bug, long most, Duration length) {
        for (int seed = 0; seed < most; seed++) {
            List<String> violations = new WholeSimulation(seed, length, bug).run();
            if (!violations.isEmpty()) {
                System.out.println(bug + " found after seeds: " + (seed + 1) + ", "
                        + violations.get(0).lines().findFirst().orElse(""));
                return seed + 1;
            }
        }
        return 0;
    }

    /** Returns one line for each seed that failed. */
    List<String> failures() {
        return failures;
    }

    /** Whether a client has read a file that was stored compressed. */
    boolean hasCompressed() {
        return outcomes.containsKey(WholeSimulation.READ_COMPRESSED);
    }

    long chunksPassedOn() {
        return chunksPassedOn;
    }

    void print() {
        Figure.print("whole.seeds", seeds);
        Figure.print("whole.virtual_minutes", virtualSeconds / 60);
        Figure.print("whole.messages", messages);
        Figure.print("whole.chunks_passed_on", chunksPassedOn);
        Figure.print("whole.view_changes", views);
        outcomes.forEach((what, count) -> Figure.print("whole.operations." + name(what), count));
        faults.forEach((what, count) -> Figure.print("whole.faults." + name(what), count));
        Figure.print("whole.violations", failures.size());
    }

    private static String name(String words) {
        return words.toLowerCase(java.util.Locale.ROOT).replace(' ', '_');
    }
}
