package io.keplerfs.sim.uploads;

import com.google.common.base.Throwables;
import io.keplerfs.sim.plans.SeedRuns;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.SplittableRandom;

/** Runs the {@link UploadsWorkload} alone on one node, for long enough that the trash expires while the application works. */
final class UploadsSimulation {
    private static final int STEPS = 70;
    private static final long LONGEST_PAUSE_MILLIS = 14_000;

    /** With odd seeds the clock of the node jumps, so that dates differ from the order of events as those of several machines do. */
    private static final long MOST_SKEW_MILLIS = 25_000;

    private UploadsSimulation() {}

    /** Returns the world, which has the violations. */
    static World run(long seed) {
        World world = new World(seed);
        try {
            SeedRuns.quietly(() -> play(world, seed));
        } catch (AssertionError | RuntimeException failure) {
            if (world.violations.isEmpty()) {
                world.violation("the run has failed: " + Throwables.getStackTraceAsString(failure));
            }
        } finally {
            world.threads.close();
        }
        return world;
    }

    private static void play(World world, long seed) {
        WholeNode node = world.newNode(true);
        node.hasKeys = true;
        node.start();
        world.require(() -> node.ownership() != null, Duration.ofMinutes(1), "the node founds no cluster");
        UploadsWorkload workload = new UploadsWorkload(world);
        workload.begin();
        SplittableRandom skews = new SplittableRandom(seed);
        for (int step = 0; step < STEPS; step++) {
            if (seed % 2 != 0) {
                node.setSkew(Duration.ofMillis(skews.nextLong(-MOST_SKEW_MILLIS, MOST_SKEW_MILLIS)));
            }
            world.failureOf(workload.step()).ifPresent(bug -> world.violation("a step has failed: " + bug));
            world.pass(world.upTo(LONGEST_PAUSE_MILLIS));
        }
        node.setSkew(Duration.ZERO);
        workload.check();
        world.pass(Duration.ZERO);
    }
}
