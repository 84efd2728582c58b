package io.keplerfs.files.admission;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.BufferPool;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * Lends chunk buffers to the uploads of a node. Their number is limited, so uploads of any size and any number cannot exhaust
 * the memory. Thread-safe.
 */
public final class ChunkBufferPool {
    private final int sizeBytes;

    private final Path directory;
    private final UploadWindow window;
    private final AsyncSemaphore permits;
    /** One permit for each buffer that may be replaced while slow owners still read it. */
    private final AsyncSemaphore replacements;

    private final ConcurrentLinkedQueue<ByteBuffer> idle = new ConcurrentLinkedQueue<>();

    /** @param directory for the bytes of slow uploads, which get no buffer */
    ChunkBufferPool(
            int sizeBytes, Path directory, UploadWindow window, AsyncSemaphore permits, AsyncSemaphore replacements) {
        this.sizeBytes = sizeBytes;
        this.directory = directory;
        this.window = window;
        this.permits = permits;
        this.replacements = replacements;
    }

    public int sizeBytes() {
        return sizeBytes;
    }

    /** An upload needs room in it before it asks for a buffer. */
    public UploadWindow window() {
        return window;
    }

    public Path directory() {
        return directory;
    }

    /** Completes with an empty buffer. Fails with {@link UnavailableException} if the uploads that hold them stall. */
    public CompletableFuture<ByteBuffer> acquire(Loop loop, UploadWait upload) {
        return permits.acquire(loop, upload).thenApply(permit -> {
            ByteBuffer buffer = idle.poll();
            return buffer == null ? BufferPool.SHARED.take(sizeBytes).bytes() : buffer.clear();
        });
    }

    /** Counts work that copies a chunk on the heap as one buffer, so that joins and puts share one limit of memory. */
    public <T> CompletableFuture<T> inTurn(Loop loop, Duration timeout, Supplier<CompletableFuture<T>> work) {
        return permits.inTurn(loop, new UploadWait(timeout, loop.nanoTime(), Patience.ENDLESS), work);
    }

    /** Notes that a chunk has become durable, so that the uploads that need a buffer wait on. */
    public void noteProgress(Loop loop) {
        permits.noteProgress(loop);
    }

    /** Whether an upload waits for a buffer. */
    public boolean isAwaited() {
        return permits.waitersPerPermit() > 0;
    }

    /** Whether several uploads wait for each buffer. */
    public boolean isCrowded() {
        return permits.waitersPerPermit() >= 4;
    }

    public void release(ByteBuffer buffer) {
        idle.add(buffer);
        permits.release();
    }

    /**
     * Lends a new buffer in place of this one, which is still read and then kept for the next replacement. If as many as the
     * pool has are replaced already, this one comes back when it is not read any more.
     */
    public void replace(ByteBuffer buffer, CompletableFuture<Void> unread) {
        if (!unread.isDone() && replacements.tryAcquire()) {
            permits.release();
            unread.thenRun(() -> {
                idle.add(buffer);
                replacements.release();
            });
        } else {
            unread.thenRun(() -> release(buffer));
        }
    }
}
