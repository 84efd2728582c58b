package io.keplerfs.values;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The progress of one {@link RepairJob} on one node. A job works in rounds: a round ends when everything has been done
 * once.
 *
 * @param job the job
 * @param state what the job is doing
 * @param done chunks, files or tasks that this round has done
 * @param total chunks, files or tasks of this round as far as the node knows, at least {@code done}
 * @param doneBytes bytes that this round has done
 * @param totalBytes bytes of this round as far as the node knows, at least {@code doneBytes}
 * @param bytesPerSecond measured rate, 0 while it is unknown
 * @param found missing or damaged copies found in this round, repaired or not, and what the scrub could not check
 * @param lastFinished end of the previous round, for anti-entropy of the last one that has reached every other owner.
 *     Empty if no round has ended since the node started
 */
public record JobProgress(
        RepairJob job,
        State state,
        long done,
        long total,
        long doneBytes,
        long totalBytes,
        long bytesPerSecond,
        long found,
        Optional<Instant> lastFinished) {
    /** What a job is doing. */
    public enum State {
        /** It has nothing to do. It starts when the next round is due. */
        WAITING,
        /** It works on a round. */
        RUNNING,
        /** An operator has paused it. It continues at the same place when it is resumed. */
        PAUSED
    }

    /** The time that the rest of this round takes at the measured rate. Empty while the rate is unknown. */
    public Optional<Duration> remaining() {
        return bytesPerSecond == 0
                ? Optional.empty()
                : Optional.of(Duration.ofSeconds((totalBytes - doneBytes) / bytesPerSecond));
    }
}
