package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Times;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tells how long to wait for the values of an old owner. A lost message is noticed soon, and an owner behind a thin link gets more
 * time after each timeout. Thread-safe.
 */
final class FetchTimeouts {
    private static final Duration SHORTEST = Duration.ofSeconds(8);
    private static final Duration LONGEST = Duration.ofSeconds(32);

    private final Map<NodeId, Duration> lastFetch = new ConcurrentHashMap<>();

    /** Twice as long as the last fetch has taken, whether it has succeeded or not. */
    Duration of(NodeId old) {
        Duration twice = lastFetch.getOrDefault(old, Duration.ZERO).multipliedBy(2);
        return Times.max(SHORTEST, Times.min(LONGEST, twice));
    }

    void ended(NodeId old, Duration took) {
        lastFetch.put(old, took);
    }
}
