package io.keplerfs.backend.tcp;

import java.time.Duration;

/**
 * All time limits of the transport that its users do not choose.
 *
 * @param connect limit for the TCP handshake; a reachable peer answers in milliseconds
 * @param greeting limit for the {@link Greeting}, for either side
 * @param failFast after a failed connect, calls fail at once for this time, so that callers do not pile up
 * @param retry pause between connects without waiting calls
 * @param silence a peer that owes answers and sends no byte for this time is cut off when a call to it times out
 * @param stalled a peer that stops within a frame, or reads no byte of an answer, is cut off after this time
 * @param idle an unused connection is closed, and an unused peer forgotten, after this time
 * @param idleBulk an unused bulk connection is closed after this shorter time. It holds two threads on each side
 * @param abandoned an unanswered request releases its memory this time after its connection has ended
 */
record TransportTimings(
        Duration connect,
        Duration greeting,
        Duration failFast,
        Duration retry,
        Duration silence,
        Duration stalled,
        Duration idle,
        Duration idleBulk,
        Duration abandoned) {
    static final TransportTimings STANDARD = new TransportTimings(
            Duration.ofSeconds(1),
            Duration.ofSeconds(2),
            Duration.ofMillis(100),
            Duration.ofSeconds(1),
            Duration.ofSeconds(2),
            Duration.ofSeconds(30),
            Duration.ofMinutes(5),
            Duration.ofMinutes(1),
            Duration.ofMinutes(1));
}
