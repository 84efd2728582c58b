package io.keplerfs.files.admission;

import io.keplerfs.base.async.Patience;
import java.time.Duration;

/**
 * Tells a queue how long an upload waits. The upload keeps its place beyond its timeout while the uploads before it make progress.
 *
 * @param timeout the longest time without progress
 * @param calledNanos when the call began, on the clock of the loop
 * @param patience of the client
 */
public record UploadWait(Duration timeout, long calledNanos, Patience patience) {
    /** Well below the default, because a queue may get only the rest of a timeout, for example after a retry. */
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(10);

    /** Whether the caller has asked for a quick refusal. Its wait for a worker or a buffer then ends at the timeout. */
    boolean hasShortTimeout() {
        return timeout.compareTo(SHORT_TIMEOUT) <= 0;
    }

    /** Whether the time of the client runs, because its request has ended. */
    boolean isUrgent() {
        return patience.nanosLeft() != Long.MAX_VALUE;
    }

    /** Whether another upload had waited for longer than this timeout when this call began. That is a lasting overload, and no burst. */
    boolean cameTooLate(long otherWaitsSinceNanos) {
        return calledNanos - otherWaitsSinceNanos > timeout.toNanos();
    }
}
