package io.keplerfs.sim.pool;

import io.keplerfs.sim.whole.World;

/**
 * The faults of the product that the pool finds, and that a run skips. Delete a constant when its fault is mended.
 * {@code -Dsim.find=REGEX} turns the skips with these names off.
 */
enum KnownFault {
    /** {@code Bucket.append} extends a version that a move has claimed, so the old records end up in both files. */
    APPEND_IGNORES_CLAIM;

    boolean isSkipped() {
        return !name().matches(System.getProperty("sim.find", ""));
    }

    /** Notes that the run has met this fault, which is a violation unless it is skipped. */
    void met(World world, String violation) {
        if (isSkipped()) {
            world.note("skipped " + this, violation.lines().findFirst().orElse(""));
        } else {
            world.violation(violation);
        }
    }
}
