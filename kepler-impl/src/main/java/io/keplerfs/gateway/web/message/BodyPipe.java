package io.keplerfs.gateway.web.message;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.wire.PushedStream;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Passes the body of a large upload from the event loop to the cluster. It has a worker only while bytes wait. Thread-safe.
 *
 * <p>Its memory is bounded. When the pipe is full, the connection stops reading until the cluster has taken half of the bytes.
 *
 * <p>The stream ends only after the whole body. If the client breaks off, {@link #poll} throws, so that half a file is never
 * stored as a file.
 */
public final class BodyPipe extends PushedStream implements BodyReceiver {
    /** Smaller pieces share a buffer. Each buffer costs memory of its own, and perhaps a write to a file. */
    private static final int LEAST_BUFFER_BYTES = 1 << 10;

    private final IntSupplier capacity;
    private final Runnable roomAgain;
    private final Executor workers;

    @GuardedBy("this")
    private final ArrayDeque<ByteBuffer> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private int waitingCost;

    @GuardedBy("this")
    private int mostWaitingCost;

    @GuardedBy("this")
    private long received;

    @GuardedBy("this")
    private boolean paused;

    @GuardedBy("this")
    private boolean ended;

    @GuardedBy("this")
    private @Nullable IOException failure;

    @GuardedBy("this")
    private @Nullable Runnable reader;

    @GuardedBy("this")
    private @Nullable Predicate<ByteBuffer> taker;

    /** @param roomAgain called under the lock when a full pipe has room again, so it only hands a task to another thread */
    public BodyPipe(IntSupplier capacity, Runnable roomAgain, Executor workers) {
        this.capacity = capacity;
        this.roomAgain = roomAgain;
        this.workers = workers;
    }

    /** Copies the bytes, because a slice of one byte would keep the whole buffer of its network read. */
    @Override
    public void accept(ByteBuf bytes) {
        synchronized (this) {
            int count = bytes.readableBytes();
            received += count;
            if (failure == null && count > 0 && !handOver(bytes)) {
                ByteBuffer last = bufferWithRoom(count);
                bytes.readBytes(last.array(), last.arrayOffset() + last.limit(), count);
                last.limit(last.limit() + count);
            }
        }
        wakeReader();
    }

    @GuardedBy("this")
    private boolean handOver(ByteBuf bytes) {
        return reader != null && taker != null && waiting.isEmpty() && taker.test(bytes.nioBuffer());
    }

    @Override
    public synchronized void offerTo(Predicate<ByteBuffer> next) {
        taker = next;
    }

    @GuardedBy("this")
    private ByteBuffer bufferWithRoom(int count) {
        ByteBuffer last = waiting.peekLast();
        if (last == null || last.capacity() - last.limit() < count) {
            last = ByteBuffer.allocate(Math.max(count, LEAST_BUFFER_BYTES)).limit(0);
            waiting.add(last);
            waitingCost += last.capacity();
            mostWaitingCost = Math.max(mostWaitingCost, waitingCost);
            paused |= waitingCost >= capacity.getAsInt();
        }
        return last;
    }

    @Override
    public synchronized boolean full() {
        return paused;
    }

    @Override
    public synchronized int heldBytes() {
        return waitingCost;
    }

    /** Largest number of bytes that waited at one time. */
    public synchronized int mostWaiting() {
        return mostWaitingCost;
    }

    @Override
    public void end() {
        synchronized (this) {
            ended = true;
        }
        wakeReader();
    }

    @Override
    public void fail(IOException reason) {
        synchronized (this) {
            if (!ended && failure == null) {
                failure = new IOException(reason.getMessage() + " after " + received + " bytes of the body", reason);
                waiting.clear();
                waitingCost = 0;
            }
        }
        wakeReader();
    }

    @Override
    public void whenReadable(Runnable next) {
        synchronized (this) {
            reader = next;
        }
        wakeReader();
    }

    private void wakeReader() {
        Runnable woken;
        synchronized (this) {
            woken = reader;
            if (woken == null || (waiting.isEmpty() && !ended && failure == null)) {
                return;
            }
            reader = null;
            taker = null;
        }
        try {
            workers.execute(woken);
        } catch (RejectedExecutionException closed) {
            woken.run(); // the gateway has closed, and the upload must still free what it holds
        }
    }

    @Override
    public synchronized @Nullable ByteBuffer poll(int mostBytes) throws IOException {
        if (failure != null) {
            throw new IOException(failure.getMessage(), failure);
        }
        ByteBuffer first = waiting.peek();
        if (first == null) {
            return ended ? null : ByteBuffer.allocate(0);
        }
        ByteBuffer taken = first.slice(first.position(), Math.min(mostBytes, first.remaining()));
        if (!first.position(first.position() + taken.remaining()).hasRemaining()) {
            waitingCost -= waiting.remove().capacity();
        }
        if (paused && waitingCost <= capacity.getAsInt() / 2) {
            paused = false;
            roomAgain.run();
        }
        return taken;
    }
}
