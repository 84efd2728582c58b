package io.keplerfs.files.content;

import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.replication.ChunkWrite;
import io.keplerfs.cluster.replication.HashedChunk;
import io.keplerfs.files.admission.ChunkBufferPool;
import io.keplerfs.files.admission.UploadWait;
import io.keplerfs.files.admission.UploadWindow;
import io.keplerfs.files.context.IncomingChunk;
import io.keplerfs.files.context.LocalDisk;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a put into chunks. Reads the caller's stream into pooled buffers, hashes each on a worker while the next one is
 * filled, and sends several at a time to their owners. Confined to the loop. Blocks no thread but the one that reads the
 * stream.
 */
public final class StreamChunker {
    /** Chunks that were read and are not yet durable. Enough to overlap hashing, network and fsyncs. */
    private static final int WINDOW = 6;
    /** A stream that needs longer for a chunk is slow. */
    private static final Duration LONGEST_FILL = Duration.ofSeconds(1);
    /** Time between two looks at how full a buffer is. */
    private static final Duration CHECK_FILL = Duration.ofMillis(100);

    /** Most chunk ids in the manifest itself. A longer list goes into index chunks. */
    public static final int MOST_DIRECT_IDS = 1000;
    /** Chunk ids per index chunk: 256 KiB, the hashes of 32 GiB of data. */
    public static final int IDS_PER_INDEX = 8192;

    private final Loop loop;
    private final LocalDisk disk;
    private final NodeContext.Workers workers;
    private final ChunkBufferPool buffers;
    private final Upload upload;
    private final PutOptions options;
    private final UploadSource source;
    private final UploadWait wait;
    private final UploadWindow.Place place;
    private final Function<ByteBuffer, HashedChunk> hash;

    /** The ids of the chunks in their order: 32 bytes each, 8 MB for a terabyte. */
    private final WireWriter dataIds = new WireWriter();

    private final Deque<SentChunk> window = new ArrayDeque<>();

    private final CompletableFuture<Manifest> stored = new CompletableFuture<>();
    /** Whether the stream was slow and had to give its buffer back. Its next chunk then begins without one. */
    private boolean slow;

    private long sizeBytes;

    /** One chunk from the moment it was read until it is durable. */
    private record SentChunk(CompletableFuture<ChunkWrite> write, CompletableFuture<HashedChunk> hashed, int bytes) {}

    /** @param hash runs on a worker. Tests replace it, because they cannot hash a terabyte */
    public StreamChunker(NodeContext node, Upload upload, UploadSource source, Function<ByteBuffer, HashedChunk> hash) {
        this.loop = node.loop();
        this.disk = node.disk();
        this.workers = node.workers();
        this.buffers = node.uploadBuffers();
        this.upload = upload;
        this.options = upload.options();
        this.source = source;
        this.wait = source.call().uploadWait(options.timeout());
        this.place = buffers.window().enter(loop, options, wait, source::readBytes);
        this.hash = hash;
    }

    /**
     * Stores the stream to its end. Completes when every chunk is as durable as asked for. Thread-safe. Called once.
     */
    public CompletableFuture<Manifest> store() {
        source.call().onCancel(this::fail);
        loop.when(stored, (manifest, failure) -> place.leave());
        loop.execute(this::readNext);
        return stored;
    }

    /** Stops reading and sending. Requests that are under way end by themselves. Thread-safe. */
    private void fail(Throwable why) {
        stored.completeExceptionally(why);
    }

    /** Goes on with the result of the step on the loop, or fails the upload. */
    private <T> void after(CompletableFuture<T> step, Consumer<T> next) {
        loop.when(step, (result, failure) -> {
            if (result != null) {
                next.accept(result);
            } else {
                stored.completeExceptionally(failure);
            }
        });
    }

    private void readNext() {
        if (window.size() >= WINDOW) {
            awaitFirst(dataIds, this::readNext);
        } else if (!stored.isDone()) {
            after(place.awaitRoom(), admitted -> readAdmitted());
        }
    }

    private void readAdmitted() {
        if ((slow || isUnprovenInCrowd()) && !stored.isDone()) {
            read(new IncomingChunk(disk, buffers, null));
        } else {
            withBuffer(buffer -> read(new IncomingChunk(disk, buffers, buffer)));
        }
    }

    /**
     * It takes a moment to find out that a stream is slow, and hundreds of such moments would hold up all other uploads. So a new
     * stream of the gateway joins a long queue for buffers only with a whole chunk.
     */
    private boolean isUnprovenInCrowd() {
        return source.isPushed() && sizeBytes == 0 && buffers.isCrowded() && IncomingChunk.canUseFile(disk, buffers);
    }

