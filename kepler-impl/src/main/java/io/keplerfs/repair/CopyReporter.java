package io.keplerfs.repair;

import io.keplerfs.loop.Loop;
import io.keplerfs.monitor.NodeReport;
import io.keplerfs.replication.Bandwidth;
import io.keplerfs.replication.ChunkHandoff;
import io.keplerfs.replication.ReplicationQueue;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.Priority;
import io.keplerfs.view.View;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tells which copies this node lacks, owes and sends, for people who watch. It changes nothing. Confined to the loop. */
public final class CopyReporter {
    /** Summing up a long queue takes a while. It gets a tenth of the time at most, however many nodes ask. */
    private static final int PAUSE_PER_READ = 10;

    private final RepairContext node;
    private final ReplicationQueue queue;
    private final Bandwidth bandwidth;
    private final RedundancyCheck redundancy;
    private @Nullable CompletableFuture<List<Backlog>> backlog;
    private long nextReadNanos;

    private record Findings(long checkedEpoch, long damagedChunks, boolean rebalancing) {}

    public CopyReporter(RepairContext node, ReplicationQueue queue, Bandwidth bandwidth, RedundancyCheck redundancy) {
        this.node = node;
        this.queue = queue;
        this.bandwidth = bandwidth;
        this.redundancy = redundancy;
    }

    /** The sums of a long queue can be some seconds old. Whether anything is missing is always fresh. */
    public CompletableFuture<NodeReport.Copies> report() {
        long doneBytes = queue.owedBytesDone();
        long cap = bandwidth.bytesPerSecond();
        return findings()
                .thenCombine(
                        backlog(),
                        (found, owed) -> new NodeReport.Copies(
                                found.checkedEpoch(),
                                Backlog.shortChunks(owed),
                                lastCopyChunks(owed),
                                found.damagedChunks(),
                                found.rebalancing(),
                                doneBytes,
                                Backlog.bytes(owed),
                                cap,
                                queue.copiesPaused(),
                                node.handoff().bytesPerSecond()));
    }

    private static long lastCopyChunks(List<Backlog> owed) {
        return owed.stream()
                .filter(tasks -> tasks.priority() == Priority.ONE_COPY_LEFT)
                .mapToLong(Backlog::chunks)
                .sum();
    }

    private CompletableFuture<Findings> findings() {
        long epoch = node.settledView().map(View::epoch).orElse(0L);
        // Searches fill the queue, so they must have ended before an empty queue proves anything.
        boolean searched = redundancy.runningSearch(epoch).isEmpty();
        return queue.owes()
                .thenCompose(owes -> node.store().read(tables -> {
                    boolean rebalancing = ChunkHandoff.isRebalancing(tables);
                    return new Findings(
                            searched && !owes && !rebalancing ? epoch : 0, tables.damagedChunks(), rebalancing);
                }));
    }

    private CompletableFuture<List<Backlog>> backlog() {
        if (Backlog.copies(queue.backlog()) == 0) {
            return CompletableFuture.completedFuture(List.of());
        }
        Loop loop = node.loop();
        long began = loop.nanoTime();
        if (backlog == null || (backlog.isDone() && began - nextReadNanos >= 0)) {
            backlog = loop.onLoop(node.store().read(ChunkHandoff::backlogWithoutSpares))
                    .whenComplete(
                            (read, failure) -> nextReadNanos = began + PAUSE_PER_READ * (loop.nanoTime() - began));
        }
        return backlog;
    }
}
