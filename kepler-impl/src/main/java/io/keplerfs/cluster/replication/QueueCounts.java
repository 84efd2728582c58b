package io.keplerfs.cluster.replication;

import io.keplerfs.base.async.Loop;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Backlog;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts the tasks of the {@link ReplicationQueue} that wait and that are done. Confined to the loop, except where a method says so. */
public final class QueueCounts {
    /** Up to this number of tasks, the backlog is computed in every period. */
    private static final long FEW = 1_000;
    /**
     * With more tasks, the backlog is computed after this time, and after ten times as long as it took. That is 0.2 s for
     * 100,000 tasks, and seconds for a million.
     */
    private static final Duration BACKLOG_PERIOD = Duration.ofSeconds(5);

    private static final int BACKLOG_SHARE = 10;

    private final Loop loop;
    private final Store store;
    private volatile long waiting;
    private volatile boolean isLong;
    private volatile List<Backlog> backlog = List.of();
    private boolean updatingBacklog;
    private long nextBacklogNanos;
    private long copiesDone;
    private long bytesDone;
    private final Map<String, Long> bytesDoneByKind = new HashMap<>();

    QueueCounts(Loop loop, Store store) {
        this.loop = loop;
        this.store = store;
        this.nextBacklogNanos = loop.nanoTime();
    }

    /** Number of tasks, as of the last period. Thread-safe. */
    public long waiting() {
        return waiting;
    }

    /** Whether so many copies wait for reachable targets that jobs should add no more hints. Thread-safe. */
    public boolean isLong() {
        return isLong;
    }

    /** Sums of the tasks by priority. Some seconds old if there are many. Thread-safe. */
    public List<Backlog> backlog() {
        return backlog;
    }

    /** Copies since the start that were made, or turned out to exist. */
    public long copiesDone() {
        return copiesDone;
    }

    /** Bytes of {@link #copiesDone}. Copies that existed count too, although nothing was sent. */
    public long bytesDone() {
        return bytesDone;
    }

    /** Bytes of the copies of one kind that were done since the queue last had no copies. */
    public long bytesDoneInRound(String kind) {
        return bytesDoneByKind.getOrDefault(kind, 0L);
    }

    void copied(QueueRow task) {
        copiesDone++;
        bytesDone += task.bytes();
        bytesDoneByKind.merge(task.kind(), task.bytes(), Long::sum);
    }

    void update(long queued, boolean manyCopies) {
        waiting = queued;
        isLong = manyCopies;
        updateBacklog();
    }

    /** Runs beside the deliveries, because they must not wait for it. */
    private void updateBacklog() {
        if (Backlog.copies(backlog) == 0) {
            bytesDoneByKind.clear();
        }
        if (waiting == 0) {
            backlog = List.of();
        } else if (!updatingBacklog && (waiting <= FEW || loop.nanoTime() - nextBacklogNanos >= 0)) {
            updatingBacklog = true;
            long began = loop.nanoTime();
            loop.when(store.read(Store.Snapshot::backlog), (seen, failure) -> {
                updatingBacklog = false;
                long now = loop.nanoTime();
                nextBacklogNanos = now + Math.max(BACKLOG_PERIOD.toNanos(), BACKLOG_SHARE * (now - began));
                if (seen != null) {
                    backlog = waiting == 0 ? List.of() : seen;
                }
            });
        }
    }
}
