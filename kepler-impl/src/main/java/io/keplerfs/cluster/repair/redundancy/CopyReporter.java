package io.keplerfs.cluster.repair.redundancy;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.monitor.NodeReport;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.view.View;
import io.keplerfs.values.Backlog;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tells which copies this node lacks, owes and sends, for people who watch. It changes nothing. Confined to the loop. */
public final class CopyReporter {
    private static final Sums NO_COPIES = new Sums(NodeReport.Queued.NONE, NodeReport.Queued.NONE, false);

    /** Summing up a long queue takes a while. It gets a tenth of the time at most, however many nodes ask. */
    private static final int PAUSE_PER_READ = 10;

    private final RepairContext node;
    private final AntiEntropy antiEntropy;
    private final UniqueData unique;
    private final SurplusMeter surplus;
    private final ComparisonDemands demands;
    private @Nullable CompletableFuture<Sums> sums;
    private long nextReadNanos;

    private record Sums(NodeReport.Queued moves, NodeReport.Queued hints, boolean areOwn) {}

    public CopyReporter(RepairContext node, AntiEntropy antiEntropy, UniqueData unique, ComparisonDemands demands) {
        this.demands = demands;
        this.unique = unique;
        this.node = node;
        this.surplus = new SurplusMeter(node);
        this.antiEntropy = antiEntropy;
    }

    /** The sums of a long queue can be some seconds old. Whether anything is missing is always fresh. */
    public CompletableFuture<NodeReport.Copies> report() {
        Optional<View> settled = node.settledView();
        long epoch = settled.map(View::epoch).orElse(0L);
        ComparisonDemands.State state = demands.state(settled);
        // Comparisons fill the queue, so they must have ended before an empty queue proves anything.
        boolean compared = antiEntropy.comparedEpoch() == epoch
                && state.doubt().isEmpty()
                && state.writersOutside().stream().allMatch(node.rpc()::reachable);
        surplus.countIfDue();
        long cap = node.bandwidth().bytesPerSecond();
        return sums().thenCompose(queued ->
                unique.held().thenCompose(held -> report(compared && held.isEmpty() ? epoch : 0, queued, cap)));
    }

    private CompletableFuture<NodeReport.Copies> report(long checkedEpoch, Sums queued, long cap) {
        return node.store()
                .read(tables -> new NodeReport.Copies(
                        tables.isQueued(ChunkHandoff.MOVE) ? 0 : checkedEpoch,
                        tables.damagedChunks(),
                        tables.isQueued(ChunkHandoff.MOVE),
                        queued.moves(),
                        queued.hints(),
                        cap,
                        node.queue().copiesPaused(),
                        node.handoff().bytesPerSecondTo(),
                        node.handoff().bytesPerSecondFrom(),
                        surplus.bytes(),
                        queued.areOwn()));
    }

    private CompletableFuture<Sums> sums() {
        if (Backlog.copies(node.queue().counts().backlog()) == 0) {
            return CompletableFuture.completedFuture(NO_COPIES);
        }
        Loop loop = node.loop();
        long began = loop.nanoTime();
        if (sums == null || (sums.isDone() && began - nextReadNanos >= 0)) {
            sums = loop.onLoop(readSums())
                    .whenComplete(
                            (read, failure) -> nextReadNanos = began + PAUSE_PER_READ * (loop.nanoTime() - began));
        }
        return sums;
    }

    private CompletableFuture<Sums> readSums() {
        long movedBytes = node.queue().counts().bytesDoneInRound(ChunkHandoff.MOVE);
        long hintedBytes = node.queue().counts().bytesDoneInRound(ChunkHandoff.CHUNK);
        return node.store().read(tables -> {
            List<Backlog> moves = tables.backlogOf(ChunkHandoff.MOVE);
            List<Backlog> hints = tables.backlogOf(ChunkHandoff.CHUNK);
            long all = Backlog.copies(moves) + Backlog.copies(hints);
            // An empty queue does not tell whose copies it has made.
            return all == 0
                    ? NO_COPIES
                    : new Sums(
                            NodeReport.Queued.of(moves, movedBytes),
                            NodeReport.Queued.of(hints, hintedBytes),
                            2 * tables.copiesQueued(Set.of(node.self()), all) > all);
        });
    }
}
