package io.keplerfs.cli.bench;

import java.util.stream.LongStream;

/** Exact percentiles by nearest rank. One is NaN if there are too few requests for it, such as 999 for p99.9. */
record Latencies(double p50Millis, double p99Millis, double p999Millis, double maxMillis) {
    static Latencies of(LongStream nanos) {
        long[] sorted = nanos.sorted().toArray();
        if (sorted.length == 0) {
            return new Latencies(Double.NaN, Double.NaN, Double.NaN, Double.NaN);
        }
        return new Latencies(
                sorted[(sorted.length - 1) / 2] / 1e6,
                exceededByOneIn(100, sorted),
                exceededByOneIn(1000, sorted),
                sorted[sorted.length - 1] / 1e6);
    }

    private static double exceededByOneIn(int requests, long[] sorted) {
        return sorted.length < requests ? Double.NaN : sorted[sorted.length - 1 - sorted.length / requests] / 1e6;
    }
}
