package io.keplerfs.files;

import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.replication.ChunkRef;
import io.keplerfs.replication.ChunkWrite;
import io.keplerfs.replication.ReplicationQueue;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import io.keplerfs.view.Ownership;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores the chunks of one put. Reads the caller's stream into pooled buffers, hashes each on a worker while the next one is
 * filled, and sends several at a time to their owners. Confined to the loop. Blocks no thread but the one that reads the
 * stream.
 */
final class Upload {
    /** Chunks that were read and are not yet durable. Enough to overlap hashing, network and fsyncs. */
    private static final int WINDOW = 6;
    /** A stream that needs longer for a chunk is slow. */
    private static final Duration LONGEST_FILL = Duration.ofSeconds(1);
    /** Time between two looks at how full a buffer is. */
    private static final Duration CHECK_FILL = Duration.ofMillis(100);
    /** Most chunks in memory for which a last copy is still awaited. */
    private static final int MOST_PENDING = 1000;
    /** Most chunk ids in the manifest itself. A longer list goes into index chunks. */
    static final int MOST_DIRECT_IDS = 1000;
    /** Chunk ids per index chunk: 256 KiB, the hashes of 32 GiB of data. */
    static final int IDS_PER_INDEX = 8192;

    private final NodeContext node;
    private final Pin pin;
    private final PutOptions options;
    private final Function<ByteBuffer, ChunkId> hash;
    private final ChunkIdList dataIds = new ChunkIdList();
    private final Deque<Piece> window = new ArrayDeque<>();
    private final List<CompletableFuture<Void>> senders = new ArrayList<>();
    private final List<PendingCopy> pending = new ArrayList<>();
    private final List<ChunkRef> indexChunks = new ArrayList<>();
    private final Set<NodeId> hintedOwners = new TreeSet<>();
    private CompletableFuture<Void> hintsDurable = CompletableFuture.completedFuture(null);
    private final Set<NodeId> owners = new TreeSet<>();
    private final CompletableFuture<Manifest> stored = new CompletableFuture<>();
    /** Whether the stream was slow and had to give its buffer back. Its next chunk then begins without one. */
    private boolean slow;

    private long sizeBytes;
    private int fewestCopies = Integer.MAX_VALUE;
    /** Stage of ownership when the first chunk was sent. */
    private long firstStage = Long.MAX_VALUE;

    /** One chunk from the moment it was read until it is durable. */
    private record Piece(CompletableFuture<ChunkWrite> write, CompletableFuture<ChunkId> id, int bytes) {}

    private record PendingCopy(ChunkRef chunk, ChunkWrite write) {}

    Upload(NodeContext node, VersionId id, String bucket, String key, PutOptions options) {
        this(node, id, bucket, key, options, ChunkId::of);
    }

    /** @param hash runs on a worker. Tests replace it, because they cannot hash a terabyte */
    Upload(
            NodeContext node,
            VersionId id,
            String bucket,
            String key,
            PutOptions options,
            Function<ByteBuffer, ChunkId> hash) {
        this.node = node;
        this.pin = new Pin(id, bucket, key);
        this.options = options;
        this.hash = hash;
    }

    /**
     * Stores the stream to its end. Completes when every chunk is as durable as asked for. Thread-safe. Called once.
     */
    CompletableFuture<Manifest> store(UploadSource source) {
        source.onCancel(this::fail);
        node.loop().execute(() -> readNext(source));
        return stored;
    }

    /** Stops reading and sending. Requests that are under way end by themselves. Thread-safe. */
    private void fail(@Nullable Throwable why) {
        stored.completeExceptionally(
                why == null ? new IllegalStateException("the upload failed for an unknown reason") : why);
    }

    private boolean hasEnded() {
        return stored.isDone();
    }

    private void readNext(UploadSource source) {
        if (window.size() >= WINDOW) {
            awaitFirst(dataIds, () -> readNext(source));
        } else if ((slow || isUnprovenInCrowd(source)) && !hasEnded()) {
            read(new IncomingChunk(node, null), source);
        } else {
            withBuffer(buffer -> read(new IncomingChunk(node, buffer), source));
        }
    }

    /**
     * It takes a moment to find out that a stream is slow, and hundreds of such moments would hold up all other uploads. So a new
     * stream of the gateway joins a long queue for buffers only with a whole chunk.
     */
    private boolean isUnprovenInCrowd(UploadSource source) {
        return source.isPushed()
                && sizeBytes == 0
                && node.limits().uploadBuffers().isCrowded()
                && IncomingChunk.canUseFile(node);
    }

    private void withBuffer(Consumer<ByteBuffer> use) {
        node.loop().when(node.limits().uploadBuffers().acquire(node.loop(), options.timeout()), (buffer, failure) -> {
            if (buffer == null) {
                fail(failure);
            } else if (hasEnded()) {
                node.limits().uploadBuffers().release(buffer);
            } else {
                use.accept(buffer);
            }
        });
    }

