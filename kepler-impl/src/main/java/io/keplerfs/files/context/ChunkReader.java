package io.keplerfs.files.context;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.cluster.replication.ChunkFetcher;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.spi.Pin;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Reads chunks from this node or any other that has a good copy. Thread-safe. */
public record ChunkReader(Loop loop, Views views, ChunkFetcher fetcher, NodeBudget budget) {
    /**
     * Reads a range of a chunk.
     *
     * @param pin the file that the chunk is read for
     * @param verify whether the hash of the whole chunk is checked too
     */
    public CompletableFuture<LentBuffer> read(
            ChunkRef chunk, Pin pin, int offset, int length, boolean verify, Duration timeout) {
        return views.awaitOwnership(timeout)
                .thenCompose(known -> fetcher.fetch(chunk, pin, offset, length, verify, known));
    }

    /** See {@link ChunkFetcher#fetchWhole}. */
    public CompletableFuture<ChunkFetcher.Copy> fetchWhole(ChunkRef chunk, Pin pin, Duration timeout) {
        return views.awaitOwnership(timeout).thenCompose(known -> fetcher.fetchWhole(chunk, pin, known));
    }

    /** The same, and copies the bytes to the heap. */
    public CompletableFuture<ByteBuffer> readWhole(ChunkRef chunk, Pin pin, Duration timeout) {
        return fetchWhole(chunk, pin, timeout).thenApply(copy -> copy.bytes().copyAndRelease());
    }
}
