package io.keplerfs.sim.whole;

import io.keplerfs.base.async.Thresholds;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * The sizes and times at which the nodes of one run change their behaviour.
 *
 * @param smallBytes largest file that is always stored within its manifest
 * @param mediumBytes largest file that an append, a join or the first version of a key stores within its manifest
 * @param largeBytes largest file that an ordinary put stores within its manifest
 * @param evictAfter time for which a dead member stays in the view
 */
public record SimLimits(Thresholds thresholds, int smallBytes, int mediumBytes, int largeBytes, Duration evictAfter) {
    /** Without large inline files. */
    public SimLimits(Thresholds thresholds, int smallBytes, int mediumBytes, Duration evictAfter) {
        this(thresholds, smallBytes, mediumBytes, mediumBytes, evictAfter);
    }

    /** The pages and queues of a real node, without medium files and evictions. Files are as much smaller as chunks are. */
    public static final SimLimits PRODUCTION = new SimLimits(Thresholds.PRODUCTION, 64, 64, Duration.ofDays(100));

    /** Lowers each threshold in half of the draws, because a low one can hide what lies behind another. */
    public static SimLimits draw(RandomGenerator random) {
        Thresholds thresholds = new Thresholds(
                lowOrNot(random, 2, 9),
                lowOrNot(random, 1, 9),
                lowOrNot(random, 2, 17),
                lowOrNot(random, 10, 100),
                lowOrNot(random, 1, 4));
        int smallBytes = random.nextBoolean() ? 64 : random.nextInt(64);
        int mediumBytes = random.nextBoolean() ? smallBytes : random.nextInt(256, 1024);
        thresholds = smallBytes == 64 ? thresholds.withPromisedBytes(1) : thresholds;
        return new SimLimits(thresholds, smallBytes, mediumBytes, Duration.ofSeconds(10L << random.nextInt(6)));
    }

    private static int lowOrNot(RandomGenerator random, int from, int below) {
        return random.nextBoolean() ? random.nextInt(from, below) : Integer.MAX_VALUE;
    }

    /** Lets ordinary puts store files of up to so many bytes within their manifests. */
    public SimLimits withLargeFiles(int bytes) {
        return new SimLimits(thresholds, smallBytes, mediumBytes, Math.max(mediumBytes, bytes), evictAfter);
    }

    public SimLimits evictingAfter(Duration time) {
        return new SimLimits(thresholds, smallBytes, mediumBytes, largeBytes, time);
    }
}
