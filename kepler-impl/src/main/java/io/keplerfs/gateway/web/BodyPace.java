package io.keplerfs.gateway.web;

import io.keplerfs.gateway.web.message.GatewayLimits;
import java.time.Duration;

/** Measures how fast a client sends one body. Only the time in which the connection waits for the client counts. Not thread-safe. */
final class BodyPace {
    /** Fewer bytes are no progress, so a client cannot hide a stall behind single bytes. */
    private static final int PROGRESS_BYTES = 16 << 10;

    private long bytes;
    private long waitedNanos;
    private long bytesAtProgress;
    private long waitedAtProgressNanos;
    private long waitedAtLastByteNanos;
    private boolean waiting;
    private long lookedAtNanos;

    /** Notes whether the connection waits for the client from now on. */
    void waits(boolean value, long nowNanos) {
        waitedNanos += waiting ? nowNanos - lookedAtNanos : 0;
        waiting = value;
        lookedAtNanos = nowNanos;
    }

    void received(int more, long nowNanos) {
        waits(false, nowNanos);
        bytes += more;
        waitedAtLastByteNanos = waitedNanos;
        if (bytes - bytesAtProgress >= PROGRESS_BYTES) {
            bytesAtProgress = bytes;
            waitedAtProgressNanos = waitedNanos;
        }
    }

    long nanosWithoutProgress() {
        return waitedNanos - waitedAtProgressNanos;
    }

    /** How much longer the connection waits for the next byte. */
    Duration timeLeft(GatewayLimits.Timeouts timeouts) {
        long earnedMillis =
                Math.max(timeouts.bodyGrace().toMillis(), bytes * 1000 / GatewayLimits.LEAST_BYTES_PER_SECOND);
        long silentAtMillis =
                timeouts.bodySilence().plusNanos(waitedAtLastByteNanos).toMillis();
        return Duration.ofMillis(Math.min(earnedMillis, silentAtMillis)).minusNanos(waitedNanos);
    }

    /** Tells a client whose time is over what it has done wrong. */
    String complaint(GatewayLimits.Timeouts timeouts) {
        return bytes + " bytes of the body arrived in " + waitedNanos / 1_000_000 + " ms. A body must bring "
                + GatewayLimits.LEAST_BYTES_PER_SECOND + " bytes per second on average, and may pause for "
                + timeouts.bodySilence().toMillis() + " ms at most";
    }
}
