package io.keplerfs.sim;

import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * Decides which seeds the randomized tests of all modules run. It is no part of the contract suites.
 *
 * <p>The seeds are fixed, and count from 0. {@code -Dseeds.from=N} runs fresh ones that count from N, {@code -Dseeds} sets how many,
 * and {@code -Dseed} replays one. A planted bug always runs with its recorded seed.
 */
public final class Seeds {
    /** The property with which {@link #expectReached} fails instead of warning. {@code .ci/run all} sets it. */
    public static final String REQUIRED = "seeds.required";

    private Seeds() {}

    /**
     * Returns {@code -Dseeds} if it is set.
     *
     * @param few number for every build. {@code -Dseeds.times} multiplies it
     */
    public static long count(long few) {
        return Long.getLong("seeds", few * Long.getLong("seeds.times", 1));
    }

    /** Returns the seeds for a parameterized test, which names {@link SeedReplay} as its extension. */
    public static LongStream range(long count) {
        long first = one(0);
        return LongStream.range(first, first + (isReplay() ? 1 : Long.getLong("seeds", count)));
    }

    /** Runs the seeds of {@link #range}. The first failure ends the test, and names the command that replays its seed. */
    public static void each(long count, LongConsumer test) {
        range(count).forEach(seed -> run(seed, test));
    }

    /** Runs one seed. A failure names the command that replays it. */
    public static void run(long seed, LongConsumer test) {
        try {
            test.accept(seed);
        } catch (AssertionError | RuntimeException failure) {
            throw SeedReplay.failure(commandOfCaller() + " -Dseed=" + seed, failure);
        }
    }

    /** Returns the seed for a test that runs only one, and that names {@link SeedReplay} as its extension. */
    public static long one(long fixed) {
        return Long.getLong("seed", Long.getLong("seeds.from", fixed));
    }

    /** Whether {@code -Dseed} has asked for one seed, so that a test may print its whole story. */
    public static boolean isReplay() {
        return Long.getLong("seed") != null;
    }

    /** Whether the fixed seeds run. Only they are known to reach a rare case, so a test demands that only of them. */
    public static boolean areFixed() {
        return !isReplay() && Long.getLong("seeds.from") == null;
    }

    /**
     * Checks that fixed seeds have reached a rare case, or have found a planted bug. Any change of the protocol gives a seed another
     * run, so a miss only prints a warning, unless {@code -Dseeds.required=true} is set.
     *
     * @param assertion asserts on the result of a finished run. It must not run the simulation, whose violations would become warnings
     */
    public static void expectReached(Runnable assertion) {
        try {
            assertion.run();
        } catch (AssertionError miss) {
            if (Boolean.getBoolean(REQUIRED)) {
                throw miss;
            }
            String where = StackWalker.getInstance()
                    .walk(frames -> frames.filter(frame -> frame.getClassName().endsWith("Test"))
                            .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                            .findFirst())
                    .orElse("a test");
            System.err.println("WARNING: shifted seed in " + where + ": "
                    + String.valueOf(miss.getMessage()).strip().replaceAll("\\s+", " "));
        }
    }

    /** Returns the first seed that finds a planted bug, or -1 if none below {@code most} does. It is meant for measurements. */
    public static long search(Object bug, long most, LongFunction<List<String>> violations) {
        for (long seed = 0; seed < most; seed++) {
            if (finds(bug, seed, violations)) {
                return seed;
            }
        }
        return -1;
    }

    private static boolean finds(Object bug, long seed, LongFunction<List<String>> violations) {
        List<String> found = violations.apply(seed);
        if (!found.isEmpty()) {
            System.out.println(bug + " found by seed " + seed + ": "
                    + found.get(0).lines().findFirst().orElse(""));
        }
        return !found.isEmpty();
    }

    /** The test method is the outermost frame of a test class. */
    private static String commandOfCaller() {
        StackWalker.StackFrame test = StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> frame.getClassName().matches("io\\.keplerfs\\..*(Test|IT)"))
                        .reduce((inner, outer) -> outer))
                .orElseThrow(() -> new IllegalStateException("seeds run in the thread of a test method"));
        return SeedReplay.command(test.getClassName(), test.getMethodName());
    }
}
