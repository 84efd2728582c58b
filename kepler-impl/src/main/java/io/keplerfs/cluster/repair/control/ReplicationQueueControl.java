package io.keplerfs.cluster.repair.control;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.repair.context.PausableJob;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reports and controls the copies in the replication queue as a job. Confined to the loop.
 *
 * <p>A round begins with the first queued copy and ends when none is left. Small tasks do not count, because every overwrite queues
 * some.
 */
public final class ReplicationQueueControl implements PausableJob {
    private static final Duration MEASURE_EVERY = Duration.ofSeconds(1);
    private static final Duration RATE_WINDOW = Duration.ofSeconds(30);

    private final Loop loop;
    private final ReplicationQueue queue;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private boolean inRound;
    private long copiesBefore;
    private long bytesBefore;
    private @Nullable Instant lastFinished;

    /** The bytes copied since the start of the node. */
    private record Sample(long nanos, long bytes) {}

    public ReplicationQueueControl(Loop loop, ReplicationQueue queue) {
        this.loop = loop;
        this.queue = queue;
    }

    /** Starts to measure. Call once, on the loop. */
    public void start() {
        loop.jobs().every("queue-sampling", MEASURE_EVERY, this::measure).start();
    }

    private void measure() {
        boolean hasCopies = Backlog.copies(queue.counts().backlog()) > 0;
        if (hasCopies && !inRound) {
            inRound = true;
            copiesBefore = queue.counts().copiesDone();
            bytesBefore = queue.counts().bytesDone();
        } else if (!hasCopies && inRound) {
            inRound = false;
            lastFinished = Instant.ofEpochMilli(loop.wallMillis());
        }
        if (inRound && !queue.copiesPaused()) {
            samples.add(new Sample(loop.nanoTime(), queue.counts().bytesDone()));
            samples.removeIf(sample -> loop.nanoTime() - sample.nanos > RATE_WINDOW.toNanos());
        } else {
            samples.clear();
        }
    }

    @Override
    public JobProgress progress() {
        List<Backlog> backlog = queue.counts().backlog();
        long done = inRound ? queue.counts().copiesDone() - copiesBefore : 0;
        long doneBytes = inRound ? queue.counts().bytesDone() - bytesBefore : 0;
        long total = done + Backlog.copies(backlog);
        return new JobProgress(
                RepairJob.QUEUE,
                queue.copiesPaused()
                        ? JobProgress.State.PAUSED
                        : inRound ? JobProgress.State.RUNNING : JobProgress.State.WAITING,
                done,
                total,
                doneBytes,
                doneBytes + Backlog.bytes(backlog),
                bytesPerSecond(),
                total,
                Optional.ofNullable(lastFinished));
    }

    @Override
    public void startNow() {
        queue.resumeCopies();
        queue.retryNow();
    }

    @Override
    public void pause() {
        queue.pauseCopies();
    }

    @Override
    public void resume() {
        queue.resumeCopies();
    }

    /** The rate of the last half minute, long enough to even out single chunks at a low limit. */
    private long bytesPerSecond() {
        long nanos = samples.isEmpty() ? 0 : samples.getLast().nanos - samples.getFirst().nanos;
        return nanos <= 0 ? 0 : (long) ((samples.getLast().bytes - samples.getFirst().bytes) * 1e9 / nanos);
    }
}
