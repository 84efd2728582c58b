package io.keplerfs.files;

import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.loop.CompletionFailures;
import io.keplerfs.register.BallotWindow;
import io.keplerfs.register.HybridClock;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.register.WriteFateResult;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.UploadRow;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the uploads that this node coordinates. The node stores a record of each upload before it sends the first chunk. After
 * a crash it finds the record and removes the chunks. Thread-safe.
 *
 * <p>Only the register can tell what became of an upload of unknown outcome. It is asked with a full round, after which no old
 * message can commit the upload any more. Only then are its references released.
 */
final class RunningUploads {
    private static final Duration RESOLVE_EVERY = Duration.ofSeconds(15);
    private static final Duration RESOLVE_TIMEOUT = Duration.ofSeconds(10);
    /** Younger uploads can be those of fast writes that were overwritten during their delivery. */
    private static final Duration LONGEST_DELIVERY = Duration.ofSeconds(30);

    private static final int RESOLVED_TOGETHER = 100;
    private static final Logger log = LoggerFactory.getLogger(RunningUploads.class);

    private final NodeContext node;
    private final BucketCatalog buckets;
    private final ConflictStore conflicts;
    private final HybridClock clock;
    private final Set<VersionId> active = ConcurrentHashMap.newKeySet();

    RunningUploads(NodeContext node, BucketCatalog buckets, HybridClock clock, ConflictStore conflicts) {
        this.conflicts = conflicts;
        this.node = node;
        this.buckets = buckets;
        this.clock = clock;
    }

    /** The ballots under which the upload may be committed. */
    BallotWindow commitBallots(VersionId upload) {
        return UploadIdGenerator.commitBallots(upload, node.limits().longestUpload());
    }

    /** Starts to resolve uploads of earlier runs and of unknown outcome. Called once, on the loop. */
    void start() {
        resolveUnfinished();
        node.loop().schedule(RESOLVE_EVERY, this::start);
    }

    /** Begins an upload. Its record is on this node's disk before its first chunk is sent. */
    CompletableFuture<Upload> open(String bucket, String key, PutOptions options) {
        return nextId().thenCompose(id ->
                open(id, bucket, key).thenApply(open -> new Upload(node, new Pin(id, bucket, key), options)));
    }

    CompletableFuture<VersionId> nextId() {
        return UploadIdGenerator.next(node.loop(), clock);
    }

    private CompletableFuture<Void> open(VersionId id, String bucket, String key) {
        active.add(id);
        UploadRow row = new UploadRow(id, bucket, key, node.loop().time().millis());
        // If this node crashes while its disk hangs, the owners release the chunks a day later without the record.
        return node.durableUnlessDiskHangs(node.store()
                .<Void>write(tables -> {
                    tables.putUpload(row);
                    return null;
                })
                .exceptionallyCompose(failure -> {
                    active.remove(id);
                    Throwable cause = CompletionFailures.unwrap(failure);
                    String why = "this node cannot store: " + (cause == null ? failure : cause).getMessage();
                    return CompletableFuture.failedFuture(
                            cause instanceof DiskFullException
                                    ? UnavailableException.noSpace(why, cause)
                                    : new UnavailableException(why, failure));
                }));
    }

    /** The manifest of the upload is committed. Completes when these last hints are durable. */
    CompletableFuture<Void> committed(Upload upload, List<QueueRow> hints) {
        CompletableFuture<Void> closed =
                node.durableUnlessDiskHangs(close(upload.pin().upload(), hints));
        active.remove(upload.pin().upload());
        node.chunkHandoff().confirm(upload.pin().upload(), upload.owners());
        // The register proves the commit. So only the hints must be durable before the caller is told.
        return hints.isEmpty() ? CompletableFuture.completedFuture(null) : closed;
    }

    /** Removes the upload and queues its hints, in the transaction that makes its file visible. */
    static void close(Store.Transaction tables, VersionId upload, List<QueueRow> hints) {
        hints.forEach(tables::enqueue);
        tables.removeUpload(upload);
    }

    private CompletableFuture<Void> close(VersionId upload, List<QueueRow> hints) {
        return node.store().write(tables -> {
            close(tables, upload, hints);
            return null;
        });
    }

    /** The manifest of a fast upload is durable on this node. */
    void finished(VersionId upload) {
        active.remove(upload);
    }

