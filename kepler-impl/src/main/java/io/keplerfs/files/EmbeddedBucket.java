package io.keplerfs.files;

import io.keplerfs.Bucket;
import io.keplerfs.ChangePage;
import io.keplerfs.Conflicts;
import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.Durability;
import io.keplerfs.ExpiryPage;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.PartUploads;
import io.keplerfs.Piece;
import io.keplerfs.ProgressListener;
import io.keplerfs.PutOptions;
import io.keplerfs.Versions;
import io.keplerfs.Waiting;
import io.keplerfs.base.expiry.ExpiryDryRun;
import io.keplerfs.files.commit.WriteCondition;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.Demand;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.write.FileJoiner;
import io.keplerfs.work.Batches;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Serves a bucket from this node. Thread-safe. */
record EmbeddedBucket(String name, FileServices services, AsyncCalls async) implements Bucket, Waiting.Direct<Bucket> {

    @Override
    public Bucket direct() {
        return new EmbeddedBucket(name, services, async.direct());
    }

    @Override
    public FileInfo put(String key, InputStream content, PutOptions options) throws IOException {
        return services.streams(async).onCaller(name + "/" + key, content, options, putOf(key, options));
    }

    @Override
    public FileInfo put(String key, byte[] content, PutOptions options) throws KeplerException {
        try {
            // The put of a stream notices an interrupt before it writes anything.
            if (!runsApplicationCode(options)
                    && services.writer.inline().fits(name, content.length, options)
                    && !Thread.currentThread().isInterrupted()) {
                async.throwIfRefused(Demand.put(name, key, content.length, options));
                return services.streams(async)
                        .onCaller(
                                name + "/" + key, InputStream.nullInputStream(), options, putOf(key, content, options));
            }
            return put(key, new ByteArrayInputStream(content), withTotal(options, content.length));
        } catch (KeplerException outcome) {
            throw outcome;
        } catch (IOException impossible) {
            throw new UncheckedIOException("an array cannot fail to be read", impossible);
        }
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, InputStream content, PutOptions options) {
        return services.streams(async).onWorker(name + "/" + key, content, options, putOf(key, options));
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, byte[] content, PutOptions options) {
        // A function of the application runs on a worker, as a stream does.
        if (runsApplicationCode(options)) {
            return putAsync(key, new ByteArrayInputStream(content), withTotal(options, content.length));
        }
        if (!services.writer.inline().fits(name, content.length, options)) {
            return services.streams(async).ofArray(name + "/" + key, content, options, putOf(key, options));
        }
        Demand demand = Demand.put(name, key, content.length, options);
        long begunNanos = services.loop.nanoTime();
        return async.write(demand, options.version(), (version, patience) -> {
            check(key, options);
            PutOptions left = options.withTimeout(demand.timeLeft(services.loop, begunNanos));
            return services.writer.putSmall(name, key, content, left, version, patience);
        });
    }

    private <T> CompletableFuture<T> watched(String call, String key, AsyncCalls.Call<T> work)
            throws InvalidRequestException {
        return async.running().watched(call, name, key, work);
    }

    private static boolean runsApplicationCode(PutOptions options) {
        return options.progress() != ProgressListener.NONE
                || options.notesAtEnd().isPresent();
    }

    private StreamCalls.Put<FileInfo> putOf(String key, byte[] small, PutOptions options) {
        return (source, patience) -> watched("put", key, () -> {
            check(key, options);
            return services.writer.putWhole(name, key, small, services.loop.nanoTime(), source, options, patience);
        });
    }

    private StreamCalls.Put<FileInfo> putOf(String key, PutOptions options) {
        return (source, patience) -> watched("put", key, () -> {
            check(key, options);
            return services.writer.put(name, key, source, options, patience);
        });
    }

    @Override
    public CompletableFuture<FileInfo> joinAsync(String key, List<Piece> pieces, PutOptions options) {
        List<Piece> fixed = List.copyOf(pieces);
        return async.write(
                Demand.of(Demand.Kind.JOIN, options).named("join", name, key),
                options.version(),
                (version, patience) -> {
                    FileJoiner.refuseFast(options);
                    check(key, options);
                    NameRules.checkPieces(fixed);
                    return services.joiner.join(
                            name, key, fixed, options.isRetry() ? options : options.withVersion(version), patience);
                });
    }

