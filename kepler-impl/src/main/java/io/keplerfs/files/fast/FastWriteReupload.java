package io.keplerfs.files.fast;

import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Lists;
import io.keplerfs.GetOptions;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.files.content.ChunkOffsets;
import io.keplerfs.files.content.ChunkOwners;
import io.keplerfs.files.content.UploadIdGenerator;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a pending write under a new upload if it could not be delivered for so long that other nodes may have released its old
 * one. The chunks are still here, because a node keeps those of its own pending writes. Those of a former cluster may be on
 * other nodes ({@link FormerClusterFiles#mayNeed}). Thread-safe.
 */
record FastWriteReupload(
        NodeContext node, HybridClock clock, PendingWriteIndex index, Map<VersionId, Long> lostSinceNanos) {
    private static final String REASON = "fast write that waited too long";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** The other nodes of a former cluster have become members by then, and may have brought a missing index chunk or page. */
    private static final Duration LOST_FOR = Duration.ofMinutes(2);

    /** All writes share one wait for the join, so that their number does not matter. */
    private static final VersionId JOIN = VersionId.NONE;

    private static final Logger log = LoggerFactory.getLogger(FastWriteReupload.class);

    FastWriteReupload(NodeContext node, HybridClock clock, PendingWriteIndex index) {
        this(
                node,
                clock,
                index,
                CacheBuilder.newBuilder()
                        .maximumSize(10_000)
                        .<VersionId, Long>build()
                        .asMap());
    }

    boolean isNeeded(RegisterValue value) {
        Duration longest = node.limits().longestUpload();
        return Manifest.ifChunked(value)
                .filter(manifest -> UploadIdGenerator.isExpiring(manifest.upload(), longest, node.nowMillis()))
                .isPresent();
    }

    /**
     * Whether readers would take the chunks of this value for lost, because they ask only the nodes that their view names. Some nodes
     * never join, so the wait ends when the queue has had time to send the chunks.
     */
    boolean awaitsJoin(RegisterValue value) {
        if (!node.views().isOutside()) {
            lostSinceNanos.remove(JOIN);
            return false;
        }
        return node.views()
                        .ownership()
                        .filter(known ->
                                known.newest().departed().contains(node.rpc().self()))
                        .isEmpty()
                && Manifest.ifChunked(value).isPresent()
                && !staysLost(JOIN);
    }

    /** The ballots under which the value may be delivered. */
    BallotWindow ballots(RegisterValue value) {
        return Manifest.ifChunked(value).map(this::ballots).orElse(BallotWindow.ANY);
    }

    BallotWindow ballots(Manifest manifest) {
        return manifest.hasChunks()
                ? UploadIdGenerator.commitBallots(
                        manifest.upload(), node.limits().longestUpload())
                : BallotWindow.ANY;
    }

    /** Stores the write with a new upload, and hints for its chunks. Empty if the write was overwritten meanwhile. */
    CompletableFuture<Optional<PendingWriteRow>> reupload(PendingWriteRow pending, RegisterValue value) {
        return pinAnew(pending.key(), Manifest.of(value)).thenCompose(manifest -> {
            byte[] renewed = HistoryFormat.withManifest(value, manifest).encode();
            PendingWriteRow row = new PendingWriteRow(pending.key(), pending.id(), pending.ballot(), renewed);
            return node.store().write(tables -> replace(tables, row));
        });
    }

    /** Completes with the manifest under a new upload, when the hints for its chunks are durable. */
    CompletableFuture<Manifest> pinAnew(RegisterKey key, Manifest old) {
        return UploadIdGenerator.next(node.loop(), clock).thenCompose(upload -> {
            Manifest manifest = old.withUpload(upload);
            Pin pin = new Pin(upload, key.bucket(), key.key());
            ChunkOffsets chunks = new ChunkOffsets(node.chunkReader(), manifest, pin, GetOptions.defaults())
                    .givingUp(indexChunk -> staysLost(old.upload()));
            return node.views()
                    .awaitOwnership(TIMEOUT)
                    .thenCompose(now -> chunks.hintAll(
                            node.chunkHandoff(), now, Priority.UNDER_REPLICATED, REASON, hints -> pinAll(pin, hints)))
                    .thenApply(pinned -> manifest);
        });
    }

    /**
     * A write with a lost index chunk is delivered too, so that its file is reported as missing and can be deleted. If that chunk returns,
     * the audit pins the chunks that it lists. The write waits once for all its index chunks, and once for all pages of versions.
     *
     * @param waiting the upload that lacks an index chunk, or the write that lacks a page, or {@link #JOIN}
     */
    boolean staysLost(VersionId waiting) {
        long now = node.loop().nanoTime();
        return now - lostSinceNanos.computeIfAbsent(waiting, first -> now) >= LOST_FOR.toNanos();
    }

    /**
     * Pins the chunks here and queues their hints, some in each transaction. If the write is overwritten meanwhile, the check
     * of old references releases them.
     *
     * <p>Also a chunk that only other nodes have is pinned. A hint ends with its target, and a reference follows the view.
     */
    private CompletableFuture<Void> pinAll(Pin pin, List<QueueRow> hints) {
        return node.loop()
                .forEach(
                        Lists.partition(hints, ReplicationQueue.ADDED_TOGETHER),
                        some -> node.disk().write(tables -> pin(tables, pin, some)));
    }

    private static void pin(Store.Transaction tables, Pin pin, List<QueueRow> hints) {
        hints.stream().map(ChunkHandoff::chunkOf).forEach(chunk -> tables.pin(chunk, pin));
        hints.forEach(tables::enqueue);
    }

    private Optional<PendingWriteRow> replace(Store.Transaction tables, PendingWriteRow row) {
        if (CurrentVersionReader.pendingWrite(tables, row.key(), row.id()).isEmpty()) {
            // A write through this node has overwritten it. It must not come back.
            return Optional.empty();
        }
        index.add(row);
        tables.putPendingWrite(row);
        String name = ManifestCommitter.name(row.key());
        log.info("fast write {} of {} waited too long for its delivery. Its chunks are sent again", row.id(), name);
        return Optional.of(row);
    }

    /** Tells the owners that the upload of a delivered write is committed, so that they need not ask. */
    void confirm(Manifest manifest) {
        if (manifest.hasChunks()) {
            node.views()
                    .ownership()
                    .map(ownership -> ChunkOwners.of(ChunkOwners.partitionsOf(manifest), ownership))
                    .ifPresent(owners -> node.chunkHandoff().references().confirm(manifest.upload(), owners));
        }
    }
}
