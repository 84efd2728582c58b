package io.keplerfs.cluster.monitor;

import com.google.common.collect.EvictingQueue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** Counts what a node exchanges with clients and other nodes, and keeps samples of ten minutes. Thread-safe. */
public final class TrafficMeter {
    /** Time between two samples. */
    public static final Duration PERIOD = Duration.ofSeconds(5);

    static final int SAMPLES = 120;

    /** Each bucket of the histogram holds answers that took this many times as long as those of the one before. */
    private static final double BUCKET_RATIO = 1.1;

    /** From a microsecond to three minutes. */
    private static final int BUCKETS = 200;

    /**
     * One period of a node.
     *
     * @param receivedPerSecond bytes from clients and other nodes
     * @param sentPerSecond bytes to them
     * @param slowestMicros time within which 99 % of the answers began, 0 if there was none
     * @param bytesUsed size of the live chunks and the registers at the end of the period
     * @param chunks number of these chunks
     */
    public record Sample(long receivedPerSecond, long sentPerSecond, long slowestMicros, long bytesUsed, long chunks) {}

    private final AtomicLong receivedBytes = new AtomicLong();
    private final AtomicLong sentBytes = new AtomicLong();
    private final AtomicLongArray answers = new AtomicLongArray(BUCKETS);

    @GuardedBy("this")
    private final Queue<Sample> samples = EvictingQueue.create(SAMPLES);

    public void received(long bytes) {
        receivedBytes.addAndGet(bytes);
    }

    public void sent(long bytes) {
        sentBytes.addAndGet(bytes);
    }

    /** Notes the time from the end of a request to the start of its answer. */
    public void answered(long nanos) {
        int bucket = (int) Math.ceil(Math.log(Math.max(1, nanos / 1e3)) / Math.log(BUCKET_RATIO));
        answers.incrementAndGet(Math.min(bucket, BUCKETS - 1));
    }

    /** Ends a period that has lasted so long. */
    public synchronized void endPeriod(long nanos, Store.Usage usage) {
        samples.add(new Sample(
                Math.round(receivedBytes.getAndSet(0) * 1e9 / nanos),
                Math.round(sentBytes.getAndSet(0) * 1e9 / nanos),
                takeSlowestMicros(),
                usage.usedBytes(),
                usage.chunks()));
    }

    private long takeSlowestMicros() {
        long[] counts = new long[BUCKETS];
        Arrays.setAll(counts, bucket -> answers.getAndSet(bucket, 0));
        long toSkip = Arrays.stream(counts).sum() / 100;
        for (int bucket = BUCKETS - 1; bucket >= 0; bucket--) {
            toSkip -= counts[bucket];
            if (toSkip < 0) {
                return Math.round(Math.pow(BUCKET_RATIO, bucket));
            }
        }
        return 0;
    }

    /** All samples with the oldest first, or only the newest one. */
    public synchronized List<Sample> samples(boolean all) {
        return samples.stream().skip(all ? 0 : Math.max(0, samples.size() - 1)).toList();
    }
}
