package io.keplerfs.spi;

import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Passes every call to another store. Extend it, override what you want to watch or change, and give it to {@link
 * io.keplerfs.KeplerOptions.Builder#wrapStore}. An override keeps the rules of {@link Store} on threads and blocking.
 *
 * <p>Default methods are passed on too, also those that later releases add. So an override of {@link #writeChunk} does not see
 * {@link #writeHashedChunk}, which gets most new chunks. One of {@link #read} sees neither {@link #readRegister} nor {@link
 * #readSummary}.
 *
 * <p>Chunks are read by {@code readChunk}, and metadata and small files change in {@code write}. Do not change the bytes of a chunk,
 * which the store checks against their hash. Compress or encrypt them in a {@link ChunkStorage}.
 *
 * <p>The node wraps its store at each start, and closes the wrapper when it stops. It warns of a wrapper that does not forward every
 * default method, because some of those repair damaged rows or record the format level.
 */
public abstract class ForwardingStore implements Store {
    private final Store delegate;

    protected ForwardingStore(Store delegate) {
        this.delegate = Objects.requireNonNull(delegate, "delegate");
    }

    /** The store that gets the calls. */
    protected final Store delegate() {
        return delegate;
    }

    @Override
    public NodeId nodeId() {
        return delegate.nodeId();
    }

    @Override
    public <T> CompletableFuture<T> write(Function<Transaction, T> transaction) {
        return delegate.write(transaction);
    }

    @Override
    public <T> CompletableFuture<T> read(Function<Snapshot, T> query) {
        return delegate.read(query);
    }

    @Override
    public <T> CompletableFuture<T> readRegister(RegisterKey key, boolean withValue, Function<Snapshot, T> query) {
        return delegate.readRegister(key, withValue, query);
    }

    @Override
    public <T> CompletableFuture<T> readSummary(RegisterKey key, Function<Snapshot, T> query) {
        return delegate.readSummary(key, query);
    }

    @Override
    public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
        return delegate.writeChunk(id, bytes);
    }

    @Override
    public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
        return delegate.writeHashedChunk(id, bytes);
    }

    @Override
    public CompletableFuture<ByteBuffer> readChunk(ChunkId id, int offset, ByteBuffer into, boolean verifyHash) {
        return delegate.readChunk(id, offset, into, verifyHash);
    }

    @Override
    public CompletableFuture<Boolean> isWhole(ChunkId chunk) {
        return delegate.isWhole(chunk);
    }

    @Override
    public CompletableFuture<Integer> collect(List<ChunkId> chunks) {
        return delegate.collect(chunks);
    }

    @Override
    public CompletableFuture<Boolean> restore(ChunkId chunk) {
        return delegate.restore(chunk);
    }

    @Override
    public CompletableFuture<Integer> purge(long trashedUntilMillis) {
        return delegate.purge(trashedUntilMillis);
    }

    @Override
    public CompletableFuture<Integer> reconcile(int slice) {
        return delegate.reconcile(slice);
    }

    @Override
    public Optional<Compression> compression() {
        return delegate.compression();
    }

    @Override
    public CompletableFuture<List<ChunkId>> chunksToCompress(long storedUntilMillis, int limit) {
        return delegate.chunksToCompress(storedUntilMillis, limit);
    }

    @Override
    public CompletableFuture<Integer> compress(ChunkId chunk) {
        return delegate.compress(chunk);
    }

    @Override
    public CompletableFuture<Optional<String>> checkTables() {
        return delegate.checkTables();
    }

    @Override
    public CompletableFuture<List<RegisterRow>> damagedRegisters() {
        return delegate.damagedRegisters();
    }

    @Override
    public CompletableFuture<Boolean> restoreDamaged(RegisterKey key, Ballot accepted, byte[] value) {
        return delegate.restoreDamaged(key, accepted, value);
    }

    @Override
    public CompletableFuture<Boolean> replaceDamaged(RegisterRow row) {
        return delegate.replaceDamaged(row);
    }

    @Override
    public long damagedRows() {
        return delegate.damagedRows();
    }

    @Override
    public long quarantinedChunks() {
        return delegate.quarantinedChunks();
    }

    @Override
    public boolean awaitsRepair() {
        return delegate.awaitsRepair();
    }

    @Override
    public CompletableFuture<Void> markFormatLevel(int level) {
        return delegate.markFormatLevel(level);
    }

    @Override
    public void compact() {
        delegate.compact();
    }

    @Override
    public Usage usage() {
        return delegate.usage();
    }

    @Override
    public Optional<String> failed() {
        return delegate.failed();
    }

    @Override
    public Optional<String> outage() {
        return delegate.outage();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
