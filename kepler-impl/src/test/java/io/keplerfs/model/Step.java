package io.keplerfs.model;

import java.util.Random;

/** One random operation, which checks its result and brings the model up to date. */
interface Step {
    /** Returns what it has done, for the trace. */
    String run(Random random) throws Exception;
}
