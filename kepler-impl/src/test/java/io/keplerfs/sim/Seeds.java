package io.keplerfs.sim;

import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** Decides which seeds a simulation test runs. */
public final class Seeds {
    private Seeds() {}

    /**
     * Returns {@code -Dseeds} if it is set.
     *
     * @param few number for every build. The Maven profile {@code long} multiplies it
     */
    public static long count(long few) {
        return Long.getLong("seeds", few * Long.getLong("seeds.times", 1));
    }

    /**
     * Returns a seed that finds a planted bug, or -1 if no seed below {@code most} does. A change of the protocol can make the
     * known seed miss. The search then tries all others, and prints the seed to record in its place.
     *
     * @param known the seed to try first. With 0, the result is the first seed that finds the bug
     * @param violations runs one seed
     */
    public static long hunt(Object bug, long known, long most, LongFunction<List<String>> violations) {
        long[] seeds = LongStream.concat(
                        LongStream.of(known), LongStream.range(0, most).filter(seed -> seed != known))
                .toArray();
        for (long seed : seeds) {
            List<String> found = violations.apply(seed);
            if (!found.isEmpty()) {
                System.out.println(bug + " found by seed " + seed + (seed == known ? "" : ", not by " + known) + ": "
                        + found.get(0).lines().findFirst().orElse(""));
                return seed;
            }
        }
        return -1;
    }
}