    /** Only the end of the whole call needs a thread for callbacks. */
    @Override
    public CompletableFuture<List<CopyResult>> copyBatchAsync(List<Copy> copies) {
        EmbeddedBucket direct = new EmbeddedBucket(name, services, async.direct());
        return Batches.run(copies, Copy::key, direct::copyEach, async.completion());
    }

    private CompletableFuture<List<CopyResult>> copyEach(List<Copy> batch) {
        return Bucket.super.copyBatchAsync(batch);
    }

    @Override
    public PartUploads partUploads() {
        return new EmbeddedPartUploads(name, services, async.ordinary());
    }

    /** A stream does not tell its length, but the progress function should hear it. */
    private static PutOptions withTotal(PutOptions options, long totalBytes) {
        ProgressListener progress = options.progress();
        return progress == ProgressListener.NONE
                ? options
                : options.withProgress((done, unknown) -> progress.onProgress(done, totalBytes));
    }

    private void check(String key, PutOptions options) throws InvalidRequestException {
        NameRules.checkFile(name, key);
        NameRules.checkDescription(options);
        refuseFastConditions(options.durability(), WriteCondition.of(options));
    }

    private static void refuseFastConditions(Durability durability, WriteCondition condition)
            throws InvalidRequestException {
        if (durability == Durability.FAST && !condition.isNone()) {
            throw new InvalidRequestException("a fast write asks no other node, so it cannot be conditional. "
                    + "Use durability quorum or all, or drop the condition");
        }
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, GetOptions options) {
        return async.read(Demand.of(Demand.Kind.GET, options.timeout()).named("get", name, key), () -> {
            NameRules.checkFile(name, key);
            return new FileGet(
                            services.buckets,
                            services.versions,
                            services.chunks,
                            services.partLists,
                            services.encryption,
                            async,
                            options)
                    .run(name, key, Optional.empty());
        });
    }

    @Override
    public CompletableFuture<FileInfo> headAsync(String key, GetOptions options) {
        return async.read(Demand.of(Demand.Kind.HEAD, options.timeout()).named("get", name, key), () -> {
            NameRules.checkFile(name, key);
            return new FileGet(
                            services.buckets,
                            services.versions,
                            services.chunks,
                            services.partLists,
                            services.encryption,
                            async,
                            options)
                    .head(name, key);
        });
    }

    @Override
    public CompletableFuture<Boolean> deleteAsync(String key, DeleteOptions options) {
        Demand demand = Demand.delete(name, key, options);
        long begunNanos = services.loop.nanoTime();
        return async.write(demand, options.version(), (version, patience) -> {
            NameRules.checkFile(name, key);
            refuseFastConditions(options.durability(), WriteCondition.of(options));
            DeleteOptions left = options.withTimeout(demand.timeLeft(services.loop, begunNanos));
            return services.writer.delete(name, key, left, version, patience);
        });
    }

    /** Only the end of the whole call needs a thread for callbacks. */
    @Override
    public CompletableFuture<List<DeleteResult>> deleteBatchAsync(List<Deletion> deletions) {
        EmbeddedBucket direct = new EmbeddedBucket(name, services, async.direct());
        return Batches.run(deletions, Deletion::key, direct::deleteEach, async.completion());
    }

    @Override
    public CompletableFuture<ExpiryPage> dryRunExpiryAsync(ExpiryRule rule, Instant time, Optional<String> after) {
        return ExpiryDryRun.page(this, rule, time, after);
    }

    private CompletableFuture<List<DeleteResult>> deleteEach(List<Deletion> batch) {
        return Bucket.super.deleteBatchAsync(batch);
    }

    @Override
    public CompletableFuture<ChangePage> changePageAsync(Optional<String> cursor) {
        return async.read(Demand.of(Demand.Kind.CHANGES, PutOptions.DEFAULT_TIMEOUT), () -> {
            NameRules.checkBucket(name);
            return services.changes.page(name, cursor);
        });
    }

    @Override
    public Versions versions() {
        return new EmbeddedVersions(name, services, async.ordinary());
    }

    @Override
    public Conflicts conflicts() {
        return new EmbeddedConflicts(this, services, async.ordinary());
    }

    @Override
    public CompletableFuture<ListPage> listPageAsync(ListOptions options) {
        return async.read(Demand.LISTING.named("list", name, options.prefix()), () -> {
            NameRules.checkBucket(name);
            NameRules.checkListing(options);
            return services.lister.list(name, options);
        });
    }
}
