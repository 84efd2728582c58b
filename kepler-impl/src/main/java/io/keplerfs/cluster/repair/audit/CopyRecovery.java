package io.keplerfs.cluster.repair.audit;

import io.keplerfs.CorruptFileException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.ChunkFetcher;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Priority;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores a lost copy of a chunk from another node, by way of the replication queue. Confined to the loop.
 *
 * <p>It queues the hint itself and does not rely on read repair, which queues nothing while the queue is long.
 */
record CopyRecovery(RepairContext node) {
    /** Limit for copies that are queued for this node, so that the queue stays short. */
    static final int MAX_HINTS = 1_000;

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.CopyRecovery");

    /** What was done about a lost copy. */
    enum Outcome {
        /** Nothing: the copy has been restored or collected in the meantime. */
        NOT_LOST,
        /** Nothing: no file on this node needs the chunk, or this node does not own it. */
        NOT_NEEDED,
        /** The copy is queued, and another node has a good one. */
        QUEUED,
        /** The copy is queued, but some nodes that could have a good one do not answer. The queue retries. */
        QUEUED_WITHOUT_SOURCE,
        /** Nothing: no node has a good copy, only damaged ones in quarantine. */
        LOST_EVERYWHERE,
        /** Nothing: the copies are as they were stored, but none matches the id. They stay, and can be read. */
        WRONG_HASH_EVERYWHERE,
        /** Nothing: too many copies are queued for this node, or its tables cannot be read. The caller must retry. */
        RETRY_LATER
    }

    /** Queues the copy durably, unless no node has a good one. Never fails. */
    CompletableFuture<Outcome> recover(ChunkRow lost) {
        return node.loop()
                .onLoop(node.store().read(tables -> lackOf(tables, lost.id())))
                .thenCompose(lack -> recover(new ChunkRef(lost.id(), lost.sizeBytes()), lack))
                .exceptionally(failure -> {
                    log.debug("chunk {} could not be queued and will be retried: {}", lost.id(), failure.toString());
                    return Outcome.RETRY_LATER;
                });
    }

    private CompletableFuture<Outcome> recover(ChunkRef chunk, Lack lack) {
        Ownership ownership = node.views().ownership().orElseThrow();
        int partition = ownership.newest().ring().partitionOf(chunk.id());
        if (!lack.isLost()) {
            return CompletableFuture.completedFuture(Outcome.NOT_LOST);
        } else if (lack.pins().isEmpty() || !ownership.owns(node.self(), partition)) {
            return CompletableFuture.completedFuture(Outcome.NOT_NEEDED);
        } else if (lack.queued() >= MAX_HINTS) {
            return CompletableFuture.completedFuture(Outcome.RETRY_LATER);
        }
        Pin pin = lack.pins().get(0);
        return findSource(chunk, pin, ownership)
                .thenCompose(outcome -> outcome == Outcome.LOST_EVERYWHERE || outcome == Outcome.WRONG_HASH_EVERYWHERE
                        ? CompletableFuture.completedFuture(outcome)
                        : node.handoff()
                                .hint(chunk, pin, List.of(node.self()), "scrub")
                                .thenApply(queued -> outcome));
    }

    /**
     * @param isLost whether the copy is still in quarantine, or was not verified since a read error or a wrong hash
     * @param pins live references to the chunk
     * @param queued copies queued for this node, counted up to {@link #MAX_HINTS}
     */
    private record Lack(boolean isLost, List<Pin> pins, int queued) {}

    private Lack lackOf(Store.Snapshot tables, ChunkId chunk) {
        boolean isLost = tables.chunk(chunk)
                .filter(row -> row.state() == ChunkRow.State.QUARANTINE
                        || (row.state() == ChunkRow.State.LIVE && tables.verifiedMillis(chunk) == 0))
                .isPresent();
        // The planned moves of a new owner must not hold up the recovery.
        int queued = Priority.copies().stream()
                .filter(priority -> priority != Priority.MOVE)
                .mapToInt(priority -> tables.due(node.self(), priority, Long.MAX_VALUE, MAX_HINTS)
                        .size())
                .sum();
        return new Lack(isLost, tables.pins(chunk), queued);
    }

    /** Fetches no bytes, only asks for a copy with the right hash. The queue fetches it within the bandwidth limit. */
    private CompletableFuture<Outcome> findSource(ChunkRef chunk, Pin pin, Ownership ownership) {
        return node.handoff().fetcher().fetch(chunk, pin, 0, 0, true, ownership).handle((none, notFound) -> {
            if (ChunkFetcher.isWrongHashEverywhere(notFound)) {
                return Outcome.WRONG_HASH_EVERYWHERE;
            }
            if (CompletionFailures.unwrap(notFound) instanceof CorruptFileException) {
                log.warn(
                        "chunk {} of {}/{} is damaged or missing on every node; restore the file from elsewhere, or look"
                                + " into quarantine/ on each node",
                        chunk.id(),
                        BucketNames.bucketOf(pin.bucket()),
                        Escapes.visible(pin.key()));
                return Outcome.LOST_EVERYWHERE;
            }
            return notFound == null ? Outcome.QUEUED : Outcome.QUEUED_WITHOUT_SOURCE;
        });
    }
}
