package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.Receipt;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.commit.BucketRemoval;
import io.keplerfs.files.commit.CommitOutcome;
import io.keplerfs.files.commit.CommitRequest;
import io.keplerfs.files.commit.FileCommit;
import io.keplerfs.files.commit.HistoryWriter;
import io.keplerfs.files.commit.WriteForwarder;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.fast.FastWrites;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Makes a put or a delete the newest version of its file: at the owners, or on this node for a fast write. Thread-safe. */
public record FileCommitter(
        Loop loop,
        Views views,
        NodeId self,
        BucketCatalog buckets,
        BucketRemoval removal,
        HistoryWriter history,
        WriteForwarder forwarder,
        FastWrites fastWrites) {
    /** Finds the register of a file. Fails if its bucket is missing, or takes no write of this durability. */
    CompletableFuture<RegisterKey> findRegister(String bucket, String key, Durability durability, Duration timeout) {
        return findBucket(bucket, durability, timeout).thenApply(record -> record.registerOf(bucket, key));
    }

    CompletableFuture<BucketRecord> findBucket(String bucket, Durability durability, Duration timeout) {
        return durability == Durability.FAST ? bucketForFast(bucket, timeout) : buckets.require(bucket, timeout);
    }

    /** Fails if the bucket was made anew after a put began, because the content was meant for its namesake. */
    CompletableFuture<BucketRecord> requireBucketFromBefore(long begunNanos, String bucket, PutOptions options) {
        return findBucket(bucket, options.durability(), options.timeout()).thenCompose(record -> {
            long tookMillis = TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - begunNanos);
            return record.sinceMillis() <= loop.time().millis() - tookMillis
                    ? completedFuture(record)
                    : failedFuture(BucketCatalog.deletedMeanwhile(bucket));
        });
    }

    private CompletableFuture<BucketRecord> bucketForFast(String bucket, Duration timeout) {
        return buckets.require(bucket, Consistency.LOCAL, timeout)
                .thenCompose(record -> record.keepsVersions()
                        ? failedFuture(
                                new InvalidRequestException("bucket '" + bucket + "' keeps versions, and a fast write"
                                        + " cannot tell their order. Use durability quorum or all"))
                        : completedFuture(record));
    }

    /** A pending fast write of this node that the commit overwrites must not become a conflict. */
    CompletableFuture<CommitOutcome.Committed> commit(CommitRequest request) {
        return new FileCommit(buckets, history, request)
                .run(forwarder, removal)
                .thenCompose(committed -> fastWrites
                        .overwritten(request.key(), committed.done().value())
                        .thenApply(noted -> committed));
    }

    static Receipt receipt(
            PutOptions options, ChangeResult.Done done, int copies, Set<NodeId> chunkOwners, Set<NodeId> lacking) {
        Set<NodeId> owners = new TreeSet<>(chunkOwners);
        owners.addAll(done.acked());
        owners.addAll(done.unacked());
        Set<NodeId> pending = new TreeSet<>(lacking);
        pending.addAll(done.unacked());
        return new Receipt(options.durability(), copies, List.copyOf(owners), List.copyOf(pending));
    }

    /** Whether a fast write can wait on this node's disk. A node without data has none, and that of a drained one may be wiped. */
    boolean takesFastWrites() {
        return views.ownsData() && !isLeavingIn(Ownership::newest);
    }

    private boolean isLeavingIn(Function<Ownership, View> which) {
        return views.ownership()
                .map(which)
                .filter(view ->
                        view.has(self) ? view.isDraining(self) : view.departed().contains(self))
                .isPresent();
    }

    /**
     * The last check of a fast write. Fails if its caller has given up. No register asks for that, because the write commits on this
     * node. Also fails if a drain has got so far meanwhile that it might not wait for the write.
     */
    CompletableFuture<Boolean> confirmFast(RegisterKey register, Patience patience) {
        return patience.confirm().thenCompose(waits -> {
            if (waits && !isLeavingIn(Ownership::current)) {
                return completedFuture(true);
            }
            String problem = waits ? "this node was drained during the fast write" : Patience.IS_OVER;
            return failedFuture(new UnavailableException(
                    ManifestCommitter.name(register) + ": " + problem + ". Nothing was changed"));
        });
    }

    /** Makes the manifest and the hints for its chunks durable on this node only. {@link FastWrites} delivers it later. */
    CompletableFuture<FileInfo> putFast(
            RegisterKey register,
            VersionId version,
            Manifest manifest,
            PutOptions options,
            List<QueueRow> hints,
            Set<NodeId> chunkOwners) {
        ChangeFunction.Write write = new ChangeFunction.Write(manifest.toBytes(), false);
        return fastWrites
                .write(register, version, options.isRetry(), write, tables -> hints.forEach(tables::enqueue))
                .thenApply(value ->
                        manifest.info(register, value.id(), false).withReceipt(fastReceipt(register, chunkOwners)));
    }

    private Receipt fastReceipt(RegisterKey register, Set<NodeId> chunkOwners) {
        Set<NodeId> pending = new TreeSet<>(chunkOwners);
        views.ownersOf(register).sets().forEach(pending::addAll);
        List<NodeId> owners = List.copyOf(pending);
        pending.remove(self);
        return new Receipt(Durability.FAST, 1, owners, List.copyOf(pending));
    }

    /** Makes a tombstone durable on this node only. Completes with whether the current value is a file. */
    CompletableFuture<Boolean> deleteFast(
            RegisterKey register, VersionId version, RegisterValue current, boolean isRetry) {
        WriteTime now = WriteTime.fast(loop, Optional.of(version), isRetry);
        ChangeFunction.Write write = new ChangeFunction.Write(Manifest.tombstone(Manifest.tokenOf(current), now), true);
        return fastWrites
                .write(register, version, isRetry, write, tables -> {})
                .thenApply(written -> !current.absent());
    }
}
