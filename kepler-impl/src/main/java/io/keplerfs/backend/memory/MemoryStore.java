package io.keplerfs.backend.memory;

import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.backend.memory.MemoryTables.StoredBytes;
import io.keplerfs.spi.ChunkRow.State;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps chunks and tables in maps, and loses them with the process.
 *
 * <p>The executor runs all calls one after the other, in their order. With a direct executor ({@code Runnable::run}) every
 * future is done when the call returns. A call inside a function or callback of the same store is the exception: it runs when
 * that one has ended. Two runs with the same calls give the same results to the last byte.
 */
public final class MemoryStore implements Store {
    private final NodeId nodeId;
    private final Executor sequential;
    private final LongSupplier wallMillis;

    // Confined to the sequential executor.
    private final MemoryTables tables;

    private volatile boolean closed;

    /**
     * @param nodeId id of the store's node
     * @param executor runs the calls and the callbacks, on any number of threads
     * @param wallMillis clock for the age of references and trash, in milliseconds since 1970. Used on the executor
     */
    public MemoryStore(NodeId nodeId, Executor executor, LongSupplier wallMillis) {
        this.nodeId = nodeId;
        this.wallMillis = wallMillis;
        this.sequential = MoreExecutors.newSequentialExecutor(executor);
        this.tables = new MemoryTables();
    }

    private MemoryStore(MemoryStore earlier) {
        this.nodeId = earlier.nodeId;
        this.wallMillis = earlier.wallMillis;
        this.sequential = earlier.sequential;
        this.tables = earlier.tables;
    }

    /** Returns an open store with the data of this one, for the next start of its node. */
    MemoryStore reopen() {
        return new MemoryStore(this);
    }

    @Override
    public NodeId nodeId() {
        return nodeId;
    }

    @Override
    public <T> CompletableFuture<T> write(Function<Transaction, T> function) {
        return enqueue(() -> {
            MemoryTransaction transaction = new MemoryTransaction(tables, wallMillis.getAsLong());
            boolean done = false;
            try {
                T result = function.apply(transaction);
                done = true;
                return result;
            } finally {
                transaction.end();
                if (!done) {
                    transaction.rollBack();
                }
            }
        });
    }

    @Override
    public <T> CompletableFuture<T> read(Function<Snapshot, T> query) {
        return enqueue(() -> {
            MemorySnapshot snapshot = new MemorySnapshot(tables);
            try {
                return query.apply(snapshot);
            } finally {
                snapshot.end();
            }
        });
    }

    @Override
    public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
        ByteBuffer view = bytes.duplicate();
        return enqueue(() -> {
                    ChunkId actual = ChunkId.of(view);
                    if (!actual.equals(id)) {
                        throw new IllegalArgumentException("chunk " + id + ": the " + view.remaining()
                                + " bytes given hash to " + actual + "; nothing was stored");
                    }
                    byte[] copy = new byte[view.remaining()];
                    view.get(copy);
                    if (live(id) == null) {
                        put(new StoredBytes(id, copy, State.LIVE, 0));
                    }
                    return true;
                })
                .thenAccept(done -> {});
    }

    @Override
    public CompletableFuture<ByteBuffer> readChunk(ChunkId id, int offset, ByteBuffer into, boolean verifyHash) {
        return enqueue(() -> {
            StoredBytes stored = live(id);
            if (stored == null) {
                throw new MissingChunkException(id, "not stored here");
            }
            int size = stored.bytes().length;
            if (offset < 0 || offset > size - into.remaining()) {
                throw new IllegalArgumentException(
                        "chunk " + id + " has " + size + " bytes, asked for " + into.remaining() + " from " + offset);
            }
            into.duplicate().put(stored.bytes(), offset, into.remaining());
            return into;
        });
    }

    @Override
    public CompletableFuture<Integer> collect(List<ChunkId> unneeded) {
        List<ChunkId> copy = List.copyOf(unneeded);
        return enqueue(() -> {
            MemorySnapshot snapshot = new MemorySnapshot(tables);
            int removed = 0;
            for (ChunkId id : copy) {
                StoredBytes stored = snapshot.pins(id).isEmpty() ? live(id) : null;
                if (stored != null) {
                    tables.chunks.put(id, stored.in(State.TRASH, wallMillis.getAsLong()));
                    count(-1, -stored.bytes().length);
                    removed++;
                }
            }
            return removed;
        });
    }

    @Override
    public CompletableFuture<Boolean> restore(ChunkId id) {
        return enqueue(() -> {
            StoredBytes stored = tables.chunks.get(id);
            if (stored == null || stored.isLive()) {
                return false;
            }
            put(stored.in(State.LIVE, 0));
            return true;
        });
    }

    @Override
    public CompletableFuture<Integer> purge(long trashedUntilMillis) {
        return enqueue(() -> {
            int before = tables.chunks.size();
            tables.chunks.values().removeIf(chunk -> !chunk.isLive() && chunk.sinceMillis() <= trashedUntilMillis);
            return before - tables.chunks.size();
        });
    }

    /** Finds nothing, because there are no files that could differ from the rows. */
    @Override
    public CompletableFuture<Integer> reconcile(int slice) {
        return CompletableFuture.completedFuture(0);
    }

    private @Nullable StoredBytes live(ChunkId id) {
        StoredBytes stored = tables.chunks.get(id);
        return stored != null && stored.isLive() ? stored : null;
    }

    private void put(StoredBytes live) {
        tables.chunks.put(live.id(), live);
        count(1, live.bytes().length);
        MemoryTransaction transaction = new MemoryTransaction(tables, wallMillis.getAsLong());
        transaction.updateUnreferencedSince(live.id());
    }

    private void count(int chunks, long bytes) {
        Usage usage = tables.usage;
        tables.usage = new Usage(usage.chunks() + chunks, usage.chunkBytes() + bytes, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    @Override
    public Usage usage() {
        return tables.usage.withRegisterBytes(tables.registerBytes.get());
    }

    @Override
    public Optional<String> failed() {
        return Optional.empty();
    }

    /** Lets earlier calls finish on the executor. Later calls fail. */
    @Override
    public void close() {
        closed = true;
    }

    private <T> CompletableFuture<T> enqueue(Callable<T> work) {
        if (closed) {
            return CompletableFuture.failedFuture(new IOException("store of " + nodeId + " is closed"));
        }
        CompletableFuture<T> future = new CompletableFuture<>();
        sequential.execute(() -> {
            try {
                future.complete(work.call());
            } catch (Throwable thrown) {
                future.completeExceptionally(thrown);
            }
        });
        return future;
    }
}
