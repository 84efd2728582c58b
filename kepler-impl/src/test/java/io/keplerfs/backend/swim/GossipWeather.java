package io.keplerfs.backend.swim;

import java.time.Duration;

/**
 * Faults of the simulated network.
 *
 * @param loss probability that a packet is lost; a TCP connection is delayed instead
 * @param duplicates probability that a packet arrives twice
 * @param replays probability that a copy arrives once more, one to ten minutes later
 * @param flips probability that one bit is changed
 * @param resets probability that a connection breaks before the reply
 * @param minDelay shortest delay in one direction
 * @param maxDelay longest delay in one direction; the larger the difference, the more packets overtake each other
 */
record GossipWeather(
        double loss,
        double duplicates,
        double replays,
        double flips,
        double resets,
        Duration minDelay,
        Duration maxDelay) {
    static final GossipWeather FINE = lossy(0);

    static GossipWeather lossy(double loss) {
        return new GossipWeather(loss, 0, 0, 0, 0, Duration.ofMillis(1), Duration.ofMillis(5));
    }
}
