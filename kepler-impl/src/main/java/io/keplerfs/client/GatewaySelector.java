package io.keplerfs.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.work.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Orders the gateways for the next request: first the one that answered last, then the others as configured. Thread-safe.
 *
 * <p>A gateway that failed comes after all others, for a time that doubles with each failure. It is never left out, because it
 * can be the only one that works again.
 */
final class GatewaySelector {
    /** A restarting node is usually back within this time. */
    static final Duration FIRST_PENALTY = Duration.ofSeconds(1);

    /** Long enough to save most calls the connect timeout, short enough to use a repaired gateway soon. */
    static final Duration LONGEST_PENALTY = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(GatewaySelector.class);

    private final List<Gateway> configured;
    private final LongSupplier nanoClock;

    @GuardedBy("this")
    private final Map<Gateway, Penalty> penalties = new HashMap<>();

    @GuardedBy("this")
    private int first;

    /** Time until a failed gateway gets its place in the order back, and how often it has failed in a row. */
    private record Penalty(long untilNanos, int failures) {}

    GatewaySelector(List<Gateway> configured, LongSupplier nanoClock) {
        if (configured.isEmpty()) {
            throw new IllegalArgumentException("a client needs the address of at least one gateway");
        }
        this.configured = configured.stream().distinct().toList();
        this.nanoClock = nanoClock;
    }

    /** All gateways in the order to try them. */
    synchronized List<Gateway> inOrder() {
        List<Gateway> order = new ArrayList<>();
        List<Gateway> failed = new ArrayList<>();
        for (int i = 0; i < configured.size(); i++) {
            Gateway gateway = configured.get((first + i) % configured.size());
            (isPenalized(gateway) ? failed : order).add(gateway);
        }
        order.addAll(failed);
        return order;
    }

    /** Notes that the gateway works. It is now first in the order. */
    synchronized void answered(Gateway gateway) {
        first = configured.indexOf(gateway);
        if (penalties.remove(gateway) != null) {
            log.info("gateway {} answers again", gateway);
        }
    }

    /** Notes that the gateway is not ready or did not answer. */
    synchronized void failed(Gateway gateway, String reason) {
        if (isPenalized(gateway)) {
            return; // many calls can see the same failure
        }
        Penalty before = penalties.get(gateway);
        int failures = before == null ? 1 : before.failures() + 1;
        Duration length = new Backoff(FIRST_PENALTY, LONGEST_PENALTY).after(failures);
        penalties.put(gateway, new Penalty(nanoClock.getAsLong() + length.toNanos(), failures));
        if (before == null) {
            log.info("gateway {} failed ({}). Others are tried before it for {}", gateway, reason, length);
        }
    }

    @GuardedBy("this")
    private boolean isPenalized(Gateway gateway) {
        Penalty penalty = penalties.get(gateway);
        return penalty != null && penalty.untilNanos() - nanoClock.getAsLong() > 0;
    }

    @Override
    public String toString() {
        return configured.get(0) + (configured.size() > 1 ? " and " + (configured.size() - 1) + " more" : "");
    }
}
