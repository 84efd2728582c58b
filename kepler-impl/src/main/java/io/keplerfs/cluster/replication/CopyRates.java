package io.keplerfs.cluster.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.values.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Measures how fast copies go to each other node, or come from it. Thread-safe. */
final class CopyRates {
    /** Long enough to even out single chunks at a megabyte per second. */
    private static final int WINDOW_SECONDS = 10;

    /** Bytes for each peer, by the second in which they arrived. */
    @GuardedBy("this")
    private final TreeMap<Long, Map<NodeId, Long>> seconds = new TreeMap<>();

    /** The second before the first copy of this run. A young run has not filled the window yet. */
    @GuardedBy("this")
    private long idleUntilSecond;

    synchronized void add(NodeId peer, long bytes, long nowNanos) {
        long now = advanceTo(nowNanos);
        if (seconds.isEmpty()) {
            idleUntilSecond = now - 1;
        }
        seconds.computeIfAbsent(now, first -> new HashMap<>()).merge(peer, bytes, Long::sum);
    }

    synchronized Map<NodeId, Long> bytesPerSecond(long nowNanos) {
        long now = advanceTo(nowNanos);
        long measuredSeconds = Math.min(WINDOW_SECONDS, now - idleUntilSecond);
        Map<NodeId, Long> sums = new HashMap<>();
        for (Map<NodeId, Long> second : seconds.headMap(now).values()) {
            second.forEach((peer, bytes) -> sums.merge(peer, bytes / measuredSeconds, Long::sum));
        }
        return sums;
    }

    /** Forgets what is older than the window, and returns the running second. */
    private synchronized long advanceTo(long nowNanos) {
        long second = TimeUnit.NANOSECONDS.toSeconds(nowNanos);
        seconds.headMap(second - WINDOW_SECONDS).clear();
        return second;
    }
}
