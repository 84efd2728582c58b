package io.keplerfs.backend.tcp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.spi.Message;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory for received request bodies over all peers, and borrows it from a {@link BufferPool}. Requests are served in order, so that
 * a large body gets its turn. Thread-safe.
 */
final class BodyPool {
    /** Keeps two cores and a disk busy with chunks of 4 MiB. */
    private static final long MAX_BYTES = 128L << 20;
    /** A share of the heap that the host application does not notice. */
    private static final int SHARE_OF_HEAP = 8;

    private static final long CHECK_MILLIS = 100;

    private final TransportContext context;
    private final BufferPool memory;
    private final long budgetBytes;

    @GuardedBy("this")
    private final Queue<Object> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private long usedBytes;

    @GuardedBy("this")
    private long trimmedNanos;

    BodyPool(TransportContext context, BufferPool memory, long budgetBytes) {
        this.memory = memory;
        this.trimmedNanos = context.now();
        this.context = context;
        this.budgetBytes = budgetBytes;
    }

    /** Returns the budget for a heap of this size. */
    static long budgetFor(long maxHeapBytes) {
        return Math.min(MAX_BYTES, maxHeapBytes / SHARE_OF_HEAP);
    }

    /**
     * Waits until a body fits into the budget. A body larger than the whole budget waits until it is alone.
     *
     * @param cancelled returns whether the body is no longer needed; checked several times per second
     * @return null if it was cancelled
     */
    @Nullable
    Buffer take(int length, BooleanSupplier cancelled) throws InterruptedException {
        if (length == 0) {
            return unpooled(0);
        }
        synchronized (this) {
            if (!awaitTurn(length, cancelled)) {
                return null;
            }
            usedBytes += length;
        }
        try {
            return new Buffer(memory.take(length), length);
        } catch (OutOfMemoryError failure) {
            reclaim(length);
            throw failure;
        }
    }

    /** Allocates memory outside of the budget, for lanes with small messages. */
    Buffer unpooled(int length) {
        return new Buffer(LentBuffer.unpooled(ByteBuffer.allocate(length)), 0);
    }

    private synchronized boolean awaitTurn(int size, BooleanSupplier cancelled) throws InterruptedException {
        Object ticket = new Object();
        waiting.add(ticket);
        try {
            while (waiting.peek() != ticket || (usedBytes > 0 && usedBytes + size > budgetBytes)) {
                if (cancelled.getAsBoolean()) {
                    return false;
                }
                wait(CHECK_MILLIS);
            }
            return true;
        } finally {
            waiting.remove(ticket);
            notifyAll();
        }
    }

    private synchronized void reclaim(int size) {
        usedBytes -= size;
        notifyAll();
    }

    /** Returns the bytes that are in use. */
    synchronized long usedBytes() {
        return usedBytes;
    }

    /** Gives up the free memory, at most once in this time. */
    synchronized void trim(Duration interval) {
        if (context.passed(interval, trimmedNanos)) {
            trimmedNanos = context.now();
            memory.trim();
        }
    }

    /** The memory of one body, from its first byte until its answer was sent. Only the first release counts. Thread-safe. */
    final class Buffer {
        private final LentBuffer lent;
        private final int size;
        private final AtomicBoolean back = new AtomicBoolean();

        private Buffer(LentBuffer lent, int size) {
            this.lent = lent;
            this.size = size;
        }

        ByteBuffer bytes() {
            return lent.bytes().duplicate();
        }

        /** Returns whether the answer may contain this body. Then the body is needed until the answer was sent. */
        boolean isPartOf(Message answer) {
            return mayShareMemory(answer.head()) || mayShareMemory(answer.body());
        }

        // Only the identity of the array matters, not the position in it.
        @SuppressWarnings("ByteBufferBackingArray")
        private boolean mayShareMemory(ByteBuffer buffer) {
            return buffer.hasArray()
                    ? lent.bytes().hasArray() && buffer.array() == lent.bytes().array()
                    : buffer.hasRemaining();
        }

        /** Returns the memory to the pool. The next body may overwrite it. */
        void release() {
            if (back.compareAndSet(false, true) && size > 0) {
                lent.release();
                reclaim(size);
            }
        }

        /** Returns the budget but not the memory, because the handler may still read it. */
        void releaseWithoutReuse() {
            if (back.compareAndSet(false, true) && size > 0) {
                reclaim(size);
            }
        }
    }
}
