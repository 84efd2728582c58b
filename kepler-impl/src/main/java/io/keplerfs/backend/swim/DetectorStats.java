package io.keplerfs.backend.swim;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts what the failure detector has done, for operators. Written by the thread that owns the detector, read by any thread.
 */
final class DetectorStats {
    final LongAdder probes = new LongAdder();
    final LongAdder ackedDirectly = new LongAdder();
    final LongAdder ackedThroughRelay = new LongAdder();
    final LongAdder ackedByStream = new LongAdder();
    final LongAdder probesFailed = new LongAdder();
    final LongAdder suspicions = new LongAdder();
    final LongAdder deaths = new LongAdder();
    final LongAdder refutes = new LongAdder();
    final LongAdder falseSuspicions = new LongAdder();
    final LongAdder falseDeaths = new LongAdder();
    final LongAdder sumsAsked = new LongAdder();
    final LongAdder sumsAnswered = new LongAdder();
    final LongAdder statesAsked = new LongAdder();
    final LongAdder statesAnswered = new LongAdder();

    /** The score of {@link LocalHealth}, 0 to 8. */
    volatile int localHealth;

    /** Claims that still have to be sent. */
    volatile int broadcasts;
}