    private void read(IncomingChunk chunk, UploadSource source) {
        long begunNanos = node.loop().nanoTime();
        CompletableFuture<@Nullable ByteBuffer> read =
                source.fill(chunk, node.limits().chunkSizeBytes());
        if (source.mayBlock()) {
            checkSpeed(chunk, begunNanos, read);
        }
        read.whenComplete((buffer, failure) -> {
            if (failure == null) {
                node.loop().execute(() -> {
                    slow = buffer == null && node.loop().nanoTime() - begunNanos > LONGEST_FILL.toNanos();
                    if (buffer == null) {
                        load(chunk, source);
                    } else {
                        filled(buffer, source);
                    }
                });
            } else {
                // Not on the loop: the stream may have failed because the node was closed, and the loop with it.
                chunk.close();
                fail(failure);
            }
        });
    }

    /** Takes the buffer from a slow stream when another upload waits for one. */
    private void checkSpeed(IncomingChunk chunk, long begunNanos, CompletableFuture<?> read) {
        node.loop().schedule(CHECK_FILL, () -> {
            if (!read.isDone()) {
                double share = (double) (node.loop().nanoTime() - begunNanos) / LONGEST_FILL.toNanos();
                node.workers().spooling().execute(() -> {
                    try {
                        if (chunk.keepsBuffer(share * node.limits().chunkSizeBytes())) {
                            checkSpeed(chunk, begunNanos, read);
                        }
                    } catch (UnavailableException broken) {
                        fail(broken);
                    }
                });
            }
        });
    }

    /** Gets a buffer for a chunk that a slow stream has completed in a file. */
    private void load(IncomingChunk chunk, UploadSource source) {
        CompletableFuture<ByteBuffer> loaded = node.limits()
                .uploadBuffers()
                .acquire(node.loop(), options.timeout())
                .thenApplyAsync(chunk::load, node.workers().spooling());
        loaded.whenCompleteAsync(
                (buffer, failure) -> chunk.close(), node.workers().spooling());
        node.loop().when(loaded, (buffer, failure) -> {
            if (buffer == null) {
                fail(failure);
            } else {
                filled(buffer, source);
            }
        });
    }

    private void filled(ByteBuffer buffer, UploadSource source) {
        boolean last = buffer.limit() < buffer.capacity();
        if (hasEnded() || !buffer.hasRemaining()) {
            node.limits().uploadBuffers().release(buffer);
        } else {
            sizeBytes += buffer.limit();
            send(buffer);
        }
        if (last) {
            awaitAll(dataIds, this::describe);
        } else {
            readNext(source);
        }
    }

    private void send(ByteBuffer buffer) {
        int bytes = buffer.remaining();
        CompletableFuture<ChunkId> id = CompletableFuture.supplyAsync(
                () -> hash.apply(buffer), node.workers().hashing());
        CompletableFuture<ChunkWrite> write = id.thenCombine(
                        node.ownership(options.timeout()), (hash, ownership) -> start(hash, buffer, ownership))
                .thenCompose(started -> started);
        CompletableFuture<Void> sent = write.thenCompose(ChunkWrite::finished).handle((done, failure) -> null);
        write.thenCompose(ChunkWrite::awaited)
                .whenComplete((done, failure) -> node.limits().uploadBuffers().replace(buffer, sent));
        senders.removeIf(CompletableFuture::isDone);
        senders.add(sent);
        window.add(new Piece(write, id, bytes));
    }

    private CompletableFuture<ChunkWrite> start(ChunkId id, ByteBuffer bytes, Ownership ownership) {
        CompletableFuture<ChunkWrite> started = new CompletableFuture<>();
        node.loop().execute(() -> {
            firstStage = Math.min(firstStage, ownership.stage());
            started.complete(node.chunkWriter().write(id, bytes, pin, options.durability(), ownership));
        });
        return started;
    }

    /** Waits until the oldest chunk in the window is durable, and records which owners have it. */
    private void awaitFirst(ChunkIdList list, Runnable then) {
        Piece piece = window.remove();
        CompletableFuture<ChunkWrite> durable =
                piece.write().thenCompose(write -> write.durable().thenApply(enough -> write));
        node.loop().when(durable, (write, failure) -> {
            if (write == null) {
                fail(failure);
            } else if (!hasEnded()) {
                ChunkId id = piece.id().join();
                note(new ChunkRef(id, piece.bytes()), write);
                list.add(id);
                then.run();
            }
        });
    }

    private void awaitAll(ChunkIdList list, Runnable then) {
        if (window.isEmpty()) {
            then.run();
        } else {
            awaitFirst(list, () -> awaitAll(list, then));
        }
    }

    private void note(ChunkRef chunk, ChunkWrite write) {
        Set<NodeId> acked = write.acked();
        owners.addAll(acked);
        owners.addAll(write.lacking());
        fewestCopies = Math.min(fewestCopies, acked.size());
        if (!write.lacking().isEmpty()) {
            pending.add(new PendingCopy(chunk, write));
        }
        if (pending.size() >= MOST_PENDING) {
            flushPending();
        }
    }

