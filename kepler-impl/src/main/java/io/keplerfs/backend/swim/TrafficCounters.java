package io.keplerfs.backend.swim;

import io.keplerfs.backend.swim.DropLog.Reason;
import java.util.concurrent.atomic.LongAdder;

/** Counts packets, bytes and connections of the gossip port since it was bound. Thread-safe. */
final class TrafficCounters {
    final LongAdder packetsSent = new LongAdder();
    final LongAdder packetsReceived = new LongAdder();

    /** Bytes of UDP payload and of messages on TCP connections, without the headers of UDP, TCP and IP. */
    final LongAdder packetBytesSent = new LongAdder();

    final LongAdder packetBytesReceived = new LongAdder();
    final LongAdder streamBytesSent = new LongAdder();
    final LongAdder streamBytesReceived = new LongAdder();

    /** Connections this node opened, those of them that brought no reply, and connections of other nodes that got one. */
    final LongAdder exchangesAsked = new LongAdder();

    final LongAdder exchangesFailed = new LongAdder();
    final LongAdder exchangesAnswered = new LongAdder();

    /** Connections closed at their deadline. */
    final LongAdder overdue = new LongAdder();

    /** Work dropped because too much was waiting. The protocol repeats it. */
    final LongAdder overloaded = new LongAdder();

    /** One for each {@link Reason}. */
    final LongAdder brokenSeals = new LongAdder();

    final LongAdder replayed = new LongAdder();
    final LongAdder malformed = new LongAdder();
    final LongAdder oversized = new LongAdder();
    final LongAdder foreign = new LongAdder();

    LongAdder of(Reason reason) {
        return switch (reason) {
            case MALFORMED -> malformed;
            case OVERSIZED -> oversized;
            case BROKEN_SEAL -> brokenSeals;
            case REPLAYED -> replayed;
            case FOREIGN -> foreign;
        };
    }
}
