package com.example.plugins;

import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Times the transactions and the chunk operations of a store. All other calls pass through. */
public final class MeteredStore extends ForwardingStore {
    private final MeterRegistry meters;

    public MeteredStore(Store delegate, MeterRegistry meters) {
        super(delegate);
        this.meters = meters;
    }

    @Override
    public <T> CompletableFuture<T> write(Function<Transaction, T> transaction) {
        return timed("transaction", () -> super.write(transaction));
    }

    @Override
    public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
        return timed("write", () -> super.writeChunk(id, bytes));
    }

    /** The node that has cut a file into chunks stores its own copies this way. */
    @Override
    public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
        return timed("write", () -> super.writeHashedChunk(id, bytes));
    }

    @Override
    public CompletableFuture<ByteBuffer> readChunk(ChunkId id, int offset, ByteBuffer into, boolean verifyHash) {
        return timed("read", () -> super.readChunk(id, offset, into, verifyHash));
    }

    private <T> CompletableFuture<T> timed(String operation, Supplier<CompletableFuture<T>> call) {
        Timer.Sample sample = Timer.start(meters);
        return call.get()
                .whenComplete((result, failure) -> sample.stop(meters.timer(
                        "store.calls", "operation", operation, "outcome", failure == null ? "ok" : "failed")));
    }
}