    /** Completes with the manifest. Stores index chunks first if the list of chunk ids is too long for it. */
    private void describe() {
        int chunkSize = node.limits().chunkSizeBytes();
        if (dataIds.count() <= MOST_DIRECT_IDS) {
            complete(new Manifest.Chunks(chunkSize, dataIds.ids(0, dataIds.count())));
        } else {
            describe(0, Math.min(IDS_PER_INDEX, chunkSize / ChunkId.BYTES), new ChunkIdList());
        }
    }

    private void complete(Manifest.Content content) {
        stored.complete(Manifest.of(pin.upload(), sizeBytes, node.loop(), options, content));
    }

    private void describe(int from, int idsPerIndex, ChunkIdList indexIds) {
        if (from >= dataIds.count()) {
            complete(new Manifest.Tree(node.limits().chunkSizeBytes(), idsPerIndex, indexIds.ids(0, indexIds.count())));
            return;
        }
        withBuffer(buffer -> {
            int bytes = buffer.put(dataIds.ids(from, Math.min(from + idsPerIndex, dataIds.count())))
                    .flip()
                    .remaining();
            send(buffer);
            awaitAll(indexIds, () -> {
                indexChunks.add(new ChunkRef(indexIds.id(indexIds.count() - 1), bytes));
                describe(from + idsPerIndex, idsPerIndex, indexIds);
            });
        });
    }

    /**
     * Queues hints for the chunks that slow owners still lack, so that the list stays short for files of any size. Most slow
     * owners have caught up before. If the upload is abandoned later, its references are released at these owners too.
     */
    private void flushPending() {
        pending.removeIf(copy -> copy.write().lacking().isEmpty());
        if (pending.size() >= MOST_PENDING / 2) {
            queue(pendingHints());
            pending.clear();
        }
    }

    private void queue(List<QueueRow> tasks) {
        hintsDurable = CompletableFuture.allOf(
                hintsDurable, node.durableUnlessDiskHangs(node.queue().add(tasks)));
        tasks.forEach(task -> hintedOwners.add(task.target()));
    }

    private List<QueueRow> pendingHints() {
        List<QueueRow> tasks = new ArrayList<>();
        for (PendingCopy copy : pending) {
            Set<NodeId> lacking = copy.write().lacking();
            int have = copy.write().acked().size();
            Priority priority = Priority.ofCopiesLeft(have, have + lacking.size());
            tasks.addAll(node.chunkHandoff().hints(copy.chunk(), pin, lacking, priority, "slow or down at upload"));
        }
        return tasks;
    }

    /** The owners whose hints are durable. Called after {@link #hints}. */
    Set<NodeId> hintedOwners() {
        return hintedOwners;
    }

    /**
     * Hints that bring every owner the chunks it still lacks. If ownership has moved since the first chunk, every new owner
     * gets a hint for every chunk. An owner that has the chunk refuses the copy. Completes with the hints for the transaction
     * that ends the upload, when all others are durable. That transaction must stay short.
     */
    CompletableFuture<List<QueueRow>> hints() {
        CompletableFuture<CompletableFuture<List<QueueRow>>> tasks = new CompletableFuture<>();
        node.loop().execute(() -> {
            List<QueueRow> last = hintsNow();
            if (last.size() > ReplicationQueue.ADDED_TOGETHER) {
                queue(last);
                tasks.complete(hintsDurable.thenApply(durable -> List.of()));
            } else {
                tasks.complete(hintsDurable.thenApply(durable -> last));
            }
        });
        return tasks.thenCompose(durable -> durable);
    }

    private List<QueueRow> hintsNow() {
        List<QueueRow> tasks = pendingHints();
        Ownership now = node.views().ownership().orElse(null);
        if (now != null && now.stage() != firstStage) {
            List<ChunkRef> all = new ArrayList<>(indexChunks);
            for (int i = 0; i < dataIds.count(); i++) {
                all.add(dataIds.ref(i, node.limits().chunkSizeBytes(), sizeBytes));
            }
            for (ChunkRef chunk : all) {
                List<NodeId> newOwners =
                        now.newest().ring().owners(now.newest().ring().partitionOf(chunk.id()));
                tasks.addAll(node.chunkHandoff()
                        .hints(chunk, pin, newOwners, Priority.MOVE, "ownership moved during the upload"));
            }
        }
        return tasks;
    }

    Pin pin() {
        return pin;
    }

    /** What {@link #store} has completed with. */
    Manifest manifest() {
        return stored.join();
    }

    Set<NodeId> owners() {
        return owners;
    }

    /** Number of fsynced copies of the chunk that has the fewest. */
    int fewestCopies() {
        return fewestCopies;
    }

    /** Completes when no chunk is under way any more. Called after the upload was stored or has failed. Thread-safe. */
    CompletableFuture<Void> sendersDone() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        node.loop()
                .execute(() -> CompletableFuture.allOf(senders.toArray(CompletableFuture[]::new))
                        .thenAccept(done::complete));
        return done;
    }
}
