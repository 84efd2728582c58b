package io.keplerfs.backend.swim;

import com.google.common.collect.Maps;
import io.keplerfs.base.async.LogLimit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts dropped packets and logs at most one line per reason and minute, so that a flood of packets cannot flood the log.
 * Thread-safe.
 */
final class DropLog {
    /** Why a packet or connection was dropped. Each reason has a counter in {@link TrafficCounters}. */
    enum Reason {
        /** Not a gossip message, or not of a kind that is allowed there. */
        MALFORMED,
        /** Larger than any message of a node. */
        OVERSIZED,
        /** Sealed with an unknown secret, not sealed, or forged. */
        BROKEN_SEAL,
        /** Opened before, or too old to tell. */
        REPLAYED,
        /** Sent by a node of another cluster. */
        FOREIGN
    }

    private static final Logger log = LoggerFactory.getLogger(DropLog.class);

    private final TrafficCounters counters;
    private final Map<Reason, LogLimit> limits;
    private final String secretAdvice;

    DropLog(TrafficCounters counters, LongSupplier nanoClock) {
        this(counters, nanoClock, false);
    }

    /** @param usesRegistry whether other nodes find this one in a registry, which may have been copied to another environment */
    DropLog(TrafficCounters counters, LongSupplier nanoClock, boolean usesRegistry) {
        this.secretAdvice = usesRegistry
                ? "It may belong to another environment with a copy of the database, and must not get this secret then"
                : "If it is a node of this cluster, set the same CLUSTER_SECRET on both";
        this.counters = counters;
        this.limits = Maps.toMap(List.of(Reason.values()), reason -> new LogLimit(1, Duration.ofMinutes(1), nanoClock));
    }

    /**
     * @param from address or label of the sender
     * @param detail explanation for the operator
     */
    void count(Reason reason, Object from, String detail) {
        counters.of(reason).increment();
        if (Objects.requireNonNull(limits.get(reason)).take().isEmpty()) {
            return;
        }
        if (reason == Reason.BROKEN_SEAL) {
            log.warn(
                    "gossip from {} was refused: {}. {}. Further refusals are counted, and logged once a minute.",
                    from,
                    detail,
                    secretAdvice);
        } else {
            log.info("gossip from {} was dropped ({}): {}", from, reason, detail);
        }
    }
}
