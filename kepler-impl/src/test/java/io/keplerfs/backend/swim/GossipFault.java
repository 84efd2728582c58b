package io.keplerfs.backend.swim;

/**
 * Kinds of simulated faults. In half of its seeds a swarm switches half of them off, so that each also occurs without the
 * others.
 */
enum GossipFault {
    DELAY,
    DROP,
    DUPLICATE,
    REPLAY,
    BIT_FLIP,
    STREAM_RESET,
    ONE_WAY_PARTITION,
    PARTIAL_PARTITION,
    CLOG,
    SLOW_PEER,
    CRASH,
    PAUSE,
    CLOCK_JUMP,
    RESTART,
    MOVE,
    WIPE,
    LEAVE
}
