package io.keplerfs.nio;

import io.keplerfs.nio.memory.LocalBlocks;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.CompletionHandler;
import java.nio.channels.FileLock;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/** Runs the calls of a {@link BucketFileChannel} on an executor, as the JDK does with those of a file on Unix. Thread-safe. */
final class BucketAsyncChannel extends AsynchronousFileChannel {
    /** So many reads of a channel that cannot write run in parallel. It is a prime, so that reads at even distances share no queue. */
    private static final int READ_QUEUES = 13;

    private final BucketFileChannel channel;
    private final OpenFile file;
    private final Executor executor;

    /** For each queue, completes when its last read or write so far has ended. Null before the first. */
    private final AtomicReferenceArray<@Nullable CompletableFuture<Boolean>> lastCalls;

    BucketAsyncChannel(BucketFileChannel channel, @Nullable Executor executor) {
        this.channel = channel;
        this.file = channel.file();
        this.lastCalls = new AtomicReferenceArray<>(file.request().writes() ? 1 : READ_QUEUES);
        this.executor = executor == null
                ? file.path().getFileSystem().repeats().environment().threads()
                : executor;
        file.path().getFileSystem().asyncWriters().add(file);
    }

    @Override
    public Future<Integer> read(ByteBuffer target, long position) {
        return inTurn(position, reading(target, position));
    }

    @Override
    public <A> void read(
            ByteBuffer target, long position, A attachment, CompletionHandler<Integer, ? super A> handler) {
        inTurn(position, reading(target, position), attachment, handler);
    }

    private Retry.Call<Integer> reading(ByteBuffer target, long position) {
        OpenFile.notNegative("position", position);
        if (target.isReadOnly()) {
            throw new IllegalArgumentException("the buffer is read-only");
        }
        file.request().require(true);
        return () -> channel.read(target, position);
    }

    @Override
    public Future<Integer> write(ByteBuffer source, long position) {
        return inTurn(position, writing(source, position));
    }

    @Override
    public <A> void write(
            ByteBuffer source, long position, A attachment, CompletionHandler<Integer, ? super A> handler) {
        inTurn(position, writing(source, position), attachment, handler);
    }

    private Retry.Call<Integer> writing(ByteBuffer source, long position) {
        OpenFile.notNegative("position", position);
        Objects.requireNonNull(source, "source");
        file.request().require(false);
        return () -> channel.write(source, position);
    }

    @Override
    public Future<FileLock> lock(long position, long size, boolean shared) {
        CompletableFuture<FileLock> result = new CompletableFuture<>();
        lock(position, size, shared, result, new Completion<>() {
            @Override
            public void completed(FileLock lock, CompletableFuture<FileLock> future) {
                if (!future.complete(lock)) {
                    releaseUnwanted(lock);
                }
            }
        });
        return result;
    }

    /** Its future was cancelled, so nobody else can release it. */
    private static void releaseUnwanted(FileLock lock) {
        try {
            lock.release();
        } catch (IOException closed) {
            // The channel has ended, and its locks with it.
        }
    }

    @Override
    public <A> void lock(
            long position, long size, boolean shared, A attachment, CompletionHandler<FileLock, ? super A> handler) {
        Objects.requireNonNull(handler, "handler");
        BucketFileLock lock = new BucketFileLock(this, file, position, size, shared);
        try {
            submit(() -> lock.take(true).orElseThrow(), isOpen(), attachment, handler);
        } catch (RejectedExecutionException shutDown) {
            lock.giveUp();
            throw shutDown;
        }
    }

    @Override
    public @Nullable FileLock tryLock(long position, long size, boolean shared) throws IOException {
        file.requireOpen();
        return new BucketFileLock(this, file, position, size, shared)
                .take(false)
                .orElse(null);
    }

    private <T> Future<T> inTurn(long position, Retry.Call<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        inTurn(position, call, result, new Completion<>());
        return result;
    }

    /**
     * Keeps the order of reads and writes. So a file that is written in order can be sent in parts, and waiting calls hold no thread. A
     * channel that cannot write keeps only the order of the reads of one block, which it then fetches once.
     */
    private <T, A> void inTurn(
            long position, Retry.Call<T> call, A attachment, CompletionHandler<T, ? super A> handler) {
        Objects.requireNonNull(handler, "handler");
        boolean wasOpen = isOpen();
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        Retry.Call<T> passingOn = () -> {
            try {
                return call.run();
            } finally {
                ended.complete(true);
            }
        };
        int queue = (int) (position / LocalBlocks.BLOCK_BYTES % lastCalls.length());
        CompletableFuture<Boolean> last = lastCalls.getAndSet(queue, ended);
        var unused = (last == null ? CompletableFuture.completedFuture(true) : last).thenRun(() -> {
            try {
                submit(passingOn, wasOpen, attachment, handler);
            } catch (RejectedExecutionException shutDown) {
                ended.complete(true);
                handler.failed(shutDown, attachment);
            }
        });
    }

    private <T, A> void submit(
            Retry.Call<T> call, boolean wasOpen, A attachment, CompletionHandler<T, ? super A> handler) {
        executor.execute(() -> {
            T result;
            try {
                result = call.run();
            } catch (IOException | RuntimeException | Error failure) {
                boolean wasClosedMeanwhile = wasOpen && !isOpen() && failure.getClass() == ClosedChannelException.class;
                handler.failed(wasClosedMeanwhile ? new AsynchronousCloseException() : failure, attachment);
                return;
            }
            handler.completed(result, attachment);
        });
    }

    private static class Completion<T> implements CompletionHandler<T, CompletableFuture<T>> {
        @Override
        public void completed(T result, CompletableFuture<T> future) {
            future.complete(result);
        }

        @Override
        public void failed(Throwable failure, CompletableFuture<T> future) {
            future.completeExceptionally(failure);
        }
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    @Override
    public AsynchronousFileChannel truncate(long size) throws IOException {
        file.truncate(size);
        return this;
    }

    @Override
    public void force(boolean metaData) throws IOException {
        file.force();
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    @Override
    public void close() throws IOException {
        AsyncWriters writers = file.request().path().getFileSystem().asyncWriters();
        try {
            channel.close();
        } finally {
            writers.remove(file);
        }
    }

    @Override
    public String toString() {
        return "AsynchronousFileChannel[" + file.path() + "]";
    }
}
