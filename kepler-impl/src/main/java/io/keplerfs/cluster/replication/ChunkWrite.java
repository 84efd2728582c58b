package io.keplerfs.cluster.replication;

import io.keplerfs.Durability;
import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.values.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Tracks one chunk on its way to its owners. Confined to the loop. */
public final class ChunkWrite {
    private final CompletableFuture<Void> durable = new CompletableFuture<>();
    private final CompletableFuture<Void> awaited = new CompletableFuture<>();
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private final Set<NodeId> lacking = new TreeSet<>();
    private final Set<NodeId> acked = new TreeSet<>();

    private final List<List<NodeId>> sets;
    private final boolean all;
    private final long stage;
    private CompletableFuture<Void> allFinished = finished;
    private boolean outdated;

    /** @param sets the chunk is durable on a majority of each of them, or on all their nodes */
    ChunkWrite(List<List<NodeId>> owners, List<List<NodeId>> sets, Durability durability, long stage) {
        this.stage = stage;
        owners.forEach(lacking::addAll);
        this.sets = sets;
        this.all = durability == Durability.ALL;
    }

    /** Completes when enough owners have the chunk on disk. Fails as unavailable if they cannot store it. */
    public CompletableFuture<Void> durable() {
        return durable;
    }

    /**
     * Completes when the upload need not wait for this chunk any more: at the latest a moment after it is {@link #durable}. Slow
     * owners may still read the buffer. Never fails.
     */
    public CompletableFuture<Void> awaited() {
        return awaited;
    }

    /** Completes when the buffer is not read any more. Never fails. */
    public CompletableFuture<Void> finished() {
        return allFinished;
    }

    /** The stage in which the owners were chosen. */
    public long stage() {
        return stage;
    }

    /** Whether it has failed because a node has answered from a later stage. */
    public boolean isOutdated() {
        return outdated;
    }

    /** Takes the place of a failed write of the same buffer, whose requests may still read it. */
    public ChunkWrite replacing(ChunkWrite failed) {
        keepBufferUntil(failed.finished());
        return this;
    }

    /** For calls that may read the buffer after all owners have answered. */
    void keepBufferUntil(CompletableFuture<Void> unread) {
        allFinished = CompletableFuture.allOf(allFinished, unread);
    }

    void failAsOutdated(UnavailableException why) {
        outdated = true;
        durable.completeExceptionally(why);
    }

    /** No request of this write is under way any more. */
    void finish() {
        finished.complete(null);
        awaited.complete(null);
    }

    /** A copy of the owners that have the chunk. */
    public Set<NodeId> acked() {
        return Collections.unmodifiableSet(new TreeSet<>(acked));
    }

    /** A copy of the owners that have not acknowledged it yet. */
    public Set<NodeId> lacking() {
        return Collections.unmodifiableSet(new TreeSet<>(lacking));
    }

    void ack(NodeId node) {
        lacking.remove(node);
        acked.add(node);
    }

    /** Whether enough nodes have the chunk. */
    boolean hasEnough() {
        return wouldBeEnough(acked::contains);
    }

    boolean wouldBeEnough(Predicate<NodeId> has) {
        return sets.stream()
                .allMatch(set -> set.stream().filter(has).count() >= (all ? set.size() : Ring.majority(set.size())));
    }
}
