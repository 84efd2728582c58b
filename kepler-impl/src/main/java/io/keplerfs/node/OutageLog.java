package io.keplerfs.node;

import io.keplerfs.base.async.Loop;
import io.keplerfs.files.context.StartupWait.Reach;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when files have been unavailable for a while, and when that ends. Confined to the loop. */
final class OutageLog {
    private static final Duration LOOK_AGAIN = Duration.ofSeconds(2);

    /** Instances that stop together do not warn of each other. */
    private static final Duration QUIET_FOR = Duration.ofSeconds(15);

    /** Instances that start one after another do not either. */
    private static final Duration QUIET_AT_START = Duration.ofMinutes(2);

    private static final Logger log = LoggerFactory.getLogger(OutageLog.class);

    private final Loop loop;
    private final HealthService health;
    private Duration untilWarning = QUIET_AT_START;
    private boolean hasWarned;

    OutageLog(Loop loop, HealthService health) {
        this.loop = loop;
        this.health = health;
    }

    /** Thread-safe. */
    void start() {
        loop.schedule(LOOK_AGAIN, this::look);
    }

    private void look() {
        Reach reach = health.reach();
        if (reach == Reach.ALL) {
            if (hasWarned) {
                log.info("enough owners of all files answer again");
            }
            hasWarned = false;
            untilWarning = QUIET_FOR;
        } else if (reach != Reach.UNKNOWN && !hasWarned) {
            untilWarning = untilWarning.minus(LOOK_AGAIN);
            hasWarned = untilWarning.isNegative();
            if (hasWarned) {
                var unused =
                        health.health(false).thenAccept(now -> log.warn("files are unavailable: {}", now.reason()));
            }
        }
        start();
    }
}