    private void withBuffer(Consumer<ByteBuffer> use) {
        after(buffers.acquire(loop, wait), buffer -> {
            if (stored.isDone()) {
                buffers.release(buffer);
            } else {
                use.accept(buffer);
            }
        });
    }

    private void read(IncomingChunk chunk) {
        long begunNanos = loop.nanoTime();
        place.beginRead();
        CompletableFuture<@Nullable ByteBuffer> read = source.fill(chunk, buffers.sizeBytes());
        if (source.mayBlock()) {
            checkSpeed(chunk, begunNanos, read);
        }
        read.whenComplete((buffer, failure) -> {
            if (failure == null) {
                loop.execute(() -> {
                    place.endRead();
                    slow = buffer == null && loop.nanoTime() - begunNanos > LONGEST_FILL.toNanos();
                    if (buffer == null) {
                        load(chunk);
                    } else {
                        filled(buffer);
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
        loop.schedule(CHECK_FILL, () -> {
            if (!read.isDone()) {
                double share = (double) (loop.nanoTime() - begunNanos) / LONGEST_FILL.toNanos();
                workers.spooling().execute(() -> {
                    try {
                        if (chunk.keepsBuffer(share * buffers.sizeBytes())) {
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
    private void load(IncomingChunk chunk) {
        CompletableFuture<ByteBuffer> loaded =
                buffers.acquire(loop, wait).thenApplyAsync(chunk::load, workers.spooling());
        loaded.whenCompleteAsync((buffer, failure) -> chunk.close(), workers.spooling());
        after(loaded, buffer -> filled(buffer));
    }

    private void filled(ByteBuffer buffer) {
        boolean last = buffer.limit() < buffer.capacity();
        if (stored.isDone() || !buffer.hasRemaining()) {
            buffers.release(buffer);
        } else {
            int bytes = buffer.limit();
            sizeBytes += bytes;
            place.sent(bytes, send(buffer).thenCompose(ChunkWrite::durable));
        }
        if (last) {
            place.leave();
            awaitAll(dataIds, this::describe);
        } else {
            readNext();
        }
    }

    private CompletableFuture<ChunkWrite> send(ByteBuffer buffer) {
        int bytes = buffer.remaining();
        CompletableFuture<HashedChunk> hashed =
                CompletableFuture.supplyAsync(() -> hash.apply(buffer), workers.hashing());
        CompletableFuture<ChunkWrite> write = upload.send(hashed, buffer);
        CompletableFuture<Void> sent = write.thenCompose(ChunkWrite::finished).handle((done, failure) -> null);
        write.thenCompose(ChunkWrite::awaited).whenComplete((done, failure) -> buffers.replace(buffer, sent));

        write.thenCompose(ChunkWrite::durable).thenRun(() -> buffers.noteProgress(loop));
        window.add(new SentChunk(write, hashed, bytes));
        return write;
    }

    /** Waits until the oldest chunk in the window is durable, and records which owners have it. */
    private void awaitFirst(WireWriter list, Runnable then) {
        SentChunk chunk = window.remove();
        after(chunk.write().thenCompose(write -> write.durable().thenApply(enough -> write)), write -> {
            if (!stored.isDone()) {
                ChunkId id = chunk.hashed().join().id();
                upload.note(new ChunkRef(id, chunk.bytes()), write);
                list.chunk(id);
                then.run();
            }
        });
    }

    private void awaitAll(WireWriter list, Runnable then) {
        if (window.isEmpty()) {
            then.run();
        } else {
            awaitFirst(list, () -> awaitAll(list, then));
        }
    }

    /** Completes with the manifest. Stores index chunks first if the list of chunk ids is too long for it. */
    private void describe() {
        int chunkSize = buffers.sizeBytes();
        if (dataIds.size() <= loop.thresholds().directChunks(MOST_DIRECT_IDS) * ChunkId.BYTES) {
            complete(new Manifest.Chunks(chunkSize, dataIds.toBytes()));
        } else {
            describe(0, Math.min(IDS_PER_INDEX, chunkSize / ChunkId.BYTES), new WireWriter());
        }
    }

    private void complete(Manifest.Content content) {
        stored.complete(Manifest.of(upload.pin().upload(), sizeBytes, loop, options, content));
    }

    private void describe(int from, int idsPerIndex, WireWriter indexIds) {
        if (from == dataIds.size()) {
            complete(new Manifest.Tree(buffers.sizeBytes(), idsPerIndex, indexIds.toBytes()));
            return;
        }
        int length = Math.min(idsPerIndex * ChunkId.BYTES, dataIds.size() - from);
        withBuffer(buffer -> {
            send(buffer.put(dataIds.toBuffer().slice(from, length)).flip());
            awaitAll(indexIds, () -> describe(from + length, idsPerIndex, indexIds));
        });
    }
}
