package io.keplerfs.files.context;

import io.keplerfs.base.async.Loop;
import io.keplerfs.values.Measure;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Bounds the work and the memory that the calls of a node take together. Chunks have their own {@link NodeContext.Limits}.
 *
 * @param calls admits the calls
 * @param streams admits puts before the first read of their stream, so that those that wait hold no bytes
 * @param copies arrays that are passed to streams of the application
 * @param pieces bytes that readers without a whole chunk have fetched and not yet used
 * @param arrays one permit for each KiB of the arrays that async reads are filling
 */
public record CallBudget(
        AdmissionQueue calls, AdmissionQueue streams, BufferBudget copies, BufferBudget pieces, AsyncSemaphore arrays) {
    /** Enough to fill the groups of the commit log, and few enough for a slow machine to end them within a round. */
    static final int LEAST_RUNNING = 128;

    static final int MOST_RUNNING = 512;

    /** Each holds up to a medium file while it waits for its commit or a chunk buffer. */
    static final int MOST_STREAMS = 256;

    /** A call that waits takes about a quarter of this. */
    static final int HEAP_PER_WAITING_CALL = 4 << 10;

    public static CallBudget ofHeap(long heapBytes) {
        int mostWaiting = (int) Math.min(Integer.MAX_VALUE, heapBytes / HEAP_PER_WAITING_CALL);
        return new CallBudget(
                new AdmissionQueue(LEAST_RUNNING, MOST_RUNNING, mostWaiting),
                new AdmissionQueue(MOST_STREAMS, MOST_STREAMS, mostWaiting),
                new BufferBudget(heapBytes / 32),
                new BufferBudget(heapBytes / 8),
                new AsyncSemaphore(
                        (int) Math.min(Integer.MAX_VALUE, (heapBytes / 4) >> 10),
                        "too many files are being read into arrays. Read large files as streams"));
    }

    /** Starts a read that allocates an array, when the arrays of the running ones leave space for it. */
    public CompletableFuture<byte[]> fillArray(
            Loop loop, int bytes, Duration timeout, Supplier<CompletableFuture<byte[]>> read) {
        return arrays.inTurn(loop, (bytes >> 10) + 1, timeout, read);
    }

    public List<Measure> measures() {
        return List.of(
                Measure.gauge(
                        "kepler_admission_waiting",
                        "calls that wait for their turn",
                        "",
                        calls.waiting() + streams.waiting()),
                Measure.counter(
                        "kepler_admission_refused_total",
                        "calls that got no turn",
                        "",
                        calls.refused() + streams.refused()));
    }
}