    /** The upload will certainly not be committed. Its references are released as soon as none of its chunks is under way. */
    void abandon(Upload upload) {
        VersionId id = upload.pin().upload();
        upload.sendersDone()
                .whenComplete(
                        (done, failure) -> release(id).whenComplete((released, releaseFailure) -> active.remove(id)));
    }

    /** It is unknown whether the upload was committed. The register is asked later. */
    void resolveLater(Upload upload) {
        upload.sendersDone()
                .whenComplete((done, failure) -> node.loop()
                        .schedule(
                                RESOLVE_EVERY, () -> active.remove(upload.pin().upload())));
    }

    private CompletableFuture<Void> release(VersionId id) {
        return node.ownership(RESOLVE_TIMEOUT)
                .thenCompose(ownership -> node.chunkHandoff().release(id, ownership.allMembers()))
                .thenCompose(queued -> close(id, List.of()));
    }

    private void resolveUnfinished() {
        node.loop().when(node.store().read(Store.Snapshot::uploads), (rows, failure) -> {
            if (rows != null && node.views().ownership().isPresent()) {
                long until = node.loop().time().millis() - LONGEST_DELIVERY.toMillis();
                rows.stream()
                        .filter(row -> row.createdMillis() <= until && active.add(row.id()))
                        .limit(RESOLVED_TOGETHER)
                        .forEach(this::resolve);
            }
        });
    }

    private void resolve(UploadRow row) {
        resolveIfOpen(row).whenComplete((done, failure) -> {
            active.remove(row.id());
            if (failure != null) {
                log.debug(
                        "the outcome of upload {} of {}/{} is still unknown: {}",
                        row.id(),
                        row.bucket(),
                        row.key(),
                        failure.toString());
            }
        });
    }

    private CompletableFuture<Void> resolveIfOpen(UploadRow row) {
        // The upload may have ended since the rows were read. Only one that is still stored is in doubt.
        return node.store()
                .read(tables ->
                        tables.uploads().stream().anyMatch(upload -> upload.id().equals(row.id())))
                .thenCompose(open -> open ? resolveNow(row) : CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> resolveNow(UploadRow row) {
        return buckets.requireEvenDeleted(row.bucket(), RESOLVE_TIMEOUT).thenCompose(bucket -> {
            RegisterKey key = bucket.registerOf(row.bucket(), row.key());
            return node.registers()
                    .resolve(key, row.id(), RESOLVE_TIMEOUT)
                    .thenCompose(result -> result instanceof WriteFateResult.Resolved resolved
                            ? conclude(row, key, resolved.current())
                            : CompletableFuture.completedFuture(null));
        });
    }

    private CompletableFuture<Void> conclude(UploadRow row, RegisterKey key, RegisterValue current) {
        if (Manifest.isOf(current, row.id())) {
            log.info("upload {} of {}/{} was committed", row.id(), row.bucket(), row.key());
            return hintEverywhere(row, Manifest.of(current));
        }
        return conflicts.keepsUpload(key, row.id()).thenCompose(kept -> {
            log.info(
                    "upload {} of {}/{} is {}",
                    row.id(),
                    row.bucket(),
                    row.key(),
                    kept ? "kept as the loser of a conflict" : "released");
            return kept ? leaveToConflict(row) : release(row.id());
        });
    }

    /** The upload was committed, and then replaced by a write that did not know it. */
    private CompletableFuture<Void> leaveToConflict(UploadRow row) {
        return node.ownership(RESOLVE_TIMEOUT).thenCompose(ownership -> {
            node.chunkHandoff().confirm(row.id(), ownership.allMembers());
            return close(row.id(), List.of());
        });
    }

    /** Only the failed run knew which owners lack a chunk. So every owner gets hints, and refuses what it has. */
    private CompletableFuture<Void> hintEverywhere(UploadRow row, Manifest manifest) {
        Pin pin = new Pin(row.id(), row.bucket(), row.key());
        GetOptions options = GetOptions.defaults();
        return node.ownership(RESOLVE_TIMEOUT)
                .thenCompose(ownership -> {
                    node.chunkHandoff().confirm(row.id(), ownership.allMembers());
                    return new ChunkOffsets(node, manifest, pin, options)
                            .hintAll(
                                    ownership,
                                    Priority.UNDER_REPLICATED,
                                    "upload that broke off at its end",
                                    node.queue()::add);
                })
                .thenCompose(queued -> close(row.id(), List.of()));
    }
}
