package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.spi.RegisterKey;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the bucket that a pending write belongs to. Its node took it under a record of any age, and the bucket may have been deleted
 * or made anew since. A write belongs to the bucket that had the name at the time of the write. Thread-safe.
 */
public record FastWriteTarget(NodeContext node, BucketCatalog buckets, FormerBuckets formerBuckets) {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * Completes with the space of that bucket. Empty if it is deleted. Fails as unavailable if nobody can tell now.
     *
     * @param hasWaited whether an earlier delivery has failed, or an earlier run has taken the write
     */
    CompletableFuture<Optional<String>> spaceOf(RegisterKey key, WriteTime written, boolean hasWaited) {
        // Below level 2, a delete waits for no node, so the cache of one that was away proves nothing.
        CompletableFuture<?> refreshed =
                hasWaited && !written.isTakenOver() && !node.views().level().has(FormatLevel.TWO)
                        ? buckets.newest(BucketNames.bucketOf(key.bucket()), TIMEOUT)
                                .exceptionallyCompose(
                                        Futures.fallback(NotFoundException.class, BucketRecord.UNRECORDED))
                        : completedFuture(key);
        return refreshed.thenCompose(known -> spaceOf(key.bucket(), written));
    }

    /** The register of a write in the space that {@link #spaceOf} has just told. A namesake may have had another number of shards. */
    RegisterKey inShardOfBucket(RegisterKey key) {
        return buckets.knownRegister(key.bucket(), key.key()).orElse(key);
    }

    private CompletableFuture<Optional<String>> spaceOf(String space, WriteTime written) {
        Optional<UUID> takenIn = formerClusterOf(written);
        return takenIn.isEmpty()
                ? inThisCluster(space, written)
                : formerBuckets
                        .presentSpace(takenIn.get(), space)
                        .thenCompose(present -> present.equals(Optional.of(space))
                                ? inThisCluster(space, written.takenOver())
                                : completedFuture(present));
    }

    /** The cluster in which this node took a fast write, unless that is the present one or the write was taken over. */
    Optional<UUID> formerClusterOf(WriteTime written) {
        return written.isTakenOver() ? Optional.empty() : node.views().former().at(written.clusterMillis());
    }

    private CompletableFuture<Optional<String>> inThisCluster(String space, WriteTime written) {
        if (!written.isTakenOver()
                || !node.views().former().isHandingOver()
                || !node.views().level().has(FormatLevel.TWO)) {
            return byRecord(space, written);
        }
        // The record has arrived before this write, so it is deleted or lost if it is missing. The catalog would not
        // say so before the end of the handover, which in turn waits for this write.
        return node.registers()
                .read(BucketRecord.registerOf(BucketNames.bucketOf(space)), TIMEOUT)
                .thenCompose(found -> found.value().absent()
                        ? completedFuture(Optional.of(space).filter(own -> !BucketRecord.hasEnded(own, found.value())))
                        : byRecord(space, written));
    }

    private CompletableFuture<Optional<String>> byRecord(String space, WriteTime written) {
        String name = BucketNames.bucketOf(space);
        return buckets.require(name, TIMEOUT)
                .thenCompose(record -> written.isTakenOver()
                        ? ofFormerCluster(space, record)
                        : completedFuture(Optional.of(record.space(name))
                                .filter(present -> (record.hasOwnSpace() && present.equals(space))
                                        || !isBefore(written, record.sinceMillis()))))
                .exceptionallyCompose(
                        Futures.recover(NotFoundException.class, missing -> withoutBucket(space, written)));
    }

    /** A node that has not heard the time of the cluster since a long outage is behind it. Then the date of the write tells. */
    private boolean isBefore(WriteTime written, long millis) {
        return written.clusterMillis() < millis
                && written.dateMillis() < node.loop().dateOf(millis).toEpochMilli();
    }

    private CompletableFuture<Optional<String>> ofFormerCluster(String space, BucketRecord record) {
        Optional<UUID> left = node.views().former().latest();
        return record.hasSpace(space) || left.isEmpty()
                ? completedFuture(Optional.of(space))
                : formerBuckets
                        .presentSpace(left.get(), space)
                        .thenApply(present -> present.filter(other -> !other.equals(space)));
    }

    /** The record of a former cluster may still arrive. Below level 2, its files do not wait for that. */
    private CompletableFuture<Optional<String>> withoutBucket(String space, WriteTime written) {
        boolean mayArrive = written.isTakenOver() && !node.views().level().has(FormatLevel.TWO);
        return buckets.hasEnded(space, TIMEOUT)
                .thenApply(ended -> ended && !mayArrive ? Optional.empty() : Optional.of(space));
    }
}
