package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.ListOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.loop.Futures;
import io.keplerfs.loop.Loop;
import io.keplerfs.register.BallotWindow;
import io.keplerfs.register.ListResult;
import io.keplerfs.register.ReadResult;
import io.keplerfs.register.Registers;
import io.keplerfs.register.WriteFateResult;
import io.keplerfs.repair.Pages;
import io.keplerfs.replication.ChunkHandoff;
import io.keplerfs.replication.ChunkRef;
import io.keplerfs.replication.ChunkWriter;
import io.keplerfs.replication.ReplicationQueue;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import io.keplerfs.view.Ownership;
import io.keplerfs.view.Views;
import io.keplerfs.wire.LentBuffer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The parts of a node that file operations use.
 *
 * @param loop thread of the protocol state
 * @param rpc calls to other nodes
 * @param store disk of this node
 * @param views current ownership
 * @param registers one register per key
 * @param chunkWriter sends new chunks to their owners
 * @param chunkHandoff brings chunks to owners that lack them
 * @param queue durable tasks for this node and others
 * @param workers threads for work that takes long
 * @param limits sizes and retention times
 * @param calls running calls of the application
 */
public record NodeContext(
        Loop loop,
        Rpc rpc,
        Store store,
        Views views,
        Registers registers,
        ChunkWriter chunkWriter,
        ChunkHandoff chunkHandoff,
        ReplicationQueue queue,
        Workers workers,
        Limits limits,
        ApplicationCalls calls) {
    /** For each request of work that no client waits for. */
    private static final Duration BACKGROUND_TIMEOUT = Duration.ofSeconds(10);

    private static final int PAGE = 100;
    private static final Duration CHECK_DISK = Duration.ofSeconds(1);

    /**
     * Threads for work that takes long.
     *
     * @param hashing as many threads as processors, for tasks that compute and never wait
     * @param blocking threads for the streams of callers. Their tasks may wait for hashing, never the other way round
     * @param spooling a thread for the temporary files of slow uploads
     */
    public record Workers(Executor hashing, Executor blocking, Executor spooling) {}

    /**
     * Sizes and retention times.
     *
     * @param chunkSizeBytes size of the chunks that files are cut into
     * @param inlineLimitBytes largest file that is stored within its manifest
     * @param uploadBuffers chunk buffers of all uploads
     * @param readPermits one permit per chunk that readers hold in memory
     * @param smallReads one permit per small read that is on its way
     * @param listings one permit per listing that fetches its entries
     * @param longestUpload time after which an upload can no longer be committed. It must be the same on every node
     * @param conflictRetention time for which the losing version of a conflict is kept
     * @param tombstoneRetention shortest time for which a tombstone is kept
     * @param cursorLife time for which the cursor of a change feed can be used
     */
    public record Limits(
            int chunkSizeBytes,
            int inlineLimitBytes,
            ChunkBufferPool uploadBuffers,
            Semaphore readPermits,
            AsyncSemaphore smallReads,
            AsyncSemaphore listings,
            Duration longestUpload,
            Duration conflictRetention,
            Duration tombstoneRetention,
            Duration cursorLife) {}

    /** The time of the cluster. */
    long nowMillis() {
        return loop.time().millis();
    }

    /** See {@link Loop#forEach}. */
    <T> CompletableFuture<Void> forEach(List<T> items, Function<T, CompletableFuture<?>> step) {
        return loop.forEach(items, step);
    }

    /** Runs a transaction without a result. */
    CompletableFuture<Void> write(Consumer<Store.Transaction> change) {
        return store.write(tables -> {
            change.accept(tables);
            return null;
        });
    }

    /** A new version id. Thread-safe. */
    CompletableFuture<VersionId> newId() {
        return registers.newVersion();
    }

    /** Reads a register from a majority, for background work. Fails so that the queue backs off. Thread-safe. */
    CompletableFuture<ReadResult> readRegister(RegisterKey key) {
        return registers.read(key, BACKGROUND_TIMEOUT).exceptionallyCompose(NodeContext::backOff);
    }

    /** The same with a full round, after which no message with a lower ballot can commit the write any more. */
    CompletableFuture<WriteFateResult> resolve(RegisterKey key, VersionId write, BallotWindow window) {
        return registers.resolve(key, write, window, BACKGROUND_TIMEOUT).exceptionallyCompose(NodeContext::backOff);
    }

    private static <T> CompletableFuture<T> backOff(Throwable failure) {
        return failedFuture(new IllegalStateException(failure));
    }

    /** Works on this node's live registers in the buckets with this prefix, some at a time and on the loop. */
    CompletableFuture<Void> forEachPage(String bucketPrefix, Function<List<RegisterRow>, CompletableFuture<?>> work) {
        RegisterKey first = new RegisterKey(bucketPrefix, 0, "");
        return Pages.<RegisterRow, RegisterKey>forEach(
                loop,
                PAGE,
                RegisterRow::key,
                cursor -> read(tables -> tables.registersAfter(cursor == null ? first : cursor, PAGE).stream()
                        .takeWhile(row -> row.key().bucket().startsWith(bucketPrefix))
                        .toList()),
                rows -> work.apply(rows.stream().filter(RegisterRow::live).toList()));
    }

    /** Reads the tables of this node. Fails with {@link UnavailableException}. Thread-safe. */
    <T> CompletableFuture<T> read(Function<Store.Snapshot, T> query) {
        String problem = "this node cannot read its disk";
        CompletableFuture<T> found = store.read(query)
                .exceptionallyCompose(Futures.translate(
                        IOException.class,
                        broken -> new UnavailableException(problem + ": " + broken.getMessage(), broken)));
        ifDiskHangs(
                found,
                () -> found.completeExceptionally(new UnavailableException(problem + ", which does not answer")));
        return found;
    }

    /**
     * Completes when this note is durable, or when the disk of this node hangs. It is written when the disk answers again. If
     * the node crashes before, anti-entropy finds the missing copies later.
     */
    CompletableFuture<Void> durableUnlessDiskHangs(CompletableFuture<Void> note) {
        ifDiskHangs(note, () -> note.complete(null));
        return note;
    }

    /** Runs the action if this node's disk hangs before the work is done. */
    void ifDiskHangs(CompletableFuture<?> work, Runnable action) {
        if (work.isDone()) {
            return;
        }
        if (rpc.reachable(rpc.self())) {
            loop.schedule(CHECK_DISK, () -> ifDiskHangs(work, action));
        } else {
            action.run();
        }
    }

    /**
     * Reads a range of a chunk from this node or any other that has a good copy.
     *
     * @param pin the file that the chunk is read for
     * @param verify whether the hash of the whole chunk is checked too
     */
    CompletableFuture<LentBuffer> readChunk(
            ChunkRef chunk, Pin pin, int offset, int length, boolean verify, Duration timeout) {
        return ownership(timeout)
                .thenCompose(ownership -> chunkHandoff.fetcher().fetch(chunk, pin, offset, length, verify, ownership));
    }

    /** One page of the registers in a bucket, see {@link Registers#list}. Thread-safe. */
    CompletableFuture<ListResult> list(
            String bucket, int shards, Fold fold, String after, int limit, boolean withPayload, Duration timeout) {
        return ownership(timeout)
                .thenCompose(known -> views.former().isHandingOver()
                        ? failedFuture(arriving())
                        : registers.list(bucket, shards, fold, after, limit, withPayload, timeout));
    }

    /** One page of a reserved bucket with the default number of shards, with payloads. */
    CompletableFuture<ListResult> listRecords(String bucket, String prefix, String after, int limit, Duration timeout) {
        return list(bucket, BucketRecord.DEFAULT_SHARDS, new Fold(prefix, ""), after, limit, true, timeout);
    }

    /**
     * All registers of a reserved bucket with one shard, with payloads. The timeout is for each page. Thread-safe.
     *
     * @param keep takes from an entry what stays in memory after its page
     */
    <T> CompletableFuture<List<T>> listAll(String bucket, Function<ListResult.Entry, T> keep, Duration timeout) {
        return listRest(bucket, "", keep, new ArrayList<>(), timeout);
    }

    private <T> CompletableFuture<List<T>> listRest(
            String bucket, String after, Function<ListResult.Entry, T> keep, List<T> found, Duration timeout) {
        return list(bucket, 1, new Fold("", ""), after, ListOptions.MAX_PAGE_SIZE, true, timeout)
                .thenCompose(page -> {
                    page.entries().forEach(entry -> found.add(keep.apply(entry)));
                    return page.more()
                            ? listRest(bucket, page.next().orElseThrow(), keep, found, timeout)
                            : completedFuture(List.copyOf(found));
                });
    }

    /**
     * The answer to a question about a file that is not here, while this node still hands over the files of its former
     * cluster.
     */
    static UnavailableException arriving() {
        return new UnavailableException(
                "this node has just moved to another cluster, where some of its files have yet to arrive. Try again soon");
    }

    /** The current ownership. Waits until the node has joined a cluster, but not longer than the timeout. Thread-safe. */
    CompletableFuture<Ownership> ownership(Duration timeout) {
        Optional<Ownership> now = views.ownership();
        if (now.isPresent()) {
            return completedFuture(now.get());
        }
        CompletableFuture<Ownership> known = views.whenKnown().thenApply(ownership -> ownership);
        String problem = "this node has not joined a cluster yet. Its health tells why";
        loop.schedule(timeout, () -> known.completeExceptionally(new UnavailableException(problem)));
        return known;
    }
}
