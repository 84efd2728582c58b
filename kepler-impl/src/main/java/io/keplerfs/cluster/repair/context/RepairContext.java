package io.keplerfs.cluster.repair.context;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Groups the parts of a node that its repair jobs share.
 *
 * @param loop runs every job
 * @param rpc sends requests to other nodes
 * @param store this node's disk
 * @param views which nodes own which chunks
 * @param handoff queues hints for owners that lack a chunk
 * @param bandwidth the limit for repair traffic, which an operator can change
 * @param needCheck exists before any message arrives
 */
public record RepairContext(
        Loop loop,
        Rpc rpc,
        Store store,
        Views views,
        ChunkHandoff handoff,
        ReplicationQueue queue,
        Bandwidth bandwidth,
        RetentionTimes retention,
        Supplier<UploadNeedCheck> needCheck) {

    public NodeId self() {
        return rpc.self();
    }

    /** The current view. Empty while ownership is moving and before this node has a view. */
    public Optional<View> settledView() {
        return views.ownership().filter(ownership -> ownership.next().isEmpty()).map(Ownership::current);
    }

    /** The nodes that must hold a copy of the chunk in this view. */
    public static List<NodeId> owners(View view, ChunkId chunk) {
        return view.ring().owners(view.ring().partitionOf(chunk));
    }

    /** Those of the partitions that each other node owns in this view. */
    public Map<NodeId, BitSet> byOwner(View view, BitSet partitions) {
        Map<NodeId, BitSet> owned = new HashMap<>();
        for (int first = partitions.nextSetBit(0), end; first >= 0; first = partitions.nextSetBit(end)) {
            end = Math.min(view.ring().rangeEnd(first), partitions.nextClearBit(first));
            for (NodeId owner : view.ring().owners(first)) {
                owned.computeIfAbsent(owner, none -> new BitSet()).set(first, end);
            }
        }
        owned.remove(self());
        return owned;
    }

    public boolean owns(View view, ChunkId chunk) {
        return owners(view, chunk).contains(self());
    }

    /** Whether this stage is still the current one. */
    public boolean isIn(long stage) {
        return views.ownership().filter(now -> now.stage() == stage).isPresent();
    }

    /** Asks those of the nodes that can be reached, all at once. Completes with the answers that came, and never fails. */
    public <T> CompletableFuture<Map<NodeId, T>> askEach(
            Collection<NodeId> nodes, Function<NodeId, CompletableFuture<T>> question) {
        Map<NodeId, T> answers = new ConcurrentSkipListMap<>();
        List<NodeId> asked = nodes.stream().filter(rpc::reachable).toList();
        return Futures.all(asked, node -> question.apply(node).thenAccept(answer -> answers.put(node, answer)))
                .handle((all, someAreSilent) -> answers);
    }

    /** Sorts each item to its nodes. */
    public static <T> ListMultimap<NodeId, T> byNode(List<T> items, Function<T, List<NodeId>> nodes) {
        ListMultimap<NodeId, T> shares = LinkedListMultimap.create();
        items.forEach(item -> nodes.apply(item).forEach(node -> shares.put(node, item)));
        return shares;
    }

    /** Starts a job whose steps complete with the pause before the next one. */
    public void repeat(String name, Supplier<CompletableFuture<Duration>> step) {
        loop.jobs().selfPaced(name, failures -> retention.checkEvery(), step).start();
    }
}
